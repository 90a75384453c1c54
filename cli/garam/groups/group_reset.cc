#include "cli/garam/groups/group_reset.h"

#include <fmt/format.h>

#include <algorithm>
#include <ostream>
#include <set>

#include "cli/garam/hints.h"
#include "cli/shared/partition_argument.h"
#include "client/admin/cluster_view.h"
#include "client/admin/group_offsets.h"
#include "common/text/numbers.h"
#include "common/text/times.h"

namespace garam::cli {
namespace {

using client::TopicPartition;
using To = admin::OffsetReset::To;

// Fills in the fields that Kafka's date-time format requires and `text` omits.
std::string CompleteDateTime(std::string text) {
  const size_t space = text.find(' ');
  if (space != std::string::npos) text[space] = 'T';
  const size_t clock = text.find('T');
  if (clock == std::string::npos) return text + "T00:00:00.000";
  const size_t zone = std::min(text.find_first_of("Z+-", clock), text.size());
  std::string time = text.substr(clock, zone - clock);
  if (std::count(time.begin(), time.end(), ':') == 1) time += ":00";
  if (!time.contains('.')) time += ".000";
  return text.substr(0, clock) + time + text.substr(zone);
}

absl::StatusOr<admin::OffsetReset> RequestedReset(const Options& options) {
  const std::optional<std::string> target = options.Text("to");
  const std::optional<std::string> age = options.Text("ago");
  const std::optional<int64_t> shift = options.Number("shift");
  const int given = target.has_value() + age.has_value() + shift.has_value();
  if (given != 1) {
    return ErrorWithHint(given == 0 ? "no reset target was specified"
                                    : "--to, --ago and --shift are mutually exclusive",
                         "Use one of --to, --ago and --shift, for example --to earliest.");
  }
  if (target) return ParseTarget(*target);
  if (age) return ParseAge(*age, admin::CurrentTimeMs());
  return admin::OffsetReset{To::kShifted, *shift};
}

// Explains why an offset differs from the requested one.
std::string_view Explain(admin::PlannedOffset::Note note) {
  switch (note) {
    case admin::PlannedOffset::Note::kNone:
      break;
    case admin::PlannedOffset::Note::kAboveEnd:
      return "Offsets beyond the end of a partition are set to its end offset.\n";
    case admin::PlannedOffset::Note::kBelowBegin:
      return "Offsets before the start of a partition are set to its start offset.\n";
    case admin::PlannedOffset::Note::kNoRecordAtTime:
      return "Partitions without a record at or after that time are set to their end offset.\n";
  }
  return {};
}

// Resolves arguments such as orders and orders:0,2 to partitions.
absl::StatusOr<std::set<TopicPartition>> ResolvePartitions(client::Client& client,
                                                           const std::vector<std::string>& words) {
  std::vector<std::string> names;
  for (const std::string& word : words) names.push_back(word.substr(0, word.find(':')));
  ASSIGN_OR_RETURN(const std::vector<admin::Topic> topics, admin::FindTopics(client, names));
  std::set<TopicPartition> partitions;
  for (size_t i = 0; i < words.size(); ++i) {
    const size_t count = topics[i].partitions.size();
    if (words[i] == names[i]) {
      for (size_t at = 0; at < count; ++at) partitions.insert({names[i], static_cast<int32_t>(at)});
      continue;
    }
    const auto some = ParsePartitions(words[i]);
    if (!some.ok()) {
      return ErrorWithHint(
          fmt::format("invalid partition list '{}'", words[i]),
          "Use orders for a whole topic, or orders:0,2 for some of its partitions.");
    }
    for (const TopicPartition& each : *some) {
      if (each.partition >= 0 && static_cast<size_t>(each.partition) < count) {
        partitions.insert(each);
      } else {
        return ErrorWithHint(
            fmt::format("topic {} has no partition {}", each.topic, each.partition),
            fmt::format("`garam topic describe {}` shows its partitions.", each.topic));
      }
    }
  }
  return partitions;
}

// The partitions that `words` name, or else all partitions with a committed offset.
absl::StatusOr<std::set<TopicPartition>> PartitionsToReset(
    client::Client& client, const std::string& group, const std::vector<std::string>& words,
    const client::CommittedOffsets& committed) {
  if (!words.empty()) return ResolvePartitions(client, words);
  std::set<TopicPartition> partitions;
  for (const auto& [partition, _] : committed) partitions.insert(partition);
  if (!partitions.empty()) return partitions;
  return ErrorWithHint(fmt::format("group {} has no offsets", group),
                       fmt::format("Name the topics to reset: `garam group reset {} TOPIC …`. "
                                   "`garam group list` lists the groups.",
                                   group));
}

}  // namespace

absl::StatusOr<admin::OffsetReset> ParseTarget(const std::string& text) {
  if (text == "earliest") return admin::OffsetReset{To::kEarliest};
  if (text == "latest") return admin::OffsetReset{To::kLatest};
  int64_t offset = 0;
  if (ParseNumber(text, offset) && offset >= 0) return admin::OffsetReset{To::kOffset, offset};
  const absl::StatusOr<int64_t> time = ParseDateTime(CompleteDateTime(text));
  if (time.ok()) return admin::OffsetReset{To::kTime, *time};
  return ErrorWithHint(fmt::format("invalid position '{}'", text),
                       "Use earliest, latest, an offset, or a time like 2030-01-31T12:00 (UTC) or "
                       "2030-01-31T12:00+09:00.");
}

absl::StatusOr<admin::OffsetReset> ParseAge(const std::string& text, int64_t now_ms) {
  const size_t days = text.find_first_of("dD");
  const size_t clock = days == std::string::npos ? 0 : days + 1;
  const std::string rest = text.substr(clock);
  const auto age = ParseDuration("P" + text.substr(0, clock) + (rest.empty() ? "" : "T" + rest));
  if (age.ok()) return admin::OffsetReset{To::kTime, now_ms - age->count()};
  return ErrorWithHint(fmt::format("invalid duration '{}'", text),
                       "Use a duration like 90s, 10m, 1h30m or 3d.");
}

absl::StatusOr<int> ResetGroup(Session& session) {
  const std::string& group = session.words().front();
  const std::vector<std::string> topics(session.words().begin() + 1, session.words().end());
  ASSIGN_OR_RETURN(const admin::OffsetReset reset, RequestedReset(session.options()));
  ASSIGN_OR_RETURN(client::Client* const client, session.Connect());
  ASSIGN_OR_RETURN(const admin::GroupToReset found, admin::ReadGroupToReset(*client, group));
  RETURN_IF_ERROR(admin::CheckInactive(found.description));
  const client::CommittedOffsets& committed = found.committed;
  ASSIGN_OR_RETURN(const auto partitions, PartitionsToReset(*client, group, topics, committed));
  const bool is_dry = session.options().Has("dry-run");
  ASSIGN_OR_RETURN(const auto plan,
                   admin::PlanReset(*client, {group, is_dry}, reset, partitions, committed));
  std::map<TopicPartition, int64_t> offsets;
  std::set<std::string_view> notes;
  Table table({"topic", "partition", "from", "to"});
  for (const auto& [partition, now, planned] : plan) {
    if (!planned) {
      return ErrorWithHint(fmt::format("{} has no committed offset to shift", partition.ToString()),
                           "Use --to for partitions that the group has not read yet.");
    }
    offsets[partition] = planned->offset;
    notes.insert(Explain(planned->note));
    table.Add({partition.topic, partition.partition, OrNull(now.committed), planned->offset});
  }
  if (!is_dry) RETURN_IF_ERROR(admin::ApplyReset(*client, found.description, offsets));
  session.Print(table);
  for (const std::string_view note : notes) session.invocation().err << note;
  if (is_dry) session.invocation().err << "Nothing was changed, because of --dry-run.\n";
  return 0;
}

}  // namespace garam::cli
