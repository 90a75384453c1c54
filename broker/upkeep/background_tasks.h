// A broker's background work on its own replicas: compaction, retention, the search for damage, and
// the return of leaderships to preferred replicas.
//
// Threads:   executor 0, but for CollectMetrics.
// Ownership: what Env refers to, and the configuration, outlive it.
// Errors:    none reach the caller. What fails is logged and counted, and tried again later.
#pragma once

#include <functional>
#include <memory>
#include <optional>
#include <set>
#include <vector>

#include "broker/cluster/leader_table.h"
#include "broker/config/broker_config.h"
#include "broker/upkeep/cleaner.h"
#include "broker/upkeep/leader_balancer.h"
#include "broker/upkeep/retention_sweep.h"
#include "broker/upkeep/scrubber.h"
#include "broker/upkeep/sweep.h"
#include "common/metrics.h"
#include "common/random.h"
#include "coordinator/metadata/metadata_image.h"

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

  // Begins what the configuration asks for.
  void Start();
  // Begins nothing more. A pass of compaction that is under way ends with its partition.
  void Stop();

  // Takes over the settings that can be changed while the broker runs.
  void Follow(const MetadataImage& image);
  void NodeDown(NodeId node) { balancer_.NodeDown(node, env_.sweep.clock.Mono()); }

  // Any thread.
  void CollectMetrics(MetricSink& sink) const;

 private:
  // All that decides which leaderships are away from their preferred replicas.
  struct BalanceInput {
    LogIndex image;
    HeartbeatDigests led;
    std::set<NodeId> live;
    friend bool operator==(const BalanceInput&, const BalanceInput&) = default;
  };

  // A search for such leaderships, which takes several turns of the event loop in a large cluster.
  struct StraySearch {
    BalanceInput input;  // At its start.
    RaftGroupId next{0};
    std::vector<LeaderBalancer::Stray> strays{};
  };

  void Balance();
  // Returns whether the search is complete.
  bool ContinueSearch(StraySearch& search) const;

  const BrokerConfig& config_;
  const Env env_;
  LeaderBalancer balancer_;
  std::optional<BalanceInput> balanced_;  // Of the last look, if it found nothing to return.
  std::optional<StraySearch> search_;
  CleanerCounts cleaner_counts_;
  // Set between Start and Stop, where the configuration asks for it.
  std::optional<Sweep> balance_;
  std::optional<RetentionSweep> retention_;
  std::optional<Scrubber> scrubber_;
  std::optional<Cleaner> cleaner_;
};

}  // namespace garam
