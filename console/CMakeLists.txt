# The handlers of the HTTP API.
garam_library(garam_console_api
  SOURCES api/json_values.cc api/record_renderer.cc api/record_json.cc api/record_scan.cc
  COLD api/
  DEPS garam_admin garam_browse garam_dead_letters garam_schemas)

# The page's files, compressed. They are outside the unity build, so that a change compiles quickly.
file(GLOB_RECURSE embedded CONFIGURE_DEPENDS web/* openapi/*.json)
set(embedded_source ${GARAM_GENERATED_DIR}/console/embedded_files.cc)
file(MAKE_DIRECTORY ${GARAM_GENERATED_DIR}/console)
add_custom_command(
  OUTPUT ${embedded_source}
  COMMAND ${Python3_EXECUTABLE} ${CMAKE_CURRENT_SOURCE_DIR}/embed.py ${embedded_source}
  DEPENDS embed.py ${embedded}
  VERBATIM)
target_sources(garam_console_api PRIVATE ${embedded_source})
