// One broker, but for its doors: shards, partitions, cluster metadata, relations with other nodes.
//
// Life: construct, Start, then `on_ready` once the broker is in the cluster; HandOver and Stop to
// end. The doors are opened between on_ready and Stop.
//
// Threads:   as broker/broker.h says; Start, HandOver and Stop from the owner's thread, with the
//            executors running; their completions run on executor 0.
// Ownership: what Env refers to, and the planes, outlive it.
#pragma once

#include <functional>
#include <limits>
#include <map>
#include <memory>
#include <optional>
#include <set>
#include <string>
#include <string_view>
#include <vector>

#include "broker/broker.h"
#include "broker/cluster/cluster.h"
#include "broker/cluster_metrics/collector.h"
#include "broker/events/event_log.h"
#include "broker/partition/lifecycle/partition_set.h"
#include "broker/partition/producers/producer_ids.h"
#include "broker/quorum_metrics.h"
#include "broker/quota/quota_manager.h"
#include "broker/replica/counted_pool.h"
#include "broker/replica/replication_throttle.h"
#include "broker/replica/shard.h"
#include "broker/transactions/transaction_calls.h"
#include "broker/upkeep/background_tasks.h"
#include "common/lifetime.h"
#include "common/metrics/metrics.h"
#include "common/types/topic_partition.h"
#include "common/types/transaction.h"
#include "storage/files/descriptor_cache.h"
#include "storage/files/file_system.h"
#include "storage/kv/kv_store.h"
#include "storage/remote/object_store.h"

namespace garam {

class ClusterShareBackend;
class DeletedTopicSweep;

class BrokerCore final : public Broker {
 public:
  struct Env {
    std::vector<Executor*> executors;  // One a shard.
    BlockingPool& pool;
    const Clock& clock;
    Random& random;  // For ids at start; executor 0 afterwards.
    storage::FileSystem& files;
    storage::KvStore& kv;
    DataFolder& folder;
    std::string boot_id;             // Another one after the machine was off.
    std::function<void()> on_ready;  // Once, on executor 0.
    // The process may not go on; any thread, perhaps more than once.
    std::function<void(absl::Status)> on_fatal;
    // How many descriptors the files of all logs may have now; any thread.
    std::function<size_t()> log_descriptors_max = [] { return std::numeric_limits<size_t>::max(); };
    DiscoveryService* discovery_service =
        nullptr;                               // Set if and only if BrokerConfig::zookeeper is.
    storage::DiskProbe* disk_probe = nullptr;  // Null: degraded nodes are not detected.
    // For jobs that use no disk, because a hung disk blocks all threads of `pool`. Null: `pool`.
    BlockingPool* compute_pool = nullptr;
    // For tiered storage; null without it. The pools are for downloads and for uploads.
    storage::ObjectStore* object_store = nullptr;
    BlockingPool* remote_read_pool = nullptr;
    BlockingPool* remote_write_pool = nullptr;
    // Whether the cluster's snapshots cannot be stored; any thread.
    std::function<bool()> do_snapshots_fail = [] { return false; };
  };

  BrokerCore(BrokerConfig config, Env env);
  ~BrokerCore() override;

  // What the planes are to call.
  PeerEvents& events() { return cluster_.events(); }
  // Any thread.
  NodeIdentity identity() const { return cluster_.identity(); }

  void Start(PeerControl& control, PeerStreams& streams);
  // Call it once the broker accepts clients. Until then, catch_up_problem reports that it does not.
  void WatchCatchUp();
  // Keeps serving, and calls `done` when the broker can stop or waiting cannot help; at the latest
  // during HandOver. Call it at most once.
  void AwaitSafeStop(Task done);
  // Gives its leaderships to others, `deadline` at the latest, and then leaves clients a moment to
  // follow them while this broker still answers; `done` on executor 0.
  void HandOver(MonoTime deadline, Task done);
  // Closes everything; `done` on executor 0 when nothing of the core is under way any more.
  void Stop(Task done);

  // What this broker and its rooms tell monitors, and what it can say of the whole cluster; after
  // Start.
  void AddMetrics(Metrics& own, Metrics& cluster);
  // That replicas of this broker stood for. Any thread.
  uint64_t elections() const;
  std::vector<std::shared_ptr<DataPartition>> partitions() const { return partitions_->All(); }
  // Of group 0, once it is open here. Executor 0.
  const Replica* metadata_replica() const { return cluster_.metadata_replica(); }
  // Those that are open on the shard, group 0 with them; on its executor.
  const absl::btree_map<RaftGroupId, Replica*>& replicas(size_t shard) const {
    return shards_[shard]->replicas();
  }

  // Has the leaders of `partitions`, wherever they are, end the transaction there: one status each.
  // Tries again until the deadline where a leader has moved or cannot do it just then. kTimedOut,
  // kThrottled; kUnknownTopic for a partition that is gone; else as Partition::EndTransaction.
  // `done` runs on executor `shard`. Any thread.
  void WriteMarkers(const TransactionMarker& marker, std::vector<TopicPartition> partitions,
                    MonoTime deadline, size_t shard, EachDone done);

  // Broker
  const BrokerConfig& config() const override { return config_; }
  const Clock& clock() const override { return env_.clock; }
  size_t shard_count() const override { return env_.executors.size(); }
  Executor& executor(size_t shard) override { return *env_.executors[shard]; }
  BlockingPool& heavy_pool(size_t shard) override { return shards_[shard]->heavy_pool(); }
  BlockingPool& disk_pool() override { return pool_; }
  std::shared_ptr<const MetadataImage> image() const override { return cluster_.image(); }
  std::set<NodeId> live_brokers() const override { return cluster_.live_brokers(); }
  bool is_catching_up() const override { return cluster_.is_catching_up(); }
  bool is_starting() const override { return cluster_.is_starting(); }
  bool is_failing_over() const override { return cluster_.is_failing_over(); }
  void PingPeers(size_t shard, Task done) override;
  std::set<NodeId> listed_brokers() const override { return cluster_.listed_brokers(); }
  NodeId controller() const override { return cluster_.controller(); }
  std::string cluster_problem() const override { return cluster_.Problem(); }
  std::string degradation() const override { return cluster_.degradation().WhyNotReady(); }
  std::string catch_up_problem() const override { return cluster_.CatchUpProblem(); }
  void CheckStop(NodeId node, size_t shard, StopDone done) override;
  std::set<NodeId> hung_nodes() const override { return cluster_.degradation().HungNodes(); }
  PartitionState StateOf(const TopicImage& topic, int32_t partition) const override;
  bool may_be_cut_off() const override { return cluster_.may_be_cut_off(); }
  ReplicaView replica_view() const override { return cluster_.replica_view(); }
  void RequestUncleanElections(std::vector<RaftGroupId> groups) override;
  absl::StatusOr<std::shared_ptr<Partition>> Find(std::string_view topic,
                                                  int32_t partition) const override;
  absl::StatusOr<std::shared_ptr<Partition>> Find(const TopicId& topic,
                                                  int32_t partition) const override;
  void DescribeFolder(size_t shard,
                      absl::AnyInvocable<void(absl::StatusOr<LogFolder>) &&> done) override;
  void NewProducerId(size_t shard,
                     absl::AnyInvocable<void(absl::StatusOr<int64_t>) &&> done) override;
  void JoinTransaction(TransactionJoin join, MonoTime deadline, size_t shard,
                       EachDone done) override;
  QuotaManager& quotas() override { return quotas_; }
  ShareService& shares() override { return *shares_; }
  const EventLog* event_log() const override { return &event_log_; }
  BrokerTraffic traffic() const override { return partitions_->traffic(); }

 private:
  void CallController(ControllerRequest request, MonoTime deadline, size_t shard,
                      ControllerDone done) override;
  Cluster::Env ClusterEnv();
  PartitionSet::Options SetOptions();
  void MakeShards(PeerControl& control, PeerStreams& streams);
  void MakeShares(PeerStreams& streams);
  void StartDeadLetterSearch();
  // broker_core_tiering.cc
  void MakeTiering();
  bool HasTieringFailures();
  void StopTiering();
  void CollectTieringMetrics(MetricSink& sink);

  void OnOpened(std::shared_ptr<const MetadataImage> image);
  void OnApplied(const MetadataImage::Applied& applied);
  void FollowSettings(const MetadataImage& image);
  void DropOffsets(const MetadataImage::Applied& applied);
  void ForgetWitnesses();
  void OnFailedList(NodeId node);
  void OnCopyAsked(const CopyRequest& request, CopyDone done);
  // For those that this broker's replicas lead.
  void AnswerTransactions(std::vector<TransactionCall> calls, TransactionsDone done);
  EachDone BackOn(size_t shard, EachDone done);
  void FetchProducerIds(uint32_t count, ProducerIds::Done done);
  absl::StatusOr<storage::FileSystem::Space> DiskSpace() const;
  void FinishHandOver();
  void FinishStop(Task done);
  void AwaitQuiet(Task done);
  void VisitExecutors(size_t first, Task done);
  absl::StatusOr<std::shared_ptr<Partition>> FindIn(const std::shared_ptr<const TopicImage>& topic,
                                                    int32_t partition) const;

  const BrokerConfig config_;
  Env env_;
  EventLog event_log_;
  storage::DescriptorCache files_;  // Over env_.files.
  CountedPool pool_;
  CountedPool::Branch compute_pool_{pool_,
                                    env_.compute_pool != nullptr ? *env_.compute_pool : env_.pool};
  CountedPool::Branch remote_read_pool_{pool_,
                                        env_.object_store ? *env_.remote_read_pool : env_.pool};
  CountedPool::Branch remote_write_pool_{pool_,
                                         env_.object_store ? *env_.remote_write_pool : env_.pool};
  ReplicationThrottle throttle_;
  BackgroundBudget background_budget_{static_cast<double>(config_.background_bytes_per_second_min)};
  std::vector<std::unique_ptr<Shard>> shards_;
  Cluster cluster_;
  ProducerIds producer_ids_;      // Executor 0.
  QuorumMetrics quorum_metrics_;  // Executor 0.
  QuotaManager quotas_;
  std::shared_ptr<RemoteStorage> remote_;
  std::unique_ptr<DeletedTopicSweep> deleted_topic_sweep_;  // Executor 0; null without a store.
  std::unique_ptr<PartitionSet> partitions_;
  std::unique_ptr<BackgroundTasks> background_tasks_;
  std::unique_ptr<ClusterMetricsCollector> metrics_collector_;
  std::unique_ptr<TransactionCalls> transactions_;  // Executor 0.
  std::unique_ptr<ClusterShareBackend> share_backend_;
  std::unique_ptr<ShareService> shares_;

  // Executor 0.
  std::shared_ptr<const MetadataImage> seen_ = MetadataImage::Empty();  // By OnApplied.
  std::vector<std::shared_ptr<const TopicImage>> deleted_;              // For ForgetWitnesses.
  std::map<NodeId, std::set<RaftGroupId>> failed_replicas_;             // By OnFailedList.
  bool stopping_ = false;
  Task handed_over_;  // Runs once its leaderships are others', or time is up.
  Lifetime lifetime_;
};

}  // namespace garam
