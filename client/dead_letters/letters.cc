#include "client/dead_letters/letters.h"

#include <fmt/format.h>

#include <algorithm>
#include <set>

#include "client/admin/topic_offsets.h"
#include "client/core/current_reads.h"
#include "client/core/hint.h"
#include "client/core/read_only.h"
#include "client/dead_letters/causes.h"
#include "client/dead_letters/identity.h"
#include "client/requests/offsets.h"
#include "common/status.h"

namespace garam::dead_letters {
namespace {

constexpr int64_t kStepBytesMax = 8 << 20;
constexpr int64_t kStepRecordsMax = 10'000;
constexpr int kStepRangesMax = 100;

bool IsCommittedData(const browse::Record& record) {
  return record.marker == browse::Marker::kNone &&
         (record.transaction == browse::TransactionState::kNone ||
          record.transaction == browse::TransactionState::kCommitted);
}

// The broker generates a key for a keyless letter in a compacted topic.
bool HasGeneratedKey(const Letter& letter) {
  return letter.failure.convention == Convention::kShareGroup &&
         std::ranges::any_of(letter.record.contents.headers, [](const browse::Header& header) {
           return header.name == "__dlq.errors.key.generated";
         });
}

Letter LetterOf(const browse::Record& record) {
  Failure failure = FailureOf(record.contents.headers);
  Cause cause = CauseOf(failure);
  Letter letter{record, std::move(failure), std::move(cause), StampOf(record)};
  if (HasGeneratedKey(letter)) {
    letter.record.contents.key.reset();
    if (letter.failure.is_value_omitted) letter.record.contents.value.reset();
  }
  return letter;
}

// browse::ReadRange, but it fails if a read-only replica ends before `range`.
absl::StatusOr<browse::Progress> ReadCurrentRange(client::Client& client,
                                                  const browse::Topic& topic,
                                                  const browse::Range& range, int64_t bytes_max,
                                                  browse::Visitor visit) {
  ASSIGN_OR_RETURN(browse::Progress progress,
                   browse::ReadRange(client, topic, range, bytes_max, visit));
  if (!progress.is_at_end) return progress;
  const auto read_rest = [&]() -> absl::Status {
    if (!progress.is_at_end) return absl::OkStatus();
    const browse::Range rest{range.partition, progress.next, range.to};
    const int64_t bytes = progress.bytes;
    ASSIGN_OR_RETURN(progress, browse::ReadRange(client, topic, rest, bytes_max - bytes, visit));
    progress.bytes += bytes;
    return absl::OkStatus();
  };
  RETURN_IF_ERROR(client::ReadFromLeaders(client, {{topic.name, range.partition}}, read_rest));
  return progress;
}

}  // namespace

absl::StatusOr<browse::Topic> FindTopicOnce(client::Client& client, const std::string& name) {
  const std::vector<std::string> names{name};
  ASSIGN_OR_RETURN(const kafka::MetadataResponse metadata, client.Metadata(&names));
  const auto& topic = metadata.topics.front();
  if (topic.error_code == kafka::ErrorCode::kUnknownTopicOrPartition) {
    return client::WithHint(absl::NotFoundError(fmt::format("topic '{}' does not exist", name)),
                            "`garam topic list` lists the topics.");
  }
  if (topic.error_code == kafka::ErrorCode::kTopicAuthorizationFailed) {
    return client::TopicAuthorizationError(name);
  }
  return browse::FindTopic(client, name);
}

absl::Status CheckLeader(const browse::Topic& topic, int32_t partition) {
  const auto index = static_cast<size_t>(partition);
  if (index >= topic.leaders.size() || topic.leaders[index] >= 0) return absl::OkStatus();
  return client::KafkaError(kafka::ErrorCode::kLeaderNotAvailable,
                            fmt::format("{}-{} has no leader.", topic.name, partition));
}

std::vector<browse::Range> JoinRanges(std::vector<browse::Range> ranges) {
  std::ranges::sort(ranges, {},
                    [](const auto& each) { return std::pair(each.partition, each.from); });
  std::vector<browse::Range> joined;
  for (const browse::Range& range : ranges) {
    if (range.from >= range.to) continue;
    if (!joined.empty() && joined.back().partition == range.partition &&
        joined.back().to >= range.from) {
      joined.back().to = std::max(joined.back().to, range.to);
    } else {
      joined.push_back(range);
    }
  }
  return joined;
}

std::vector<browse::Range> RangesOf(const std::vector<LetterId>& letters) {
  std::vector<browse::Range> ranges;
  for (const LetterId& each : letters)
    ranges.push_back({each.partition, each.offset, each.offset + 1});
  return JoinRanges(std::move(ranges));
}

int64_t OffsetsIn(const std::vector<browse::Range>& ranges) {
  int64_t offsets = 0;
  for (const browse::Range& range : ranges) offsets += range.to - range.from;
  return offsets;
}

absl::StatusOr<Extent> ReadExtent(client::Client& client, const browse::Topic& topic,
                                  LetterId from) {
  std::set<client::TopicPartition> partitions;
  for (int32_t each = from.partition; each < topic.partitions; ++each) {
    partitions.insert({topic.name, each});
  }
  ASSIGN_OR_RETURN(const admin::TopicsByName topics, admin::ReadTopicsByName(client, {topic.name}));
  const client::OffsetsAt starts =
      admin::ListAvailableOffsets(client, topics, partitions, client::kEarliest);
  const client::OffsetsAt ends = admin::ListAvailableOffsets(
      client, topics, partitions, client::kLatest, client::Isolation::kReadCommitted);
  Extent extent;
  for (const client::TopicPartition& each : partitions) {
    const absl::StatusOr<int64_t>& start = starts.at(each);
    const absl::StatusOr<int64_t>& end = ends.at(each);
    if (!start.ok() || !end.ok()) {
      extent.unavailable[each.partition] = start.ok() ? end.status() : start.status();
      continue;
    }
    const int64_t first = std::max(*start, each.partition == from.partition ? from.offset : 0);
    if (first < *end) extent.ranges.push_back({each.partition, first, *end});
  }
  if (std::ssize(extent.unavailable) == topic.partitions) return extent.unavailable.begin()->second;
  return extent;
}

absl::StatusOr<Extent> ReadCompleteExtent(client::Client& client, const browse::Topic& topic) {
  // A partition may lose or regain its majority between two requests.
  ASSIGN_OR_RETURN(const auto before, client::DescribeReadOnly(client, {topic.name}));
  ASSIGN_OR_RETURN(Extent extent, ReadExtent(client, topic));
  ASSIGN_OR_RETURN(const auto after, client::DescribeReadOnly(client, {topic.name}));
  for (const client::ReadOnlyState* const state : {&before, &after}) {
    for (const client::TopicPartition& each : state->partitions) {
      extent.unavailable[each.partition] = client::WithHint(
          state->ErrorFor(each), "Start the brokers that are down, and try again.");
    }
  }
  if (std::ssize(extent.unavailable) == topic.partitions) return extent.unavailable.begin()->second;
  std::erase_if(extent.ranges, [&](const browse::Range& each) {
    return extent.unavailable.contains(each.partition);
  });
  return extent;
}

absl::Status CheckWhole(const browse::Record& record) {
  if (!record.is_too_large) return absl::OkStatus();
  return client::WithHint(absl::FailedPreconditionError("the record is too large to be read"),
                          "The console reads up to 16 MiB and 10,000 headers. `garam dlq redrive` "
                          "reads up to 128 MiB and a million headers.");
}

absl::Status NoLetter(const browse::Topic& topic, LetterId id) {
  return client::WithHint(
      absl::NotFoundError(fmt::format("{} has no letter at {}", topic.name, id.ToString())),
      fmt::format("`garam dlq show {} --letters` lists its letters.", topic.name));
}

absl::Status ReadStep(client::Client& client, const browse::Topic& topic,
                      std::vector<browse::Range>& ranges, LetterVisitor visit) {
  int64_t bytes = 0, records = 0;
  bool wants_more = true;
  const auto visit_record = [&](const browse::Record& record) {
    if (IsCommittedData(record)) wants_more = visit(LetterOf(record));
    wants_more = wants_more && ++records < kStepRecordsMax;
    return wants_more;
  };
  for (int count = 0; count < kStepRangesMax && !ranges.empty(); ++count) {
    browse::Range& range = ranges.front();
    if (range.partition < 0 || range.partition >= topic.partitions || range.from < 0) {
      return NoLetter(topic, {range.partition, range.from});
    }
    ASSIGN_OR_RETURN(const browse::Progress progress,
                     ReadCurrentRange(client, topic, range, kStepBytesMax - bytes, visit_record));
    range.from = progress.next;
    if (range.from >= range.to || progress.is_at_end) ranges.erase(ranges.begin());
    bytes += progress.bytes;
    if (!wants_more || bytes >= kStepBytesMax) break;
  }
  return absl::OkStatus();
}

absl::StatusOr<Letter> ReadLetter(client::Client& client, const browse::Topic& topic, LetterId id) {
  if (id.partition < 0 || id.partition >= topic.partitions) return NoLetter(topic, id);
  RETURN_IF_ERROR(CheckLeader(topic, id.partition));
  std::optional<browse::Record> record;
  const auto read = [&]() -> absl::Status {
    ASSIGN_OR_RETURN(record, browse::ReadRecord(client, topic, id.partition, id.offset));
    if (record && !IsCommittedData(*record)) record.reset();
    return absl::OkStatus();
  };
  RETURN_IF_ERROR(read());
  if (!record) RETURN_IF_ERROR(client::ReadFromLeaders(client, {{topic.name, id.partition}}, read));
  if (record) return LetterOf(*record);
  return NoLetter(topic, id);
}

}  // namespace garam::dead_letters
