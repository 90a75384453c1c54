// Implements ShareBackend with calls to the leaders of partitions, and serves the calls of other
// brokers. It also has waiting dead letters written when no consumer loads their share partition.
//
// Threads:   as ShareBackend says, and as each method says.
// Ownership: the objects that Env refers to must outlive it. Destroy it after Stop, once the
//            executors are idle.
#pragma once

#include <cstddef>
#include <functional>
#include <memory>
#include <string>
#include <vector>

#include "broker/config/broker_config.h"
#include "broker/peers/peers.h"
#include "broker/share/cluster/dead_letter_writer.h"
#include "broker/share/cluster/share_call_server.h"
#include "broker/share/share_backend.h"
#include "common/alarm.h"
#include "coordinator/metadata/controller/controller.h"
#include "coordinator/metadata/image/metadata_image.h"

namespace garam {

class ClusterShareBackend final : public ShareBackend {
 public:
  using StatusDone = absl::AnyInvocable<void(absl::Status) &&>;
  // The functions may be called on any thread, unless their comment says otherwise.
  struct Env {
    ShareCallServer::Env local;
    std::vector<BlockingPool*> heavy_pools;  // One per shard.
    const BrokerConfig& config;
    PeerStreams& streams;
    StartId start_id;
    std::function<std::shared_ptr<const MetadataImage>()> image;
    // Returns kNoNode if the partition has no leader, or if its leader is unreachable.
    std::function<NodeId(RaftGroupId)> leader_of;
    std::function<NodeId(RaftGroupId)> serving_broker_of;  // Also a read-only replica.
    std::function<Term(RaftGroupId)> epoch_of;             // Returns the last known leader epoch.
    // As CatchUpMetadata.
    std::function<void(size_t shard, StatusDone)> catch_up;
    // Asks the controller, and completes on the executor of `shard`.
    std::function<void(TopicSpec, size_t shard, StatusDone)> create_topic;
    size_t call_bytes_max = 0;    // For the calls in flight.
    size_t letter_bytes_max = 0;  // For the dead letters in flight.
  };

  explicit ClusterShareBackend(Env env);
  ~ClusterShareBackend() override;

  // Starts the periodic search for stored states that their leaders must act on. Executor 0.
  void Start();
  // Fails all pending and future calls. Executor 0.
  void Stop();
  // See PeerEvents::OnShareMessage.
  void OnPeerMessage(NodeId from, size_t shard, ShareMessage message);
  // Any thread.
  void CollectMetrics(MetricSink& sink) const { letter_counters_.CollectMetrics(sink); }

  // ShareBackend
  std::shared_ptr<const ShareSettings> SettingsOf(const std::string& group, size_t shard) override;
  void Load(const SharePartitionKey& key, ShareOwner owner, size_t shard, LoadDone done) override;
  void Store(const SharePartitionKey& key, ShareOwner owner, int64_t sequence, ShareState state,
             size_t shard, StoreDone done) override;
  void WriteDeadLetters(const std::string& group, std::shared_ptr<Partition> source,
                        std::vector<DeliveryRange> ranges, LettersDone done) override;
  void CheckOwners(const std::string& group, const PartitionIds& partitions, size_t shard,
                   Task done) override;
  void FindEndOffsets(std::vector<TopicPartition> partitions, size_t shard, EndsDone done) override;

 private:
  struct PerShard;

  Executor& executor(size_t shard) const { return *env_.local.executors[shard]; }
  void Serve(NodeId from, size_t shard, const ShareMessage& request);
  void SearchStates();
  void NotifyLeaders(Partition& coordinator);

  const Env env_;
  const ShareCallServer server_;
  DeadLetterCounters letter_counters_;
  std::vector<std::unique_ptr<PerShard>> shards_;
  Alarm next_search_;  // Executor 0.
};

}  // namespace garam
