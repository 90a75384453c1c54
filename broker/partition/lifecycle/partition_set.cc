#include "broker/partition/lifecycle/partition_set.h"

#include <algorithm>
#include <utility>

#include "broker/config/topic_config_parse.h"
#include "broker/partition/lifecycle/partition_members.h"
#include "common/endian.h"
#include "common/logging.h"
#include "common/mutation.h"
#include "common/status.h"
#include "coordinator/metadata/controller/placement.h"
#include "storage/files/file_system.h"
#include "storage/log/log_identity.h"

namespace garam {

PartitionSet::PartitionSet(Options options)
    : options_(std::move(options)),
      remover_({options_.shards, options_.data_dir, std::bind_front(&PartitionSet::RemovalOf, this),
                std::bind_front(&PartitionSet::OnClosed, this)}),
      opens_(options_.shards[0]->executor(), options_.shards[0]->clock(), kAtOnceMax),
      last_batches_(options_.shards.size()) {}

PartitionSet::~PartitionSet() {
  for (auto& [group, entry] : entries_) {
    if (entry.partition != nullptr) entry.partition->Abandon();
  }
}

size_t PartitionSet::ShardOf(const TopicId& topic, int32_t partition, size_t shards) {
  uint64_t hash = LoadBigEndian<uint64_t>(topic.raw().data() + sizeof(uint64_t));
  return static_cast<size_t>((hash + static_cast<uint64_t>(partition)) % shards);
}

void PartitionSet::Start(std::shared_ptr<const MetadataImage> image) {
  if (stopped_) return;
  image_ = std::move(image);
  topic_defaults_ = options_.topic_defaults(*image_);
  ReconcileAll();
  started_ = true;
  remover_.RemoveLeftovers(image_);
}

void PartitionSet::Follow(const MetadataImage::Applied& applied) {
  if (stopped_) return;
  const std::shared_ptr<const MetadataImage> before = std::exchange(image_, applied.image);
  bool new_defaults = false;
  if (applied.broker_configs_changed) {
    const auto defaults = std::exchange(topic_defaults_, options_.topic_defaults(*image_));
    new_defaults = defaults != topic_defaults_;
  }
  for (const TopicId& id : applied.changed_topics) {
    ReconcileTopic(before->FindTopic(id).get(), image_->FindTopic(id).get());
  }
  if (new_defaults) ReconcileAll();
}

void PartitionSet::Reconcile(RaftGroupId group) {
  const GroupPlace* place = image_->FindGroup(group);
  if (stopped_ || place == nullptr) return;
  ReconcilePartition(*place->topic, place->partition, ConfigOf(*place->topic));
}

void PartitionSet::ReconcileAll() {
  // Most topics have the same settings, and parsing them costs more than all the rest.
  std::map<ConfigMap, std::shared_ptr<const TopicConfig>> parsed;
  image_->ForEachTopic([&](const std::shared_ptr<const TopicImage>& topic) {
    std::shared_ptr<const TopicConfig>& config = parsed[topic->configs];
    if (config == nullptr) config = ConfigOf(*topic);
    for (size_t i = 0; i < topic->partitions.size(); ++i) {
      ReconcilePartition(*topic, static_cast<int32_t>(i), config);
    }
  });
}

void PartitionSet::ReconcileTopic(const TopicImage* before, const TopicImage* topic) {
  if (topic == nullptr) {
    if (before == nullptr) return;
    for (const PartitionImage& partition : before->partitions) {
      ForgetLeft(partition.group, nullptr);
      GiveUp(partition.group, Leave::kDeleted);
    }
    return;
  }
  const std::shared_ptr<const TopicConfig> config = ConfigOf(*topic);
  const bool same_configs = before != nullptr && before->configs == topic->configs;
  for (size_t i = 0; i < topic->partitions.size(); ++i) {
    const auto index = static_cast<int32_t>(i);
    const PartitionImage* known = same_configs ? before->Find(index) : nullptr;
    if (known == nullptr || *known != topic->partitions[i]) {
      ReconcilePartition(*topic, index, config);
    }
  }
}

void PartitionSet::ReconcilePartition(const TopicImage& topic, int32_t index,
                                      const std::shared_ptr<const TopicConfig>& config) {
  const PartitionImage& partition = *topic.Find(index);
  const ReplicaImage* here = partition.Find(options_.self, options_.incarnation);
  ForgetLeft(partition.group, here);
  const std::optional<Held> held = HeldOf(partition.group);
  if (held && (here == nullptr || here->since != held->since)) {
    const bool inherits = here != nullptr && InheritsLog(partition, *here);
    const bool is_kept = !options_.has_controller() || MayBeOnlyCopy(*held, partition, here);
    const Leave moved = is_kept ? Leave::kStranded : Leave::kMoved;
    return GiveUp(partition.group, inherits ? Leave::kRecovered : moved);
  }
  if (here == nullptr) return;
  if (Redirect(partition, *here)) {
    Configure(partition.group, config);
  } else {
    AddPartition(topic, index, *here, config);
  }
}

// Whether the metadata has dropped this broker's replica without waiting for a copy of it. A
// recovery does that. So does the registration of another data directory to a target, which may
// already be the leader. `here` is the next replica, or null.
bool PartitionSet::MayBeOnlyCopy(const Held& held, const PartitionImage& partition,
                                 const ReplicaImage* here) const {
  if (held.is_leaving) return false;
  if (partition.recovery && partition.recovery->index > held.since) return true;
  const BrokerImage* const registered = image_->FindNode(options_.self);
  const bool is_replaced =
      here != nullptr || (registered != nullptr && registered->incarnation != options_.incarnation);
  return is_replaced && !held.is_current;
}

// A replica that is not open yet is closed once it is.
void PartitionSet::GiveUp(RaftGroupId group, Leave why) {
  {
    std::lock_guard lock(mutex_);
    auto found = entries_.find(group);
    if (found == entries_.end()) return;
    // A recovery may bring a controller before the replica is closed, and a damaged log may not
    // have been set aside. The files are kept in both cases.
    const bool is_kept =
        found->second.why == Leave::kStranded || found->second.why == Leave::kDamaged;
    found->second.why = is_kept && why == Leave::kMoved ? Leave::kStranded : why;
    if (!found->second.is_leaving()) found->second.departure = Departure::kWanted;
    if (!found->second.can_close()) return;
  }
  Close(group);
}

// What an older image took for a replica of this broker, another than a newer one may have here.
void PartitionSet::ForgetLeft(RaftGroupId group, const ReplicaImage* here) {
  {
    std::lock_guard lock(mutex_);
    auto found = entries_.find(group);
    if (found == entries_.end() || found->second.opened != Opened::kLeft) return;
    if (here != nullptr && here->since == found->second.since) return;
    entries_.erase(found);
  }
  // The broker may have reported that it cannot open the replica.
  options_.on_can_append(group, absl::OkStatus());
}

std::optional<PartitionSet::Held> PartitionSet::HeldOf(RaftGroupId group) const {
  std::lock_guard lock(mutex_);
  const auto found = entries_.find(group);
  if (found == entries_.end()) return std::nullopt;
  const Entry& entry = found->second;
  return Held{entry.since, entry.is_current, entry.is_leaving()};
}

bool PartitionSet::Redirect(const PartitionImage& image, const ReplicaImage& here) {
  std::lock_guard lock(mutex_);
  auto found = entries_.find(image.group);
  if (found == entries_.end()) return false;
  Entry& entry = found->second;
  entry.is_current = std::ranges::contains(image.replicas, here);
  raft::WantedMembers wanted = WantedBy(image);
  if (entry.wanted == wanted && entry.replication_factor == image.replicas.size()) return true;
  entry.wanted = wanted;
  entry.replication_factor = image.replicas.size();
  entry.preferred = image.replicas.front().node;
  if (entry.partition != nullptr) Tell(entry);
  return true;
}

void PartitionSet::Tell(const Entry& entry) {
  options_.shards[entry.partition->shard()]->executor().Post(
      [partition = entry.partition, wanted = entry.wanted, preferred = entry.preferred,
       replicas = entry.replication_factor] {
        partition->SetReplicationFactor(replicas);
        partition->SetWanted(wanted, preferred);
      });
}

std::shared_ptr<const TopicConfig> PartitionSet::ConfigOf(const TopicImage& topic) const {
  return std::make_shared<const TopicConfig>(StoredTopicConfig(topic.configs, topic_defaults_));
}

// One that is being opened takes the newest config once it is open.
void PartitionSet::Configure(RaftGroupId group, const std::shared_ptr<const TopicConfig>& config) {
  std::lock_guard lock(mutex_);
  Entry& entry = entries_.at(group);
  if (*config == *entry.config) return;
  entry.config = config;
  if (entry.is_open()) TellConfig(entry);
}

void PartitionSet::TellConfig(const Entry& entry) {
  options_.shards[entry.partition->shard()]->executor().Post(
      [partition = entry.partition, config = entry.config] { partition->SetConfig(config); });
}

void PartitionSet::AddPartition(const TopicImage& topic, int32_t index, const ReplicaImage& here,
                                const std::shared_ptr<const TopicConfig>& config) {
  const PartitionImage& image = *topic.Find(index);
  Opening opening;
  opening.identity = {image.group, topic.name, index, topic.id};
  opening.folder = ReplicaDirectory(options_.data_dir, opening.identity);
  opening.config = config;
  opening.image = image;
  opening.here = here;
  {
    std::lock_guard lock(mutex_);
    Entry& entry = entries_[image.group];
    entry.identity = opening.identity;
    entry.config = config;
    entry.since = here.since;
    entry.is_current = std::ranges::contains(image.replicas, here);
    entry.wanted = WantedBy(image);
    entry.replication_factor = image.replicas.size();
    entry.preferred = image.replicas.front().node;
    opening.life = lives_[image.group];
  }
  QueueOpen(std::move(opening));
}

// The longer the queue is, the more logs share a pool job and an iteration of the event loop.
void PartitionSet::QueueOpen(Opening opening) {
  const storage::LogIdentity& log = opening.identity;
  const size_t shard = ShardOf(log.topic_id, log.partition, options_.shards.size());
  const std::shared_ptr<std::vector<Opening>> waiting = last_batches_[shard].lock();
  // A new only replica creates its files right after it is opened, which takes several syncs.
  const size_t batch_max = started_ && opening.image.replicas.size() == 1 ? 1 : kOpensPerBatchMax;
  if (waiting != nullptr && waiting->size() < std::min(opens_.waiting(), batch_max)) {
    return waiting->push_back(std::move(opening));
  }
  auto batch = std::make_shared<std::vector<Opening>>();
  batch->push_back(std::move(opening));
  last_batches_[shard] = batch;
  opens_.Add([this, shard, batch = std::move(batch)] {
    if (last_batches_[shard].lock() == batch) last_batches_[shard].reset();
    OpenBatch(*options_.shards[shard], std::move(*batch));
  });
}

// Made at the first attempt to open it.
std::shared_ptr<DataPartition> PartitionSet::PartitionFor(const Opening& opening) {
  const storage::LogIdentity& log = opening.identity;
  std::lock_guard lock(mutex_);
  Entry& entry = entries_.at(log.group);
  if (entry.partition != nullptr) return entry.partition;
  entry.partition = std::make_shared<DataPartition>(
      *options_.shards[ShardOf(log.topic_id, log.partition, options_.shards.size())],
      PartitionIdentity{log.topic_id, log.topic, log.partition, log.group, traffic_.Of(log.topic)},
      opening.config, NodesOf(opening.image.replicas), options_.replica_lag_max,
      EventsOf(opening.here.since));
  if (log.topic == kOffsetsTopic) {
    entry.partition->CoordinateGroups(options_.groups, options_.outside.image,
                                      options_.outside.catch_up, times_);
  }
  if (log.topic == kTransactionsTopic) {
    entry.partition->CoordinateTransactions(options_.transactions, options_.outside, times_);
  }
  Tell(entry);
  return entry.partition;
}

void PartitionSet::OpenBatch(Shard& shard, std::vector<Opening> openings) {
  std::vector<Attempt> attempts;
  attempts.reserve(openings.size());
  for (Opening& opening : openings) {
    std::shared_ptr<DataPartition> partition = PartitionFor(opening);
    attempts.push_back({std::move(opening), std::move(partition), std::nullopt});
  }
  busy_ += attempts.size();
  shard.pool().Submit([this, &shard, attempts = std::move(attempts)]() mutable {
    for (Attempt& attempt : attempts) {
      if (stopped_) break;
      attempt.found =
          OpenReplicaFiles(shard.log_env(), attempt.opening, attempt.partition->observer());
    }
    shard.executor().Post(
        [this, attempts = std::move(attempts), finished = shard.clock().Mono()]() mutable {
          OnBatchOpened(std::move(attempts), finished);
        });
  });
}

// On the partitions' shard.
void PartitionSet::OnBatchOpened(std::vector<Attempt> attempts, MonoTime finished) {
  bool all_new = true;
  std::vector<RaftGroupId> groups;
  std::vector<Opening> again;
  for (auto& [opening, partition, result] : attempts) {
    groups.push_back(opening.identity.group);
    if (!result) continue;
    absl::StatusOr<Found>& found = *result;
    all_new &= found.ok() && found->log != nullptr && found->log->last_index() == LogIndex(0);
    if (storage::IsPassing(found.status()) && !Mutated(Mutation::kUnopenedForgotten)) {
      again.push_back(opening);
    }
    OnOpened(partition, opening, std::move(found));
  }
  options_.shards[0]->executor().Post(
      [this, groups = std::move(groups), again = std::move(again), all_new, finished] {
        unopened_.insert(unopened_.end(), again.begin(), again.end());
        if (!again.empty()) RetryLater();
        // Logs that have entries open without a pause, because clients are waiting for them.
        all_new ? opens_.DoneAndPause(finished) : opens_.Done();
        for (const RaftGroupId group : groups) OnTried(group);
      });
}

// A full disk may have space again, and descriptors come back. Whoever is to leave meanwhile is
// opened as well, and closed then with all that it leaves behind.
void PartitionSet::RetryLater() {
  if (stopped_ || retry_timer_ != kNoTimer) return;
  retry_timer_ = options_.shards[0]->executor().PostAt(
      options_.shards[0]->now() + storage::kPassingErrorRetry, [this] {
        retry_timer_ = kNoTimer;
        for (Opening& again : std::exchange(unopened_, {})) QueueOpen(std::move(again));
        for (const RaftGroupId group : std::exchange(unremoved_, {})) remover_.Remove(group);
      });
}

DataPartition::Events PartitionSet::EventsOf(LogIndex since) {
  LeaderlessState::Options leaderless = options_.leaderless;
  leaderless.since = since;
  return {options_.announce,
          options_.on_members,
          options_.directory_state,
          options_.on_can_append,
          [this](RaftGroupId group) {
            options_.shards[0]->executor().Post([this, group] { Replace(group); });
          },
          std::move(leaderless),
          options_.remote};
}

void PartitionSet::CannotOpen(const storage::LogIdentity& identity,
                              const absl::Status& status) const {
  LogError("{}: the partition cannot be opened: {}", storage::PartitionName(identity),
           status.ToString());
  options_.on_can_append(identity.group, status);
}

// On the partition's shard.
void PartitionSet::OnOpened(std::shared_ptr<DataPartition> partition, const Opening& opening,
                            absl::StatusOr<Found> found) {
  const RaftGroupId group = partition->group();
  Shard& shard = *options_.shards[partition->shard()];
  absl::Status status = found.status();
  if (status.ok() && !found->left) {
    status = StartReplica(shard, options_.raft_settings, opening, *found, *partition);
  }
  if (!status.ok()) CannotOpen(opening.identity, status);
  if (!status.ok() || found->left) {
    std::lock_guard lock(mutex_);
    Entry& entry = entries_.at(group);
    // A directory that has the log of another partition must not be removed with this one.
    if (status.ok() || absl::IsAlreadyExists(status)) {
      entry.opened = Opened::kLeft;
    } else if (!storage::IsPassing(status)) {
      entry.opened = Opened::kFailed;
    }
    return;
  }
  options_.on_can_append(group, absl::OkStatus());
  std::lock_guard lock(mutex_);
  Entry& entry = entries_.at(group);
  entry.opened = Opened::kYes;
  if (entry.config != opening.config) TellConfig(entry);
}

void PartitionSet::OnTried(RaftGroupId group) {
  --busy_;
  Entry entry;
  {
    std::lock_guard lock(mutex_);
    if (auto found = entries_.find(group); found != entries_.end()) entry = found->second;
  }
  if (entry.is_open() && stopped_) {
    StopOne(entry.partition);
  } else if (entry.can_close() && entry.is_leaving()) {
    Close(group);
  } else if (entry.opened == Opened::kLeft && entry.is_leaving() && !stopped_) {
    // The image has moved on while the replica was being opened.
    ForgetLeft(group, nullptr);
    options_.on_left(group);
  }
  MaybeStopped();
}

void PartitionSet::Replace(RaftGroupId group) {
  {
    std::lock_guard lock(mutex_);
    auto found = entries_.find(group);
    if (found == entries_.end() || found->second.is_leaving()) return;
    found->second.departure = Departure::kWanted;
    found->second.why = Leave::kDamaged;
    ++lives_[group];
  }
  options_.on_can_append(group, MakeError(Errc::kStorage, "the log is damaged"));
  Close(group);
}

void PartitionSet::Close(RaftGroupId group) {
  if (stopped_) return;
  {
    std::lock_guard lock(mutex_);
    auto found = entries_.find(group);
    if (found == entries_.end() || found->second.departure == Departure::kClosing) return;
    found->second.departure = Departure::kClosing;
  }
  remover_.Remove(group);
}

// Only OnClosed removes the entry of a replica that has been open, or has failed to open.
LogRemover::Removal PartitionSet::RemovalOf(RaftGroupId group) {
  std::lock_guard lock(mutex_);
  Entry& entry = entries_.at(group);
  // A log that could not be opened may have records that the other replicas never received.
  if (entry.opened == Opened::kFailed && entry.why == Leave::kMoved) entry.why = Leave::kStranded;
  return {entry.partition, entry.identity, entry.since, entry.why};
}

void PartitionSet::OnClosed(RaftGroupId group, Leave why, const absl::Status& removed) {
  {
    std::lock_guard lock(mutex_);
    auto found = entries_.find(group);
    if (found == entries_.end()) return;
    // Also after an error, because the directory may have been renamed, and its space be needed.
    if (why == Leave::kDeleted || why == Leave::kMoved) {
      remover_.DeleteDirectory(found->second.identity,
                               BoundedMillis(found->second.config->file_delete_delay_ms));
    }
    if (storage::IsPassing(removed)) {
      unremoved_.push_back(group);
      return RetryLater();
    }
    found->second.departure = Departure::kWanted;
    // A disk that cannot be written takes no other replica either.
    if (why == Leave::kDamaged && found->second.why == why && !removed.ok()) return;
    if (found->second.why != why) {
      // There is another reason by now, and more to be removed.
      options_.shards[0]->executor().Post([this, group] { Close(group); });
      return;
    }
    entries_.erase(found);
    if (why == Leave::kDeleted) lives_.erase(group);
  }
  if (why != Leave::kDamaged && why != Leave::kRecovered)
    options_.on_can_append(group, absl::OkStatus());
  if (why == Leave::kDeleted) {
    options_.on_deleted(group);
  } else {
    options_.on_left(group);
  }
}

// Those that were being opened or closed before are waited for like the others.
void PartitionSet::MaybeStopped() {
  if (busy_ == 0 && on_stopped_) std::exchange(on_stopped_, nullptr)();
}

void PartitionSet::StopOne(std::shared_ptr<DataPartition> partition) {
  ++busy_;
  Executor& home = options_.shards[0]->executor();
  options_.shards[partition->shard()]->executor().Post([this, partition, &home] {
    partition->Stop(MakeError(Errc::kShuttingDown, "the broker is stopping"), [this, &home] {
      home.Post([this] {
        --busy_;
        MaybeStopped();
      });
    });
  });
}

void PartitionSet::Stop(Task closed) {
  stopped_ = true;
  on_stopped_ = std::move(closed);
  options_.shards[0]->executor().Cancel(std::exchange(retry_timer_, kNoTimer));
  opens_.DropWaiting();
  ++busy_;
  remover_.Stop([this] {
    --busy_;
    MaybeStopped();
  });
  for (std::shared_ptr<DataPartition>& partition : All()) StopOne(std::move(partition));
  options_.shards[0]->executor().Post([this] { MaybeStopped(); });
}

std::shared_ptr<DataPartition> PartitionSet::Find(RaftGroupId group) const {
  std::lock_guard lock(mutex_);
  auto found = entries_.find(group);
  if (found == entries_.end() || !found->second.is_serving()) return nullptr;
  return found->second.partition;
}

std::shared_ptr<DataPartition> PartitionSet::FindFrom(RaftGroupId group) const {
  std::lock_guard lock(mutex_);
  for (auto at = entries_.lower_bound(group); at != entries_.end(); ++at) {
    if (at->second.is_serving()) return at->second.partition;
  }
  return nullptr;
}

std::vector<std::shared_ptr<DataPartition>> PartitionSet::All() const {
  std::lock_guard lock(mutex_);
  std::vector<std::shared_ptr<DataPartition>> all;
  all.reserve(entries_.size());
  for (const auto& [group, entry] : entries_) {
    if (entry.is_serving()) all.push_back(entry.partition);
  }
  return all;
}

}  // namespace garam
