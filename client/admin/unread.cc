#include "client/admin/unread.h"

#include <utility>
#include <vector>

#include "common/records/record_batch.h"
#include "common/records/record_cursor.h"
#include "common/status.h"
#include "proto/kafka/fetch.h"

namespace garam::cli {
namespace {

// The timestamp of the batch's first record at or after `from`, if there is such a record.
std::optional<int64_t> TimestampFrom(const RecordBatchView& batch, int64_t from) {
  if (batch.record_count() == 0 || batch.last_offset().value() < from) return std::nullopt;
  // Decompression could take a hundred times as long as the fetch.
  if (batch.codec_bits() != 0) return batch.max_timestamp_ms();
  RecordCursor cursor(batch.records());
  for (RecordFields record; !cursor.at_end() && cursor.Next(record);) {
    if (record.offset_delta >= from - batch.base_offset().value())
      return TimestampOf(batch, record);
  }
  return std::nullopt;
}

kafka::FetchRequest UnreadRequest(const TopicsByName& topics,
                                  const std::map<client::TopicPartition, UnreadRange>& ranges,
                                  const std::vector<client::TopicPartition>& partitions,
                                  int32_t partition_bytes) {
  constexpr int32_t kResponseBytesMax = 2 << 20;
  kafka::FetchRequest request;
  request.max_bytes = kResponseBytesMax;
  for (const client::TopicPartition& each : partitions) {
    if (request.topics.empty() || request.topics.back().topic != each.topic) {
      request.topics.push_back({each.topic, topics.at(each.topic).topic_id, {}});
    }
    auto& wanted = request.topics.back().partitions.emplace_back();
    wanted.partition = each.partition;
    wanted.fetch_offset = ranges.at(each).from;
    wanted.partition_max_bytes = partition_bytes;
  }
  return request;
}

}  // namespace

std::optional<FirstUnread> FirstUnreadOf(std::string_view batches, UnreadRange range) {
  bool has_marker = false;
  while (batches.size() >= RecordBatchView::kHeaderBytes) {
    const RecordBatchView batch(batches.data());
    const size_t size = batch.size_bytes();
    if (size < RecordBatchView::kHeaderBytes || size > batches.size()) break;
    batches.remove_prefix(size);
    if (batch.control()) {
      has_marker = true;
    } else if (const std::optional<int64_t> time = TimestampFrom(batch, range.from)) {
      return FirstUnread{.timestamp_ms = *time < 0 ? std::nullopt : time};
    }
    if (batch.next_offset().value() >= range.end) return FirstUnread{.is_only_markers = has_marker};
  }
  return std::nullopt;
}

std::map<client::TopicPartition, FirstUnread> ReadFirstUnread(
    client::Client& client, const TopicsByName& topics,
    const std::map<client::TopicPartition, UnreadRange>& ranges, int32_t partition_bytes,
    int rounds) {
  std::map<Uuid, std::string> names;
  for (const auto& [name, topic] : topics) names[topic.topic_id] = name;
  std::map<client::TopicPartition, FirstUnread> found;
  std::vector<client::TopicPartition> pending;
  const auto fetch = [&](const client::Target& leader,
                         const std::vector<client::TopicPartition>& led)
      -> absl::StatusOr<client::Client::Outcomes> {
    // A result without outcomes is not retried.
    const client::Client::Outcomes none;
    const auto response = client.Send<kafka::FetchResponse>(
        leader, UnreadRequest(topics, ranges, led, partition_bytes));
    if (!response.ok()) return none;
    for (const auto& topic : response->responses) {
      for (const auto& fetched : topic.partitions) {
        const auto range = ranges.find({names[topic.topic_id], fetched.partition_index});
        if (range == ranges.end() || fetched.error_code != kafka::ErrorCode::kNone) continue;
        const Bytes batches = fetched.records ? fetched.records->Joined() : Bytes();
        if (const auto unread = FirstUnreadOf(batches.view(), range->second)) {
          found[range->first] = *unread;
        } else {
          pending.push_back(range->first);
        }
      }
    }
    return none;
  };
  for (const auto& [partition, range] : ranges) {
    const int32_t operations = topics.at(partition.topic).topic_authorized_operations;
    if (IncludesOperation(operations, AclOperation::kRead)) pending.push_back(partition);
  }
  for (int round = 0; round < rounds && !pending.empty(); ++round) {
    client.AskLeaders(std::exchange(pending, {}), fetch);
  }
  return found;
}

}  // namespace garam::cli
