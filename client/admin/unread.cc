#include "client/admin/unread.h"

#include <utility>
#include <vector>

#include "client/core/fetched_batches.h"
#include "client/requests/fetch.h"
#include "common/records/record_batch.h"
#include "common/records/record_cursor.h"

namespace garam::admin {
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

}  // namespace

std::optional<FirstUnread> FirstUnreadOf(std::string_view batches, UnreadRange range) {
  bool has_marker = false;
  while (const std::optional<RecordBatchView> batch = client::TakeUncheckedBatch(batches)) {
    if (batch->control()) {
      has_marker = true;
    } else if (const std::optional<int64_t> time = TimestampFrom(*batch, range.from)) {
      return FirstUnread{.timestamp_ms = *time < 0 ? std::nullopt : time};
    }
    if (batch->next_offset().value() >= range.end) {
      return FirstUnread{.is_only_markers = has_marker};
    }
  }
  return std::nullopt;
}

std::map<client::TopicPartition, FirstUnread> ReadFirstUnread(
    client::Client& client, const TopicsByName& topics,
    const std::map<client::TopicPartition, UnreadRange>& ranges, int32_t partition_bytes,
    int rounds) {
  constexpr int32_t kResponseBytesMax = 2 << 20;
  const client::FetchOptions options{.bytes_max = kResponseBytesMax,
                                     .partition_bytes_max = partition_bytes};
  std::map<client::TopicPartition, FirstUnread> found;
  std::vector<client::TopicPartition> pending;
  const auto take = [&](const client::TopicPartition& each,
                        const client::FetchedPartition& fetched) {
    if (const auto unread = FirstUnreadOf(fetched.batches.view(), ranges.at(each))) {
      found[each] = *unread;
    } else {
      pending.push_back(each);
    }
    return absl::OkStatus();
  };
  const auto fetch = [&](const client::Target& leader,
                         const std::vector<client::TopicPartition>& led)
      -> absl::StatusOr<client::Client::Outcomes> {
    client::FetchPositions positions;
    for (const client::TopicPartition& each : led) {
      positions[each] = {topics.at(each.topic).topic_id, ranges.at(each).from};
    }
    // The timestamps only add detail to a lag, so a failed fetch leaves its partitions out instead
    // of failing or delaying the report. A result without outcomes is not retried.
    client::FetchFromLeader(client, leader, positions, options, take).IgnoreError();
    return client::Client::Outcomes();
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

}  // namespace garam::admin
