# The web console mostly waits for the cluster, so more optimization would only slow down the build.
add_compile_options($<$<CONFIG:Release>:-O1>)
set(GARAM_PRECOMPILED garam_o1_headers)

# The handlers of the HTTP API.
file(GLOB handlers RELATIVE ${CMAKE_CURRENT_SOURCE_DIR} CONFIGURE_DEPENDS api/*.cc)
garam_library(garam_console_api SOURCES ${handlers} DEPS garam_admin garam_browse garam_dead_letters)

# The page's files, compressed. They are outside the unity build, so that a change compiles quickly.
find_package(Python3 REQUIRED COMPONENTS Interpreter)
file(GLOB_RECURSE embedded CONFIGURE_DEPENDS web/* openapi/*.json)
set(embedded_source ${GARAM_GENERATED_DIR}/broker/console/embedded_files.cc)
file(MAKE_DIRECTORY ${GARAM_GENERATED_DIR}/broker/console)
add_custom_command(
  OUTPUT ${embedded_source}
  COMMAND ${Python3_EXECUTABLE} ${CMAKE_CURRENT_SOURCE_DIR}/embed.py ${embedded_source}
  DEPENDS embed.py ${embedded}
  VERBATIM)
set_source_files_properties(${embedded_source} PROPERTIES SKIP_UNITY_BUILD_INCLUSION ON SKIP_PRECOMPILE_HEADERS ON)

garam_library(garam_console
  SOURCES console.cc files.cc relay_network.cc router.cc site_policy.cc ${embedded_source}
  DEPS garam_console_api garam_http)
