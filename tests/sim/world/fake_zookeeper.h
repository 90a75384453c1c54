// A fake ZooKeeper for the simulated brokers. It is sometimes slow or unreachable.
//
// Threads:   the world's.
// Ownership: `world` must outlive it, and it must outlive its clients.
#pragma once

#include <map>
#include <memory>
#include <vector>

#include "broker/peers/discovery_service.h"
#include "tests/sim/world/network.h"
#include "tests/sim/world/world.h"

namespace garam::sim {

class FakeZooKeeper {
 public:
  explicit FakeZooKeeper(World& world) : world_(world) {}

  // Starts the random outages. The first one may begin immediately.
  void Start();
  void Heal();
  // Returns a client for the current process of `node`.
  std::unique_ptr<DiscoveryService> Connect(Endpoint& node);

 private:
  class Client;
  struct Session {
    NodeIdentity owner;
    MonoTime expires;
  };

  absl::StatusOr<Roster> Visit(const NodeIdentity& self);

  World& world_;
  bool reachable_ = true;
  bool healed_ = false;
  std::vector<ListedNode> registered_;
  std::map<Incarnation, Session> sessions_;
};

}  // namespace garam::sim
