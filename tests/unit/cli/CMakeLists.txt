add_subdirectory(console)
add_subdirectory(experiment)

garam_test(cli_test TOOLS
  SOURCES
    client/acls_users_test.cc
    client/client_test.cc
    client/secure_connection_test.cc
    client/tcp_network_test.cc
    kafka/console_formatter_test.cc
    client/errors_test.cc
    kafka/feature_levels_test.cc
    garam/cluster_test.cc
    garam/completion_test.cc
    garam/config_test.cc
    garam/group_test.cc
    garam/arguments_test.cc
    garam/move_plan_test.cc
    garam/records_test.cc
    garam/recover_test.cc
    garam/table_test.cc
    garam/text_test.cc
    garam/topic_test.cc
    client/groups_test.cc
    incomplete_responses_test.cc
    offset_reset_test.cc
    options_test.cc
    kafka/perf_stats_test.cc
    kafka/reassignment_test.cc
    record_lines_test.cc
    records/records_test.cc
    records/rejections_test.cc
    records/security_test.cc
    kafka/server_commands_test.cc
    client/settings_test.cc
    records/start_offsets_test.cc
    kafka/storage_test.cc
    subcommands_test.cc
    topic_filter_test.cc
  DEPS garam_own_commands)

garam_test(commands_test TOOLS
  SOURCES kafka/dump_log_test.cc old_options_test.cc kafka/streams_commands_test.cc kafka/verifiable_test.cc
          garam/acl_test.cc garam/few_rights_test.cc garam/security_test.cc garam/user_test.cc kafka/acls_test.cc
          backup/acl_plan_test.cc backup/batches_test.cc backup/directory_test.cc backup/plan_test.cc
          backup/share_groups_test.cc garam/share_group_test.cc client/share_consumer_test.cc
          client/current_reads_test.cc
  DEPS garam_backup garam_kafka_commands garam_own_commands garam_share_consumer)
