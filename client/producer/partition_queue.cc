#include "client/producer/partition_queue.h"

#include <algorithm>
#include <iterator>

#include "client/core/errors.h"

#include "common/records/sequence.h"

namespace garam::producer {
namespace {

using kafka::ErrorCode;
using State = QueuedBatch::State;

// A larger batch grows as it fills, so that idle partitions hold little memory.
constexpr size_t kReservedBytesMax = 64 << 10;

bool Fits(const Batch& batch, const EncodedRecord& record, size_t bytes_max) {
  return batch.size_bytes() + batch.BytesOf(record) <= bytes_max;
}

bool IsTooLarge(ErrorCode code) {
  return code == ErrorCode::kMessageTooLarge || code == ErrorCode::kRecordListTooLarge;
}

}  // namespace

bool PartitionQueue::Append(const EncodedRecord& record, MonoTime now) {
  const bool begins_batch = batches_.empty() || batches_.back().is_closed ||
                            !Fits(batches_.back().records, record, batch_bytes_max_);
  if (begins_batch) {
    if (!batches_.empty()) batches_.back().is_closed = true;
    batches_.push_back({.partition = partition_, .created = now});
    batches_.back().records.Reserve(std::min(batch_bytes_max_, kReservedBytesMax));
  }
  QueuedBatch& batch = batches_.back();
  batch.records.Append(record);
  if (begins_batch) batch.is_closed = batch.records.size_bytes() >= batch_bytes_max_;
  return begins_batch;
}

void PartitionQueue::SetLeader(int32_t leader, int32_t epoch) {
  if (leader != leader_) retry_at_ = {};
  leader_ = leader;
  leader_epoch_ = epoch;
}

size_t PartitionQueue::SafeBytes() const {
  // The size before compression does not tell whether a batch is larger than an acknowledged one.
  if (!knows_limit_ && settings_.compression.codec != Compression::kNone) return 0;
  return acknowledged_bytes_max_;
}

std::optional<size_t> PartitionQueue::NextIndex() const {
  if (leader_ < 0 || needs_producer_id()) return std::nullopt;
  if (settings_.is_transactional() && !is_in_transaction_) return std::nullopt;
  if (in_flight_ > 0 && (!is_pipelining_ || in_flight_to_ != leader_)) return std::nullopt;
  size_t index = 0;
  for (const QueuedBatch& batch : batches_) {
    if (batch.state == State::kWaiting) return index;
    const bool may_be_split = batch.state == State::kInFlight && batch.records.count() > 1 &&
                              batch.records.size_bytes() > SafeBytes();
    if (may_be_split && !settings_.is_idempotent) break;
    if (++index == settings_.in_flight_max) break;
  }
  return std::nullopt;
}

MonoTime PartitionQueue::ReadyAt(Duration linger) const {
  const std::optional<size_t> index = NextIndex();
  if (!index) return MonoTime::max();
  const QueuedBatch& batch = *std::next(batches_.begin(), static_cast<ptrdiff_t>(*index));
  return std::max(retry_at_, batch.is_closed ? batch.created : batch.created + linger);
}

QueuedBatch* PartitionQueue::Take(size_t bytes_max, MonoTime now) {
  const std::optional<size_t> index = NextIndex();
  if (!index || now < retry_at_) return nullptr;
  auto batch = std::next(batches_.begin(), static_cast<ptrdiff_t>(*index));
  if (MustSplit(*batch)) batch = Split(batch);
  if (batch->records.size_bytes() > bytes_max) return nullptr;
  if (settings_.is_idempotent && batch->stamp.sequence < 0) {
    batch->stamp = next_stamp_;
    next_stamp_.sequence =
        SequenceAfter(next_stamp_.sequence, static_cast<int64_t>(batch->records.count()));
  }
  batch->is_closed = true;
  batch->state = State::kInFlight;
  ++in_flight_;
  in_flight_to_ = leader_;
  return &*batch;
}

// A batch that may be in the log keeps its records, or the broker would miss the duplicate.
bool PartitionQueue::MustSplit(const QueuedBatch& batch) const {
  return batch.records.size_bytes() > batch_bytes_max_ && batch.records.count() > 1 &&
         (batch.stamp.sequence < 0 || IsTooLarge(client::CodeOf(batch.status)));
}

PartitionQueue::Position PartitionQueue::Split(Position batch) {
  std::list<QueuedBatch> parts;
  for (size_t i = 0; i < batch->records.count(); ++i) {
    const EncodedRecord record = batch->records.record(i);
    if (parts.empty() || !Fits(parts.back().records, record, batch_bytes_max_)) {
      ProducerStamp stamp = batch->stamp;
      if (stamp.sequence >= 0)
        stamp.sequence = SequenceAfter(stamp.sequence, static_cast<int64_t>(i));
      parts.push_back(
          {.partition = partition_, .created = batch->created, .is_closed = true, .stamp = stamp});
    }
    parts.back().records.Append(record);
  }
  const auto first = parts.begin();
  batches_.splice(batches_.erase(batch), parts);
  return first;
}

void PartitionQueue::OnResult(QueuedBatch& batch, const absl::Status& status, int64_t base_offset,
                              MonoTime now) {
  --in_flight_;
  const bool is_duplicate = client::CodeOf(status) == ErrorCode::kDuplicateSequenceNumber;
  batch.status = is_duplicate ? absl::OkStatus() : status;
  // The error of a later batch may only be a consequence.
  if (&batch == &batches_.front()) last_error_ = batch.status;
  if (batch.status.ok()) {
    acknowledged_bytes_max_ = std::max(acknowledged_bytes_max_, batch.records.size_bytes());
    batch.state = State::kFinished;
    batch.base_offset = is_duplicate ? -1 : base_offset;
    if (&batch == &batches_.front()) is_pipelining_ = true;
  } else {
    is_pipelining_ = false;
    batch.state = OnError(batch, now) ? State::kWaiting : State::kFinished;
  }
  MoveFinished();
  if (needs_new_epoch_ && in_flight_ == 0) BeginEpoch();
}

bool PartitionQueue::OnError(QueuedBatch& batch, MonoTime now) {
  const ErrorCode code = client::CodeOf(batch.status);
  if (IsTooLarge(code) && batch.records.count() > 1) {
    LimitBatchBytes(batch.records.size_bytes() / 2);
    ResetSafeBytes();
    return true;
  }
  if (code == ErrorCode::kOutOfOrderSequenceNumber || code == ErrorCode::kUnknownProducerId) {
    if (&batch != &batches_.front()) return true;  // The error of an earlier batch caused this one.
    // A new epoch would not help a batch that begins one.
    if (settings_.is_transactional() || batch.stamp.sequence <= 0) return false;
    needs_new_epoch_ = true;
    return true;
  }
  if (!kafka::IsRetriable(code) || ++batch.failures > settings_.retries) return false;
  if (leader_ == in_flight_to_) retry_at_ = now + settings_.retry.After(batch.failures);
  return true;
}

void PartitionQueue::BeginEpoch() {
  needs_new_epoch_ = false;
  for (QueuedBatch& batch : batches_) batch.stamp = {};
  if (next_stamp_.epoch < INT16_MAX - 1) {
    SetProducerId(next_stamp_.id, static_cast<int16_t>(next_stamp_.epoch + 1));
  } else {
    next_stamp_ = {};
  }
}

void PartitionQueue::FailWaiting(const absl::Status& status, MonoTime created_max) {
  for (QueuedBatch& batch : batches_) {
    if (batch.created > created_max) break;
    if (batch.state != State::kWaiting) continue;
    batch.state = State::kFinished;
    batch.is_closed = true;
    batch.status = status;
  }
  MoveFinished();
}

void PartitionQueue::MoveFinished() {
  while (!batches_.empty() && batches_.front().state == State::kFinished) {
    batches_.front().records.FreeBytes();
    finished_.splice(finished_.end(), batches_, batches_.begin());
  }
}

}  // namespace garam::producer
