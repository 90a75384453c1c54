// Counts leader changes, ISR changes and time without a leader, for metrics. Only the new leader of
// a partition counts an election and the outage before it, so sums over brokers are correct.
//
// Threads: any; one mutex. Time is passed in.
#pragma once

#include <cstdint>
#include <map>
#include <optional>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "absl/container/flat_hash_map.h"
#include "absl/functional/function_ref.h"
#include "broker/peers/peers.h"
#include "common/clock.h"
#include "common/ids.h"
#include "common/metrics/metrics.h"
#include "common/mutex.h"

namespace garam {

class LeaderHistory {
 public:
  // The changes to a partition that this broker leads.
  struct Changes {
    std::string_view elected{};  // The metric's reason label; empty if it already led.
    NodeId previous_leader = kNoNode;
    std::vector<NodeId> left_isr{};
    std::vector<NodeId> joined_isr{};
    // If elected after the previous leader was lost: the time since this replica noticed that.
    std::optional<Duration> leaderless_for{};
  };

  explicit LeaderHistory(NodeId self) : self_(self) {}

  // Records the `state` that a local replica has learned for its partition of `topic`. `isr` is the
  // previously known ISR, or empty if none was known.
  Changes Record(const LeaderState& state, const std::string& topic, const std::vector<NodeId>& isr,
                 MonoTime now);
  void Forget(RaftGroupId group);
  // Adds the elapsed time of outages that have lasted at least a second, for the groups that
  // `counts_here` selects. It must select each group on one replica only. Returns the groups whose
  // outage is counted for the first time.
  std::vector<RaftGroupId> CountOutages(MonoTime now,
                                        absl::FunctionRef<bool(RaftGroupId)> counts_here);

  // Drops the series of topics that have been deleted.
  void CollectMetrics(absl::FunctionRef<bool(const std::string& topic)> exists, MetricSink& sink);

 private:
  struct Group {
    NodeId leader = kNoNode;  // The last known leader.
    Term term{};              // Set only while `leader` is this broker.
  };
  struct Outage {
    std::string topic;
    MonoTime since;
    MonoTime counted_until;
    bool reported = false;
  };
  struct Topic {
    std::map<std::string, uint64_t> changes;  // By reason.
    Duration unavailable{};
  };

  void CountBriefOutage(RaftGroupId group, MonoTime now) ABSL_EXCLUSIVE_LOCKS_REQUIRED(mutex_);

  const NodeId self_;
  Histogram elections_;
  Mutex mutex_;
  absl::flat_hash_map<RaftGroupId, Group> groups_ ABSL_GUARDED_BY(mutex_);
  absl::flat_hash_map<RaftGroupId, Outage> outages_ ABSL_GUARDED_BY(mutex_);
  std::map<std::string, Topic> topics_ ABSL_GUARDED_BY(mutex_);
  Duration brief_outages_ ABSL_GUARDED_BY(mutex_){};
  MonoTime last_brief_outage_end_ ABSL_GUARDED_BY(mutex_){};
  uint64_t unclean_elections_ ABSL_GUARDED_BY(mutex_) = 0;
  uint64_t isr_shrinks_ ABSL_GUARDED_BY(mutex_) = 0;
  uint64_t isr_expands_ ABSL_GUARDED_BY(mutex_) = 0;
};

}  // namespace garam
