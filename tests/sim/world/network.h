// The links between simulated nodes: one control connection a pair and one for entries a pair and
// shard, each in order until it breaks, and calls beside them.
//
// A message in flight outlives its sender; what was on its way when a connection breaks is lost. A
// link that is cut loses everything, and what it lost breaks its connections in the end, as TCP
// does.
//
// Threads: the world's one. Ownership: the world and the endpoints outlive it.
#pragma once

#include <functional>
#include <map>
#include <memory>
#include <set>
#include <string>
#include <tuple>
#include <utility>
#include <vector>

#include "common/clock.h"
#include "common/executor.h"
#include "common/ids.h"
#include "tests/sim/world/planes.h"
#include "tests/sim/world/world.h"

namespace garam::sim {

// The other side of the network: a node as its links see it.
class Endpoint {
 public:
  virtual ~Endpoint() = default;
  virtual bool running() const = 0;
  // Whether the machine has power: then a closed port refuses at once.
  virtual bool powered() const = 0;
  // Of this life of the process: what was sent to an earlier one does not reach a later one.
  virtual uint64_t life() const = 0;
  virtual size_t shards() const = 0;
  // Whether the process accepts a connection from `peer`. Both are running.
  virtual bool Accepts(NodeId peer) const = 0;
  virtual void Deliver(size_t shard, Task task) = 0;
  virtual void ConnectionChanged(NodeId peer, size_t channel, bool open) = 0;
};

class Network final : public Links {
 public:
  Network(World& world, Duration delay, size_t channels)
      : world_(world), delay_(delay), channels_(channels) {}

  void Add(NodeId node, Endpoint& endpoint) { endpoints_[node] = &endpoint; }

  // The process of `node` has started, or ended. `silent`: nobody sends a last word.
  void Started(NodeId node);
  void Ended(NodeId node, bool silent);

  // Links
  bool Send(NodeId from, NodeId to, size_t channel, Task deliver) override;
  void Call(NodeId from, NodeId to, Duration timeout, std::function<void(const Back&)> deliver,
            std::function<void(bool refused)> lost) override;
  void Redial(NodeId from, NodeId to) override;

  void Cut(NodeId from, NodeId to);
  void Heal(NodeId from, NodeId to);
  void HealAll();
  // Breaks every connection of the pair.
  void Reset(NodeId a, NodeId b);
  // What `from` says on the pair's control connection does not arrive any more, though the
  // connection looks open and the other way works: until it ends, or `from` dials anew.
  void Stick(NodeId from, NodeId to);
  // As a firewall that rejects the control connections of `from` to `to`: its messages and calls
  // are lost, however often it dials. The other direction and the entries still flow.
  void Block(NodeId from, NodeId to) { blocked_.insert({from, to}); }
  void UnblockAll() { blocked_.clear(); }
  void SetDelay(Duration delay) { delay_ = delay; }
  // So often messages between replicas arrive twice: whoever sends asks, and sends once more.
  void SetDuplicates(double probability) { duplicates_ = probability; }
  bool Duplicates() { return duplicates_ > 0 && world_.Chance(duplicates_); }
  // Whether the link has been cut without interruption since `time`.
  bool IsCutSince(NodeId from, NodeId to, MonoTime time) const;

 private:
  using Pair = std::pair<NodeId, NodeId>;  // Ascending.
  struct Connection {
    bool open = false;
    bool broken = false;  // Something was lost: what comes later must not arrive.
    bool opening = false;
    NodeId stuck = kNoNode;  // Whose words are swallowed.
    uint64_t epoch = 0;
    std::map<NodeId, MonoTime> last_delivery{};  // By receiver.
  };

  static Pair PairOf(NodeId a, NodeId b) { return a < b ? Pair(a, b) : Pair(b, a); }
  Connection& At(Pair pair, size_t channel) { return connections_[{pair, channel}]; }
  Duration Delay();
  // The way back of a call that is delivered: no answer when the link is cut.
  void Answer(NodeId from, NodeId to, uint64_t life, Task deliver);
  void Open(Pair pair, size_t channel);
  void OpenSoon(Pair pair, size_t channel, Duration wait);
  void Close(Pair pair, size_t channel);
  void CloseSoon(Pair pair, size_t channel, Duration wait);
  bool Reachable(NodeId from, NodeId to) const;

  World& world_;
  Duration delay_;
  const size_t channels_;
  double duplicates_ = 0;
  std::map<NodeId, Endpoint*> endpoints_;
  std::map<std::pair<Pair, size_t>, Connection> connections_;
  std::map<Pair, MonoTime> cut_;  // By (from, to): since when.
  std::set<Pair> blocked_;        // By (from, to).
};

}  // namespace garam::sim
