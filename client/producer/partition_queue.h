// The batches of one partition, from their first record to their result: which one may be sent,
// with which sequence number, and what follows from an error.
//
// An idempotent producer writes each record once and in order, by these rules:
// - A batch keeps its sequence number in every attempt, so the broker detects a duplicate.
// - Only the oldest max.in.flight.requests.per.connection batches are sent, because the broker
//   remembers no more than five.
// - At first, and after an error, one batch is in flight until the oldest is acknowledged. A broker
//   that does not know the producer yet could otherwise accept a batch before an earlier one.
// - Batches are in flight to one broker at a time.
// - If the oldest batch is out of order, neither it nor a later one is in the log: an earlier batch
//   has failed, or the broker has lost the producer's state. The sequence then starts again in a
//   new epoch (KIP-360). In a transaction, the batch fails instead.
//
// Without idempotence, a broker accepts the batches behind one that it rejects as too large. So
// nothing is sent behind a batch that is larger than all acknowledged ones, or behind a compressed
// one while the topic's limit is unknown.
//
// Threads:   one at a time. Pure.
// Ownership: the queue frees the bytes of finished batches and moves them to `finished`, in order.
//            That list and the settings must outlive it. It neither changes nor moves a batch that
//            is in flight.
#pragma once

#include <algorithm>
#include <cstddef>
#include <cstdint>
#include <list>
#include <optional>

#include "absl/status/status.h"
#include "client/producer/batch.h"
#include "client/producer/settings.h"

namespace garam::producer {

struct QueuedBatch {
  enum class State { kWaiting, kInFlight, kFinished };

  int32_t partition = -1;  // -1 for records that failed before they had a partition.
  MonoTime created{};
  Batch records{};
  State state = State::kWaiting;
  bool is_closed = false;  // No more records may be appended.
  ProducerStamp stamp{};
  int64_t failures = 0;
  absl::Status status{};  // The result, or the error of the last attempt.
  int64_t base_offset = -1;
};

class PartitionQueue {
 public:
  PartitionQueue(const Settings& settings, int32_t partition, std::list<QueuedBatch>& finished)
      : settings_(settings),
        partition_(partition),
        finished_(finished),
        batch_bytes_max_(settings.batch_bytes) {}

  bool is_empty() const { return batches_.empty(); }
  size_t size() const { return batches_.size(); }
  // Returns whether the record began a batch.
  bool Append(const EncodedRecord& record, MonoTime now);
  // The topic accepts every batch of this size. Also applies to the batches that are not sent yet.
  void SetAcceptedBytes(size_t bytes) {
    knows_limit_ = true;
    LimitBatchBytes(bytes);
  }

  // The batch size up to which acknowledgements have shown that the topic accepts a batch.
  size_t SafeBytes() const;
  void ResetSafeBytes() { acknowledged_bytes_max_ = 0; }

  // Both are -1 while they are unknown.
  int32_t leader() const { return leader_; }
  int32_t leader_epoch() const { return leader_epoch_; }
  void SetLeader(int32_t leader, int32_t epoch);

  // True at first, and when the epochs of the last producer ID are used up.
  bool needs_producer_id() const { return settings_.is_idempotent && next_stamp_.id < 0; }
  void SetProducerId(int64_t id, int16_t epoch) { next_stamp_ = {id, epoch, 0}; }
  // A transactional producer sends only to the partitions that it has added to its transaction.
  bool is_in_transaction() const { return is_in_transaction_; }
  void SetInTransaction(bool is_in) { is_in_transaction_ = is_in; }

  // When the next batch should be sent. MonoTime::max() if it waits for an event.
  MonoTime ReadyAt(Duration linger) const;
  // Puts the next batch in flight to the leader, even if it could still linger. Null if no batch
  // may be sent, or if it has more than `bytes_max`.
  QueuedBatch* Take(size_t bytes_max, MonoTime now);
  // Ends the attempt of a batch. Results must arrive in the order of Take.
  void OnResult(QueuedBatch& batch, const absl::Status& status, int64_t base_offset, MonoTime now);

  // Why the last attempt has failed. OK after an acknowledgement.
  const absl::Status& last_error() const { return last_error_; }
  void set_last_error(const absl::Status& status) { last_error_ = status; }

  // Fails the batches that were created by `created_max` and are not in flight.
  void FailWaiting(const absl::Status& status, MonoTime created_max = MonoTime::max());

 private:
  using Position = std::list<QueuedBatch>::iterator;

  void LimitBatchBytes(size_t bytes) { batch_bytes_max_ = std::min(batch_bytes_max_, bytes); }
  // The index of the batch that may be sent next, apart from the backoff.
  std::optional<size_t> NextIndex() const;
  bool MustSplit(const QueuedBatch& batch) const;
  // Replaces a batch with smaller ones that have the same sequence numbers, and returns the first.
  Position Split(Position batch);
  // Returns whether the batch is sent again.
  bool OnError(QueuedBatch& batch, MonoTime now);
  void BeginEpoch();
  void MoveFinished();

  const Settings& settings_;
  const int32_t partition_;
  std::list<QueuedBatch>& finished_;
  std::list<QueuedBatch> batches_;     // The oldest is not finished.
  size_t batch_bytes_max_;             // Lowered when the broker rejects a batch as too large.
  size_t acknowledged_bytes_max_ = 0;  // The largest batch since such a rejection.
  bool knows_limit_ = false;
  absl::Status last_error_;
  int32_t leader_ = -1;
  int32_t leader_epoch_ = -1;
  size_t in_flight_ = 0;
  int32_t in_flight_to_ = -1;
  bool is_pipelining_ = false;
  MonoTime retry_at_{};
  ProducerStamp next_stamp_;
  bool needs_new_epoch_ = false;
  bool is_in_transaction_ = false;
};

}  // namespace garam::producer
