// Degrades the disk or the network of one broker at a time, or slows all disks.
//
// With Options::checks_progress there is one episode, and these rules apply:
// - No producer waits for more than 5 s, whichever broker it asks for the leader.
// - The broker gives up its leaderships, and with a degraded disk the ISRs. It regains them later.
// - If all disks are slow, there is no election and no broker is degraded.
//
// Threads:   the world's.
// Ownership: the objects that Env refers to outlive it.
#pragma once

#include <map>
#include <memory>
#include <tuple>
#include <vector>

#include "tests/sim/options.h"
#include "tests/sim/records/workload.h"
#include "tests/sim/world/network.h"
#include "tests/sim/world/node.h"
#include "tests/sim/world/world.h"

namespace garam::sim {

class DegradedBroker {
 public:
  struct Env {
    World& world;
    const Options& options;
    Network& network;
    Workload& workload;
    const std::vector<std::unique_ptr<SimNode>>& nodes;
  };

  explicit DegradedBroker(Env env) : env_(env) {}

  void Start();
  void Stop();

 private:
  // The faults of the victim's disk come first.
  enum class Kind {
    kHungDisk,
    kBlockedShard,
    kSlowDisk,
    kAllSlow,
    kCutLink,
    kOneWayLink,
    kReceivesNothing,
    kSendsNothing,
    kCount
  };

  void Begin();
  void Inject(MonoTime until);
  void End();
  void KeepProducing();
  void Produce(SimNode& asked, const Workload::Target& target, Acks acks);
  bool CanKnowLeaders(const SimNode& node) const;
  void CheckResigned();
  void CheckReturned();
  uint64_t CountElections() const;

  const Env env_;
  Kind kind_ = Kind::kHungDisk;
  SimNode* victim_ = nullptr;  // Null between episodes.
  NodeId other_end_;           // Of a broken link.
  uint64_t elections_before_ = 0;
  std::map<std::tuple<NodeId, Workload::Target, Acks>, MonoTime> acknowledged_at_;
  bool stopped_ = false;
};

}  // namespace garam::sim
