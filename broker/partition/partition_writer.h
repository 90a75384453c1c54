// The write path of a partition's leader. Appends record batches, markers and log start offsets.
// Assigns offsets, detects the duplicates of idempotent producers, and responds once a batch is
// replicated as far as its `acks` require.
//
// Threads:   the partition's shard.
// Ownership: a part of DataPartition; the objects that it refers to must outlive it.
// Errors:    each `done` is called exactly once, unless the writer is abandoned;
//            broker/partition/partition.h lists the errors.
#pragma once

#include <deque>
#include <list>
#include <optional>
#include <vector>

#include "absl/functional/any_invocable.h"
#include "absl/status/statusor.h"
#include "broker/partition/leadership.h"
#include "broker/partition/partition.h"
#include "broker/partition/partition_context.h"
#include "broker/partition/produce_waiters.h"
#include "broker/partition/producer_keeper.h"
#include "broker/partition/producers/joining_producers.h"
#include "broker/partition/producers/lost_markers.h"
#include "common/alarm.h"
#include "common/records/record_batch.h"
#include "storage/log/segment_info.h"

namespace garam {

// The leader rejects producers until uploads have freed disk space.
struct UploadPause {
  // The first offset of the open transaction that prevents the next upload. Without it, no
  // transaction can begin.
  std::optional<Offset> blocked_at;
};

class PartitionWriter {
 public:
  PartitionWriter(PartitionContext& context, const Leadership& leadership,
                  ProducerKeeper& producers);

  // See Partition.
  void Produce(Bytes batch, Acks acks, MonoTime deadline, ProduceDone done,
               const TransactionPermit& permit = {});
  void Restore(Bytes batch, MonoTime deadline, ProduceDone done);
  void EndTransaction(const TransactionMarker& marker, MonoTime deadline,
                      absl::AnyInvocable<void(absl::Status) &&> done);
  TransactionPermit EnterTransaction(const ProducerIdentity& producer, int32_t base_sequence);
  void DeleteRecords(Offset before, MonoTime deadline,
                     absl::AnyInvocable<void(absl::StatusOr<Offset>) &&> done);
  void ConfirmLeader(MonoTime deadline, absl::AnyInvocable<void(absl::Status) &&> done);
  // Advances the log start offset past the records that exceed the retention limits.
  // `segments` are those that are only in the object store.
  void ApplyRetention(std::vector<storage::SegmentInfo> segments);
  // A leader rolls the active segment if it has records, and no proposal is waiting to be appended.
  void RollActiveSegment();
  // The tier state, which may be null, and the log start offset once all proposals are committed.
  storage::TierStatePtr LatestTier() const;
  Offset LatestStart() const;
  bool HasUncommittedStart() const { return UncommittedStart() != nullptr; }
  void SetPause(std::optional<UploadPause> pause) { pause_ = pause; }
  bool is_paused() const { return pause_.has_value(); }
  // Proposes a tier state that is derived from LatestTier. Errors as Replica::Propose.
  absl::Status ProposeTier(storage::TierState state);
  // Appends an entry that makes every replica expire the producers whose last batch is below the
  // index `before`.
  void ExpireProducers(LogIndex before);

  // Called at the end of an event loop iteration. Acknowledges the batches that are sufficiently
  // replicated, and proposes queued batches.
  void OnProgress();
  // Proposes queued batches in order, until one must wait. Call it when the producer state is
  // ready.
  void ProposeQueued();
  // See ReplicaEvents.
  void OnStillLeader(uint64_t round);
  // Fails the queued batches, which have not been proposed yet, with `reason`.
  void FailQueued(const absl::Status& reason);
  // Fails all pending requests with `reason`.
  void Fail(const absl::Status& reason);
  // Destroys the callbacks of all pending requests, which may own the partition, without running
  // them.
  void Abandon();
  // Discards the state that only a leader keeps. Call it when the leadership ends.
  void ClearLeaderState();

 private:
  // A batch that has not been proposed yet.
  struct PendingBatch {
    Bytes batch;
    Acks acks;
    MonoTime deadline;
    ProduceDone done;
    bool raises_epoch = false;  // Only for markers.
    TransactionPermit permit{};
    bool is_restored = false;                // The batch keeps its base offset.
    std::optional<Offset> no_abort_after{};  // Only for markers.
  };
  // A DeleteRecords request that has not been proposed yet.
  struct PendingDeletion {
    Offset before;
    MonoTime deadline;
    absl::AnyInvocable<void(absl::StatusOr<Offset>) &&> done;
  };
  // A request that waits for a quorum to confirm, in `round`, that this replica is still the
  // leader.
  struct LeaderCheck {
    uint64_t round;
    MonoTime deadline;
    absl::AnyInvocable<void(absl::Status) &&> done;
  };

  bool NeedsHungDisk() const;
  absl::Status CheckProduce(size_t batch_bytes, Acks acks) const;
  bool IsExemptFromPause(const RecordBatchView& batch) const;
  absl::Status CheckRecords(const Bytes& batch, Acks acks) const;
  void ProposeOrQueue(PendingBatch pending);
  bool Propose(PendingBatch& pending);
  bool Permits(const TransactionPermit& permit, const ProducerBatch& batch) const;
  bool MayLackMarker(Offset transaction_start) const;
  TransactionMatch Match(const ProducerBatch& batch, std::optional<Offset> no_abort_after) const;
  bool ProposeAbort(const ProducerIdentity& producer);
  bool ProposeRestored(PendingBatch& pending);
  bool ProposeNew(PendingBatch& pending);
  void Reject(PendingBatch& pending, absl::Status reason);
  void AcknowledgeDuplicate(PendingBatch& pending, const ProducerState::Original& original);
  bool NeedsRoll(const RecordBatchView& batch);
  void BeginSegment(LogIndex base);
  void AddWaiter(Acks acks, ProduceWaiters::Waiter waiter);
  void CompleteWaiters();
  void Expire();

  // partition_writer_starts.cc. The proposals return the index of their kSetLogStart entry.
  const storage::LogStartRow* UncommittedStart() const;
  absl::StatusOr<LogIndex> ProposeStart(Offset start, bool rolls);
  absl::StatusOr<LogIndex> ProposeStartEntry(Offset start, std::optional<storage::TierState> tier,
                                             bool rolls);
  void ProposeQueuedDeletions();
  bool ProposeDeletion(PendingDeletion& pending);

  PartitionContext& context_;
  const Leadership& leadership_;
  ProducerKeeper& producers_;
  std::deque<PendingBatch> queued_;  // In arrival order.
  std::list<PendingDeletion> queued_deletions_;
  std::deque<LeaderCheck> leader_checks_;
  JoiningProducers joining_;
  ProduceWaiters waiters_;
  Alarm deadline_;  // The earliest deadline of all pending requests.
  // The active segment as it will be once the entries up to planned_through_ are appended.
  storage::SegmentInfo planned_;
  LogIndex planned_through_;
  std::optional<storage::LogStartRow> proposed_start_;  // The last one of this term.
  std::optional<UploadPause> pause_;
  bool needs_hung_disk_ = false;  // At the last OnProgress.
};

}  // namespace garam
