garam_library(garam_app
  COLD *.cc main.cc
  DEPS garam_broker garam_console garam_gateway garam_control garam_http garam_replication garam_stores
       garam_zookeeper absl::synchronization)
garam_program(garamd DEPS garam_app)
target_compile_definitions(garam_app PRIVATE GARAM_VERSION="${PROJECT_VERSION}")
if(NOT (GARAM_ASAN OR GARAM_TSAN OR GARAM_FUZZ))
  # Sanitizers have their own allocators.
  target_link_libraries(garam_app PRIVATE PkgConfig::TCMALLOC)
  target_compile_definitions(garam_app PRIVATE GARAM_TCMALLOC)
endif()
