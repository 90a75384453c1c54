// A broker's background work on its own replicas: compaction, retention, scrubbing, and
// transferring leaderships back to preferred replicas.
//
// Threads:   executor 0, except CollectMetrics.
// Ownership: the configuration and the objects that Env refers to outlive it.
// Errors:    none reach the caller. Failures are logged, counted and retried later.
#pragma once

#include <functional>
#include <memory>
#include <optional>
#include <set>
#include <vector>

#include "broker/cluster/nodes/leader_table.h"
#include "broker/config/broker_config.h"
#include "broker/upkeep/cleaner.h"
#include "broker/upkeep/leader_balancer.h"
#include "broker/upkeep/retention_sweep.h"
#include "broker/upkeep/scrubber.h"
#include "broker/upkeep/sweep.h"
#include "common/metrics/metrics.h"
#include "common/random.h"
#include "coordinator/metadata/image/metadata_image.h"

namespace garam {

class BackgroundTasks {
 public:
  struct Env {
    Sweep::Env sweep;
    Random& random;
    const LeaderTable& leaders;
    std::function<std::set<NodeId>()> live_brokers;
    std::function<std::shared_ptr<const MetadataImage>()> image;
  };

  BackgroundTasks(const BrokerConfig& config, Env env);

  // Starts the tasks that the configuration enables.
  void Start();
  // Starts no further work. A running compaction pass ends when its partition closes.
  void Stop();

  // Adopts the dynamic settings from `image`.
  void ApplyConfig(const MetadataImage& image);
  void NodeDown(NodeId node) { balancer_.NodeDown(node, env_.sweep.clock.Mono()); }

  // Any thread.
  void CollectMetrics(MetricSink& sink) const;

 private:
  // The inputs that determine which partitions are not led by their preferred replicas.
  struct BalanceInput {
    LogIndex image;
    HeartbeatDigests led;
    std::set<NodeId> live;
    friend bool operator==(const BalanceInput&, const BalanceInput&) = default;
  };

  // A search for such partitions. In a large cluster it takes several iterations of the event loop.
  struct StraySearch {
    BalanceInput input;  // As of the start of the search.
    RaftGroupId next{0};
    std::vector<LeaderBalancer::Stray> strays{};
  };

  void Balance();
  // Returns whether the search is complete.
  bool ContinueSearch(StraySearch& search) const;

  const BrokerConfig& config_;
  const Env env_;
  LeaderBalancer balancer_;
  std::optional<BalanceInput> balanced_;  // The last search's input, if it found nothing.
  std::optional<StraySearch> search_;
  CleanerCounts cleaner_counts_;
  // Set between Start and Stop, if the configuration enables the task.
  std::optional<Sweep> balance_;
  std::optional<RetentionSweep> retention_;
  std::optional<Scrubber> scrubber_;
  std::optional<Cleaner> cleaner_;
};

}  // namespace garam
