# The handlers of the HTTP API.
file(GLOB handlers RELATIVE ${CMAKE_CURRENT_SOURCE_DIR} CONFIGURE_DEPENDS api/*.cc)
garam_library(garam_console_api
  SOURCES api/json_values.cc api/record_json.cc api/record_scan.cc
  COLD ${handlers}
  DEPS garam_admin garam_browse garam_dead_letters)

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

garam_library(garam_console
  COLD command_listeners.cc console.cc files.cc relay_network.cc router.cc site_policy.cc
  DEPS garam_config garam_console_api garam_http)
target_sources(garam_console PRIVATE ${embedded_source})
