garam_test(cli_test TOOLS
  SOURCES
    client_test.cc
    console_formatter_test.cc
    errors_test.cc
    feature_levels_test.cc
    garam_cluster_test.cc
    garam_completion_test.cc
    garam_config_test.cc
    garam_group_test.cc
    garam_line_test.cc
    garam_move_plan_test.cc
    garam_records_test.cc
    garam_table_test.cc
    garam_text_test.cc
    garam_topic_test.cc
    groups_test.cc
    incomplete_responses_test.cc
    offset_reset_test.cc
    options_test.cc
    perf_stats_test.cc
    reassignment_test.cc
    record_lines_test.cc
    records_test.cc
    server_commands_test.cc
    settings_test.cc
    start_offsets_test.cc
    storage_test.cc
    subcommands_test.cc
    topic_filter_test.cc
  DEPS garam_own_commands)

garam_test(kafka_commands_test TOOLS
  SOURCES
    dump_log_test.cc
    old_options_test.cc
    streams_commands_test.cc
    verifiable_test.cc
  DEPS garam_kafka_commands)
