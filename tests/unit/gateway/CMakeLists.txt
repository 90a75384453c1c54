# Unit tests of gateway.
garam_test(gateway_handlers_test
  SOURCES admin_handlers_test.cc cluster_handlers_test.cc committed_offsets_test.cc
          config_handlers_test.cc dispatch_test.cc
          error_map_test.cc fetch_handler_test.cc frame_assembler_test.cc group_handlers_test.cc
          incoming_memory_test.cc
          offsets_handlers_test.cc partial_answers_test.cc placement_handlers_test.cc produce_test.cc
          request_metrics_test.cc streams_handlers_test.cc transaction_handlers_test.cc
  DEPS garam_gateway garam_testing)
garam_test(gateway_test THREADS
  SOURCES gateway_test.cc
  DEPS garam_gateway garam_testing)
