# Unit tests of gateway.
garam_test(gateway_handlers_test
  SOURCES dispatch_test.cc error_map_test.cc frame_assembler_test.cc incoming_memory_test.cc request_metrics_test.cc
          listener_metrics_test.cc
          handlers/admin_handlers_test.cc handlers/cluster_handlers_test.cc handlers/committed_offsets_test.cc
          handlers/config_handlers_test.cc handlers/fetch_handler_test.cc handlers/group_handlers_test.cc
          handlers/offsets_handlers_test.cc handlers/partial_responses_test.cc handlers/placement_handlers_test.cc
          handlers/produce_test.cc handlers/recovery_handlers_test.cc handlers/restore_records_test.cc
          handlers/api_samples.cc handlers/api_samples_coordinators.cc handlers/coordinator_access_test.cc
          handlers/deny_by_default_test.cc handlers/handler_audit_test.cc handlers/topic_access_test.cc
          handlers/streams_handlers_test.cc handlers/transaction_handlers_test.cc handlers/acl_handlers_test.cc
          handlers/user_handlers_test.cc handlers/events_handler_test.cc share_sessions_test.cc
          handlers/share_fetch_test.cc handlers/share_group_handlers_test.cc
  DEPS garam_gateway garam_testing)
target_compile_definitions(gateway_handlers_test PRIVATE GARAM_ACLS_PAGE="docs/acls.md")
garam_test(gateway_test THREADS
  SOURCES gateway_test.cc login_test.cc ../security/audit_log_test.cc ../security/fair_pool_test.cc
  DEPS garam_gateway garam_testing)
