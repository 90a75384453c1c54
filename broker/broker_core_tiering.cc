// Connects tiered storage to BrokerCore.
#include <algorithm>
#include <utility>

#include "broker/broker_core.h"
#include "broker/metadata_catch_up.h"
#include "broker/partition/tiering/remote_storage.h"
#include "broker/upkeep/deleted_topic_sweep.h"

namespace garam {
namespace {

constexpr int64_t kRemoteMemoryDivisor = 4;
constexpr Duration kTieringRequestTimeout = std::chrono::seconds(10);

}  // namespace

void BrokerCore::MakeTiering() {
  const TieringSettings& settings = config_.tiering;
  remote_ = std::make_shared<RemoteStorage>(RemoteStorage::Env{
      config_.node_id, settings, env_.object_store, remote_read_pool_, remote_write_pool_,
      env_.clock,
      settings.cache_bytes > 0
          ? settings.cache_bytes
          : static_cast<size_t>(config_.memory_budget_bytes / kRemoteMemoryDivisor),
      [this] { return image(); }, [this] { return cluster_.tiering().DiskLevels(); },
      [this] { return cluster_.tiering().HasBacklog(live_brokers()); },
      [this](size_t shard, auto done) { CatchUpMetadata(*this, shard, std::move(done)); },
      [this](size_t shard, RemoteStorage::StatusDone done) {
        AskController(ClaimRemoteStore{config_.node_id}, env_.clock.Mono() + kTieringRequestTimeout,
                      shard, std::move(done));
      }});
  if (env_.object_store == nullptr) return;
  deleted_topic_sweep_ = std::make_unique<DeletedTopicSweep>(DeletedTopicSweep::Env{
      executor(0), remote_,
      [this] {
        const std::set<NodeId> live = live_brokers();
        return static_cast<size_t>(std::distance(live.begin(), live.lower_bound(config_.node_id)));
      },
      [this](const TopicId& topic, RemoteStorage::StatusDone done) {
        AskController(ForgetTieredTopic{topic}, env_.clock.Mono() + kTieringRequestTimeout, 0,
                      std::move(done));
      }});
}

// Executor 0.
bool BrokerCore::HasTieringFailures() {
  return remote_->stats().HasFailures() || env_.do_snapshots_fail() ||
         (deleted_topic_sweep_ && deleted_topic_sweep_->is_failing());
}

// The requests to the store fail at once, so that the broker's stop does not wait for them.
void BrokerCore::StopTiering() {
  deleted_topic_sweep_.reset();
  if (env_.object_store != nullptr) env_.object_store->Cancel();
}

void BrokerCore::CollectTieringMetrics(MetricSink& sink) {
  remote_->stats().CollectMetrics(sink);
  if (env_.object_store != nullptr) DeletedTopicSweep::CollectMetrics(*image(), sink);
}

}  // namespace garam
