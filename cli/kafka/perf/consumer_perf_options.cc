#include "cli/kafka/perf/consumer_perf_options.h"

#include <fmt/format.h>

#include "cli/kafka/perf/perf_stats.h"
#include "cli/kafka/records/console_properties.h"
#include "common/status.h"

namespace garam::cli {
namespace {

constexpr Renamed kConsumerPerfConfig{"consumer.config", "command-config"};

}  // namespace

absl::Status CheckPerfRecordOptions(const Options& options, std::ostream& out) {
  if (options.Has("messages") == options.Has("num-records")) {
    return UsageError(
        "Exactly one of the following arguments is required: [messages], [num-records]");
  }
  if (options.Has(kConsumerPerfConfig.old_name) && options.Has(kConsumerPerfConfig.name)) {
    return NotTogether("consumer.config", "command-config");
  }
  if (options.Has("messages")) {
    out << "Warning: --messages is deprecated. Use --num-records instead.\n";
  }
  if (options.Has(kConsumerPerfConfig.old_name)) {
    out << "Warning: --consumer.config is deprecated. Use --command-config instead.\n";
  }
  return options.Check();
}

absl::StatusOr<ConsumerPerfSettings> ConsumerPerfSettingsOf(const Options& options) {
  ConsumerPerfSettings settings{
      .records = options.Number(options.Has("messages") ? "messages" : "num-records").value_or(0),
      .timeout_ms = options.Number("timeout").value_or(10'000),
      .interval_ms = options.Number("reporting-interval").value_or(5000),
      .date_format = options.Text("date-format").value_or("yyyy-MM-dd HH:mm:ss:SSS"),
      .has_intervals = options.Has("show-detailed-stats")};
  RETURN_IF_ERROR(FormatDate(settings.date_format, 0).status());
  return settings;
}

absl::Status CheckReportingInterval(const ConsumerPerfSettings& settings) {
  if (settings.interval_ms > 0) return absl::OkStatus();
  return absl::InvalidArgumentError("Reporting interval must be greater than 0.");
}

absl::StatusOr<client::Properties> ReadPerfProperties(const Options& options) {
  ASSIGN_OR_RETURN(
      client::Properties properties,
      ReadPropertiesOf(options, GivenName(options, kConsumerPerfConfig), "command-property"));
  properties["bootstrap.servers"] = *options.Text("bootstrap-server");
  properties["check.crcs"] = "false";
  return properties;
}

std::string PerfTimeoutWarning(const ConsumerPerfSettings& settings) {
  return fmt::format(
      "WARNING: Exiting before consuming the expected number of records: timeout ({} ms) "
      "exceeded. You can use the --timeout option to increase the timeout.\n",
      settings.timeout_ms);
}

void WarnOfPrintMetrics(Invocation& invocation, const Options& options) {
  if (!options.Has("print-metrics")) return;
  LogWarning(invocation, "--print-metrics is ignored: only Kafka's Java client has these metrics.");
}

}  // namespace garam::cli
