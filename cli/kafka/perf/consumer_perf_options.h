// The options that kafka-consumer-perf-test and kafka-share-consumer-perf-test have in common.
#pragma once

#include <cstdint>
#include <ostream>
#include <string>

#include "absl/status/statusor.h"
#include "cli/shared/command.h"

namespace garam::cli {

inline constexpr Option kCommonConsumerPerfOptions[] = {
    {"bootstrap-server", "REQUIRED: The brokers to connect to, as host:port, separated by commas.",
     Option::Type::kText, "server to connect to"},
    {"command-property", "A consumer property, as key=value.", Option::Type::kText, "prop1=val1",
     true},
    {"consumer.config", "(DEPRECATED) Use --command-config.", Option::Type::kText, "config file"},
    {"command-config", "A properties file with the consumer's configuration.", Option::Type::kText,
     "config file"},
    {"print-metrics", "No effect: only Kafka's Java client has these metrics."},
    {"show-detailed-stats", "Print a line for each --reporting-interval."},
    {.name = "timeout",
     .help = "Exit if no record arrives for this many ms. The default is 10000.",
     .type = Option::Type::kLong,
     .value = "milliseconds",
     .is_value_optional = true},
    {"messages", "(DEPRECATED) Use --num-records.", Option::Type::kLong, "count"},
    {"num-records", "REQUIRED: How many records to read.", Option::Type::kLong, "count"},
    {"reporting-interval", "The interval of --show-detailed-stats, in ms. The default is 5000.",
     Option::Type::kLong, "interval_ms"},
    {"date-format", "The format of times. The default is yyyy-MM-dd HH:mm:ss:SSS.",
     Option::Type::kText, "date format"},
    {"hide-header", "Do not print the header line."},
};

struct ConsumerPerfSettings {
  int64_t records;
  int64_t timeout_ms;
  int64_t interval_ms;
  std::string date_format;
  bool has_intervals;
};

// Checks the options that have a deprecated name, and then all values.
absl::Status CheckPerfRecordOptions(const Options& options, std::ostream& out);
absl::StatusOr<ConsumerPerfSettings> ConsumerPerfSettingsOf(const Options& options);
// Kafka's commands make this check after they have printed the header.
absl::Status CheckReportingInterval(const ConsumerPerfSettings& settings);
absl::StatusOr<client::Properties> ReadPerfProperties(const Options& options);

// The line for a test that ends before it has read all its records.
std::string PerfTimeoutWarning(const ConsumerPerfSettings& settings);
void WarnOfPrintMetrics(Invocation& invocation, const Options& options);

}  // namespace garam::cli
