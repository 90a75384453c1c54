# The HTTP server: metrics, health checks and administration.
add_compile_options(-Wno-deprecated-declarations)  # Beast 1.81 uses std::aligned_storage, which C++23 deprecates.
if(CMAKE_CXX_COMPILER_ID STREQUAL "GNU")
  # In a unity build, GCC treats the sources as headers and warns about the linkage of coroutine frames.
  # Under the sanitizers, it inlines Asio's new of a coroutine frame but not its delete.
  add_compile_options(-Wno-subobject-linkage -Wno-mismatched-new-delete)
endif()
garam_library(garam_http
  COLD *.cc
  DEPS garam_asio garam_boost_json garam_common garam_config garam_broker garam_metrics
       garam_sasl garam_security garam_tls absl::cleanup absl::strings)
