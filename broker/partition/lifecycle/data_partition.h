// A partition that lives on this broker. It joins the parts that do the work, and passes on what
// the replica tells:
//   Leadership       who leads, who is in sync, who belongs to the group
//   LeaderlessState  reads without a majority; CommitCheckpoint: what may be read after a restart
//   PartitionWriter  produces, log starts
//   PartitionReader  fetches; OffsetSearch: ListOffsets
//   ProducerKeeper   idempotent producers, transactions
//   LogCompaction    compaction
//   Tiering          uploads, remote reads and remote deletions
//   ConsumerGroups   in partitions of __consumer_offsets, on a CoordinatorHost
//   Transactions     in those of __transaction_state, the same
//
// Threads, errors: as broker/partition/partition.h says.
#pragma once

#include <atomic>
#include <functional>
#include <memory>
#include <mutex>
#include <optional>
#include <string>
#include <vector>

#include "broker/partition/commit_checkpoint.h"
#include "broker/partition/coordinators/consumer_groups.h"
#include "broker/partition/coordinators/transactions.h"
#include "broker/partition/leaderless_state.h"
#include "broker/partition/leadership.h"
#include "broker/partition/log_compaction.h"
#include "broker/partition/offset_search.h"
#include "broker/partition/partition.h"
#include "broker/partition/partition_context.h"
#include "broker/partition/partition_reader.h"
#include "broker/partition/partition_writer.h"
#include "broker/partition/producer_keeper.h"
#include "broker/replica/replica.h"
#include "storage/compaction/cleaning_choice.h"

namespace garam {

class RemoteStorage;
class Tiering;

class DataPartition final : public Partition,
                            public ReplicaEvents,
                            public std::enable_shared_from_this<DataPartition> {
 public:
  // What the owner is told, on the shard.
  struct Events {
    // As Leadership::Events says.
    std::function<void(const LeaderState&)> announce;
    std::function<void(RaftGroupId, LogIndex wish)> members;
    std::function<DirectoryState(NodeId, Incarnation)> directory_state;
    // The replica here cannot append, or (ok) can again.
    std::function<void(RaftGroupId, const absl::Status&)> can_append;
    // The log here is damaged, and the others have what it held: replace this replica.
    std::function<void(RaftGroupId)> replaceable;
    LeaderlessState::Options leaderless;
    std::shared_ptr<RemoteStorage> remote;
  };

  DataPartition(Shard& shard, PartitionIdentity identity, std::shared_ptr<const TopicConfig> config,
                std::vector<NodeId> replicas, Duration replica_lag_max, Events events);
  ~DataPartition() override;

  // Lifecycle: Coordinate…, then Attach with a log that was opened with observer(), then Stop.
  storage::LogObserver& observer() { return context_.replica; }
  // For a partition of __consumer_offsets; `times` outlives it.
  void CoordinateGroups(const GroupSettings& settings, const ConsumerGroups::Image& image,
                        const ConsumerGroups::CatchUp& catch_up, CoordinatorTimes& times);
  // For one of __transaction_state.
  void CoordinateTransactions(const TransactionSettings& settings,
                              const Transactions::Services& outside, CoordinatorTimes& times);
  // As Replica::Attach. `committed` is the replica's stored commit point.
  void Attach(std::unique_ptr<raft::Core> core, std::unique_ptr<storage::Log> log, bool noted,
              const std::optional<CommitPoint>& committed);
  // Raises the commit index as far as the stored log proves it. Call it directly after Attach.
  void RestoreCommit() {
    checkpoint_.Restore();
    context_.replica.RestoreCommit(context_.replica.log().LastPermanentIndex());
  }
  // Ends every waiter with `reason` and closes the replica; `closed` runs when all is quiet.
  void Stop(const absl::Status& reason, Task closed);
  // The process of this partition has been killed: what is being closed will never be quiet.
  void Abandon();

  // Membership: see Leadership.
  void SetWanted(raft::WantedMembers wanted, NodeId preferred);
  void SetReplicationFactor(size_t replicas) { leadership_.SetReplicationFactor(replicas); }
  void LetPreferredLead() { leadership_.LetPreferredLead(); }
  void SetCanAppend(NodeId node, bool can_append);
  bool confirmed() const { return leadership_.confirmed(); }
  Term confirmed_term() const { return leadership_.confirmed_term(); }

  // The topic was altered. The new settings are in force from the next write on.
  void SetConfig(std::shared_ptr<const TopicConfig> config);
  // Moves the log start above what is past its retention, if this replica leads.
  void ApplyRetention();
  // See LogCompaction.
  using CompactionLimits = LogCompaction::Limits;
  std::optional<storage::CleaningChoice> OfferCompaction() { return compaction_->Offer(); }
  void Compact(const CompactionLimits& limits, LogCompaction::DoneFn done) {
    compaction_->Start(limits, std::move(done));
  }
  // As storage::Log::Check; kNotLeader once the partition is stopped.
  void Check(LogIndex from, size_t bytes_max, storage::Log::CheckDone done);
  // As Replica::GiveCopy.
  void GiveCopy(const CopyRequest& request, CopyDone done);

  const Replica& replica() const { return context_.replica; }
  const Leadership& leadership() const { return leadership_; }
  const ProducerKeeper& producers() const { return producers_; }
  Offset start_offset() const { return context_.replica.log().start_offset(); }
  Offset high_watermark() const { return context_.offsets.high_watermark(); }
  PartitionReader& reader() { return reader_; }
  // As OffsetSearch's.
  void FindRecord(Offset from, OffsetSearch::Done done);

  // Partition
  const TopicId& topic_id() const override { return context_.identity.topic_id; }
  const std::string& topic() const override { return context_.identity.topic; }
  int32_t index() const override { return context_.identity.index; }
  RaftGroupId group() const override { return context_.identity.group; }
  size_t shard() const override;
  std::shared_ptr<const TopicConfig> config() const override;
  bool read_only() const override { return read_only_.load(std::memory_order_relaxed); }
  void AwaitCoordinator(absl::AnyInvocable<void(absl::Status) &&> done) override;
  bool WithGroups(const std::function<void(GroupCoordinator&)>& work) override;
  bool WithTransactions(const std::function<void(TransactionCoordinator&)>& work) override;
  void Produce(Bytes batch, Acks acks, MonoTime deadline, ProduceDone done) override {
    writer_.Produce(std::move(batch), acks, deadline, std::move(done));
  }
  void ProduceInTransaction(const TransactionPermit& permit, Bytes batch, Acks acks,
                            MonoTime deadline, ProduceDone done) override {
    writer_.Produce(std::move(batch), acks, deadline, std::move(done), permit);
  }
  void Restore(Bytes batch, MonoTime deadline, ProduceDone done) override {
    writer_.Restore(std::move(batch), deadline, std::move(done));
  }
  void EndTransaction(const TransactionMarker& marker, MonoTime deadline,
                      absl::AnyInvocable<void(absl::Status) &&> done) override {
    writer_.EndTransaction(marker, deadline, std::move(done));
  }
  bool HasOpenTransaction(int64_t producer_id, int16_t epoch) const override {
    return producers_.ready() && producers_.state().InTransaction(producer_id, epoch);
  }
  TransactionPermit EnterTransaction(const ProducerIdentity& producer,
                                     int32_t base_sequence) override {
    return writer_.EnterTransaction(producer, base_sequence);
  }
  void ConfirmLeader(MonoTime deadline, absl::AnyInvocable<void(absl::Status) &&> done) override;
  void Read(ReadSpec spec, absl::AnyInvocable<void(absl::StatusOr<ReadResult>) &&> done) override;
  absl::StatusOr<ReadForecast> Forecast(const ReadSpec& spec) const override {
    return reader_.Forecast(spec);
  }
  WatchId Watch(std::function<void(size_t bytes)> wake) override {
    return reader_.Watch(std::move(wake));
  }
  void Unwatch(WatchId id) override { reader_.Unwatch(id); }
  void FindSpecial(SpecialOffset which, Isolation isolation,
                   std::optional<Term> current_leader_epoch, OffsetSearch::Done done) override;
  void FindByTimestamp(int64_t timestamp_ms, Isolation isolation,
                       std::optional<Term> current_leader_epoch, OffsetSearch::Done done) override;
  LogSize Size() const override;
  absl::StatusOr<std::vector<ActiveProducer>> Producers() const override;
  void DeleteRecords(Offset before, MonoTime deadline,
                     absl::AnyInvocable<void(absl::StatusOr<Offset>) &&> done) override {
    writer_.DeleteRecords(before, deadline, std::move(done));
  }
  absl::StatusOr<EpochEnd> EndOfEpoch(Term epoch,
                                      std::optional<Term> current_leader_epoch) const override {
    return reader_.EndOfEpoch(epoch, current_leader_epoch);
  }

  // ReplicaEvents
  void OnRole() override;
  void OnAppended(const std::vector<LogEntry>& entries) override;
  void OnTruncated(LogIndex from, Offset next_offset) override;
  void OnCommitted(LogIndex commit) override;
  void OnProgress() override;
  void OnStorageFailed(const absl::Status& reason) override;
  void OnStorageFree() override;
  void OnReplaceable() override;
  void OnNode(NodeId node, bool reachable) override;
  absl::StatusOr<std::string> SnapshotForCopy() const override { return producers_.RowForCopy(); }
  void KeepSnapshot(std::string snapshot,
                    absl::AnyInvocable<void(const absl::Status&) &&> done) override {
    producers_.Keep(std::move(snapshot), std::move(done));
  }
  void OnInstalled() override;
  void OnCompacted(Offset before) override;
  void OnStillLeader(uint64_t round) override { writer_.OnStillLeader(round); }
  MonoTime CopyAgainAt(NodeId from, size_t bytes) override;
  bool CommitsWithout(NodeId follower) const override {
    return leadership_.CommitsWithout(follower);
  }

 private:
  void OnProducersReady();
  void UpdateLeaderless();
  void StartTieringIfNeeded();
  void OnReplaced(Offset end);
  template <class Result>
  absl::AnyInvocable<void(Result) &&> Holding(absl::AnyInvocable<void(Result) &&> done);
  void OnLeadershipEnded();
  void CloseReplica(Task closed);
  MonoTime FillAgainAt(NodeId from, NodeId to, size_t bytes, MonoTime now) const;

  const Events events_;
  PartitionContext context_;
  mutable std::mutex config_mutex_;  // Other threads read context_.config by config() only.
  Leadership leadership_;
  CommitCheckpoint checkpoint_;
  LeaderlessState leaderless_;
  std::atomic<bool> read_only_{false};  // context_.read_only(), for other threads.
  ProducerKeeper producers_;
  PartitionWriter writer_;
  PartitionReader reader_;
  OffsetSearch search_;
  const std::shared_ptr<LogCompaction> compaction_;
  std::unique_ptr<Tiering> tiering_;
  std::unique_ptr<ConsumerGroups> groups_;
  std::unique_ptr<Transactions> transactions_;
  std::shared_ptr<DataPartition> closing_;  // Itself, from Stop until all is quiet.
};

}  // namespace garam
