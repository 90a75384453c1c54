// Tracks the leaders and ISRs that local replicas report. It records each change in the leader
// table, pushes it to the other brokers if this broker is the leader, counts it for metrics, logs
// it, and adds it to the broker's events.
//
// Threads:   any, except where marked "executor 0".
// Ownership: the objects that Options refers to outlive it.
#pragma once

#include <functional>
#include <memory>
#include <optional>
#include <set>
#include <string>

#include "broker/cluster/change_log.h"
#include "broker/cluster/leader_history.h"
#include "broker/cluster/nodes/leader_table.h"
#include "broker/cluster/nodes/node_manager.h"
#include "common/alarm.h"
#include "common/metrics/metrics.h"
#include "coordinator/metadata/image/metadata_image.h"

namespace garam {

class LeaderTracker {
 public:
  struct Options {
    Executor& executor;  // Executor 0.
    const Clock& clock;
    NodeId self;
    LeaderTable& leaders;
    NodeManager& nodes;
    std::function<std::shared_ptr<const MetadataImage>()> image;  // Any thread.
    EventLog* event_log = nullptr;
  };

  explicit LeaderTracker(Options options);

  // Records the leader and ISR that a local replica has learned for its group.
  void Announce(const LeaderState& state);
  // Records the state of a local replica that has no leader, or with nothing, the end of that
  // state.
  void ReportLeaderless(RaftGroupId group, const std::optional<LeaderlessReplica>& report);
  // The group's replica has been removed from this broker.
  void Forget(RaftGroupId group);
  // The group's entry in the leader table, but with kNoNode for a leader that is probably down.
  LeaderState StateOf(RaftGroupId group) const;
  // Includes the metrics of NodeManager.
  void CollectMetrics(MetricSink& sink);

  // Counts and logs partitions without a leader, and logs when the majority of the metadata voters
  // is lost or regained. Call it about once a second, on executor 0.
  void LogOutages();
  // Logs when this broker's partitions become read-only, and when that ends. Call it with
  // LogOutages.
  void LogReadOnly(const std::set<NodeId>& available);
  // Logs the changes that are still being collected. Executor 0.
  void FlushLog();

 private:
  void AddEvents(const GroupPlace* place, Term term, const LeaderHistory::Changes& changes);
  void LogChanges(const GroupPlace& place, const LeaderHistory::Changes& changes);
  void LogChange(const GroupPlace& place, std::string change);

  const Options options_;
  LeaderHistory history_;
  ChangeLog changes_;
  Alarm flush_alarm_;             // Executor 0.
  bool has_majority_ = true;      // As last logged. Executor 0.
  std::set<NodeId> logged_down_;  // In the last line about read-only partitions. Executor 0.
};

}  // namespace garam
