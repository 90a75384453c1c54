// What a leader appends to its partition for others: batches of records and log starts. Gives each
// batch its offset, tells an idempotent producer's duplicates, and answers when a record is as safe
// as its acks ask.
//
// Threads:   the partition's shard.
// Ownership: a part of DataPartition; what it refers to outlives it.
// Errors:    each `done` is called once, with what broker/partition/partition.h says.
#pragma once

#include <deque>
#include <vector>

#include "absl/functional/any_invocable.h"
#include "absl/status/statusor.h"
#include "broker/partition/joining_producers.h"
#include "broker/partition/leadership.h"
#include "broker/partition/partition.h"
#include "broker/partition/partition_context.h"
#include "broker/partition/produce_waiters.h"
#include "broker/partition/producer_keeper.h"
#include "common/alarm.h"
#include "common/record_batch.h"
#include "storage/segment_info.h"

namespace garam {

class PartitionWriter {
 public:
  PartitionWriter(PartitionContext& context, const Leadership& leadership,
                  ProducerKeeper& producers);

  // As Partition's.
  void Produce(Bytes batch, Acks acks, MonoTime deadline, ProduceDone done,
               const TransactionPermit& permit = {});
  void EndTransaction(const TransactionMarker& marker, MonoTime deadline,
                      absl::AnyInvocable<void(absl::Status) &&> done);
  TransactionPermit EnterTransaction(const ProducerIdentity& producer, int32_t base_sequence);
  void DeleteRecords(Offset before, MonoTime deadline,
                     absl::AnyInvocable<void(absl::StatusOr<Offset>) &&> done);
  void ConfirmLeader(MonoTime deadline, absl::AnyInvocable<void(absl::Status) &&> done);
  // Moves the log start above the records that are past their retention.
  void ApplyRetention();
  // Has every replica forget the producers that wrote nothing since the entry `before`.
  void ExpireProducers(LogIndex before);

  // The end of a turn: answers whom it can, and proposes the batches that waited.
  void OnProgress();
  // The producers of the partition are known.
  void ProposeOffered();
  // As ReplicaEvents says.
  void OnStillLeader(uint64_t round);
  // Fails the batches that have no place in the log yet with `reason`.
  void FailOffered(const absl::Status& reason);
  // Ends everything that waits with `reason`.
  void Fail(const absl::Status& reason);
  // The leadership has ended: forgets what only a leader plans.
  void DropPlans();

 private:
  // A batch that has no place in the log yet.
  struct Offered {
    Bytes batch;
    Acks acks;
    MonoTime deadline;
    ProduceDone done;
    bool raises_epoch = false;  // A marker that does.
    TransactionPermit permit{};
  };
  // To be answered if this replica still leads; `round` will say so.
  struct Unsure {
    uint64_t round;
    MonoTime deadline;
    absl::AnyInvocable<void(absl::Status) &&> done;
  };

  absl::Status CheckProduce(size_t batch_bytes, Acks acks) const;
  void Offer(Offered offered);
  bool Propose(Offered& offered);
  bool Permits(const TransactionPermit& permit, const ProducerBatch& batch) const;
  bool ProposeNew(Offered& offered);
  void RefuseOnceSure(Offered& offered, absl::Status reason);
  void AnswerDuplicate(Offered& offered, const ProducerState::Original& original);
  bool EndsSegment(const RecordBatchView& batch);
  void BeginSegment(LogIndex base);
  void Park(Acks acks, ProduceWaiters::Waiter waiter);
  void AnswerWaiters();
  void Expire();

  PartitionContext& context_;
  const Leadership& leadership_;
  ProducerKeeper& producers_;
  std::deque<Offered> offered_;  // In the order of Produce.
  std::deque<Unsure> unsure_;
  JoiningProducers joining_;
  ProduceWaiters waiters_;
  Alarm deadline_;  // The earliest one of `offered_`, `unsure_` and `waiters_`.
  // The last segment as it will be when everything up to planned_through_ is in it.
  storage::SegmentInfo planned_;
  LogIndex planned_through_;
  Offset retention_start_;  // The last log start that retention proposed in this leadership.
};

}  // namespace garam
