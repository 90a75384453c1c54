// Connects the share groups to BrokerCore.
#include <algorithm>
#include <utility>

#include "broker/broker_core.h"
#include "broker/metadata_catch_up.h"
#include "broker/share/cluster/cluster_share_backend.h"
#include "broker/share/share_service.h"
#include "coordinator/metadata/image/cluster_level.h"

namespace garam {
namespace {

constexpr Duration kLetterTopicCreationTimeout = Millis(3000);

// The divisors of the memory budget, and the least that each use gets.
constexpr int64_t kShareWindowsDivisor = 16;
constexpr int64_t kShareCallsDivisor = 32;
constexpr int64_t kDeadLettersDivisor = 32;
constexpr int64_t kShareBytesMin = int64_t{16} << 20;

size_t ShareMemory(const BrokerConfig& config, int64_t divisor) {
  return static_cast<size_t>(std::max(config.memory_budget_bytes / divisor, kShareBytesMin));
}

}  // namespace

void BrokerCore::MakeShares(PeerStreams& streams) {
  std::vector<BlockingPool*> heavy_pools;
  for (const auto& shard : shards_) heavy_pools.push_back(&shard->heavy_pool());
  using StatusDone = ClusterShareBackend::StatusDone;
  share_backend_ = std::make_unique<ClusterShareBackend>(ClusterShareBackend::Env{
      .local = {env_.executors, env_.clock,
                [this](RaftGroupId group) { return partitions_->Find(group); },
                [this](const std::string& group, const std::shared_ptr<Partition>& partition) {
                  shares_->ResumeDeadLetters(group, partition);
                },
                [this](const std::string& group, const std::shared_ptr<Partition>& partition) {
                  shares_->CheckOwner(group, partition);
                }},
      .heavy_pools = std::move(heavy_pools),
      .config = config_,
      .streams = streams,
      .start_id = cluster_.start_id(),
      .image = [this] { return image(); },
      .leader_of = [this](RaftGroupId group) { return cluster_.StateOf(group).leader; },
      .serving_broker_of =
          [this](RaftGroupId group) {
            const std::shared_ptr<const MetadataImage> current = image();
            const GroupPlace* const place = current->FindGroup(group);
            return place == nullptr ? kNoNode : StateOf(*place->topic, place->partition).serving();
          },
      .epoch_of = [this](RaftGroupId group) { return cluster_.StateOf(group).term; },
      .catch_up = [this](size_t shard,
                         StatusDone done) { CatchUpMetadata(*this, shard, std::move(done)); },
      .create_topic =
          [this](TopicSpec topic, size_t shard, StatusDone done) {
            AskController(CreateTopics{{std::move(topic)}},
                          env_.clock.Mono() + kLetterTopicCreationTimeout, shard,
                          [done = std::move(done)](const CreateTopics::Reply& created) mutable {
                            std::move(done)(created.front().status());
                          });
          },
      .call_bytes_max = ShareMemory(config_, kShareCallsDivisor),
      .letter_bytes_max = ShareMemory(config_, kDeadLettersDivisor)});
  shares_ = std::make_unique<ShareService>(
      ShareService::Env{.executors = env_.executors,
                        .clock = env_.clock,
                        .backend = *share_backend_,
                        .write_timeout = config_.groups.shares.write_timeout,
                        .bytes_max = ShareMemory(config_, kShareWindowsDivisor)});
}

// Below this level no share group exists, so no dead letter can be waiting.
void BrokerCore::StartDeadLetterSearch() {
  if (!stopping_ && ClusterLevelOf(*seen_) >= kShareGroupsLevel) share_backend_->Start();
}

}  // namespace garam
