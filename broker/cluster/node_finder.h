// Asks the bootstrap servers or the meeting point for the other nodes, and checks that they belong
// to this node's cluster. coordinator/metadata/discovery.h has the decisions.
//
// Threads:   executor 0, but for what says "any thread".
// Ownership: what Options refers to outlives it.
#pragma once

#include <functional>
#include <memory>
#include <mutex>
#include <optional>
#include <string>
#include <vector>

#include "broker/config/broker_config.h"
#include "broker/peers/meeting_point.h"
#include "broker/peers/peers.h"
#include "common/alarm.h"
#include "coordinator/metadata/discovery.h"

namespace garam {

class NodeFinder {
 public:
  struct Options {
    Executor& executor;
    const Clock& clock;
    const BrokerConfig& config;
    MeetingPoint* meeting_point;  // Null without ZooKeeper.
    std::function<NodeIdentity()> self;
    // While this node is blank; again and again.
    std::function<void(const Discovered&)> on_discovered;
    // Afterwards: where the meeting point has the running nodes of this node's cluster.
    std::function<void(const std::vector<ListedNode>&)> on_members;
  };

  explicit NodeFinder(Options options);

  void Start(PeerControl& control);
  void Stop();

  // Asks each voter and bootstrap server of the configuration once, and fails if one of them
  // belongs to another cluster than `own`.
  void CheckNamedNodes(const FormationProposal& own, const std::function<void(absl::Status)>& done);

  // As ConflictIn, at the last visit. Any thread.
  std::string conflict() const;

 private:
  bool IsBlank() const { return options_.self().cluster_id.empty(); }
  void Round();
  void AskBootstrapServers();
  void Visit();
  void OnVisit(absl::StatusOr<Roster> roster);
  void FollowRoster(const Roster& roster);
  void Report();

  const Options options_;
  const MonoTime started_at_;
  PeerControl* control_ = nullptr;
  Alarm next_round_;
  std::vector<BootstrapServer> servers_;
  std::vector<bool> asking_;  // By server.
  std::optional<MeetingDiscovery> meeting_;
  bool visiting_ = false;
  std::string waiting_for_;  // As logged last.
  std::shared_ptr<bool> alive_ = std::make_shared<bool>(true);

  mutable std::mutex mutex_;
  std::string conflict_;  // Guarded by mutex_.
};

}  // namespace garam
