// The schedules that lose a majority: Fault::kOutage, kRecovery and kUnclean. Each one repeats an
// episode, which begins when the cluster is healthy and ends when every node has returned.
//
// Threads:   the world's.
// Ownership: what Env refers to must outlive it.
#pragma once

#include <cstddef>
#include <functional>
#include <map>
#include <memory>
#include <set>
#include <string>
#include <vector>

#include "tests/sim/checks/oracle.h"
#include "tests/sim/faults/nemesis.h"
#include "tests/sim/options.h"
#include "tests/sim/records/workload.h"
#include "tests/sim/world/network.h"
#include "tests/sim/world/node.h"
#include "tests/sim/world/world.h"

namespace garam::sim {

class MajorityLoss {
 public:
  struct Env {
    World& world;
    const Options& options;
    Network& network;
    Oracle& oracle;
    Workload& workload;
    const Nemesis& nemesis;
    const std::vector<std::unique_ptr<SimNode>>& nodes;
  };
  explicit MajorityLoss(const Env& env) : env_(env) {}

  // Does nothing unless the options have one of the schedules.
  void Start();
  // No episode begins any more, and the current one continues without crashes.
  void Stop() { stopped_ = true; }
  // The condition that the current episode waits for, or "" if there is no episode.
  const std::string& Waiting() const { return waiting_; }

 private:
  using Nodes = std::vector<SimNode*>;

  void BeginSoon();
  bool IsHealthy() const;
  void BeginOutage();
  void BeginRecovery();
  void BeginRecoveryFromOldMetadata();
  void BeginRecoveryDuringMove();
  void MarkLost(const Nodes& nodes);
  void LoseAndRecover(const Nodes& nodes, SimNode& behind);
  void CheckHasNewestMetadata(const SimNode& planner) const;
  void Lose(const Nodes& nodes);
  void RecoverAfterReports(const SimNode& node);
  void KeepRecovering();
  bool SurvivorsHaveFenced() const;
  bool FollowsLostNodes(const SimNode& node) const;
  bool IsRecovered() const;
  void EmptyVoters();
  void KeepResolvingConflicts();
  void BeginUncleanElection();
  void KeepElecting(MonoTime until);
  void WithholdMetadata(SimNode& node, Duration time);

  Nodes Shuffled(Nodes nodes);
  Nodes AllNodes() const;
  SimNode* AnyReadyNode();
  void Crash(SimNode& node);
  void HoldDown(SimNode& node);
  void Release(SimNode& node, Duration wait);
  void Restart(SimNode& node, Duration wait);
  void MaybeCrashSoon(SimNode& node);
  void When(const std::function<bool()>& holds, const std::function<void()>& then);
  void EndAfter(Duration time);

  const Env env_;
  std::map<NodeId, Incarnation> lost_;    // In the current recovery.
  std::set<NodeIncarnation> lost_disks_;  // Those, and the disks that they have just replaced.
  bool lost_released_ = false;
  size_t releases_pending_ = 0;
  std::string waiting_;
  bool stopped_ = false;
};

}  // namespace garam::sim
