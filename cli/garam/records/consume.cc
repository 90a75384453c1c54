// garam consume.
#include <fmt/format.h>
#include <fmt/ranges.h>
#include <unistd.h>

#include <atomic>
#include <csignal>
#include <map>
#include <memory>
#include <set>
#include <utility>

#include "cli/garam/commands.h"
#include "cli/garam/groups/group_reset.h"
#include "cli/garam/hints.h"
#include "cli/garam/records/record_decoder.h"
#include "cli/garam/records/record_json.h"
#include "cli/garam/session.h"
#include "cli/shared/record_printer.h"
#include "cli/shared/stop_signal.h"
#include "cli/shared/time_text.h"
#include "client/admin/cluster_view.h"
#include "client/admin/group_offsets.h"
#include "client/rdkafka/consumer.h"
#include "common/clock.h"
#include "common/status.h"

namespace garam::cli {
namespace {

using To = admin::OffsetReset::To;
using Type = Option::Type;

// The position to start reading from. --last is a negative shift from the log end offset.
absl::StatusOr<admin::OffsetReset> StartPositionOf(const Options& options) {
  const auto last = options.Number("last");
  if (!last) return ParseTarget(options.Text("from").value_or("earliest"));
  if (!options.Has("from") && *last >= 0) return admin::OffsetReset{To::kShifted, -*last};
  return ErrorWithHint("--last must not be negative or combined with --from",
                       "For example: --last 10.");
}

// Whether the start offset must be looked up for each partition.
bool NeedsOffsetLookup(const admin::OffsetReset& begin) {
  return begin.to != To::kEarliest && begin.to != To::kLatest;
}

// All partitions of the topics, or only partition `only` of each.
absl::StatusOr<std::vector<client::TopicPartition>> PartitionsOf(
    const std::vector<admin::Topic>& topics, std::optional<int64_t> only) {
  std::vector<client::TopicPartition> partitions;
  for (const admin::Topic& topic : topics) {
    RETURN_IF_ERROR(admin::CheckPartition(topic, only));
    for (const auto& partition : topic.partitions) {
      if (only && partition.partition_index != *only) continue;
      partitions.push_back({*topic.name, partition.partition_index});
    }
  }
  return partitions;
}

absl::StatusOr<std::vector<rdkafka::Position>> PositionsOf(
    client::Client& client, const std::vector<client::TopicPartition>& partitions,
    const admin::OffsetReset& begin) {
  std::vector<rdkafka::Position> positions;
  if (!NeedsOffsetLookup(begin)) {
    const int64_t offset = begin.to == To::kLatest ? rdkafka::kFromEnd : rdkafka::kFromBeginning;
    for (const auto& [topic, partition] : partitions) {
      positions.push_back({topic, partition, offset});
    }
    return positions;
  }
  admin::OffsetResets resets;
  for (const client::TopicPartition& each : partitions) resets[each] = begin;
  ASSIGN_OR_RETURN(auto known, admin::ReadKnownOffsets(client, resets, {}));
  for (auto& [at, offsets] : known) {
    offsets.committed = offsets.end;
    positions.push_back({at.topic, at.partition, admin::PlanOffset(begin, offsets)->offset});
  }
  return positions;
}

// Tracks which partitions have been read to their end.
class EndTracker {
 public:
  // Sets the number of assigned partitions; nullopt while the group is rebalancing.
  void Expect(std::optional<size_t> partitions) {
    expected_ = partitions;
    reached_.clear();
  }
  void Reach(const std::string& topic, int32_t partition, int64_t offset) {
    reached_[{topic, partition}] = offset;
  }
  bool AreAllReached() const { return expected_ && reached_.size() >= *expected_; }
  bool HasReached(const client::Record& record) const {
    return reached_.contains({std::string(record.topic), record.partition});
  }
  // Whether a partition is assigned and has not been read to its end.
  bool IsBehind() const { return expected_ && !AreAllReached(); }
  // "events is empty, orders ends at offset 10"
  std::string Text() const;

 private:
  std::optional<size_t> expected_;
  std::map<client::TopicPartition, int64_t> reached_;
};

std::string EndTracker::Text() const {
  std::map<std::string, std::set<int64_t>> topics;
  for (const auto& [at, offset] : reached_) topics[at.topic].insert(offset);
  std::vector<std::string> texts;
  for (const auto& [topic, offsets] : topics) {
    const int64_t first = *offsets.begin();
    const int64_t last = *offsets.rbegin();
    texts.push_back(last == 0 ? fmt::format("{} is empty", topic)
                    : first == last
                        ? fmt::format("{} ends at offset {}", topic, last)
                        : fmt::format("{} ends at offsets {} to {}", topic, first, last));
  }
  return fmt::format("{}", fmt::join(texts, ", "));
}

// librdkafka repeats a failed fetch without a message. This warns once for each time that the
// partitions that have not reached their end stop returning records.
class StallWarning {
 public:
  StallWarning(Session& session, const EndTracker& ends) : session_(session), ends_(ends) {}

  void OnRecord(const client::Record& record) {
    if (stalled_since_ && !ends_.HasReached(record)) Reset();
  }
  void OnIdle() {
    constexpr std::chrono::seconds kStalledAfter(5);
    if (!ends_.IsBehind()) return Reset();
    const MonoTime now = SystemClock().Mono();
    if (!stalled_since_) stalled_since_ = now;
    if (now - *stalled_since_ < kStalledAfter || std::exchange(has_warned_, true)) return;
    session_.ShowWarning(
        "The brokers are not returning the remaining records, and the consumer keeps retrying; "
        "`garam health` shows the cause.");
  }

 private:
  void Reset() {
    stalled_since_.reset();
    has_warned_ = false;
  }

  Session& session_;
  const EndTracker& ends_;
  std::optional<MonoTime> stalled_since_;
  bool has_warned_ = false;
};

// Local time with its UTC offset, in a format that --from accepts.
std::string TimeText(int64_t time_ms) { return LocalTimeText("%04Y-%m-%dT%T.%f%z", time_ms); }

std::string LineOf(const Session& session, RecordDecoder& decoder, const client::Record& record) {
  const schemas::DecodedRecord decoded = decoder.Decode(record);
  if (session.wants_json()) return RecordJsonText(record, decoded) + "\n";
  constexpr std::string_view kNull = "null";
  const Terminal& terminal = session.terminal();
  std::string key_storage, value_storage;
  const std::string_view value = decoder.TextOf(record.value, decoded.value, value_storage);
  if (!session.options().Has("verbose")) return terminal.Escape(value, "\t\n") + "\n";
  std::string where = fmt::format("{}-{} {} {}", record.topic, record.partition, record.offset,
                                  TimeText(record.timestamp_ms));
  for (const client::Header& header : record.headers) {
    where += fmt::format(" {}={}", header.key, header.value.value_or(kNull));
  }
  const std::string_view key = decoder.TextOf(record.key, decoded.key, key_storage);
  return fmt::format("{} {} {}\n", terminal.Paint(terminal.Escape(where), Colour::kFaint),
                     terminal.Paint(terminal.Escape(key), Colour::kBold),
                     terminal.Escape(value, "\t"));
}

absl::StatusOr<client::Properties> ConsumerProperties(const Session& session,
                                                      const admin::OffsetReset& begin) {
  ASSIGN_OR_RETURN(client::Properties properties, session.ClientProperties());
  const Options& options = session.options();
  const auto group = options.Text("group");
  if (group && options.Has("partition")) {
    return ErrorWithHint(
        "--group cannot be combined with --partition, because the group assigns the partitions",
        "Omit --partition or --group.");
  }
  if (group && NeedsOffsetLookup(begin)) {
    return ErrorWithHint(
        "--group resumes from the committed offsets, so it cannot start at an offset, a time or "
        "--last",
        "Omit --group, or change its offsets first with `garam group reset`.");
  }
  RemoveRegistryProperties(properties);
  properties["group.id"] = group.value_or("garam-consume");
  if (!group) properties["enable.auto.commit"] = "false";
  properties["auto.offset.reset"] = begin.to == To::kLatest ? "latest" : "earliest";
  properties.emplace("allow.auto.create.topics", "false");
  properties.emplace("client.id", "garam");
  return properties;
}

struct ConsumePlan {
  client::Properties properties;
  std::vector<std::string> topics;
  std::vector<rdkafka::Position> positions;  // Empty with --group.
};

absl::StatusOr<ConsumePlan> PlanConsume(Session& session) {
  const Options& options = session.options();
  if (options.Number("count").value_or(0) < 0) {
    return ErrorWithHint("--count must not be negative", "Omit --count to read without a limit.");
  }
  ASSIGN_OR_RETURN(const admin::OffsetReset begin, StartPositionOf(options));
  ConsumePlan plan;
  ASSIGN_OR_RETURN(plan.properties, ConsumerProperties(session, begin));
  const std::set<std::string> topics(session.words().begin(), session.words().end());
  plan.topics.assign(topics.begin(), topics.end());
  ASSIGN_OR_RETURN(client::Client* const client, session.Connect());
  ASSIGN_OR_RETURN(const std::vector<admin::Topic> found,
                   admin::FindTopicsWithLeaders(*client, session.invocation().network, plan.topics,
                                                options.Number("partition")));
  ASSIGN_OR_RETURN(const auto partitions, PartitionsOf(found, options.Number("partition")));
  const std::string missing = admin::PartitionsWithoutLeader(found, options.Number("partition"));
  if (!missing.empty() && (options.Has("end") || NeedsOffsetLookup(begin))) {
    return ErrorWithHint(
        fmt::format("no leader for {}, so the end offset is unknown", missing),
        "`garam health` shows which brokers are down; --partition reads one partition.");
  }
  if (!missing.empty()) {
    session.invocation().err << "No leader for " << missing
                             << ": records will follow once a leader is elected.\n";
  }
  if (options.Has("group")) return plan;
  ASSIGN_OR_RETURN(plan.positions, PositionsOf(*client, partitions, begin));
  return plan;
}

absl::StatusOr<int> Consume(Session& session) {
  ASSIGN_OR_RETURN(SchemaOptions formats,
                   SchemaOptions::Read(session, SchemaOptions::Use::kReading));
  if (!session.wants_json() && !session.options().Has("verbose")) formats.IgnoreKeys();
  RecordDecoder decoder(session, std::move(formats));
  ASSIGN_OR_RETURN(const ConsumePlan plan, PlanConsume(session));
  std::signal(SIGPIPE, SIG_IGN);  // Shut down cleanly when the pipe closes, as with `| head`.
  std::atomic<int> stopped = 0;
  const StopSignal signal([&stopped](int exit_code) { stopped = exit_code; });
  Invocation& invocation = session.invocation();
  const Options& options = session.options();
  const bool stops_at_end = options.Has("end");
  EndTracker ends;
  bool should_announce_wait =
      !stops_at_end;  // Cleared by the first record, or by the notice itself.
  rdkafka::Consumer::Events events;
  events.warn = [&](std::string_view line) { session.ShowWarning(line); };
  events.rebalanced = [&](size_t assigned, bool is_assigned) {
    ends.Expect(is_assigned ? std::optional(assigned) : std::nullopt);
    if (is_assigned && assigned == 0) {
      invocation.err << "All partitions are assigned to other members of the group.\n";
    }
  };
  events.at_end = [&](const std::string& topic, int32_t partition, int64_t offset) {
    ends.Reach(topic, partition, offset);
    if (!ends.AreAllReached() || !std::exchange(should_announce_wait, false)) return;
    invocation.err << ends.Text() << ": waiting for new records.\n";
  };
  ASSIGN_OR_RETURN(const std::unique_ptr<rdkafka::Consumer> consumer,
                   rdkafka::Consumer::Make(plan.properties, invocation.network, events));
  if (plan.positions.empty()) {
    RETURN_IF_ERROR(consumer->Subscribe(plan.topics));
  } else {
    ends.Expect(plan.positions.size());
    RETURN_IF_ERROR(consumer->Assign(plan.positions));
  }
  StallWarning stall(session, ends);
  RecordPrinter::Limits limits{
      .records = options.Number("count").value_or(-1),
      .is_over = [&] { return stopped != 0 || (stops_at_end && ends.AreAllReached()); },
      .out_descriptor = STDOUT_FILENO,
      .on_idle = [&stall] { stall.OnIdle(); }};
  RecordPrinter printer(*consumer, invocation.out, std::move(limits));
  const absl::Status status = printer.Run([&](const client::Record& record, std::string& out) {
    should_announce_wait = false;
    stall.OnRecord(record);
    out += LineOf(session, decoder, record);
    return absl::OkStatus();
  });
  const int code = decoder.Finish();
  if (!status.ok() && !absl::IsCancelled(status)) return status;
  return stopped != 0 ? stopped.load() : code;
}

constexpr Option kConsumeOptions[] = {
    {.name = "from",
     .help = "Where to start: earliest, latest, an offset, or a time; default: earliest.",
     .type = Type::kText,
     .value = "WHERE",
     .letter = 'f'},
    {.name = "last",
     .help = "Start with the last COUNT records of each partition.",
     .type = Type::kLong,
     .value = "COUNT",
     .letter = 'l'},
    {.name = "count",
     .help = "Exit after COUNT records.",
     .type = Type::kLong,
     .value = "COUNT",
     .letter = 'n'},
    {.name = "end", .help = "Exit at the end of the partitions instead of waiting.", .letter = 'e'},
    {.name = "partition",
     .help = "Read only this partition.",
     .type = Type::kInteger,
     .value = "PARTITION",
     .letter = 'p'},
    {.name = "group",
     .help = "Join this consumer group, and resume from its committed offsets.",
     .type = Type::kText,
     .value = "GROUP",
     .letter = 'g'},
    {.name = "verbose",
     .help = "Also print the partition, offset, time, headers and key.",
     .letter = 'v'},
};

}  // namespace

std::span<const Action> ConsumeActions() {
  static constexpr auto kOptions = JoinOptions(kConsumeOptions, kFormatOptions);
  static constexpr Action kActions[] = {
      {.name = "",
       .words = "TOPIC...",
       .summary = "Print the records of topics, and wait for new ones until Ctrl-C.",
       .examples =
           "garam consume orders\n"
           "garam consume orders --last 10 --end --verbose\n"
           "garam consume orders --from 2030-01-31T12:00+09:00\n"
           "garam consume orders --group billing\n"
           "garam consume orders --schema-registry http://localhost:8081 --key-format long\n"
           "garam consume orders --json --count 1 | jq .value",
       .options = kOptions,
       .run = Consume},
  };
  return kActions;
}

}  // namespace garam::cli
