# Code shared by `garam` and the kafka-* commands.
garam_library(garam_cli
  SOURCES shared/flush_on_signal.cc shared/json.cc shared/record_lines.cc shared/record_printer.cc shared/stop_signal.cc
          shared/time_text.cc
  COLD shared/
  DEPS garam_admin garam_boost_json garam_client garam_producer garam_rdkafka garam_topic_regex)
target_compile_definitions(garam_cli PUBLIC GARAM_VERSION="${PROJECT_VERSION}")
target_link_libraries(garam_cli PRIVATE PkgConfig::PCRE2)

# Experiments on a cluster: a ledger of records, its checker, and fault injection.
garam_library(garam_experiment
  SOURCES experiment/
  COLD experiment/brokers.cc experiment/child.cc experiment/majority_loss.cc experiment/peer_proxy.cc
       experiment/socket_owner.cc experiment/sync_gate.cc
  DEPS garam_rdkafka garam_special_clients)

# The kafka-* commands.
garam_library(garam_kafka_commands
  SOURCES kafka/perf/ kafka/records/
  COLD kafka/*.cc kafka/cluster/ kafka/groups/ kafka/server/ kafka/perf/consumer_perf_options.cc
       kafka/records/console_internal_topics.cc kafka/records/console_properties.cc kafka/records/delete_records.cc
       kafka/records/get_offsets.cc
  DEPS garam_cli garam_schemas garam_special_clients garam_storage_format)

# Embeds the HTML template of an experiment's report as a string.
set(GARAM_EXPERIMENT_PAGE garam/experiment/experiment_page.html)
set_property(DIRECTORY APPEND PROPERTY CMAKE_CONFIGURE_DEPENDS ${GARAM_EXPERIMENT_PAGE})
file(READ ${GARAM_EXPERIMENT_PAGE} GARAM_EXPERIMENT_PAGE_TEXT)
file(CONFIGURE OUTPUT ${CMAKE_BINARY_DIR}/generated/cli/garam/experiment/experiment_page.h @ONLY CONTENT [[
#pragma once
inline constexpr char kExperimentPage[] = R"page(@GARAM_EXPERIMENT_PAGE_TEXT@)page";
]])

# `garam` and its subcommands.
garam_library(garam_own_commands
  SOURCES garam/records/consume.cc garam/records/exact_json.cc garam/records/produce.cc garam/records/record_decoder.cc
          garam/records/record_encoder.cc garam/records/record_json.cc garam/terminal.cc
  COLD garam/
  DEPS garam_backup garam_dead_letters garam_kafka_commands garam_experiment garam_stores)

garam_program(garam SOURCES garam/main.cc DEPS garam_own_commands)
