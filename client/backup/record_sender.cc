#include "client/backup/record_sender.h"

#include <utility>
#include <vector>

#include "client/backup/batches.h"
#include "client/backup/requests.h"
#include "common/records/restore.h"
#include "proto/kafka/restore_records.h"

namespace garam::backup {
namespace {

constexpr size_t kRestoreRequestBytes = 4 << 20;
constexpr size_t kRestoreRequestBatches = 4'000;
static_assert(kRestoreRequestBatches <= kRestoreBatchesMax);
constexpr int32_t kRestoreTimeoutMs = 10'000;

}  // namespace

client::Client::Outcomes SendRestoreParts(client::Client& client, RestoreParts parts) {
  if (parts.empty()) return {};
  std::vector<client::TopicPartition> partitions;
  std::map<client::TopicPartition, Bytes> records;
  for (auto& [partition, part] : parts) {
    partitions.push_back(partition);
    records[partition] = Bytes::Take(std::move(part.batches));
  }
  const auto ask = [&](const client::Target& leader, const std::vector<client::TopicPartition>& led)
      -> absl::StatusOr<client::Client::Outcomes> {
    kafka::RestoreRecordsRequest request;
    request.timeout_ms = kRestoreTimeoutMs;
    for (const client::TopicPartition& each : led) {
      if (request.topics.empty() || request.topics.back().name != each.topic) {
        request.topics.push_back({each.topic, {}});
      }
      const RestorePart& part = parts.at(each);
      request.topics.back().partitions.push_back(
          {each.partition, part.restore_id, records.at(each), part.log_start_offset});
    }
    ASSIGN_OR_RETURN(const auto response,
                     client.Send<kafka::RestoreRecordsResponse>(leader, request));
    client::Client::Outcomes outcomes;
    for (const auto& topic : response.topics) {
      for (const auto& partition : topic.partitions) {
        outcomes[{topic.name, partition.partition_index}] = client::ErrorOf(partition);
      }
    }
    return outcomes;
  };
  return client.AskLeaders(partitions, ask);
}

absl::Status FirstFailure(const client::Client::Outcomes& outcomes) {
  for (const auto& [partition, status] : outcomes) {
    if (!status.ok()) return ErrorAbout(partition.ToString(), status);
  }
  return absl::OkStatus();
}

absl::Status RecordSender::Add(const std::string& topic, const std::string& restore_id,
                               int32_t leader, const Chunk& chunk) {
  Lane& lane = lanes_[static_cast<uint32_t>(leader) % lanes_.size()];
  RestorePart* part = nullptr;
  const auto add_batch = [&](std::string_view batch) -> absl::Status {
    if (lane.batches == kRestoreRequestBatches ||
        (lane.bytes > 0 && lane.bytes + batch.size() > kRestoreRequestBytes)) {
      RETURN_IF_ERROR(SendNext(lane));
      part = nullptr;
    }
    if (part == nullptr) {
      part = &lane.parts[{topic, chunk.partition}];
      part->restore_id = restore_id;
      part->batches.reserve(part->batches.size() + chunk.batches.size());
    }
    part->batches += batch;
    lane.bytes += batch.size();
    ++lane.batches;
    return absl::OkStatus();
  };
  RETURN_IF_ERROR(ForEachBatchAndGap(chunk, add_batch));
  const bool is_busy = lane.in_flight.valid() && lane.in_flight.wait_for(std::chrono::seconds(0)) !=
                                                     std::future_status::ready;
  return is_busy ? absl::OkStatus() : SendNext(lane);
}

absl::Status RecordSender::SendNext(Lane& lane) {
  RestoreParts parts = std::exchange(lane.parts, {});
  lane.bytes = lane.batches = 0;
  if (lane.in_flight.valid()) RETURN_IF_ERROR(lane.in_flight.get());
  if (parts.empty()) return absl::OkStatus();
  if (lane.client == nullptr) {
    // The error of the request reports an unreachable broker.
    lane.client = std::make_unique<client::Client>(settings_, network_, [](std::string_view) {});
  }
  lane.in_flight =
      std::async(std::launch::async, [&sender = *lane.client, parts = std::move(parts)]() mutable {
        return FirstFailure(SendRestoreParts(sender, std::move(parts)));
      });
  return absl::OkStatus();
}

absl::Status RecordSender::Flush() {
  absl::Status status;
  // The first pass starts the last requests, and the second waits for them.
  for (int pass = 0; pass < 2; ++pass) {
    for (Lane& lane : lanes_) status.Update(SendNext(lane));
  }
  return status;
}

}  // namespace garam::backup
