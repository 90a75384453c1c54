# Unit tests of gateway.
garam_test(gateway_handlers_test
  SOURCES dispatch_test.cc error_map_test.cc frame_assembler_test.cc incoming_memory_test.cc request_metrics_test.cc
          handlers/admin_handlers_test.cc handlers/cluster_handlers_test.cc handlers/committed_offsets_test.cc
          handlers/config_handlers_test.cc handlers/fetch_handler_test.cc handlers/group_handlers_test.cc
          handlers/offsets_handlers_test.cc handlers/partial_responses_test.cc handlers/placement_handlers_test.cc
          handlers/produce_test.cc handlers/recovery_handlers_test.cc handlers/restore_records_test.cc
          handlers/streams_handlers_test.cc handlers/transaction_handlers_test.cc
  DEPS garam_gateway garam_testing)
garam_test(gateway_test THREADS
  SOURCES gateway_test.cc
  DEPS garam_gateway garam_testing)
