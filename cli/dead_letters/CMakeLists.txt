# Finds dead letters and sends them again.
file(GLOB sources RELATIVE ${CMAKE_CURRENT_SOURCE_DIR} CONFIGURE_DEPENDS *.cc)
garam_library(garam_dead_letters SOURCES causes.cc conventions.cc letters.cc COLD ${sources} DEPS garam_browse)
