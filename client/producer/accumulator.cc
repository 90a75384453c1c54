#include "client/producer/accumulator.h"

#include <fmt/format.h>

#include <algorithm>
#include <utility>

#include "client/core/errors.h"
#include "client/core/hint.h"
#include "common/check.h"

namespace garam::producer {
namespace {

using client::CodeOf;
using client::KafkaError;
using kafka::ErrorCode;
using PartitionResponse = kafka::ProduceResponse::PartitionProduceResponse;

// The memory of a record besides its contents: its fields in the batch, and its RecordInfo.
constexpr size_t kRecordOverheadBytes = 48;
// The usual size of those fields.
constexpr size_t kRecordFieldBytes = 5;

size_t MemoryOf(size_t contents_bytes, size_t records = 1) {
  return contents_bytes + records * kRecordOverheadBytes;
}

absl::Status RecordTooLarge(size_t bytes, size_t limit, std::string_view key) {
  return client::WithHint(
      KafkaError(ErrorCode::kMessageTooLarge,
                 fmt::format("The record has {} bytes, but {} is {}.", bytes, key, limit)),
      fmt::format("Raise {} in the file that --command-config names, and the topic's "
                  "max.message.bytes if necessary.",
                  key));
}

absl::Status BatchTooLarge(size_t bytes, size_t limit) {
  return client::WithHint(
      KafkaError(ErrorCode::kMessageTooLarge,
                 fmt::format("The record needs a batch of {} bytes, but the topic's "
                             "max.message.bytes is {}.",
                             bytes, limit)),
      "Raise max.message.bytes of the topic.");
}

// The limit applies after compression, which adds some bytes to data that it cannot shrink.
size_t BatchBytesWithin(size_t limit) { return limit - std::min(limit, 100 + limit / 128); }

const PartitionResponse* FindPartition(const kafka::ProduceResponse& response, int32_t partition) {
  for (const auto& topic : response.responses) {
    for (const PartitionResponse& each : topic.partition_responses) {
      if (each.index == partition) return &each;
    }
  }
  return nullptr;
}

}  // namespace

Accumulator::Accumulator(const Settings& settings, uint32_t seed)
    : settings_(settings),
      partitioner_(settings.partitioning,
                   settings.batch_bytes - std::min(settings.batch_bytes, Batch::kHeaderBytes),
                   seed),
      metadata_schedule_(settings.retry, settings.metadata_age_max),
      producer_id_schedule_(settings.retry, kForever) {}

bool Accumulator::HasRoomFor(const EncodedRecord& record) const {
  return used_bytes_ + MemoryOf(record.contents.size()) <= settings_.buffer_bytes || pending_ == 0;
}

absl::Status Accumulator::Check(const EncodedRecord& record) const {
  if (!failure_.ok()) return failure_;
  if (!topic_error_.ok()) return topic_error_;
  const size_t bytes = record.contents.size();
  if (bytes > settings_.request_bytes_max) {
    return RecordTooLarge(bytes, settings_.request_bytes_max, "max.request.size");
  }
  if (bytes > settings_.buffer_bytes) {
    return RecordTooLarge(bytes, settings_.buffer_bytes, "buffer.memory");
  }
  if (settings_.is_transactional() && !is_in_transaction_) {
    return KafkaError(ErrorCode::kInvalidTxnState,
                      "A producer with a transactional.id can send only in a transaction.");
  }
  return absl::OkStatus();
}

std::optional<int32_t> Accumulator::Append(const EncodedRecord& record, int32_t partition,
                                           MonoTime now) {
  ++pending_;
  used_bytes_ += MemoryOf(record.contents.size());
  if (const absl::Status status = Check(record); !status.ok()) {
    Reject(record, status);
    return std::nullopt;
  }
  if (knows_topic()) return Assign(record, partition, now);
  unassigned_.push_back({record.info, std::string(record.contents), partition, now});
  return std::nullopt;
}

std::optional<int32_t> Accumulator::Assign(const EncodedRecord& record, int32_t partition,
                                           MonoTime created) {
  if (partition >= partition_count_) {
    Reject(record, NoPartitionError(partition));
    return std::nullopt;
  }
  // With acks=0, the broker would not report this error.
  if (settings_.acks == 0 && settings_.compression.codec == Compression::kNone &&
      topic_limit_bytes_ && Batch::SizeWithOnly(record) > *topic_limit_bytes_) {
    Reject(record, BatchTooLarge(Batch::SizeWithOnly(record), *topic_limit_bytes_));
    return std::nullopt;
  }
  if (partition < 0) {
    const auto queue_of = [this](int32_t each) -> std::optional<size_t> {
      const PartitionQueue& queue = partitions_[static_cast<size_t>(each)];
      if (queue.leader() < 0) return std::nullopt;
      return settings_.prefers_short_queues ? queue.size() : 0;
    };
    partition = partitioner_.Choose(record.key(), record.contents.size() + kRecordFieldBytes,
                                    partition_count_, queue_of);
  }
  PartitionQueue& queue = partitions_[static_cast<size_t>(partition)];
  if (!queue.Append(record, created) || queue.leader() < 0) return std::nullopt;
  return queue.leader();
}

// The delivery report needs no contents, so their memory is free at once.
void Accumulator::Reject(const EncodedRecord& record, const absl::Status& status) {
  used_bytes_ -= record.contents.size();
  if (finished_.empty() || finished_.back().partition >= 0 || finished_.back().status != status) {
    finished_.push_back({.state = QueuedBatch::State::kFinished, .status = status});
  }
  finished_.back().records.Append({record.info, {}});
}

std::list<QueuedBatch> Accumulator::TakeFinished() {
  if (settings_.is_transactional()) {
    // A transaction that lacks a record must not be committed.
    const auto failed =
        std::ranges::find_if(finished_, [](auto& each) { return !each.status.ok(); });
    if (failed != finished_.end()) Fail(failed->status);
  }
  return std::exchange(finished_, {});
}

void Accumulator::Release(const std::list<QueuedBatch>& finished) {
  for (const QueuedBatch& batch : finished) {
    pending_ -= batch.records.count();
    used_bytes_ -= MemoryOf(batch.records.ContentsBytes(), batch.records.count());
  }
}

absl::Status Accumulator::NoPartitionError(int32_t partition) const {
  return KafkaError(ErrorCode::kUnknownTopicOrPartition,
                    fmt::format("Topic {} has no partition {}{}.", settings_.topic, partition,
                                partition < std::ssize(partitions_)
                                    ? ", because it was created again with fewer partitions"
                                    : ""));
}

absl::Status Accumulator::ExpiredError(const absl::Status& last_error) const {
  std::string message =
      fmt::format("The record for topic {} was not acknowledged within delivery.timeout.ms ({}).",
                  settings_.topic, std::chrono::ceil<Millis>(settings_.delivery_timeout).count());
  if (!last_error.ok()) message += " Last error: " + std::string(last_error.message());
  return KafkaError(ErrorCode::kRequestTimedOut, message);
}

void Accumulator::Expire(MonoTime now) {
  if (pending_ == 0) return;
  const MonoTime created_max = now - settings_.delivery_timeout;
  FailUnassigned(ExpiredError(metadata_error_), created_max);
  for (PartitionQueue& queue : partitions_) ExpireUpTo(created_max, queue);
}

void Accumulator::ExpirePartition(int32_t partition) {
  if (partition < 0 || partition >= std::ssize(partitions_)) return;
  ExpireUpTo(MonoTime::max(), partitions_[static_cast<size_t>(partition)]);
}

void Accumulator::ExpireUpTo(MonoTime created_max, PartitionQueue& queue) {
  if (queue.is_empty()) return;
  absl::Status cause =
      queue.leader() < 0 ? KafkaError(ErrorCode::kLeaderNotAvailable) : absl::OkStatus();
  if (queue.needs_producer_id()) cause.Update(producer_id_error_);
  cause.Update(queue.last_error());
  queue.FailWaiting(ExpiredError(cause), created_max);
}

void Accumulator::Fail(const absl::Status& status) {
  failure_.Update(status);
  FailWaiting(failure_);
}

void Accumulator::FailWaiting(const absl::Status& status) {
  FailUnassigned(status);
  for (PartitionQueue& queue : partitions_) queue.FailWaiting(status);
}

void Accumulator::FailUnassigned(const absl::Status& status, MonoTime created_max) {
  while (!unassigned_.empty() && unassigned_.front().created <= created_max) {
    Reject({unassigned_.front().info, unassigned_.front().contents}, status);
    unassigned_.pop_front();
  }
}

std::set<int32_t> Accumulator::LeadersWithRecords() const {
  std::set<int32_t> leaders;
  for (const PartitionQueue& queue : partitions_) {
    if (!queue.is_empty() && queue.leader() >= 0) leaders.insert(queue.leader());
  }
  return leaders;
}

bool Accumulator::HasRoomInFlight(int32_t broker) const {
  // Requests end in order, so one with acks=0 cannot follow one that awaits its response.
  return brokers_.at(broker).in_flight.size() < (settings_.acks == 0 ? 1 : settings_.in_flight_max);
}

MonoTime Accumulator::ReadyAt(int32_t broker, bool may_linger) const {
  MonoTime ready_at = MonoTime::max();
  if (!HasRoomInFlight(broker)) return ready_at;
  const Duration linger = may_linger ? settings_.linger : Duration();
  for (const PartitionQueue& queue : partitions_) {
    if (queue.leader() == broker) ready_at = std::min(ready_at, queue.ReadyAt(linger));
  }
  return std::max(ready_at, brokers_.at(broker).not_before);
}

Accumulator::Request Accumulator::TakeRequest(int32_t broker, MonoTime now) {
  Broker& to = brokers_.at(broker);
  Request request;
  size_t room_bytes = settings_.request_bytes_max;
  for (size_t i = 0; i < partitions_.size(); ++i) {
    PartitionQueue& queue = partitions_[(to.first_partition + i) % partitions_.size()];
    if (queue.leader() != broker) continue;
    QueuedBatch* const batch = queue.Take(request.empty() ? SIZE_MAX : room_bytes, now);
    if (batch == nullptr) continue;
    room_bytes -= std::min(room_bytes, batch->records.size_bytes());
    request.push_back(batch);
  }
  GARAM_CHECK(!request.empty());
  to.first_partition = static_cast<size_t>(request.front()->partition) + 1;
  to.in_flight.push_back(request);
  return request;
}

int16_t Accumulator::AcksOfNewestRequest(int32_t broker) const {
  if (settings_.acks != 0) return settings_.acks;
  for (const QueuedBatch* const batch : brokers_.at(broker).in_flight.back()) {
    if (MayBeTooLarge(*batch)) return 1;
  }
  return 0;
}

bool Accumulator::MayBeTooLarge(const QueuedBatch& batch) const {
  const size_t bytes = batch.records.size_bytes();
  if (!topic_limit_bytes_)
    return bytes > partitions_[static_cast<size_t>(batch.partition)].SafeBytes();
  if (settings_.compression.codec == Compression::kNone) return bytes > *topic_limit_bytes_;
  return bytes > BatchBytesWithin(*topic_limit_bytes_);
}

bool Accumulator::OnResponse(int32_t broker, const kafka::ProduceResponse& response, MonoTime now) {
  for (const auto& node : response.node_endpoints) {
    brokers_[node.node_id].address = {node.host, static_cast<uint16_t>(node.port)};
  }
  Broker& from = brokers_.at(broker);
  from.failures = 0;
  from.not_before = std::max(from.not_before, now + Millis(response.throttle_time_ms));
  bool has_changed = false;
  for (QueuedBatch* const batch : from.in_flight.front()) {
    const PartitionResponse* const result = FindPartition(response, batch->partition);
    if (result == nullptr) {
      has_changed |= OnResult(broker, *batch, client::IncompleteResponse(), -1, now);
      continue;
    }
    PartitionQueue& queue = partitions_[static_cast<size_t>(batch->partition)];
    const auto& [leader, epoch] = result->current_leader;  // KIP-951
    if (epoch > queue.leader_epoch() && brokers_.contains(leader)) queue.SetLeader(leader, epoch);
    const absl::Status status = result->error_code == ErrorCode::kTopicAuthorizationFailed
                                    ? client::TopicAuthorizationError(settings_.topic)
                                    : client::ErrorOf(*result);
    const int64_t base_offset = settings_.acks == 0 ? -1 : result->base_offset;
    has_changed |= OnResult(broker, *batch, status, base_offset, now);
  }
  from.in_flight.pop_front();
  return has_changed;
}

bool Accumulator::OnWritten(int32_t broker, MonoTime now) {
  Broker& to = brokers_.at(broker);
  to.failures = 0;
  bool has_changed = false;
  for (QueuedBatch* const batch : to.in_flight.front()) {
    has_changed |= OnResult(broker, *batch, absl::OkStatus(), -1, now);
  }
  to.in_flight.pop_front();
  return has_changed;
}

void Accumulator::OnDisconnected(int32_t broker, const absl::Status& status, MonoTime now) {
  Broker& from = brokers_.at(broker);
  from.not_before = now + settings_.reconnect.After(++from.failures);
  metadata_schedule_.Hasten();
  for (PartitionQueue& queue : partitions_) {
    if (queue.leader() != broker) continue;
    if (!queue.is_empty()) queue.set_last_error(status);
    if (settings_.acks == 0) queue.ResetSafeBytes();  // The topic's limit may have been lowered.
  }
  for (const Request& request : std::exchange(from.in_flight, {})) {
    for (QueuedBatch* const batch : request) OnResult(broker, *batch, status, -1, now);
  }
  if (client::IsAuthenticationError(status)) Fail(status);
}

bool Accumulator::OnResult(int32_t broker, QueuedBatch& batch, const absl::Status& status,
                           int64_t base_offset, MonoTime now) {
  PartitionQueue& queue = partitions_[static_cast<size_t>(batch.partition)];
  queue.OnResult(batch, status, base_offset, now);
  if (batch.status.ok()) acknowledged_ += batch.records.count();
  if (queue.needs_producer_id()) producer_id_schedule_.Hasten();
  if (status.ok()) return queue.leader() != broker || queue.needs_producer_id();
  if (kafka::IsRetriable(CodeOf(status))) metadata_schedule_.Hasten();
  if (!failure_.ok()) queue.FailWaiting(failure_);
  if (batch.partition >= partition_count_) queue.FailWaiting(NoPartitionError(batch.partition));
  // A partition whose every attempt times out would otherwise be in flight at each call of Expire.
  ExpireUpTo(now - settings_.delivery_timeout, queue);
  return true;
}

void Accumulator::SetTopicLimit(size_t bytes) {
  topic_limit_bytes_ = bytes;
  for (PartitionQueue& queue : partitions_) queue.SetAcceptedBytes(BatchBytesWithin(bytes));
}

void Accumulator::OnMetadata(const absl::StatusOr<kafka::MetadataResponse>& metadata,
                             MonoTime now) {
  metadata_error_ = metadata.status();
  if (!metadata.ok()) return OnMetadataError(metadata.status(), now);
  topic_missing_since_.reset();
  topic_error_ = absl::OkStatus();
  for (const auto& node : metadata->brokers) {
    brokers_[node.node_id].address = {node.host, static_cast<uint16_t>(node.port)};
  }
  if (UpdateLeaders(metadata->topics.front())) metadata_schedule_.OnHelped();
  if (std::any_of(partitions_.begin(), partitions_.begin() + partition_count_,
                  [](const PartitionQueue& queue) { return queue.leader() < 0; })) {
    metadata_schedule_.Hasten();
  }
  for (; !unassigned_.empty(); unassigned_.pop_front()) {
    const Unassigned& record = unassigned_.front();
    Assign({record.info, record.contents}, record.partition, record.created);
  }
}

bool Accumulator::UpdateLeaders(const kafka::MetadataResponse::MetadataResponseTopic& topic) {
  // A broker with stale metadata may list fewer partitions, or older leaders.
  if (std::exchange(topic_id_, topic.topic_id) != topic.topic_id) {
    for (PartitionQueue& queue : partitions_) queue.SetLeader(-1, -1);
    partition_count_ = 0;
  }
  partition_count_ = std::max(partition_count_, static_cast<int32_t>(topic.partitions.size()));
  while (std::ssize(partitions_) < partition_count_) {
    const auto index = static_cast<int32_t>(partitions_.size());
    PartitionQueue& queue = partitions_.emplace_back(settings_, index, finished_);
    if (topic_limit_bytes_) queue.SetAcceptedBytes(BatchBytesWithin(*topic_limit_bytes_));
    if (producer_.id >= 0) queue.SetProducerId(producer_.id, producer_.epoch);
  }
  for (int32_t gone = partition_count_; gone < std::ssize(partitions_); ++gone) {
    partitions_[static_cast<size_t>(gone)].FailWaiting(NoPartitionError(gone));
  }
  bool has_changed = false;
  for (const auto& each : topic.partitions) {
    if (each.partition_index < 0 || each.partition_index >= partition_count_) continue;
    PartitionQueue& queue = partitions_[static_cast<size_t>(each.partition_index)];
    if (each.leader_epoch >= 0 && each.leader_epoch < queue.leader_epoch()) continue;
    const int32_t leader = brokers_.contains(each.leader_id) ? each.leader_id : -1;
    has_changed |= leader != queue.leader();
    queue.SetLeader(leader, std::max(each.leader_epoch, queue.leader_epoch()));
  }
  return has_changed;
}

void Accumulator::OnMetadataError(const absl::Status& status, MonoTime now) {
  metadata_schedule_.Hasten();
  if (client::IsAuthenticationError(status)) return Fail(status);
  const ErrorCode code = CodeOf(status);
  if (code == ErrorCode::kRequestTimedOut || code == ErrorCode::kNetworkException) return;
  if (!topic_missing_since_) topic_missing_since_ = now;
  if (code == ErrorCode::kTopicAuthorizationFailed) {
    topic_error_ = client::TopicAuthorizationError(settings_.topic);
  } else if (code == ErrorCode::kInvalidTopicException ||
             (code == ErrorCode::kUnsupportedVersion && !knows_topic())) {
    topic_error_ = status;
  } else if (now - *topic_missing_since_ >= settings_.topic_timeout) {
    topic_error_ = KafkaError(code, fmt::format("Topic {} is not available: {}", settings_.topic,
                                                std::string(status.message())));
  }
  if (!topic_error_.ok()) FailWaiting(topic_error_);
}

void Accumulator::OnProducerId(const absl::StatusOr<ProducerStamp>& producer) {
  producer_id_error_ = producer.status();
  if (!producer.ok()) {
    if (!kafka::IsRetriable(CodeOf(producer.status()))) return Fail(producer.status());
    return producer_id_schedule_.Hasten();
  }
  producer_ = *producer;
  for (PartitionQueue& queue : partitions_) {
    if (queue.needs_producer_id()) queue.SetProducerId(producer_.id, producer_.epoch);
  }
}

std::vector<int32_t> Accumulator::PartitionsToAdd() const {
  std::vector<int32_t> missing;
  if (!is_in_transaction_) return missing;
  for (int32_t index = 0; const PartitionQueue& queue : partitions_) {
    if (!queue.is_empty() && !queue.is_in_transaction()) missing.push_back(index);
    ++index;
  }
  return missing;
}

void Accumulator::OnAdded(const std::vector<int32_t>& partitions) {
  for (const int32_t each : partitions)
    partitions_[static_cast<size_t>(each)].SetInTransaction(true);
}

bool Accumulator::EndTransaction() {
  const bool has_partition = std::ranges::any_of(partitions_, &PartitionQueue::is_in_transaction);
  for (PartitionQueue& queue : partitions_) queue.SetInTransaction(false);
  is_in_transaction_ = false;
  return has_partition;
}

}  // namespace garam::producer
