# The HTTP server: metrics, health checks and administration.
set(GARAM_PRECOMPILED garam_o1_headers)
garam_library(garam_http
  SOURCES admin_routes.cc http_connection.cc http_credentials.cc http_guard.cc http_server.cc origin_check.cc
  DEPS garam_asio garam_boost_json garam_common garam_config garam_metadata garam_fetch garam_metrics
       garam_sasl garam_security garam_tls absl::cleanup absl::strings)
# In a unity build, GCC 12 treats the sources as headers and warns about the linkage of coroutine frames.
set_target_properties(garam_http PROPERTIES UNITY_BUILD OFF)
# Under the sanitizers GCC 12 inlines Asio's new of a coroutine frame but not its delete.
target_compile_options(garam_http PRIVATE -Wno-mismatched-new-delete)
# Boost.Beast takes long to optimize, and this server gets few requests.
target_compile_options(garam_http PRIVATE $<$<CONFIG:Release>:-O1>)
