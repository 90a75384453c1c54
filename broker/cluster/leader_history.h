// How leaderships have come and gone on this broker, for monitors. Who comes to lead a partition
// counts the change and the gap before it, so sums over brokers are right.
//
// Threads: any; one mutex. Time is passed in.
#pragma once

#include <cstdint>
#include <map>
#include <mutex>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "absl/container/flat_hash_map.h"
#include "absl/functional/function_ref.h"
#include "broker/peers/peers.h"
#include "common/clock.h"
#include "common/ids.h"
#include "common/metrics.h"

namespace garam {

class LeaderHistory {
 public:
  // The changes to a partition that this broker leads.
  struct Changes {
    std::string_view elected{};  // The reason, as the metric has it; empty: it led before.
    NodeId previous_leader = kNoNode;
    std::vector<NodeId> left_isr{};
    std::vector<NodeId> joined_isr{};
  };

  explicit LeaderHistory(NodeId self) : self_(self) {}

  // A replica here has learnt `state` of its group, which is a partition of `topic`. `isr`: as it
  // was known before; empty: it was not.
  Changes Heard(const LeaderState& state, const std::string& topic, const std::vector<NodeId>& isr,
                MonoTime now);
  void Forget(RaftGroupId group);
  // Counts the time so far of outages that have lasted for a second, for the groups for which
  // `counts_here` holds; it must hold on one replica of each. Returns those of them that it has not
  // returned before.
  std::vector<RaftGroupId> CountOutages(MonoTime now,
                                        absl::FunctionRef<bool(RaftGroupId)> counts_here);

  // Of topics that there are no more, nothing is shown.
  void CollectMetrics(absl::FunctionRef<bool(const std::string& topic)> exists, MetricSink& sink);

 private:
  struct Group {
    NodeId leader = kNoNode;  // The last one.
    Term term{};              // In which it was this broker.
  };
  struct Outage {
    std::string topic;
    MonoTime since;
    MonoTime counted_until;
    bool returned = false;
  };
  struct Topic {
    std::map<std::string, uint64_t> changes;  // By reason.
    Duration unavailable{};
  };

  const NodeId self_;
  Histogram elections_;
  std::mutex mutex_;
  absl::flat_hash_map<RaftGroupId, Group> groups_;  // Guarded by mutex_, as what follows.
  absl::flat_hash_map<RaftGroupId, Outage> outages_;
  std::map<std::string, Topic> topics_;
  uint64_t unclean_elections_ = 0;
  uint64_t isr_shrinks_ = 0;
  uint64_t isr_expands_ = 0;
};

}  // namespace garam
