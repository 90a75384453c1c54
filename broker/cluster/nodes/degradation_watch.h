// Runs the disk probe and the DegradationDetector, and publishes which nodes are degraded: to the
// shards, the log, the events, the metrics and the health checks.
//
// Threads:   executor 0, except where marked "any thread".
// Ownership: the objects that Options refers to outlive it.
#pragma once

#include <functional>
#include <map>
#include <optional>
#include <set>
#include <string>
#include <vector>

#include "broker/cluster/nodes/degradation_detector.h"
#include "broker/config/broker_config.h"
#include "common/metrics/metrics.h"
#include "common/mutex.h"
#include "storage/files/disk_probe.h"

namespace garam {

class EventLog;

class DegradationWatch {
 public:
  struct Options {
    const BrokerConfig& config;
    const Clock& clock;
    std::string directory;
    storage::DiskProbe* probe;  // Null turns the detection off.
    EventLog* event_log;        // May be null.
    // A node, which may be this one, gives up its leaderships. kNone: it may lead again.
    std::function<void(NodeId, raft::Degradation)> on_change;
    std::function<bool()> lacks_space;  // Whether a local replica waits for disk space.
  };

  explicit DegradationWatch(Options options);

  // Returns the condition for the heartbeats that are about to be sent to `peers`.
  std::optional<NodeCondition> Beat(const std::set<NodeId>& peers);
  void OnHeartbeat(NodeId from, const Heartbeat& heartbeat);

  // --- Any thread ---

  // One line for each degraded node, and for each full disk.
  std::vector<std::string> Problems() const;
  // The nodes that are degraded or have a full disk.
  std::map<NodeId, NodeCondition> Conditions() const;
  std::set<NodeId> HungNodes() const;
  std::set<NodeId> FullNodes() const;
  // Why clients should prefer other brokers; empty if they need not. It contains no path.
  std::string WhyNotReady() const;
  bool DiskHangs() const { return own().degradation == raft::Degradation::kHungDisk; }
  void CollectMetrics(MetricSink& sink) const;

 private:
  bool enabled() const {
    return options_.probe != nullptr && options_.config.degraded_after > Duration::zero();
  }
  NodeCondition own() const;
  void Publish();
  void ReportChange(NodeId node, const NodeCondition& before, const NodeCondition& now) const;

  const Options options_;
  DegradationDetector detector_;
  mutable Mutex mutex_;
  NodeCondition own_ ABSL_GUARDED_BY(mutex_);
  std::map<NodeId, NodeCondition> degraded_ ABSL_GUARDED_BY(mutex_);
};

}  // namespace garam
