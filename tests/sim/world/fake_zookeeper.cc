#include "tests/sim/world/fake_zookeeper.h"

#include <algorithm>
#include <utility>

namespace garam::sim {

class FakeZooKeeper::Client final : public DiscoveryService {
 public:
  Client(FakeZooKeeper& server, Endpoint& node) : server_(server), node_(node) {}

  // The roster may be out of date by the time it arrives.
  void Refresh(NodeIdentity self, Done done) override {
    World& world = server_.world_;
    const Duration delay =
        world.Chance(0.05) ? world.Between(Millis(100), Millis(2000)) : Millis(1);
    world.After(delay, [&node = node_, life = node_.life(), roster = server_.Visit(self),
                        done = std::move(done)]() mutable {
      if (!node.running() || node.life() != life) return;
      node.Deliver(0, [roster, done = std::move(done)]() mutable { std::move(done)(roster); });
    });
  }

 private:
  FakeZooKeeper& server_;
  Endpoint& node_;
};

void FakeZooKeeper::Start() {
  if (healed_) return;
  reachable_ = world_.Chance(0.7);
  world_.Trace(reachable_ ? "ZooKeeper is reachable" : "ZooKeeper is unreachable");
  world_.After(world_.Between(Millis(200), Millis(4000)), [this] { Start(); });
}

void FakeZooKeeper::Heal() { healed_ = reachable_ = true; }

std::unique_ptr<DiscoveryService> FakeZooKeeper::Connect(Endpoint& node) {
  return std::make_unique<Client>(*this, node);
}

absl::StatusOr<Roster> FakeZooKeeper::Visit(const NodeIdentity& self) {
  if (!reachable_) return absl::UnavailableError("no connection");
  if (!std::ranges::contains(registered_, self.node, &ListedNode::node)) {
    registered_.push_back({self.node, self.control_address});
  }
  sessions_[self.incarnation] = {self, world_.now() + std::chrono::seconds(6)};
  Roster roster{.registered = registered_};
  for (const auto& [incarnation, session] : sessions_) {
    if (session.expires > world_.now()) roster.running.push_back(session.owner);
  }
  return roster;
}

}  // namespace garam::sim
