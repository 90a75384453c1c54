#include "console/api/record_ranges.h"

#include <fmt/format.h>

#include <algorithm>
#include <iterator>
#include <string>

#include "absl/strings/str_split.h"
#include "client/requests/offsets.h"
#include "common/saturated.h"
#include "common/text/numbers.h"
#include "console/api/errors.h"

namespace garam::console {
namespace {

using OffsetByPartition = std::map<int32_t, int64_t>;

absl::StatusOr<OffsetByPartition> RecordOffsetsAt(const Call& call, const browse::Topic& topic,
                                                  const std::vector<browse::Range>& ranges,
                                                  int64_t time, PartitionFailures& failures) {
  std::vector<client::TopicPartition> partitions;
  for (const browse::Range& range : ranges) {
    if (!failures.IsWorthReading(range.partition)) continue;
    partitions.push_back({topic.name, range.partition});
  }
  OffsetByPartition offsets;
  if (partitions.empty()) return offsets;
  for (const auto& [each, offset] : client::ListOffsets(call.client, partitions, time)) {
    if (offset.ok()) {
      offsets[each.partition] = *offset;
    } else if (const kafka::ErrorCode code = client::CodeOf(offset.status());
               code == kafka::ErrorCode::kKafkaStorageError) {
      constexpr std::string_view kText =
          "The leader cannot search its disk or the object store. Its log has the cause.";
      RETURN_IF_ERROR(failures.Add(each.partition, client::KafkaError(code, kText)));
    } else {
      RETURN_IF_ERROR(failures.Add(each.partition, offset.status()));
    }
  }
  return offsets;
}

// A cursor is "TOPIC_ID,DIRECTION,PARTITION:FROM:TO,...".
absl::StatusOr<RecordRanges> ParseRecordCursor(const Input& input, const browse::Topic& topic) {
  ASSIGN_OR_RETURN(const std::string cursor, input.Required<std::string>("cursor"));
  const absl::Status invalid = input.Invalid("cursor", "the cursor of an earlier response");
  const std::vector<std::string> items =
      absl::StrSplit(cursor, absl::MaxSplits(',', topic.partitions + 2));
  if (items.size() < 3 || !Uuid::Parse(items[0]) || (items[1] != "b" && items[1] != "f")) {
    return invalid;
  }
  if (items[0] != topic.id.ToString()) {
    return absl::FailedPreconditionError(
        "The cursor belongs to another topic, or the topic has been deleted and created again.");
  }
  RecordRanges parsed{.is_backward = items[1] == "b"};
  std::set<int32_t> seen;
  for (size_t i = 2; i < items.size(); ++i) {
    const std::vector<std::string> numbers = absl::StrSplit(items[i], absl::MaxSplits(':', 2));
    browse::Range& range = parsed.ranges.emplace_back();
    if (numbers.size() != 3 || !ParseNumber(numbers[0], range.partition) ||
        !ParseNumber(numbers[1], range.from) || !ParseNumber(numbers[2], range.to) ||
        range.partition < 0 || range.partition >= topic.partitions || range.from < 0 ||
        range.to < range.from || !seen.insert(range.partition).second) {
      return invalid;
    }
  }
  return parsed;
}

absl::Status StartRangesAtTime(const Call& call, const browse::Topic& topic,
                               std::vector<browse::Range>& ranges, PartitionFailures& failures) {
  ASSIGN_OR_RETURN(const int64_t time, call.input.Required<int64_t>("timestamp"));
  if (time < 0) return call.input.Invalid("timestamp", "at least 0");
  ASSIGN_OR_RETURN(const OffsetByPartition offsets,
                   RecordOffsetsAt(call, topic, ranges, time, failures));
  for (browse::Range& range : ranges) {
    const auto found = offsets.find(range.partition);
    const bool has_record = found != offsets.end() && found->second >= 0;
    range.from = has_record ? std::clamp(found->second, range.from, range.to) : range.to;
  }
  return absl::OkStatus();
}

}  // namespace

absl::Status PartitionFailures::Add(int32_t partition, const absl::Status& error) {
  const kafka::ErrorCode code = client::CodeOf(error);
  if (code == kafka::ErrorCode::kTopicAuthorizationFailed) return error;
  if (code == kafka::ErrorCode::kRequestTimedOut) {
    failed_leaders_.insert(topic_.leaders[static_cast<size_t>(partition)]);
  }
  errors_.try_emplace(partition, error);
  return absl::OkStatus();
}

bool PartitionFailures::IsWorthReading(int32_t partition) {
  const int32_t leader = topic_.leaders[static_cast<size_t>(partition)];
  if (leader < 0 || failed_leaders_.contains(leader)) {
    errors_.try_emplace(partition, client::KafkaError(kafka::ErrorCode::kLeaderNotAvailable));
  }
  return !Has(partition);
}

boost::json::array PartitionFailures::Json() const {
  std::map<kafka::ErrorCode, std::vector<int32_t>> by_code;
  for (const auto& [partition, error] : errors_)
    by_code[client::CodeOf(error)].push_back(partition);
  boost::json::array json;
  for (const auto& [code, partitions] : by_code) {
    boost::json::object item;
    item["partitions"] = boost::json::array(partitions.begin(), partitions.end());
    item["error"] = ErrorJson(errors_.at(partitions.front()));
    json.push_back(std::move(item));
  }
  return json;
}

absl::StatusOr<browse::Topic> TopicToRead(const Call& call) {
  call.client.SetApiTimeout(kReadTimeout);
  ASSIGN_OR_RETURN(const std::string name, call.input.Required<std::string>("topic"));
  return browse::FindTopic(call.client, name);
}

absl::StatusOr<int32_t> PartitionIn(const Input& input, const browse::Topic& topic) {
  ASSIGN_OR_RETURN(const int32_t partition, input.Required<int32_t>("partition"));
  if (partition >= 0 && partition < topic.partitions) return partition;
  return input.Invalid("partition", fmt::format("between 0 and {}", topic.partitions - 1));
}

absl::StatusOr<std::vector<browse::Range>> CurrentRanges(const Call& call,
                                                         const browse::Topic& topic,
                                                         PartitionFailures& failures) {
  std::vector<browse::Range> ranges;
  if (call.input.Has("partition")) {
    ASSIGN_OR_RETURN(const int32_t partition, PartitionIn(call.input, topic));
    ranges.push_back({.partition = partition});
  } else {
    for (int32_t i = 0; i < topic.partitions; ++i) ranges.push_back({.partition = i});
  }
  ASSIGN_OR_RETURN(const OffsetByPartition starts,
                   RecordOffsetsAt(call, topic, ranges, client::kEarliest, failures));
  ASSIGN_OR_RETURN(const OffsetByPartition ends,
                   RecordOffsetsAt(call, topic, ranges, client::kLatest, failures));
  std::erase_if(ranges, [&](const browse::Range& range) { return failures.Has(range.partition); });
  for (browse::Range& range : ranges) {
    range.from = std::max<int64_t>(starts.at(range.partition), 0);
    range.to = std::max(ends.at(range.partition), range.from);
  }
  return ranges;
}

absl::StatusOr<RecordRanges> RangesToRead(const Call& call, const browse::Topic& topic,
                                          PartitionFailures& failures) {
  if (call.input.Has("cursor")) return ParseRecordCursor(call.input, topic);
  ASSIGN_OR_RETURN(const std::string start, call.input.Or<std::string>("start", "newest"));
  RecordRanges selected{.is_backward = start == "newest"};
  ASSIGN_OR_RETURN(selected.ranges, CurrentRanges(call, topic, failures));
  if (start == "offset") {
    ASSIGN_OR_RETURN(const int64_t offset, call.input.Required<int64_t>("offset"));
    for (browse::Range& range : selected.ranges) {
      range.from = std::clamp(offset, range.from, range.to);
    }
  } else if (start == "time") {
    RETURN_IF_ERROR(StartRangesAtTime(call, topic, selected.ranges, failures));
  } else if (start != "newest" && start != "oldest") {
    return call.input.Invalid("start", "newest, oldest, offset or time");
  }
  std::erase_if(selected.ranges, [](const browse::Range& range) { return range.from == range.to; });
  return selected;
}

boost::json::value RecordCursorJson(const browse::Topic& topic, const RecordRanges& ranges) {
  if (ranges.ranges.empty()) return nullptr;
  std::string cursor = topic.id.ToString() + (ranges.is_backward ? ",b" : ",f");
  for (const browse::Range& range : ranges.ranges) {
    fmt::format_to(std::back_inserter(cursor), ",{}:{}:{}", range.partition, range.from, range.to);
  }
  return boost::json::string(cursor);
}

int64_t OffsetsIn(const std::vector<browse::Range>& ranges) {
  int64_t offsets = 0;
  for (const browse::Range& range : ranges) offsets = SaturatedSum(offsets, range.to - range.from);
  return offsets;
}

}  // namespace garam::console
