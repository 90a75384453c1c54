# Unit tests of the console's handlers, and of the libraries that it shares with the commands.
file(GLOB sources RELATIVE ${CMAKE_CURRENT_SOURCE_DIR} CONFIGURE_DEPENDS *.cc)
garam_test(console_logic_test TOOLS SOURCES ${sources} DEPS garam_console)
