// garam consume.
#include <fmt/chrono.h>
#include <fmt/format.h>
#include <fmt/ranges.h>
#include <unistd.h>

#include <atomic>
#include <csignal>
#include <map>
#include <memory>
#include <set>
#include <utility>

#include "cli/garam/advice.h"
#include "cli/garam/cluster_view.h"
#include "cli/garam/commands.h"
#include "cli/garam/group_reset.h"
#include "cli/garam/record_json.h"
#include "cli/garam/session.h"
#include "cli/group_offsets.h"
#include "cli/json.h"
#include "cli/record_printer.h"
#include "cli/records/consumer.h"
#include "cli/stop_signal.h"
#include "common/status.h"

namespace garam::cli {
namespace {

using To = OffsetReset::To;
using Type = Option::Type;

// Where reading begins. --last counts from the end on.
absl::StatusOr<OffsetReset> BeginOf(const Options& options) {
  const auto last = options.Number("last");
  if (!last) return ParseTarget(options.Text("from").value_or("earliest"));
  if (!options.Has("from") && *last >= 0) return OffsetReset{To::kShifted, -*last};
  return Refuse("--last takes a number, and no --from beside it", "Write --last 10.");
}

// Whether it is an offset of its own in each partition.
bool IsWithin(const OffsetReset& begin) {
  return begin.to != To::kEarliest && begin.to != To::kLatest;
}

// All partitions of the topics, or of each the one that --partition names.
absl::StatusOr<std::vector<client::TopicPartition>> PartitionsOf(const std::vector<Topic>& topics,
                                                                 std::optional<int64_t> only) {
  std::vector<client::TopicPartition> partitions;
  for (const Topic& topic : topics) {
    RETURN_IF_ERROR(CheckPartition(topic, only));
    for (const auto& partition : topic.partitions) {
      if (only && partition.partition_index != *only) continue;
      partitions.push_back({*topic.name, partition.partition_index});
    }
  }
  return partitions;
}

absl::StatusOr<std::vector<records::Position>> PositionsOf(
    client::Client& client, const std::vector<client::TopicPartition>& partitions,
    const OffsetReset& begin) {
  std::vector<records::Position> positions;
  if (!IsWithin(begin)) {
    const int64_t offset = begin.to == To::kLatest ? records::kFromEnd : records::kFromBeginning;
    for (const auto& [topic, partition] : partitions) {
      positions.push_back({topic, partition, offset});
    }
    return positions;
  }
  OffsetResets resets;
  for (const client::TopicPartition& each : partitions) resets[each] = begin;
  ASSIGN_OR_RETURN(auto known, ReadKnownOffsets(client, resets, {}));
  for (auto& [at, offsets] : known) {
    offsets.committed = offsets.end;
    positions.push_back({at.topic, at.partition, PlanOffset(begin, offsets)->offset});
  }
  return positions;
}

// Which partitions have nothing more.
class Ends {
 public:
  // Of so many partitions; none while a group has yet to say which.
  void Expect(std::optional<size_t> partitions) {
    expected_ = partitions;
    reached_.clear();
  }
  void Reach(const std::string& topic, int32_t partition, int64_t offset) {
    reached_[{topic, partition}] = offset;
  }
  bool AreAllReached() const { return expected_ && reached_.size() >= *expected_; }
  // "events is empty, orders ends at offset 10"
  std::string Text() const;

 private:
  std::optional<size_t> expected_;
  std::map<client::TopicPartition, int64_t> reached_;
};

std::string Ends::Text() const {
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

// In the zone of this machine, which stands behind it: --from takes it back.
std::string TimeText(int64_t time_ms) {
  const auto time = std::chrono::milliseconds(time_ms);
  const auto seconds = std::chrono::floor<std::chrono::seconds>(time);
  return fmt::format("{0:%Y-%m-%dT%H:%M:%S}.{1:03}{0:%z}",
                     fmt::localtime(static_cast<std::time_t>(seconds.count())),
                     (time - seconds).count());
}

std::string LineOf(const Session& session, const records::Record& record) {
  if (session.wants_json()) return JsonLine(ToJson(record));
  constexpr std::string_view kNull = "null";
  const Terminal& terminal = session.terminal();
  const std::string_view value = record.value.value_or(kNull);
  if (!session.options().Has("verbose")) return terminal.Escape(value, "\t\n") + "\n";
  std::string where = fmt::format("{}-{} {} {}", record.topic, record.partition, record.offset,
                                  TimeText(record.timestamp_ms));
  for (const records::Header& header : record.headers) {
    where += fmt::format(" {}={}", header.key, header.value.value_or(kNull));
  }
  return fmt::format("{} {} {}\n", terminal.Paint(terminal.Escape(where), Colour::kFaint),
                     terminal.Paint(terminal.Escape(record.key.value_or(kNull)), Colour::kBold),
                     terminal.Escape(value, "\t"));
}

absl::StatusOr<client::Properties> ConsumerProperties(const Session& session,
                                                      const OffsetReset& begin) {
  ASSIGN_OR_RETURN(client::Properties properties, session.ClientProperties());
  const Options& options = session.options();
  const auto group = options.Text("group");
  if (group && options.Has("partition")) {
    return Refuse("a group shares out the partitions itself", "Leave out --partition or --group.");
  }
  if (group && IsWithin(begin)) {
    return Refuse("a group goes on where it was",
                  "Leave out --group; or move the group with `garam group reset` before.");
  }
  properties["group.id"] = group.value_or("garam-consume");
  if (!group) properties["enable.auto.commit"] = "false";
  properties["auto.offset.reset"] = begin.to == To::kLatest ? "latest" : "earliest";
  properties.emplace("allow.auto.create.topics", "false");
  properties.emplace("client.id", "garam");
  return properties;
}

// What is to be read.
struct Reading {
  client::Properties properties;
  std::vector<std::string> topics;
  std::vector<records::Position> positions;  // Where no group knows them.
};

absl::StatusOr<Reading> ReadingOf(Session& session) {
  const Options& options = session.options();
  if (options.Number("count").value_or(0) < 0) {
    return Refuse("--count is below 0", "Leave it out to read all that comes.");
  }
  ASSIGN_OR_RETURN(const OffsetReset begin, BeginOf(options));
  Reading reading;
  ASSIGN_OR_RETURN(reading.properties, ConsumerProperties(session, begin));
  const std::set<std::string> topics(session.words().begin(), session.words().end());
  reading.topics.assign(topics.begin(), topics.end());
  ASSIGN_OR_RETURN(client::Client* const client, session.Connect());
  ASSIGN_OR_RETURN(const std::vector<Topic> found,
                   FindTopicsWithLeaders(*client, session.invocation().network, reading.topics,
                                         options.Number("partition")));
  ASSIGN_OR_RETURN(const auto partitions, PartitionsOf(found, options.Number("partition")));
  const std::string missing = PartitionsWithoutLeader(found, options.Number("partition"));
  if (!missing.empty() && (options.Has("end") || IsWithin(begin))) {
    return Refuse(fmt::format("nobody leads {}, so its end is not known", missing),
                  "`garam health` says which broker is away; --partition reads one that is there.");
  }
  if (!missing.empty()) {
    session.invocation().err << "Nobody leads " << missing << ": its records come later.\n";
  }
  if (options.Has("group")) return reading;
  ASSIGN_OR_RETURN(reading.positions, PositionsOf(*client, partitions, begin));
  return reading;
}

absl::StatusOr<int> Consume(Session& session) {
  ASSIGN_OR_RETURN(const Reading reading, ReadingOf(session));
  std::signal(SIGPIPE, SIG_IGN);  // `| head` ends it as any other end does.
  std::atomic<int> stopped = 0;
  const StopSignal signal([&stopped](int exit_code) { stopped = exit_code; });
  Invocation& invocation = session.invocation();
  const Options& options = session.options();
  const bool ends_there = options.Has("end");
  Ends ends;
  bool waits_unheard = !ends_there;  // Until a record or a line has come.
  records::Consumer::Events events;
  events.warn = [&](std::string_view line) { session.ShowWarning(line); };
  events.rebalanced = [&](size_t assigned, bool is_given) {
    ends.Expect(is_given ? std::optional(assigned) : std::nullopt);
    if (is_given && assigned == 0) {
      invocation.err << "The group's other members read all partitions.\n";
    }
  };
  events.at_end = [&](const std::string& topic, int32_t partition, int64_t offset) {
    ends.Reach(topic, partition, offset);
    if (!ends.AreAllReached() || !std::exchange(waits_unheard, false)) return;
    invocation.err << ends.Text() << ": waiting for new records.\n";
  };
  ASSIGN_OR_RETURN(const std::unique_ptr<records::Consumer> consumer,
                   records::Consumer::Make(reading.properties, invocation.network, events));
  if (reading.positions.empty()) {
    RETURN_IF_ERROR(consumer->Subscribe(reading.topics));
  } else {
    ends.Expect(reading.positions.size());
    RETURN_IF_ERROR(consumer->Assign(reading.positions));
  }
  RecordPrinter::Limits limits{
      .records = options.Number("count").value_or(-1),
      .is_over = [&] { return stopped != 0 || (ends_there && ends.AreAllReached()); },
      .out_descriptor = STDOUT_FILENO};
  RecordPrinter printer(*consumer, invocation.out, std::move(limits));
  const absl::Status status = printer.Run([&](const records::Record& record, std::string& out) {
    waits_unheard = false;
    out += LineOf(session, record);
    return absl::OkStatus();
  });
  if (!status.ok() && !absl::IsCancelled(status)) return status;
  return stopped.load();
}

constexpr Option kConsumeOptions[] = {
    {.name = "from",
     .help = "Where to begin: earliest, latest, an offset, or a time; default: earliest.",
     .type = Type::kText,
     .value = "WHERE",
     .letter = 'f'},
    {.name = "last",
     .help = "Begin with the last so many of each partition.",
     .type = Type::kLong,
     .value = "COUNT",
     .letter = 'l'},
    {.name = "count",
     .help = "End after so many records.",
     .type = Type::kLong,
     .value = "COUNT",
     .letter = 'n'},
    {.name = "end", .help = "End when nothing more is there, rather than wait.", .letter = 'e'},
    {.name = "partition",
     .help = "Read this partition alone.",
     .type = Type::kInteger,
     .value = "PARTITION",
     .letter = 'p'},
    {.name = "group",
     .help = "Read as a member of this consumer group, and go on where it was.",
     .type = Type::kText,
     .value = "GROUP",
     .letter = 'g'},
    {.name = "verbose", .help = "With partition, offset, time, headers and key.", .letter = 'v'},
};

}  // namespace

std::span<const Action> ConsumeActions() {
  static constexpr Action kActions[] = {
      {.name = "",
       .words = "TOPIC...",
       .summary = "Print the records of topics, and those that come; Ctrl-C ends.",
       .examples = "garam consume orders\n"
                   "garam consume orders --last 10 --end --verbose\n"
                   "garam consume orders --from 2030-01-31T12:00+09:00\n"
                   "garam consume orders --group billing\n"
                   "garam consume orders --json --count 1 | jq .value",
       .options = kConsumeOptions,
       .run = Consume},
  };
  return kActions;
}

}  // namespace garam::cli
