add_executable(garamd broker_process.cc command_line.cc config_page.cc heap_trim.cc idle_metrics.cc machine_facts.cc main.cc process_events.cc)
target_link_libraries(garamd PRIVATE garam_broker garam_console garam_gateway garam_control garam_http garam_replication
                      garam_zookeeper absl::synchronization)
garam_compile_together(garamd)
target_compile_definitions(garamd PRIVATE GARAM_VERSION="${PROJECT_VERSION}")
if(NOT (GARAM_ASAN OR GARAM_TSAN OR GARAM_FUZZ))
  # Sanitizers have their own allocators.
  target_link_libraries(garamd PRIVATE PkgConfig::TCMALLOC)
  target_compile_definitions(garamd PRIVATE GARAM_TCMALLOC)
endif()
