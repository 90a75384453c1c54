garam_test(common_test THREADS
  SOURCES acl_test.cc arguments_test.cc alarm_test.cc check_test.cc lifetime_test.cc compression_test.cc
          control_group_test.cc crc32c_test.cc fake_executor_test.cc memory_budget_test.cc escape_test.cc
          properties_test.cc record_stream_test.cc run_in_steps_test.cc status_test.cc term_rows_test.cc
          text_file_test.cc thread_pool_test.cc timer_queue_test.cc uuid_test.cc metrics_test.cc
  DEPS garam_common garam_metrics garam_testing)
add_subdirectory(tls)
add_subdirectory(sasl)
