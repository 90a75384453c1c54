// Polls the bootstrap servers or ZooKeeper for the other nodes, and checks that they belong to this
// node's cluster. The decisions are made in coordinator/metadata/formation/discovery.h.
//
// Threads:   executor 0, except where marked "any thread".
// Ownership: the objects that Options refers to outlive it.
#pragma once

#include <functional>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "broker/config/broker_config.h"
#include "broker/peers/discovery_service.h"
#include "broker/peers/peers.h"
#include "common/alarm.h"
#include "common/lifetime.h"
#include "common/mutex.h"
#include "coordinator/metadata/formation/discovery.h"

namespace garam {

class NodeFinder {
 public:
  struct Options {
    Executor& executor;
    const Clock& clock;
    const BrokerConfig& config;
    DiscoveryService* discovery_service;  // Null without ZooKeeper.
    std::function<NodeIdentity()> self;
    // Called repeatedly while this node belongs to no cluster.
    std::function<void(const Discovered&)> on_discovered;
    // Called afterwards, with the running nodes of this node's cluster that ZooKeeper lists.
    std::function<void(const std::vector<ListedNode>&)> on_members;
  };

  explicit NodeFinder(Options options);

  void Start(PeerControl& control);
  void Stop();

  // Queries each configured voter and bootstrap server, and fails if one of them belongs to a
  // cluster other than `own`.
  void CheckNamedNodes(const FormationProposal& own, const std::function<void(absl::Status)>& done);

  // The result of ConflictIn for the latest roster. Any thread.
  std::string conflict() const;

 private:
  using OnResponse = std::function<void(const absl::StatusOr<FormationStatus>&)>;

  bool IsBlank() const { return options_.self().cluster_id.empty(); }
  void Poll();
  void QueryBootstrapServers();
  void QueryNamedNode(const HostPort& address, int attempts, const OnResponse& done);
  void RefreshRoster();
  void OnRoster(absl::StatusOr<Roster> roster);
  void FollowRoster(const Roster& roster);
  void Report();

  const Options options_;
  const MonoTime started_at_;
  PeerControl* control_ = nullptr;
  Alarm next_poll_;
  std::vector<BootstrapServer> servers_;
  std::vector<bool> querying_;  // Whether a request is in flight, per server.
  std::optional<RosterDiscovery> roster_discovery_;
  bool refreshing_ = false;
  std::string waiting_for_;  // As last logged.
  Lifetime lifetime_;

  mutable Mutex mutex_;
  std::string conflict_ ABSL_GUARDED_BY(mutex_);
};

}  // namespace garam
