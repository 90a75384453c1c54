// Decides whether this node is degraded: its disk hangs or is far slower than its peers', or it
// lacks contact with a node that others reach (docs/design/degraded-brokers.md).
//
// Threads: one at a time. No I/O; time is passed in, and never goes back.
#pragma once

#include <deque>
#include <map>
#include <optional>
#include <set>
#include <string>
#include <utility>

#include "broker/peers/node_condition.h"
#include "broker/peers/peers.h"
#include "common/clock.h"
#include "common/ids.h"

namespace garam {

class DegradationDetector {
 public:
  struct Options {
    NodeId self;
    bool controller_only = false;
    std::string directory{};
    Duration heartbeat = Millis(100);
    Duration limit = Millis(2000);  // At least ten heartbeats. All other times derive from it.
  };

  explicit DegradationDetector(Options options) : options_(std::move(options)) {}

  void OnHeartbeat(NodeId from, const Heartbeat& heartbeat, MonoTime now);
  // Whether a disk probe is due. If so, it counts as started.
  bool BeginProbe(MonoTime now);
  void EndProbe(Duration took);
  void SetDiskFull(bool is_full) { condition_.full_directory = is_full ? options_.directory : ""; }
  // Decides again. Call it once in each heartbeat interval. `members` are the other nodes of the
  // cluster.
  const NodeCondition& Tick(const std::set<NodeId>& members, MonoTime now);

  // This node, if it is degraded or its disk is full, and the peers that have recently said so.
  std::map<NodeId, NodeCondition> DegradedNodes() const;

 private:
  struct Peer {
    MonoTime heard_since;
    MonoTime heard_at{};
    Duration uptime{};
    std::optional<MonoTime> contact_since{};  // Unset while it misses this node's heartbeats.
    std::optional<NodeCondition> condition{};
  };
  struct Symptom {
    raft::Degradation degradation = raft::Degradation::kNone;
    bool resigns = false;
    std::string detail{};
  };

  Duration silence_max() const { return options_.limit / 2; }
  // A longer time between ticks was a pause of this process, not a fault of its disk or links.
  Duration tick_max() const { return options_.limit / 4; }
  // A node that has just started connects to its peers at different times.
  bool HasLasted(MonoTime since) const { return now_ - since >= options_.limit * 5 / 2; }
  Symptom DiskSymptom() const;
  bool MostPeersAreFarFaster(Duration own) const;
  Symptom NetworkSymptom(const std::set<NodeId>& members);
  bool IsCutOffFrom(NodeId node) const;
  size_t CountLackingContact(NodeId node) const;
  void Adopt(Symptom symptom);

  const Options options_;
  MonoTime now_{};                     // Of the last tick.
  std::map<NodeId, Peer> peers_;       // Those that were heard within silence_max().
  std::deque<Duration> probes_;        // The last few that have ended.
  std::optional<Duration> probe_age_;  // Of the one in progress, without pauses of this process.
  MonoTime next_probe_at_{};
  std::map<NodeId, MonoTime> cut_since_;
  MonoTime symptom_at_{};  // When the current degradation last showed.
  NodeCondition condition_;
};

}  // namespace garam
