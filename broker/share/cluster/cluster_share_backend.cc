#include "broker/share/cluster/cluster_share_backend.h"

#include <algorithm>
#include <optional>
#include <utility>

#include "absl/container/flat_hash_map.h"
#include "broker/config/share_config.h"
#include "broker/share/cluster/share_call_codec.h"
#include "common/escape.h"
#include "common/logging.h"
#include "common/status.h"
#include "common/types/group_partition.h"
#include "common/types/partial_responses.h"
#include "coordinator/groups/group_coordinator.h"

namespace garam {
namespace {

constexpr Duration kStateSearchInterval = Millis(3000);
// A failover outdates the states of all idle groups at once, and each load takes memory.
constexpr size_t kIdleLoadsPerSearchMax = 32;
// Lets several dead-letter topics of a shard make progress at once, however many shards there are.
constexpr size_t kShardLetterBytesMin = 4 * LetterAdmission::kInitialBytes;

// Returns nothing if the image lacks the partition.
std::optional<RaftGroupId> RaftGroupIn(const std::shared_ptr<const TopicImage>& topic,
                                       int32_t index) {
  const PartitionImage* const partition = topic == nullptr ? nullptr : topic->Find(index);
  return partition == nullptr ? std::nullopt : std::optional(partition->group);
}

std::optional<RaftGroupId> CoordinatorIn(const MetadataImage& image, const std::string& group) {
  const std::shared_ptr<const TopicImage> offsets = image.FindTopic(kOffsetsTopic);
  if (offsets == nullptr) return std::nullopt;
  return RaftGroupIn(offsets,
                     GroupPartition(group, static_cast<int32_t>(offsets->partitions.size())));
}

bool HasWaitingLetters(const ShareState& state) {
  return std::ranges::any_of(state.ranges, [](const DeliveryRange& range) {
    return range.state == DeliveryState::kArchiving;
  });
}

bool HasShareProgress(const ShareState& state) {
  return state.start > Offset(0) || !state.ranges.empty();
}

// Until the leader has cut such a state, the group's lag and its backups would omit new records.
bool PrecedesRecovery(const ShareState& state, const PartitionImage& partition) {
  return HasShareProgress(state) && partition.recovery &&
         (state.epochs.empty() || state.epochs.front().epoch < partition.recovery->term);
}

// Any election may have been unclean. A reset without an epoch counts as older than every leader.
bool PrecedesLeader(const StoredShareState& stored, Term leader_epoch) {
  const std::vector<EpochStart>& epochs = stored.state.epochs;
  const Term reset_in = epochs.empty() ? Term(0) : epochs.front().epoch;
  return HasShareProgress(stored.state) &&
         (stored.revoked ? reset_in : stored.owner.leader_epoch) < leader_epoch;
}

}  // namespace

// Used on its shard only.
struct ClusterShareBackend::PerShard {
  PerShard(ClusterShareBackend& backend, size_t shard, std::shared_ptr<MemoryBudget> call_memory)
      : env(backend.env_),
        caller({backend.executor(shard), env.local.clock, env.config.node_id, shard,
                env.start_id.value(), env.streams, std::move(call_memory), env.leader_of,
                env.serving_broker_of,
                [&backend, shard](std::vector<ShareCall> calls, ShareCallsDone done) {
                  backend.server_.Serve(std::move(calls), shard, std::move(done));
                }}),
        catch_up([this, shard](StatusDone done) { env.catch_up(shard, std::move(done)); }),
        letter_topics({backend.executor(shard), env.local.clock, env.config, env.image, catch_up,
                       [this, shard](TopicSpec topic, StatusDone done) {
                         env.create_topic(std::move(topic), shard, std::move(done));
                       }}),
        letters({backend.executor(shard), *env.heavy_pools[shard], env.local.clock, letter_topics,
                 caller, backend.letter_counters_,
                 std::max(env.letter_bytes_max / env.heavy_pools.size(), kShardLetterBytesMin)}) {}

  const Env& env;
  ShareCaller caller;
  SharedCatchUp catch_up;
  DeadLetterTopics letter_topics;
  DeadLetterWriter letters;
  std::shared_ptr<const MetadataImage> settings_image;
  // By group. The groups that have no configuration share the empty key, so the image bounds it.
  absl::flat_hash_map<std::string, std::shared_ptr<const ShareSettings>> settings;
};

ClusterShareBackend::ClusterShareBackend(Env env)
    : env_(std::move(env)), server_(env_.local), next_search_(executor(0), [this] {
        SearchStates();
        Start();
      }) {
  const auto call_memory = std::make_shared<MemoryBudget>(env_.call_bytes_max);
  for (size_t shard = 0; shard < env_.local.executors.size(); ++shard) {
    shards_.push_back(std::make_unique<PerShard>(*this, shard, call_memory));
  }
}

ClusterShareBackend::~ClusterShareBackend() = default;

void ClusterShareBackend::Start() {
  next_search_.ArmNoLaterThan(env_.local.clock.Mono() + kStateSearchInterval);
}

void ClusterShareBackend::Stop() {
  next_search_.Cancel();
  for (size_t shard = 0; shard < shards_.size(); ++shard) {
    executor(shard).Post([this, shard] { shards_[shard]->caller.Stop(); });
  }
}

void ClusterShareBackend::OnPeerMessage(NodeId from, size_t shard, ShareMessage message) {
  if (!message.is_response) return Serve(from, shard, message);
  const size_t caller = message.shard;
  if (caller == shard) return shards_[caller]->caller.OnResponse(from, message);
  if (caller >= shards_.size()) return;  // An earlier process of this broker had more shards.
  executor(caller).Post([this, from, message = std::move(message)] {
    shards_[message.shard]->caller.OnResponse(from, message);
  });
}

// A malformed request gets a response without results.
void ClusterShareBackend::Serve(NodeId from, size_t shard, const ShareMessage& request) {
  absl::StatusOr<std::vector<ShareCall>> calls = DecodeShareCalls(request.body);
  if (!calls.ok()) calls.emplace();
  server_.Serve(*std::move(calls), shard,
                [this, from, shard, response = ShareMessage{true, request.shard, request.number}](
                    const std::vector<ShareCallResult>& results) mutable {
                  response.body = EncodeShareResults(results);
                  // If the response is lost, the call times out.
                  executor(shard).Post([this, from, shard, response = std::move(response)] {
                    env_.streams.SendShare(from, shard, response);
                  });
                });
}

std::shared_ptr<const ShareSettings> ClusterShareBackend::SettingsOf(const std::string& group,
                                                                     size_t shard) {
  PerShard& local = *shards_[shard];
  if (auto image = env_.image(); image != local.settings_image) {
    local.settings_image = std::move(image);
    local.settings.clear();
  }
  const MetadataImage& image = *local.settings_image;
  const bool is_configured = !image.ConfigsOf(ConfiguredKind::kGroup, group).empty();
  std::shared_ptr<const ShareSettings>& settings =
      is_configured ? local.settings[group] : local.settings[""];
  if (settings == nullptr) {
    settings = std::make_shared<const ShareSettings>(ShareSettingsOf(image, env_.config, group));
  }
  return settings;
}

void ClusterShareBackend::Load(const SharePartitionKey& key, ShareOwner owner, size_t shard,
                               LoadDone done) {
  if (const std::optional<RaftGroupId> coordinator = CoordinatorIn(*env_.image(), key.group)) {
    return shards_[shard]->caller.Call({*coordinator, LoadStateCall{key, owner}},
                                       [done = std::move(done)](ShareCallResult result) mutable {
                                         if (!result.ok()) return std::move(done)(result.status());
                                         std::move(done)(std::move(result->state));
                                       });
  }
  shards_[shard]->catch_up.Await(
      [this, key, owner, shard, done = std::move(done)](const absl::Status& caught_up) mutable {
        if (CoordinatorIn(*env_.image(), key.group))
          return Load(key, owner, shard, std::move(done));
        if (!caught_up.ok()) return std::move(done)(caught_up);
        std::move(done)(MakeError(Errc::kGroupNotFound, "the share group does not exist"));
      });
}

void ClusterShareBackend::Store(const SharePartitionKey& key, ShareOwner owner, int64_t sequence,
                                ShareState state, size_t shard, StoreDone done) {
  const std::optional<RaftGroupId> coordinator = CoordinatorIn(*env_.image(), key.group);
  if (!coordinator) {
    // An earlier image had the topic, because the state has been loaded.
    return executor(shard).Post([done = std::move(done)]() mutable {
      std::move(done)(MakeError(Errc::kFencedStateEpoch, "__consumer_offsets has been deleted"));
    });
  }
  shards_[shard]->caller.Call(
      {*coordinator, StoreStateCall{key, owner, sequence, std::move(state)}},
      [done = std::move(done)](const ShareCallResult& result) mutable {
        std::move(done)(result.status());
      });
}

void ClusterShareBackend::WriteDeadLetters(const std::string& group,
                                           std::shared_ptr<Partition> source,
                                           std::vector<DeliveryRange> ranges, LettersDone done) {
  const size_t shard = source->shard();
  std::shared_ptr<const ShareSettings> settings = SettingsOf(group, shard);
  if (!settings->dead_letter_topic.empty()) {
    return shards_[shard]->letters.Write(group, std::move(settings), std::move(source),
                                         std::move(ranges), std::move(done));
  }
  // An earlier leader saw a dead-letter topic. Only current metadata proves that it was removed.
  shards_[shard]->catch_up.Await([this, group, source = std::move(source),
                                  ranges = std::move(ranges),
                                  done = std::move(done)](const absl::Status& caught_up) mutable {
    if (!SettingsOf(group, source->shard())->dead_letter_topic.empty()) {
      return WriteDeadLetters(group, std::move(source), std::move(ranges), std::move(done));
    }
    if (!caught_up.ok()) return std::move(done)(caught_up);
    LogWarn(
        "share group {}, {}-{}: archiving records without their dead letters, because the "
        "group no longer has a dead-letter topic",
        EscapeControls(group), source->topic(), source->index());
    std::move(done)(ranges.back().last);
  });
}

void ClusterShareBackend::CheckOwners(const std::string& group, const PartitionIds& partitions,
                                      size_t shard, Task done) {
  PartialResponses parts(
      [this, shard, done = std::move(done)]() mutable { executor(shard).Post(std::move(done)); });
  const std::shared_ptr<const MetadataImage> image = env_.image();
  for (const auto& [topic, index] : partitions) {
    const std::optional<RaftGroupId> destination = RaftGroupIn(image->FindTopic(topic), index);
    if (!destination) continue;
    // NotifyLeaders repeats a failed call.
    shards_[shard]->caller.Call({*destination, CheckOwnerCall{group}},
                                parts.Expect([](const ShareCallResult&) {}));
  }
  parts.AllRequested();
}

void ClusterShareBackend::FindEndOffsets(std::vector<TopicPartition> partitions, size_t shard,
                                         EndsDone done) {
  const auto ends = std::make_shared<std::vector<absl::StatusOr<LogEnd>>>(
      partitions.size(), MakeError(Errc::kUnknownTopic, "the partition does not exist"));
  PartialResponses parts([this, shard, ends, done = std::move(done)]() mutable {
    executor(shard).Post(
        [ends, done = std::move(done)]() mutable { std::move(done)(std::move(*ends)); });
  });
  const std::shared_ptr<const MetadataImage> image = env_.image();
  for (size_t i = 0; i < partitions.size(); ++i) {
    const std::optional<RaftGroupId> destination =
        RaftGroupIn(image->FindTopic(partitions[i].first), partitions[i].second);
    if (!destination) continue;
    shards_[shard]->caller.Call(
        {*destination, FindEndCall{}}, parts.Expect([ends, i](const ShareCallResult& result) {
          (*ends)[i] = result.ok()
                           ? absl::StatusOr<LogEnd>(LogEnd{result->end, result->state.epochs})
                           : result.status();
        }));
  }
  parts.AllRequested();
}

// A new leader of a partition does not know its share groups, but their coordinators do.
void ClusterShareBackend::SearchStates() {
  const std::shared_ptr<const TopicImage> offsets = env_.image()->FindTopic(kOffsetsTopic);
  if (offsets == nullptr) return;
  for (const PartitionImage& image : offsets->partitions) {
    if (env_.leader_of(image.group) != env_.config.node_id) continue;
    const std::shared_ptr<Partition> partition = env_.local.find(image.group);
    if (partition == nullptr) continue;
    executor(partition->shard()).Post([this, partition] { NotifyLeaders(*partition); });
  }
}

void ClusterShareBackend::NotifyLeaders(Partition& coordinator) {
  const std::shared_ptr<const MetadataImage> image = env_.image();
  ShareCaller& caller = shards_[coordinator.shard()]->caller;
  const auto ignore = [](const ShareCallResult&) {};  // The next search repeats a failed call.
  coordinator.WithGroups([&](const GroupCoordinator& groups) {
    size_t loads = 0;
    for (const auto& [name, group] : groups.store().groups()) {
      const bool has_members = group.share && !group.share->members.empty();
      for (const auto& [id, stored] : group.share_states) {
        const std::shared_ptr<const TopicImage> topic = image->FindTopic(id.first);
        const PartitionImage* const source = topic == nullptr ? nullptr : topic->Find(id.second);
        if (source == nullptr) continue;
        const bool needs_epochs = loads < kIdleLoadsPerSearchMax &&
                                  PrecedesLeader(stored, env_.epoch_of(source->group)) &&
                                  env_.leader_of(source->group) != kNoNode;
        if (needs_epochs) ++loads;
        const bool is_outdated = needs_epochs || PrecedesRecovery(stored.state, *source);
        if (is_outdated || (stored.revoked && has_members))
          caller.Call({source->group, CheckOwnerCall{name}}, ignore);
        if (is_outdated || HasWaitingLetters(stored.state))
          caller.Call({source->group, ResumeLettersCall{name}}, ignore);
      }
    }
  });
}

}  // namespace garam
