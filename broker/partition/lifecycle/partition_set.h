// The partitions that live on this broker, kept equal to what the metadata says (level-triggered
// and idempotent): opens the logs of new ones, and passes those that are gone to a LogRemover.
//
// A change costs work in proportion to the topics that it touches. Only a few logs are opened at a
// time: each may take several syncs, on the pool that also writes all other logs.
//
// Threads:   Start, Follow, Stop and the other changes on executor 0; Find, FindFrom and All from
//            any.
// Ownership: the shards and what Options refers to outlive it.
#pragma once

#include <atomic>
#include <functional>
#include <map>
#include <memory>
#include <mutex>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "absl/container/btree_map.h"
#include "absl/status/statusor.h"
#include "broker/partition/lifecycle/bounded_starts.h"
#include "broker/partition/lifecycle/data_partition.h"
#include "broker/partition/lifecycle/log_remover.h"
#include "broker/partition/lifecycle/replica_files.h"
#include "broker/partition/lifecycle/replica_start.h"
#include "broker/replica/shard.h"
#include "common/ids.h"
#include "coordinator/metadata/image/metadata_image.h"
#include "raft/types.h"

namespace garam {

class PartitionSet {
 public:
  // Logs that are being opened at once.
  static constexpr size_t kAtOnceMax = 4;
  // Logs that one pool job opens, one after the other.
  static constexpr size_t kOpensPerBatchMax = 64;

  struct Options {
    std::vector<Shard*> shards;
    std::string data_dir;
    NodeId self;
    Incarnation incarnation;
    RaftSettings raft_settings;
    Duration replica_lag_max;
    // Of the topics' settings on this broker, as an image has them.
    std::function<std::map<std::string, std::string>(const MetadataImage&)> topic_defaults;
    GroupSettings groups;
    TransactionSettings transactions;
    Transactions::Services outside;
    // As DataPartition::Events says, on the partition's shard.
    std::function<void(const LeaderState&)> announce;
    std::function<void(RaftGroupId)> on_deleted;
    // A group that goes on without this broker is gone from here; it may be wanted here again.
    std::function<void(RaftGroupId)> on_left;
    // As DataPartition::Events says, on the partition's shard.
    std::function<void(RaftGroupId, LogIndex wish)> on_members;
    std::function<DirectoryState(NodeId, Incarnation)> directory_state;
    // A replica here cannot be opened, or cannot append (any thread); ok: it can again, or is gone.
    std::function<void(RaftGroupId, const absl::Status&)> on_can_append;
    LeaderlessState::Options leaderless;  // Without `since`.
    // Executor 0. Without a controller, a replica that was moved away keeps its files.
    std::function<bool()> has_controller;
    std::shared_ptr<RemoteStorage> remote;
  };

  explicit PartitionSet(Options options);
  ~PartitionSet();
  PartitionSet(const PartitionSet&) = delete;
  PartitionSet& operator=(const PartitionSet&) = delete;

  // Opens what `image` has on this broker, and removes the logs of topics that it has deleted.
  void Start(std::shared_ptr<const MetadataImage> image);
  // Follows each later change, in order.
  void Follow(const MetadataImage::Applied& applied);
  // Opens, updates or closes the group's replica, as the newest image says.
  void Reconcile(RaftGroupId group);
  // What an earlier process gave up and did not come to delete.
  void FinishDeletions(std::vector<std::string> paths) {
    remover_.FinishDeletions(std::move(paths));
  }
  // Closes every partition; `closed` runs on executor 0 when all is quiet.
  void Stop(Task closed);

  // Whether logs still wait for an attempt to open them. Executor 0.
  bool is_opening() const {
    return !started_ || busy_ > 0 || opens_.waiting() > 0 || !unopened_.empty();
  }

  // Null while the partition is not here or not open yet.
  std::shared_ptr<DataPartition> Find(RaftGroupId group) const;
  // The open partition with the lowest group id that is not below `group`; null when there is none.
  std::shared_ptr<DataPartition> FindFrom(RaftGroupId group) const;
  std::vector<std::shared_ptr<DataPartition>> All() const;

  // Any thread.
  void CollectMetrics(MetricSink& sink) {
    traffic_.CollectMetrics(sink);
    times_.CollectMetrics(sink);
  }
  BrokerTraffic traffic() const { return traffic_.Total(); }

  // The shard of a partition: in memory only, so it may change from start to start.
  static size_t ShardOf(const TopicId& topic, int32_t partition, size_t shards);

 private:
  using Found = ReplicaFiles;
  using Leave = LeaveReason;
  using Opening = ReplicaOpening;
  struct Attempt {
    Opening opening;
    std::shared_ptr<DataPartition> partition;
    std::optional<absl::StatusOr<Found>> found;  // Unset if the broker began to stop first.
  };
  enum class Opened {
    kNotYet,
    kYes,
    kLeft,    // It has left after that image, or its directory is another log's.
    kFailed,  // It is not tried again.
  };
  // kClosing: its close waits or is under way.
  enum class Departure { kNone, kWanted, kClosing };
  struct Entry {
    bool is_open() const { return opened == Opened::kYes; }
    bool is_leaving() const { return departure != Departure::kNone; }
    bool is_serving() const { return is_open() && !is_leaving(); }
    bool can_close() const { return is_open() || opened == Opened::kFailed; }

    std::shared_ptr<DataPartition> partition;  // Null until its opening starts.
    storage::LogIdentity identity;
    std::shared_ptr<const TopicConfig> config;  // As reconciled last.
    LogIndex since;                             // Which of this node's replicas of the group it is.
    raft::WantedMembers wanted;                 // As the partition was told.
    NodeId preferred = kNoNode;                 // The same.
    size_t replication_factor = 0;              // The same.
    bool is_current = false;                    // It is in `replicas`, and not only in a target.
    Opened opened = Opened::kNotYet;
    Departure departure = Departure::kNone;
    Leave why = Leave::kDeleted;
  };

  // The part of an Entry that decides whether the replica is given up, and how.
  struct Held {
    LogIndex since;
    bool is_current;
    bool is_leaving;
  };

  void ReconcileAll();
  // Either may be null: the topic is new, or deleted.
  void ReconcileTopic(const TopicImage* before, const TopicImage* topic);
  void ReconcilePartition(const TopicImage& topic, int32_t index,
                          const std::shared_ptr<const TopicConfig>& config);
  bool MayBeOnlyCopy(const Held& held, const PartitionImage& partition,
                     const ReplicaImage* here) const;
  void GiveUp(RaftGroupId group, Leave why);
  void AddPartition(const TopicImage& topic, int32_t index, const ReplicaImage& here,
                    const std::shared_ptr<const TopicConfig>& config);
  std::shared_ptr<const TopicConfig> ConfigOf(const TopicImage& topic) const;
  void Configure(RaftGroupId group, const std::shared_ptr<const TopicConfig>& config);
  void TellConfig(const Entry& entry);
  // `here`: the replica that the newest image has on this broker, or null.
  void ForgetLeft(RaftGroupId group, const ReplicaImage* here);
  std::optional<Held> HeldOf(RaftGroupId group) const;
  // Tells a partition that is here where it is to go; false when it is not here.
  bool Redirect(const PartitionImage& image, const ReplicaImage& here);
  void Tell(const Entry& entry);
  DataPartition::Events EventsOf(LogIndex since);
  void QueueOpen(Opening opening);
  std::shared_ptr<DataPartition> PartitionFor(const Opening& opening);
  void OpenBatch(Shard& shard, std::vector<Opening> openings);
  void OnBatchOpened(std::vector<Attempt> attempts, MonoTime finished);
  // Tries the entries of `unopened_` and `unremoved_` again after a while.
  void RetryLater();
  void OnOpened(std::shared_ptr<DataPartition> partition, const Opening& opening,
                absl::StatusOr<Found> found);
  void CannotOpen(const storage::LogIdentity& identity, const absl::Status& status) const;
  void Replace(RaftGroupId group);
  void Close(RaftGroupId group);
  LogRemover::Removal RemovalOf(RaftGroupId group);
  // An opening has ended, one way or the other.
  void OnTried(RaftGroupId group);
  void StopOne(std::shared_ptr<DataPartition> partition);
  void MaybeStopped();
  void OnClosed(RaftGroupId group, Leave why, const absl::Status& removed);

  Options options_;
  TopicTrafficRegistry traffic_;
  CoordinatorTimes times_;
  LogRemover remover_;
  std::atomic<bool> stopped_{false};
  size_t busy_ = 0;  // Openings and stops in progress. Executor 0, as the next.
  Task on_stopped_;
  bool started_ = false;  // The replicas of the first image are queued. Executor 0.
  // Those that met an error that passes. Executor 0, as the timer.
  std::vector<Opening> unopened_;
  std::vector<RaftGroupId> unremoved_;
  TimerId retry_timer_ = kNoTimer;
  BoundedStarts opens_;                                            // Executor 0, as the next three.
  std::vector<std::weak_ptr<std::vector<Opening>>> last_batches_;  // By shard; not started yet.
  std::shared_ptr<const MetadataImage> image_ = MetadataImage::Empty();  // The newest.
  std::map<std::string, std::string> topic_defaults_;                    // By that image.
  mutable std::mutex mutex_;
  absl::btree_map<RaftGroupId, Entry> entries_;  // Guarded by mutex_.
  std::map<RaftGroupId, uint32_t> lives_;        // See Opening::life. Guarded by mutex_.
};

}  // namespace garam
