#include "broker/broker_core.h"

#include <algorithm>
#include <utility>

#include "broker/config/config_option.h"
#include "broker/config/dynamic_config.h"
#include "broker/metadata_catch_up.h"
#include "broker/share/cluster/cluster_share_backend.h"
#include "broker/share/share_service.h"
#include "broker/transactions/transaction_server.h"
#include "broker/upkeep/deleted_topic_sweep.h"
#include "common/status.h"
#include "coordinator/metadata/controller/internal_topics.h"
#include "coordinator/metadata/image/cluster_level.h"

namespace garam {
namespace {

constexpr Duration kProducerIdsTimeout = std::chrono::seconds(5);

// The share of the memory budget that recent batches may hold.
constexpr int64_t kRecentBatchesShare = 4;
// Of that, the share of written entries that are kept for followers. The rest is for unwritten
// ones.
constexpr size_t kWrittenTailsShare = 4;
// The batch cache serves only consumers at the end of a log. The page cache serves all others.
constexpr size_t kBatchCacheShare = 8;
constexpr int64_t kCoordinatorsShare = 4;
constexpr int64_t kCoordinatorsBytesMin = int64_t{64} << 20;

// What the partitions of internal topics share.
std::shared_ptr<MemoryBudget> CoordinatorsMemory(const BrokerConfig& config) {
  return std::make_shared<MemoryBudget>(static_cast<size_t>(
      std::max(config.memory_budget_bytes / kCoordinatorsShare, kCoordinatorsBytesMin)));
}

AppendFailure AppendFailureOf(const absl::Status& status) {
  if (status.ok()) return AppendFailure::kNone;
  return storage::IsDiskFull(status) ? AppendFailure::kNoSpace : AppendFailure::kOther;
}

// Every broker chooses the same read-only replica: the one with the most committed records. Its
// epoch is that of the last leader, because clients ignore an earlier one.
void ChooseReadOnlyReplica(const LeaderlessReports& reports, const std::set<NodeId>& live,
                           PartitionState& state) {
  std::vector<NodeId> serving;
  for (const auto& [node, report] : reports) {
    if (!report.serves_reads || !live.contains(node)) continue;
    if (serving.empty() || report.high_watermark > reports.at(state.read_only_at).high_watermark) {
      state.read_only_at = node;
    }
    serving.push_back(node);
    state.leader_epoch = std::max(state.leader_epoch, report.last_term);
  }
  if (!serving.empty()) state.isr = std::move(serving);
}

}  // namespace

BrokerCore::BrokerCore(BrokerConfig config, Env env)
    : config_(std::move(config)),
      env_(std::move(env)),
      event_log_(env_.clock),
      files_(env_.files, env_.log_descriptors_max),
      pool_(env_.pool),
      cluster_(config_, ClusterEnv()),
      producer_ids_([this](uint32_t count, ProducerIds::Done done) {
        FetchProducerIds(count, std::move(done));
      }),
      quotas_({config_.quota_samples, config_.quota_sample}) {}

BrokerCore::~BrokerCore() = default;

Cluster::Env BrokerCore::ClusterEnv() {
  return {
      *env_.executors[0],
      pool_,
      env_.clock,
      env_.random,
      files_,
      env_.kv,
      env_.folder,
      shards_,
      [this](const GroupPlace& place) {
        return PartitionSet::ShardOf(place.topic->id, place.partition, shards_.size());
      },
      [this](auto folders) { partitions_->FinishDeletions(std::move(folders)); },
      [this](auto image) { OnOpened(std::move(image)); },
      [this](const MetadataImage::Applied& applied) { OnApplied(applied); },
      [this](NodeId node) { background_tasks_->NodeDown(node); },
      [this](NodeId node) { OnFailedList(node); },
      [this](const CopyRequest& request, CopyDone done) { OnCopyAsked(request, std::move(done)); },
      [this](MetricsRequest question, MetricsDone done) {
        metrics_collector_->HandleRequest(std::move(question), std::move(done));
      },
      [this](std::vector<TransactionCall> calls, TransactionsDone done) {
        AnswerTransactions(std::move(calls), std::move(done));
      },
      [this](NodeId from, size_t shard, ShareMessage message) {
        share_backend_->OnPeerMessage(from, shard, std::move(message));
      },
      env_.on_ready,
      env_.on_fatal,
      env_.discovery_service,
      &event_log_,
      env_.disk_probe,
      [this] { return HasTieringFailures(); },
      [this] { return remote_->stats().HasBacklog(); }};
}

PartitionSet::Options BrokerCore::SetOptions() {
  std::vector<Shard*> shards;
  for (const auto& shard : shards_) shards.push_back(shard.get());
  GroupSettings groups = config_.groups;
  TransactionSettings transactions = config_.transactions;
  groups.memory = transactions.memory = CoordinatorsMemory(config_);
  transactions.id_memory = std::make_shared<MemoryBudget>(transactions.memory->bytes_max() / 2);
  return {std::move(shards),
          env_.folder.path(),
          config_.node_id,
          env_.folder.identity().incarnation,
          {cluster_.timing(), config_.append_bytes_max, config_.inflight_bytes_max},
          config_.replica_lag_time_max,
          [this](const MetadataImage& image) { return TopicDefaultsOf(image, config_); },
          std::move(groups),
          std::move(transactions),
          {[this] { return image(); },
           [this](size_t shard, TransactionCoordinator::IdDone done) {
             NewProducerId(shard, std::move(done));
           },
           [this](const TransactionMarker& marker, std::vector<TopicPartition> partitions,
                  MonoTime deadline, size_t shard, TransactionCoordinator::MarkersDone done) {
             WriteMarkers(marker, std::move(partitions), deadline, shard, std::move(done));
           },
           [this](size_t shard, auto done) { CatchUpMetadata(*this, shard, std::move(done)); },
           [this](RaftGroupId group) { return cluster_.leaders().Get(group).term; }},
          [this](const LeaderState& state) { cluster_.Announce(state); },
          [this](RaftGroupId group) { cluster_.Forget(group); },
          [this](RaftGroupId group) {
            // The closed replica may have been the leader, and have no successor.
            cluster_.leaders().Resign(config_.node_id, group, cluster_.leaders().Get(group).term);
            if (!stopping_) partitions_->Reconcile(group);
          },
          [this](RaftGroupId group, LogIndex wish) {
            env_.executors[0]->Post(
                [this, group, wish] { cluster_.ReportMembersReached(group, wish); });
          },
          [this](NodeId node, Incarnation incarnation) {
            return cluster_.StateOfDirectory(node, incarnation);
          },
          [this](RaftGroupId group, const absl::Status& status) {
            cluster_.leaders().SetFailed(config_.node_id, group, AppendFailureOf(status));
          },
          {.serves_reads = config_.read_only_enable,
           .available = [this] { return cluster_.available_nodes(); },
           .out_of_contact = [this](MonoTime since) { return cluster_.OutOfContactSince(since); },
           .report =
               [this](RaftGroupId group, const std::optional<LeaderlessReplica>& report) {
                 cluster_.ReportLeaderless(group, report);
               }},
          [this] {
            const Replica* const metadata = cluster_.metadata_replica();
            return metadata != nullptr && metadata->core().has_live_leader();
          },
          remote_};
}

void BrokerCore::MakeShards(PeerControl& control, PeerStreams& streams) {
  const size_t recent = static_cast<size_t>(config_.memory_budget_bytes / kRecentBatchesShare) /
                        env_.executors.size();
  const size_t written = recent / kWrittenTailsShare;
  // Unwritten entries are the most recent batches, so they share their buffers with the cache.
  const TailMemory::Limits tails{.written_bytes_max = written,
                                 .unwritten_bytes_max = recent - written};
  for (size_t id = 0; id < env_.executors.size(); ++id) {
    shards_.push_back(std::make_unique<Shard>(
        ShardEnv{id,
                 config_.node_id,
                 *env_.executors[id],
                 pool_,
                 env_.clock,
                 files_,
                 env_.kv,
                 streams,
                 control,
                 throttle_,
                 background_budget_,
                 env_.random.Next(),
                 env_.boot_id,
                 recent / kBatchCacheShare,
                 config_.copy_bytes_per_second,
                 env_.on_fatal,
                 env_.folder.identity().incarnation,
                 [this](RaftGroupId group) { return image()->FindGroup(group) != nullptr; },
                 config_.transactions.of_partition,
                 tails,
                 [this](RaftGroupId group) -> std::string {
                   const std::shared_ptr<const MetadataImage> metadata = image();
                   const GroupPlace* const place = metadata->FindGroup(group);
                   if (place == nullptr) return "a deleted partition";
                   return place->topic->name + "-" + std::to_string(place->partition);
                 },
                 env_.folder.path(),
                 {config_.journal_logs_min, config_.journal_file_bytes},
                 &event_log_,
                 &compute_pool_,
                 config_.range_bytes_min}));
    shards_.back()->SetProducerExpiration(config_.producer_expiration);
  }
}

void BrokerCore::Start(PeerControl& control, PeerStreams& streams) {
  event_log_.Add({.kind = EventKind::kStarted});
  MakeShards(control, streams);
  MakeTiering();
  partitions_ = std::make_unique<PartitionSet>(SetOptions());
  BackgroundTasks::Env upkeep{{env_.executors, env_.clock, *partitions_, shards_[0]->background()},
                              env_.random,
                              cluster_.leaders(),
                              [this] { return live_brokers(); },
                              [this] { return image(); }};
  background_tasks_ = std::make_unique<BackgroundTasks>(config_, std::move(upkeep));
  metrics_collector_ = std::make_unique<ClusterMetricsCollector>(ClusterMetricsCollector::Env{
      env_.executors, env_.clock, *partitions_, control, config_.node_id,
      [this] { return image(); },
      [this](const TopicImage& topic, int32_t index) { return StateOf(topic, index); },
      [this] { return live_brokers(); }});
  transactions_ = std::make_unique<TransactionCalls>(TransactionCalls::Env{
      *env_.executors[0], env_.clock, config_.node_id, control, [this] { return image(); },
      [this](RaftGroupId group) { return cluster_.StateOf(group).leader; },
      [this](std::vector<TransactionCall> calls, TransactionsDone done) {
        AnswerTransactions(std::move(calls), std::move(done));
      },
      [this](auto done) { CatchUpMetadata(*this, 0, std::move(done)); },
      [this] { return cluster_.caught_up_once(); }});
  MakeShares(streams);
  env_.executors[0]->Post([this, &control, &streams] {
    cluster_.Start(control, streams);
    background_tasks_->Start();
  });
}

void BrokerCore::WatchCatchUp() {
  executor(0).Post([this] { cluster_.WatchCatchUp(); });
}

// A witness's row stays when the group has another one, and goes with the topic.
// The topics that were deleted in one turn share one job of the pool.
void BrokerCore::ForgetWitnesses() {
  std::vector<std::vector<RaftGroupId>> groups(shards_.size());
  for (const std::shared_ptr<const TopicImage>& topic : std::exchange(deleted_, {})) {
    for (size_t i = 0; i < topic->partitions.size(); ++i) {
      const size_t shard =
          PartitionSet::ShardOf(topic->id, static_cast<int32_t>(i), shards_.size());
      groups[shard].push_back(topic->partitions[i].group);
    }
  }
  for (size_t shard = 0; shard < groups.size(); ++shard) {
    if (groups[shard].empty()) continue;
    executor(shard).Post([to = shards_[shard].get(), gone = std::move(groups[shard])]() mutable {
      to->ForgetWitnesses(std::move(gone));
    });
  }
}

// What groups have read of a topic that is gone says nothing about one that gets its name.
void BrokerCore::DropOffsets(const MetadataImage::Applied& applied) {
  for (const TopicId& id : applied.changed_topics) {
    const std::shared_ptr<const TopicImage> topic = seen_->FindTopic(id);
    if (topic == nullptr || applied.image->FindTopic(id) != nullptr) continue;
    if (deleted_.empty()) executor(0).Post([this] { ForgetWitnesses(); });
    deleted_.push_back(topic);
    const std::shared_ptr<const TopicImage> offsets = applied.image->FindTopic(kOffsetsTopic);
    if (offsets == nullptr) continue;
    for (const PartitionImage& coordinator : offsets->partitions) {
      const std::shared_ptr<DataPartition> partition = partitions_->Find(coordinator.group);
      if (partition == nullptr) continue;
      executor(partition->shard()).Post([partition, topic] {
        partition->WithGroups(
            [&](GroupCoordinator& groups) { groups.DropTopic(topic->name, topic->id); });
      });
    }
  }
}

void BrokerCore::OnOpened(std::shared_ptr<const MetadataImage> image) {
  seen_ = std::move(image);
  quotas_.SetQuotas(*seen_->client_quotas());
  FollowSettings(*seen_);
  partitions_->Start(seen_);
  if (deleted_topic_sweep_) deleted_topic_sweep_->Follow(*seen_);
  StartDeadLetterSearch();
}

void BrokerCore::OnApplied(const MetadataImage::Applied& applied) {
  DropOffsets(applied);
  seen_ = applied.image;
  partitions_->Follow(applied);
  if (deleted_topic_sweep_) deleted_topic_sweep_->Follow(*seen_);
  StartDeadLetterSearch();
  if (applied.brokers_changed || applied.broker_configs_changed) FollowSettings(*applied.image);
  if (applied.client_quotas_changed) quotas_.SetQuotas(*applied.image->client_quotas());
}

// What can be changed of a broker while it runs, beside the defaults of topics.
void BrokerCore::FollowSettings(const MetadataImage& image) {
  throttle_.ApplyConfig(image);
  background_tasks_->ApplyConfig(image);
  remote_->ApplyConfig(image);
  const auto set = SetWhileRunning(image, config_.node_id, "producer.id.expiration.ms");
  const Duration expiration = set ? Millis(ConfigInt(*set)) : config_.producer_expiration;
  for (const auto& shard : shards_) {
    shard->executor().Post(
        [shard = shard.get(), expiration] { shard->SetProducerExpiration(expiration); });
  }
}

void BrokerCore::OnFailedList(NodeId node) {
  const std::set<RaftGroupId> failed = cluster_.leaders().FailedOf(node);
  std::set<RaftGroupId> affected = std::exchange(failed_replicas_[node], failed);
  affected.insert(failed.begin(), failed.end());
  for (RaftGroupId group : affected) {
    const std::shared_ptr<DataPartition> partition = partitions_->Find(group);
    if (partition == nullptr) continue;
    const bool can_append = !failed.contains(group);
    executor(partition->shard()).Post([partition, node, can_append] {
      partition->SetCanAppend(node, can_append);
    });
  }
}

void BrokerCore::OnCopyAsked(const CopyRequest& request, CopyDone done) {
  std::shared_ptr<DataPartition> partition = partitions_->Find(request.group);
  if (partition == nullptr) {
    return std::move(done)(MakeError(Errc::kNotLeader, "the partition is not on this broker"));
  }
  shards_[partition->shard()]->executor().Post(
      [partition, request, done = std::move(done)]() mutable {
        partition->GiveCopy(request, std::move(done));
      });
}

void BrokerCore::RequestUncleanElections(std::vector<RaftGroupId> groups) {
  env_.executors[0]->Post([this, groups = std::move(groups)] {
    if (!stopping_) cluster_.RequestUncleanElections(groups);
  });
}

void BrokerCore::PingPeers(size_t shard, Task done) {
  Task respond = [&home = executor(shard), done = std::move(done)]() mutable {
    home.Post(std::move(done));
  };
  executor(0).Post(
      [this, respond = std::move(respond)]() mutable { cluster_.PingPeers(std::move(respond)); });
}

PartitionState BrokerCore::StateOf(const TopicImage& topic, int32_t partition) const {
  const PartitionImage& image = *topic.Find(partition);
  const LeaderState known = cluster_.StateOf(image.group);
  const std::set<NodeId> live = live_brokers();
  PartitionState state;
  if (live.contains(known.leader)) state.leader = known.leader;
  state.leader_epoch = known.term;
  state.isr = known.isr;
  if (state.leader == kNoNode) {
    ChooseReadOnlyReplica(cluster_.leaders().leaderless().ReportsOf(image.group), live, state);
  }
  std::vector<ReplicaImage> replicas = image.replicas;
  for (const ReplicaImage& newcomer : image.target) {
    const auto present = std::ranges::find(replicas, newcomer.node, &ReplicaImage::node);
    if (present == replicas.end()) {
      replicas.push_back(newcomer);
    } else if (present->incarnation != newcomer.incarnation && newcomer.node != state.serving()) {
      // The broker has lost its disk. It is listed once, and is not in sync until its new replica
      // has replaced the old one.
      std::erase(state.isr, newcomer.node);
    }
  }
  for (const ReplicaImage& replica : replicas) {
    state.replicas.push_back(replica.node);
    if (!live.contains(replica.node)) state.offline.push_back(replica.node);
  }
  // Until a new or restarted leader reports its ISR, the previous one is known, which may be old.
  const bool is_own_report = state.leader == config_.node_id && known.isr_version > 0;
  if (!is_own_report) {
    std::erase_if(state.isr, [&live](NodeId node) { return !live.contains(node); });
  }
  // In the order of the replicas, as Kafka shows it. Members that this image lacks come last.
  const auto place = [&state](NodeId node) {
    return std::pair(std::find(state.replicas.begin(), state.replicas.end(), node), node);
  };
  std::sort(state.isr.begin(), state.isr.end(),
            [&place](NodeId a, NodeId b) { return place(a) < place(b); });
  return state;
}

absl::StatusOr<std::shared_ptr<Partition>> BrokerCore::Find(std::string_view topic,
                                                            int32_t partition) const {
  std::shared_ptr<const TopicImage> found = image()->FindTopic(topic);
  if (found == nullptr) return MakeError(Errc::kUnknownTopic, "no such topic");
  return FindIn(found, partition);
}

absl::StatusOr<std::shared_ptr<Partition>> BrokerCore::Find(const TopicId& topic,
                                                            int32_t partition) const {
  std::shared_ptr<const TopicImage> found = image()->FindTopic(topic);
  if (found == nullptr) return MakeError(Errc::kUnknownTopicId, "no topic with this id");
  return FindIn(found, partition);
}

absl::StatusOr<std::shared_ptr<Partition>> BrokerCore::FindIn(
    const std::shared_ptr<const TopicImage>& topic, int32_t partition) const {
  const PartitionImage* image = topic->Find(partition);
  if (image == nullptr) return MakeError(Errc::kUnknownTopic, "the topic has no such partition");
  std::shared_ptr<DataPartition> here = partitions_->Find(image->group);
  if (here == nullptr) {
    return MakeError(Errc::kNotLeader, "the partition is not on this broker; refresh metadata");
  }
  return here;
}

void BrokerCore::CallController(ControllerRequest request, MonoTime deadline, size_t shard,
                                ControllerDone done) {
  if (auto* create = std::get_if<CreateTopics>(&request)) {
    for (TopicSpec& topic : create->topics) {
      CompleteInternal(topic, config_.groups.topic, config_.transactions.topic);
    }
  }
  env_.executors[0]->Post(
      [this, request = std::move(request), deadline, shard, done = std::move(done)]() mutable {
        cluster_.Call(
            std::move(request), deadline,
            [this, shard, done = std::move(done)](absl::StatusOr<ControllerResult> result) mutable {
              executor(shard).Post([done = std::move(done), result = std::move(result)]() mutable {
                std::move(done)(std::move(result));
              });
            });
      });
}

// A hung disk may block even this question.
absl::StatusOr<storage::FileSystem::Space> BrokerCore::DiskSpace() const {
  if (cluster_.degradation().DiskHangs()) return env_.disk_probe->space();
  return env_.files.SpaceOf(env_.folder.path());
}

void BrokerCore::DescribeFolder(size_t shard,
                                absl::AnyInvocable<void(absl::StatusOr<LogFolder>) &&> done) {
  compute_pool_.Submit([this, shard, done = std::move(done)]() mutable {
    absl::StatusOr<LogFolder> folder = LogFolder{.path = env_.folder.path()};
    absl::StatusOr<storage::FileSystem::Space> space = DiskSpace();
    if (space.ok()) {
      folder->total_bytes = space->total_bytes;
      folder->usable_bytes = space->usable_bytes;
    } else {
      folder = space.status();
    }
    executor(shard).Post([done = std::move(done), folder = std::move(folder)]() mutable {
      std::move(done)(std::move(folder));
    });
  });
}

void BrokerCore::NewProducerId(size_t shard,
                               absl::AnyInvocable<void(absl::StatusOr<int64_t>) &&> done) {
  env_.executors[0]->Post([this, shard, done = std::move(done)]() mutable {
    producer_ids_.Next([this, shard, done = std::move(done)](absl::StatusOr<int64_t> id) mutable {
      executor(shard).Post([done = std::move(done), id = std::move(id)]() mutable {
        std::move(done)(std::move(id));
      });
    });
  });
}

void BrokerCore::AnswerTransactions(std::vector<TransactionCall> calls, TransactionsDone done) {
  ServeTransactions(env_.executors, env_.clock, *partitions_, std::move(calls), std::move(done));
}

// Calls `done` on executor `shard`.
Broker::EachDone BrokerCore::BackOn(size_t shard, EachDone done) {
  return [this, shard, done = std::move(done)](std::vector<absl::Status> statuses) mutable {
    executor(shard).Post([done = std::move(done), statuses = std::move(statuses)]() mutable {
      std::move(done)(std::move(statuses));
    });
  };
}

void BrokerCore::WriteMarkers(const TransactionMarker& marker,
                              std::vector<TopicPartition> partitions, MonoTime deadline,
                              size_t shard, EachDone done) {
  env_.executors[0]->Post([this, marker, partitions = std::move(partitions), deadline,
                           done = BackOn(shard, std::move(done))]() mutable {
    transactions_->WriteMarkers(marker, partitions, deadline, std::move(done));
  });
}

void BrokerCore::JoinTransaction(TransactionJoin join, MonoTime deadline, size_t shard,
                                 EachDone done) {
  env_.executors[0]->Post(
      [this, join = std::move(join), deadline, done = BackOn(shard, std::move(done))]() mutable {
        transactions_->Join(std::move(join), deadline, std::move(done));
      });
}

// An idempotent producer needs an id before it can learn that a partition is read-only. Without a
// controller it gets a random one, far above those that a controller assigns.
void BrokerCore::FetchProducerIds(uint32_t count, ProducerIds::Done done) {
  const bool is_isolated = may_be_cut_off() && live_brokers().size() <= 1;
  const bool is_read_only = cluster_.leaders().leaderless().ReadOnlyCount(config_.node_id) > 0;
  if (controller() == kNoNode && (is_isolated || is_read_only)) {
    constexpr uint64_t kRandomIds = uint64_t{1} << 61;
    return std::move(done)(static_cast<int64_t>(2 * kRandomIds + env_.random.Below(kRandomIds)));
  }
  cluster_.Call(AllocateProducerIds{count}, env_.clock.Mono() + kProducerIdsTimeout,
                [done = std::move(done)](absl::StatusOr<ControllerResult> result) mutable {
                  if (!result.ok()) return std::move(done)(result.status());
                  std::move(done)(std::get<ProducerIdBlock>(*result).first);
                });
}

}  // namespace garam
