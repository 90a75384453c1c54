// A ZooKeeper for the simulated brokers: slow, and unreachable now and then.
//
// Threads: the world's one. Ownership: `world` outlives it, and it outlives its clients.
#pragma once

#include <map>
#include <memory>
#include <vector>

#include "broker/peers/meeting_point.h"
#include "tests/sim/network.h"
#include "tests/sim/world.h"

namespace garam::sim {

class MeetingPlace {
 public:
  explicit MeetingPlace(World& world) : world_(world) {}

  // Begins the outages; it may begin with one.
  void Start();
  void Heal();
  // For the process that runs on `node` now.
  std::unique_ptr<MeetingPoint> Connect(Endpoint& node);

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
