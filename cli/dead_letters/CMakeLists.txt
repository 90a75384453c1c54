# Finds dead letters and sends them again.
file(GLOB sources RELATIVE ${CMAKE_CURRENT_SOURCE_DIR} CONFIGURE_DEPENDS *.cc)
garam_library(garam_dead_letters SOURCES ${sources} DEPS garam_browse)
