# Finds dead letters and sends them again.
file(GLOB sources RELATIVE ${CMAKE_CURRENT_SOURCE_DIR} CONFIGURE_DEPENDS *.cc)
garam_library(garam_dead_letters SOURCES ${sources} ../client/hint.h DEPS garam_browse)
set_target_properties(garam_dead_letters PROPERTIES UNITY_BUILD OFF LINKER_LANGUAGE CXX)  # TEMPORARY
