# The synchronous Kafka client of the commands and benchmarks.
garam_library(garam_client
  SOURCES client/client.cc client/errors.cc client/secure_connection.cc client/tcp_network.cc
  COLD client/acls.cc client/configs.cc client/events.cc client/group_description.cc client/groups.cc
       client/listener_probe.cc client/login.cc client/offsets.cc client/quorum.cc client/read_only.cc
       client/security.cc client/settings.cc client/share_groups.cc client/topics.cc client/users.cc
       client/current_reads.cc client/truncation.cc
  DEPS garam_common garam_group_partition garam_kafka garam_sasl garam_tls fmt::fmt)

garam_library(garam_share_consumer
  SOURCES
    client/share_consumer.cc client/share_consumer_settings.cc client/share_consumer_state.cc client/share_delivery.cc
    client/share_fetcher.cc client/share_membership.cc client/share_routes.cc client/share_session.cc
  DEPS garam_client)

# The commands and the console share these three libraries, so they must not use librdkafka.
add_subdirectory(admin)
add_subdirectory(browse)
add_subdirectory(dead_letters)

# Backup, restore and migration.
garam_library(garam_backup
  SOURCES backup/backup.cc backup/backup_reader.cc backup/backup_writer.cc backup/batches.cc backup/chunk_format.cc
          backup/destination.cc backup/fetcher.cc backup/file.cc backup/meter.cc backup/migration.cc
          backup/record_sender.cc backup/requests.cc backup/restore.cc backup/source.cc backup/live_keys.cc
  COLD backup/acl_copy.cc backup/acl_plan.cc backup/copy_check.cc backup/cut.cc backup/log_sample.cc
       backup/manifest.cc backup/plan.cc backup/share_groups.cc backup/deleted_keys.cc
  DEPS garam_boost_json garam_browse garam_client absl::flat_hash_map)

# The producer and consumer of the commands, built on librdkafka.
garam_library(garam_records
  SOURCES records/consumer.cc records/handle.cc records/partitioner.cc records/producer.cc records/rejections.cc
          records/start_offsets.cc records/subscription.cc
  COLD records/security.cc records/settings.cc records/warning_text.cc
  DEPS garam_admin garam_client)
target_link_libraries(garam_records PRIVATE PkgConfig::RDKAFKA)

# Experiments on a cluster: non-blocking clients, a ledger of records, and fault injection.
garam_library(garam_experiment
  SOURCES experiment/batch.cc experiment/checker.cc experiment/connection.cc experiment/failover.cc
          experiment/final_read.cc experiment/history.cc experiment/leader_router.cc experiment/ledger.cc
          experiment/librdkafka_producer.cc experiment/poller.cc experiment/probe.cc experiment/requests.cc
          experiment/traffic.cc
  COLD experiment/brokers.cc experiment/child.cc experiment/cluster.cc experiment/host_addresses.cc
       experiment/majority_loss.cc experiment/peer_proxy.cc experiment/socket_owner.cc experiment/sync_gate.cc
  DEPS garam_client garam_records)

# Code shared by `garam` and the kafka-* commands.
garam_library(garam_cli
  SOURCES flush_on_signal.cc json.cc record_lines.cc record_printer.cc stop_signal.cc
  COLD broker_program.cc command.cc few_brokers.cc old_options.cc options.cc partition_argument.cc subcommands.cc
       topic_filter.cc whole_file.cc
  DEPS garam_admin garam_boost_json garam_client garam_records garam_topic_regex)
target_compile_definitions(garam_cli PUBLIC GARAM_VERSION="${PROJECT_VERSION}")
target_link_libraries(garam_cli PRIVATE PkgConfig::PCRE2)

# The records of the internal topics as JSON, for the console consumer's formatters.
find_package(Python3 REQUIRED COMPONENTS Interpreter)
set(GARAM_RECORD_JSON ${GARAM_GENERATED_DIR}/cli/kafka/console_record_json.h)
set(GARAM_RECORD_SCHEMAS group_records.txt transaction_records.txt)
list(TRANSFORM GARAM_RECORD_SCHEMAS PREPEND ${CMAKE_SOURCE_DIR}/proto/kafka/schemas/)
add_custom_command(
  OUTPUT ${GARAM_RECORD_JSON}
  COMMAND ${Python3_EXECUTABLE} ${CMAKE_CURRENT_SOURCE_DIR}/kafka/console_record_json.py ${GARAM_RECORD_JSON}
          ${GARAM_RECORD_SCHEMAS}
  DEPENDS kafka/console_record_json.py ${GARAM_KAFKA_GENERATOR} ${GARAM_RECORD_SCHEMAS}
  VERBATIM)

# The kafka-* commands. kafka-dump-log needs storage/frame.cc, and garam_storage would put RocksDB into `garam`.
garam_library(garam_kafka_commands
  SOURCES kafka/console_consumer.cc kafka/console_consumers.cc kafka/console_deserializers.cc
          kafka/console_formatter.cc kafka/console_producer.cc kafka/console_share_consumer.cc kafka/consumer_perf.cc
          kafka/perf_stats.cc kafka/producer_perf.cc kafka/share_consumer_perf.cc kafka/verifiable.cc
          kafka/verifiable_consumer.cc kafka/verifiable_producer.cc kafka/verifiable_sender.cc
  COLD ${GARAM_RECORD_JSON} ../storage/frame.cc kafka/acls.cc kafka/acls_selection.cc kafka/broker_api_versions.cc
       kafka/cluster.cc kafka/command_table.cc kafka/configs.cc kafka/configs_alter.cc kafka/configs_describe.cc
       kafka/console_internal_topics.cc kafka/console_properties.cc kafka/consumer_groups.cc
       kafka/consumer_groups_delete.cc kafka/consumer_groups_describe.cc kafka/consumer_groups_reset.cc
       kafka/consumer_perf_options.cc kafka/delete_records.cc kafka/dump_log.cc kafka/dump_log_segment.cc
       kafka/feature_levels.cc kafka/features.cc kafka/get_offsets.cc kafka/groups.cc kafka/leader_election.cc
       kafka/log_dirs.cc kafka/metadata_quorum.cc kafka/reassign_partitions.cc kafka/reassignment_execute.cc
       kafka/reassignment_file.cc kafka/reassignment_proposal.cc kafka/reassignment_state.cc
       kafka/reassignment_throttles.cc kafka/reassignment_verify.cc kafka/run_class.cc kafka/server_processes.cc
       kafka/server_start.cc kafka/server_stop.cc kafka/share_groups.cc kafka/share_groups_describe.cc
       kafka/storage.cc kafka/streams_application_reset.cc kafka/streams_groups.cc kafka/streams_groups_describe.cc
       kafka/streams_topics.cc kafka/table.cc kafka/topics.cc kafka/topics_describe.cc kafka/transactions.cc
       kafka/transactions_hanging.cc kafka/verifiable_assignors.cc kafka/verifiable_membership.cc
  DEPS garam_cli garam_share_consumer)

# Embeds the HTML template of an experiment's report as a string.
set(GARAM_EXPERIMENT_PAGE garam/experiment_page.html)
set_property(DIRECTORY APPEND PROPERTY CMAKE_CONFIGURE_DEPENDS ${GARAM_EXPERIMENT_PAGE})
file(READ ${GARAM_EXPERIMENT_PAGE} GARAM_EXPERIMENT_PAGE_TEXT)
file(CONFIGURE OUTPUT ${CMAKE_BINARY_DIR}/generated/cli/garam/experiment_page.h @ONLY CONTENT [[
#pragma once
inline constexpr char kExperimentPage[] = R"page(@GARAM_EXPERIMENT_PAGE_TEXT@)page";
]])

# `garam` and its subcommands.
garam_library(garam_own_commands
  SOURCES garam/consume.cc garam/exact_json.cc garam/produce.cc garam/record_json.cc garam/terminal.cc
  COLD garam/access.cc garam/acl.cc garam/acl_words.cc garam/arguments.cc garam/backup.cc garam/backup_security.cc
       garam/client_file.cc garam/cluster.cc garam/cluster_moves.cc garam/command_groups.cc garam/completion.cc
       garam/completion_words.cc garam/config.cc garam/controller.cc garam/dlq.cc garam/dlq_redrive.cc
       garam/dlq_show.cc garam/experiment.cc garam/experiment_majority.cc garam/experiment_report.cc garam/group.cc
       garam/group_lag.cc garam/group_list.cc garam/group_reset.cc garam/health.cc garam/help.cc garam/hints.cc
       garam/password.cc garam/recover.cc garam/recover_offsets.cc garam/recover_plan.cc garam/recover_transactions.cc
       garam/run.cc garam/security.cc garam/security_directory.cc garam/session.cc garam/settings.cc
       garam/share_partitions.cc garam/table.cc garam/topic.cc garam/user.cc
  DEPS garam_backup garam_dead_letters garam_kafka_commands garam_experiment)

garam_program(garam SOURCES garam/main.cc DEPS garam_own_commands)
