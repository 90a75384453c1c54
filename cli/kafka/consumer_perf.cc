// kafka-consumer-perf-test.
#include <fmt/format.h>

#include <chrono>
#include <ostream>
#include <random>
#include <utility>

#include "cli/kafka/commands.h"
#include "cli/kafka/console_properties.h"
#include "cli/kafka/perf_stats.h"
#include "cli/records/consumer.h"
#include "common/clock.h"
#include "common/status.h"

namespace garam::cli {
namespace {

using std::chrono::milliseconds;
using Type = Option::Type;

constexpr Option kConsumerPerfOptions[] = {
    {"bootstrap-server", "REQUIRED: The brokers to connect to, as host:port, separated by commas.",
     Type::kText, "server to connect to"},
    {"topic", "The topic to read.", Type::kText, "topic"},
    {"include", "Read all topics that match this regular expression.", Type::kText,
     "Java regex (String)"},
    {"group", "The consumer group to join.", Type::kText, "gid"},
    {"fetch-size", "The maximum bytes per partition in a fetch response.", Type::kInteger, "size"},
    {"command-property", "A consumer property, as key=value.", Type::kText, "prop1=val1", true},
    {"from-latest", "Start at the latest offset instead of the earliest."},
    {"socket-buffer-size", "The size of the socket's receive buffer (receive.buffer.bytes).",
     Type::kInteger, "size"},
    {"consumer.config", "(DEPRECATED) Use --command-config.", Type::kText, "config file"},
    {"command-config", "A properties file with the consumer's configuration.", Type::kText,
     "config file"},
    {"print-metrics", "No effect: only Kafka's Java client has these metrics."},
    {"show-detailed-stats", "Print a line for each --reporting-interval."},
    {.name = "timeout",
     .help = "Exit if no record arrives for this many ms. The default is 10000.",
     .type = Type::kLong,
     .value = "milliseconds",
     .is_value_optional = true},
    {"messages", "(DEPRECATED) Use --num-records.", Type::kLong, "count"},
    {"num-records", "REQUIRED: How many records to read.", Type::kLong, "count"},
    {"reporting-interval", "The interval of --show-detailed-stats, in ms. The default is 5000.",
     Type::kLong, "interval_ms"},
    {"date-format", "The format of times. The default is yyyy-MM-dd HH:mm:ss:SSS.", Type::kText,
     "date format"},
    {"hide-header", "Do not print the header line."},
};
constexpr Syntax kConsumerPerfSyntax{
    .summary = "This tool is used to verify the consumer performance.",
    .options = kConsumerPerfOptions,
    .explains_unknown = true};

constexpr std::string_view kConsumerPerfColumns =
    "data.consumed.in.MB, MB.sec, data.consumed.in.nMsg, nMsg.sec, rebalance.time.ms, "
    "fetch.time.ms, fetch.MB.sec, fetch.nMsg.sec\n";
constexpr Renamed kConsumerPerfConfig{"consumer.config", "command-config"};
constexpr milliseconds kConsumerPerfPollTimeout{100};

absl::Status CheckConsumerPerfOptions(const Options& options, std::ostream& out) {
  if (!options.Has("bootstrap-server")) {
    return UsageError("Missing required argument \"[bootstrap-server]\"");
  }
  if (options.Has("topic") == options.Has("include")) {
    return UsageError("Exactly one of the following arguments is required: [topic], [include]");
  }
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

absl::StatusOr<client::Properties> ConsumerPerfProperties(const Options& options) {
  ASSIGN_OR_RETURN(
      client::Properties properties,
      ReadPropertiesOf(options, GivenName(options, kConsumerPerfConfig), "command-property"));
  properties["bootstrap.servers"] = *options.Text("bootstrap-server");
  properties["group.id"] = options.Text("group").value_or(
      fmt::format("perf-consumer-{}", std::random_device()() % 100'000));
  properties["receive.buffer.bytes"] = options.Text("socket-buffer-size").value_or("2097152");
  properties["max.partition.fetch.bytes"] = options.Text("fetch-size").value_or("1048576");
  properties["auto.offset.reset"] = options.Has("from-latest") ? "latest" : "earliest";
  properties["check.crcs"] = "false";
  properties.emplace("client.id", "perf-consumer-client");
  return properties;
}

// Measures how long the consumer had no assigned partitions.
class JoinTime {
 public:
  explicit JoinTime(int64_t now) : unassigned_since_(now) {}

  void OnRebalance(size_t assigned, int64_t now) {
    if (assigned > 0 && assigned_ == 0) {
      all_ms += now - unassigned_since_;
      interval_ms += now - unassigned_since_;
    }
    if (assigned == 0) unassigned_since_ = now;
    assigned_ = assigned;
  }

  int64_t all_ms = 0;
  int64_t interval_ms = 0;

 private:
  int64_t unassigned_since_;
  size_t assigned_ = 0;
};

struct ConsumerPerfSettings {
  int64_t records;
  int64_t timeout_ms;
  int64_t interval_ms;
  std::string date_format;
  bool has_intervals;
};

absl::StatusOr<ConsumerStats> Read(records::Consumer& consumer,
                                   const ConsumerPerfSettings& settings, JoinTime& join,
                                   int64_t begin, std::ostream& out) {
  ConsumerStats all{.begin = begin};
  ConsumerStats interval = all;
  int64_t last_record = begin;
  while (all.records < settings.records) {
    // Read the clock once for up to 500 available records, not once for each.
    ASSIGN_OR_RETURN(const records::Record* record, consumer.Poll(kConsumerPerfPollTimeout));
    all.end = SystemClock().WallMs();
    if (record == nullptr && all.end - last_record > settings.timeout_ms) {
      out << fmt::format(
          "WARNING: Exiting before consuming the expected number of records: timeout ({} ms) "
          "exceeded. You can use the --timeout option to increase the timeout.\n",
          settings.timeout_ms);
      break;
    }
    while (record != nullptr) {
      last_record = all.end;
      const size_t bytes = record->key.value_or("").size() + record->value.value_or("").size();
      for (ConsumerStats* stats : {&all, &interval}) {
        ++stats->records;
        stats->bytes += bytes;
      }
      if (all.records == settings.records || all.records % 500 == 0) break;
      ASSIGN_OR_RETURN(record, consumer.Poll(milliseconds(0)));
    }
    if (all.end - interval.begin < settings.interval_ms || interval.records == 0) continue;
    interval.end = all.end;
    interval.join_ms = std::exchange(join.interval_ms, 0);
    if (settings.has_intervals)
      out << ConsumerInterval(all, interval, settings.date_format) << std::flush;
    interval = {.begin = all.end};
  }
  all.end = SystemClock().WallMs();
  all.join_ms = join.all_ms;
  return all;
}

absl::StatusOr<int> MeasureConsumer(Invocation& invocation, const Options& options) {
  std::ostream& out = invocation.out;
  RETURN_IF_ERROR(CheckConsumerPerfOptions(options, out));
  const ConsumerPerfSettings settings{
      .records = options.Number(options.Has("messages") ? "messages" : "num-records").value_or(0),
      .timeout_ms = options.Number("timeout").value_or(10'000),
      .interval_ms = options.Number("reporting-interval").value_or(5000),
      .date_format = options.Text("date-format").value_or("yyyy-MM-dd HH:mm:ss:SSS"),
      .has_intervals = options.Has("show-detailed-stats")};
  RETURN_IF_ERROR(FormatDate(settings.date_format, 0).status());
  if (!options.Has("hide-header")) {
    out << (settings.has_intervals ? "time, threadId, " : "start.time, end.time, ")
        << kConsumerPerfColumns;
  }
  if (settings.interval_ms <= 0) {
    return absl::InvalidArgumentError("Reporting interval must be greater than 0.");
  }
  ASSIGN_OR_RETURN(const client::Properties properties, ConsumerPerfProperties(options));
  const int64_t begin = SystemClock().WallMs();
  JoinTime join(begin);
  records::Consumer::Events events;
  events.warn = [&](std::string_view line) { LogWarning(invocation, line); };
  events.rebalanced = [&](size_t assigned, bool /*is_given*/) {
    join.OnRebalance(assigned, SystemClock().WallMs());
  };
  ASSIGN_OR_RETURN(const std::unique_ptr<records::Consumer> consumer,
                   records::Consumer::Make(properties, invocation.network, events));
  RETURN_IF_ERROR(SubscribeFromOptions(options, *consumer));
  ASSIGN_OR_RETURN(const ConsumerStats all, Read(*consumer, settings, join, begin, out));
  if (!settings.has_intervals) out << ConsumerTotal(all, settings.date_format);
  if (options.Has("print-metrics")) {
    LogWarning(invocation,
               "--print-metrics is ignored: only Kafka's Java client has these metrics.");
  }
  return 0;
}

}  // namespace

int RunKafkaConsumerPerfTest(Invocation& invocation) {
  return RunWithOptions(invocation, kConsumerPerfSyntax, [&](const Options& options) {
    return MeasureConsumer(invocation, options);
  });
}

}  // namespace garam::cli
