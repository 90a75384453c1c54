// kafka-consumer-perf-test.
#include <fmt/format.h>

#include <chrono>
#include <ostream>
#include <random>
#include <utility>

#include "cli/kafka/commands.h"
#include "cli/kafka/perf/consumer_perf_options.h"
#include "cli/kafka/perf/perf_stats.h"
#include "cli/kafka/records/console_properties.h"
#include "client/rdkafka/consumer.h"
#include "common/clock.h"
#include "common/status.h"

namespace garam::cli {
namespace {

using std::chrono::milliseconds;
using Type = Option::Type;

constexpr Option kConsumerPerfOptions[] = {
    {"topic", "The topic to read.", Type::kText, "topic"},
    {"include", "Read all topics that match this regular expression.", Type::kText,
     "Java regex (String)"},
    {"group", "The consumer group to join.", Type::kText, "gid"},
    {"fetch-size", "The maximum bytes per partition in a fetch response.", Type::kInteger, "size"},
    {"from-latest", "Start at the latest offset instead of the earliest."},
    {"socket-buffer-size", "The size of the socket's receive buffer (receive.buffer.bytes).",
     Type::kInteger, "size"},
};
constexpr auto kConsumerPerfAllOptions =
    JoinOptions(kConsumerPerfOptions, kCommonConsumerPerfOptions);
constexpr Syntax kConsumerPerfSyntax{
    .summary = "This tool is used to verify the consumer performance.",
    .options = kConsumerPerfAllOptions,
    .explains_unknown = true};

constexpr std::string_view kConsumerPerfColumns =
    "data.consumed.in.MB, MB.sec, data.consumed.in.nMsg, nMsg.sec, rebalance.time.ms, "
    "fetch.time.ms, fetch.MB.sec, fetch.nMsg.sec\n";
constexpr milliseconds kConsumerPerfPollTimeout{100};

absl::Status CheckConsumerPerfOptions(const Options& options, std::ostream& out) {
  if (!options.Has("bootstrap-server")) {
    return UsageError("Missing required argument \"[bootstrap-server]\"");
  }
  if (options.Has("topic") == options.Has("include")) {
    return UsageError("Exactly one of the following arguments is required: [topic], [include]");
  }
  return CheckPerfRecordOptions(options, out);
}

absl::StatusOr<client::Properties> ConsumerPerfProperties(const Options& options) {
  ASSIGN_OR_RETURN(client::Properties properties, ReadPerfProperties(options));
  properties["group.id"] = options.Text("group").value_or(
      fmt::format("perf-consumer-{}", std::random_device()() % 100'000));
  properties["receive.buffer.bytes"] = options.Text("socket-buffer-size").value_or("2097152");
  properties["max.partition.fetch.bytes"] = options.Text("fetch-size").value_or("1048576");
  properties["auto.offset.reset"] = options.Has("from-latest") ? "latest" : "earliest";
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

absl::StatusOr<ConsumerStats> Read(rdkafka::Consumer& consumer,
                                   const ConsumerPerfSettings& settings, JoinTime& join,
                                   int64_t begin, std::ostream& out) {
  ConsumerStats all{.begin = begin};
  ConsumerStats interval = all;
  int64_t last_record = begin;
  while (all.records < settings.records) {
    // Read the clock once for up to 500 available records, not once for each.
    ASSIGN_OR_RETURN(const client::Record* record, consumer.Poll(kConsumerPerfPollTimeout));
    all.end = SystemClock().WallMs();
    if (record == nullptr && all.end - last_record > settings.timeout_ms) {
      out << PerfTimeoutWarning(settings);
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
  ASSIGN_OR_RETURN(const ConsumerPerfSettings settings, ConsumerPerfSettingsOf(options));
  if (!options.Has("hide-header")) {
    out << (settings.has_intervals ? "time, threadId, " : "start.time, end.time, ")
        << kConsumerPerfColumns;
  }
  RETURN_IF_ERROR(CheckReportingInterval(settings));
  ASSIGN_OR_RETURN(const client::Properties properties, ConsumerPerfProperties(options));
  const int64_t begin = SystemClock().WallMs();
  JoinTime join(begin);
  rdkafka::Consumer::Events events;
  events.warn = [&](std::string_view line) { LogWarning(invocation, line); };
  events.rebalanced = [&](size_t assigned, bool /*is_given*/) {
    join.OnRebalance(assigned, SystemClock().WallMs());
  };
  ASSIGN_OR_RETURN(const std::unique_ptr<rdkafka::Consumer> consumer,
                   rdkafka::Consumer::Make(properties, invocation.network, events));
  RETURN_IF_ERROR(SubscribeFromOptions(options, *consumer));
  ASSIGN_OR_RETURN(const ConsumerStats all, Read(*consumer, settings, join, begin, out));
  if (!settings.has_intervals) out << ConsumerTotal(all, settings.date_format);
  WarnOfPrintMetrics(invocation, options);
  return 0;
}

}  // namespace

int RunKafkaConsumerPerfTest(Invocation& invocation) {
  return RunWithOptions(invocation, kConsumerPerfSyntax, [&](const Options& options) {
    return MeasureConsumer(invocation, options);
  });
}

}  // namespace garam::cli
