// One broker's view of the running replicas of the cluster. The metadata does not store it.
#pragma once

#include <functional>
#include <map>
#include <set>
#include <string>
#include <utility>
#include <vector>

#include "common/ids.h"

namespace garam {

// The `last_index` of a replica whose damaged log was set aside, and which has copied nothing yet.
inline constexpr LogIndex kLogIsLost(-1);

// The report of a replica that has had no leader for some seconds.
struct LeaderlessReplica {
  RaftGroupId group{};
  LogIndex since{};  // See ReplicaImage.
  Term term{};
  Term last_term{};
  LogIndex last_index{};
  Offset end_offset{};
  Offset high_watermark{};  // In the metadata group: the index of the last applied entry.
  bool was_leader = false;  // It was the leader of its current term.
  bool serves_reads = false;
  // It has lost its majority, and the topic sets unclean.leader.election.enable.
  bool wants_unclean_election = false;

  friend bool operator==(const LeaderlessReplica&, const LeaderlessReplica&) = default;
};

using LeaderlessReports = std::map<NodeId, LeaderlessReplica>;

// The functions may be called on any thread.
struct ReplicaView {
  // The nodes that respond, and have the data directory that they registered with.
  std::set<NodeId> available{};
  // The group's live leader or kNoNode, and the term of its last known leader.
  std::function<std::pair<NodeId, Term>(RaftGroupId)> leader = [](RaftGroupId) {
    return std::pair(kNoNode, Term(0));
  };
  // Includes the last reports of nodes that are not available.
  std::function<LeaderlessReports(RaftGroupId)> reports = [](RaftGroupId) {
    return LeaderlessReports();
  };
  // Whether the node cannot open or write its replica of the group.
  std::function<bool(NodeId, RaftGroupId)> has_failed = [](NodeId, RaftGroupId) { return false; };
  // All nodes that respond, including those that this broker's metadata lacks.
  std::set<NodeId> running{};
  // The running nodes whose disks hang.
  std::set<NodeId> hung{};
  // The running nodes whose disks are full.
  std::set<NodeId> full{};
  // Whether every running node has had the time to connect and to report.
  bool is_settled = true;
};

// "broker 2 is down" or "brokers 2, 3 and 5 are down". `nodes` must not be empty.
std::string BrokersAreDown(const std::set<NodeId>& nodes);

// "2,3,5", the form of the option --lost.
std::string JoinNodes(const std::set<NodeId>& nodes);

}  // namespace garam
