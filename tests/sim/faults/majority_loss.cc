#include "tests/sim/faults/majority_loss.h"

#include <algorithm>
#include <set>
#include <utility>

#include "absl/strings/str_cat.h"
#include "coordinator/metadata/controller/placement.h"
#include "tests/sim/faults/recovery_requests.h"

namespace garam::sim {
namespace {

// A replica becomes read-only after three seconds without a leader.
constexpr Duration kOutageMin = Millis(4500);
constexpr Duration kOutageMax = Millis(9000);
constexpr Duration kLagMax = Millis(1500);  // A survivor misses the entries of this time.
constexpr Duration kWithheldMax = Millis(4000);
constexpr double kCrashAfterRequestChance = 0.15;

// The node must be ready.
const raft::Core& MetadataCoreOf(const SimNode& node) {
  const raft::Core* core = nullptr;
  node.ForEachReplica([&core](const Replica& replica) {
    if (replica.group() == kMetadataGroup) core = &replica.core();
  });
  return *core;
}

}  // namespace

void MajorityLoss::Start() {
  if (env_.options.has(Fault::kOutage) || env_.options.has_recoveries()) BeginSoon();
}

void MajorityLoss::BeginSoon() {
  env_.world.After(env_.world.Between(Millis(500), Millis(2500)), [this] {
    if (stopped_) return;
    if (!IsHealthy()) return BeginSoon();
    if (env_.options.empties_voters) return EmptyVoters();
    waiting_ = "the nodes have not all returned";
    if (env_.options.changes_before_loss) {
      return env_.world.Chance(0.5) ? BeginRecoveryFromOldMetadata() : BeginRecoveryDuringMove();
    }
    if (env_.options.has(Fault::kRecovery)) return BeginRecovery();
    env_.options.has(Fault::kUnclean) ? BeginUncleanElection() : BeginOutage();
  });
}

bool MajorityLoss::IsHealthy() const {
  // An outage loses no data, so it may begin in any state of a cluster that has formed.
  if (env_.options.has(Fault::kOutage)) {
    return env_.workload.LeaderOf(env_.workload.targets().front()) != nullptr;
  }
  if (!env_.nemesis.EverybodyIsInSync(/*replicas_min=*/2)) return false;
  return std::ranges::all_of(env_.nodes, [this](const std::unique_ptr<SimNode>& node) {
    const std::shared_ptr<const MetadataImage> image = node->core().image();
    return image->short_of_replicas().size() == 0 && image->nodes().size() == env_.nodes.size();
  });
}

void MajorityLoss::BeginOutage() {
  World& world = env_.world;
  const Nodes nodes = Shuffled(AllNodes());
  const size_t survivors = 1 + world.Below((nodes.size() - 1) / 2);
  world.Trace(absl::StrCat("all but ", survivors, " nodes go down"));
  for (size_t i = 0; i < nodes.size(); ++i) {
    SimNode& node = *nodes[i];
    if (i >= survivors) {
      HoldDown(node);
      Release(node, world.Between(kOutageMin, kOutageMax));
    } else if (world.Chance(0.5)) {
      Restart(node, world.Between(Millis(0), Millis(3000)));
    }
  }
  EndAfter(kOutageMax);
}

// One survivor goes down first, so that its logs are behind.
void MajorityLoss::BeginRecovery() {
  World& world = env_.world;
  Nodes nodes = Shuffled(AllNodes());
  SimNode& behind = *nodes.back();
  const size_t majority = nodes.size() / 2 + 1;
  nodes.resize(world.Chance(0.7) ? majority : 1 + world.Below(majority));
  const Duration lag = world.Chance(0.7) ? world.Between(Millis(50), kLagMax) : Duration(0);
  if (lag > Duration(0)) HoldDown(behind);
  MarkLost(nodes);
  world.After(lag, [this, nodes, &behind] { LoseAndRecover(nodes, behind); });
}

// A node gets a new disk while a survivor is down. That node either survives too, or is lost with
// all nodes that know of its disk.
void MajorityLoss::BeginRecoveryFromOldMetadata() {
  Nodes nodes = Shuffled(AllNodes());
  SimNode& behind = *nodes.back();
  nodes.pop_back();
  SimNode& replaced = *nodes.back();
  if (env_.world.Chance(0.5)) nodes.pop_back();
  MarkLost(nodes);
  HoldDown(behind);
  replaced.LoseDisk();
  Release(replaced, Millis(100));
  // The node must still know after a power loss that it has joined.
  const auto has_joined = [&replaced] {
    if (!replaced.running() || !replaced.ready()) return false;
    const raft::Core& core = MetadataCoreOf(replaced);
    return core.configuration().MayStand(core.self(), core.incarnation()) &&
           core.durable_index() >= core.configuration_index();
  };
  When(has_joined, [this, nodes, &behind, &replaced] {
    if (lost_.contains(replaced.id())) MarkLost({&replaced});
    LoseAndRecover(nodes, behind);
  });
}

// The nodes are lost when a partition's new replica has just heard from its leader, or soon after.
void MajorityLoss::BeginRecoveryDuringMove() {
  World& world = env_.world;
  const Workload::Target target =
      env_.workload.targets()[world.Below(env_.workload.targets().size())];
  const auto topic = env_.nodes.front()->core().image()->FindTopic(target.topic);
  std::vector<NodeId> replicas = NodesOf(topic->Find(target.partition)->replicas);
  Nodes nodes = Shuffled(AllNodes());
  std::ranges::stable_partition(
      nodes, [&](const SimNode* node) { return std::ranges::contains(replicas, node->id()); });
  SimNode& added = *nodes.back();
  // The first replica survives, and the second is replaced.
  std::ranges::replace(replicas, nodes[1]->id(), added.id());
  const Nodes lost(nodes.begin() + 1, nodes.end() - (world.Chance(0.5) ? 1 : 2));
  MarkLost(lost);
  const MoveSpec move{.topic = target.topic, .partition = target.partition, .replicas = replicas};
  added.Deliver(0, [&added, move] {
    added.core().AskController(MoveReplicas{{move}}, added.clock().Mono() + kLagMax, 0,
                               [](const std::vector<absl::Status>&) {});
  });
  const auto follows = [&world, &added, group = topic->Find(target.partition)->group,
                        until = world.now() + kLagMax] {
    if (world.now() >= until || !added.running()) return true;
    bool found = false;
    added.ForEachReplica([&](const Replica& replica) {
      found |= replica.group() == group && replica.core().leader() != kNoNode;
    });
    return found;
  };
  const Duration step = env_.options.link_delay + env_.options.disk_latency;
  const Duration wait = world.Chance(0.5) ? Duration(0) : world.Between(step, 20 * step);
  When(follows, [this, wait, lost, &added] {
    env_.world.After(wait, [this, lost, &added] {
      if (env_.world.Chance(0.5)) return LoseAndRecover(lost, added);
      Lose(lost);
      RecoverAfterReports(added);
    });
  });
}

// `garam cluster recover` shows no plan until each replica without a leader has reported its log.
void MajorityLoss::RecoverAfterReports(const SimNode& node) {
  waiting_ = "a replica without a leader has not reported its log";
  const auto has_reported = [this, &node] {
    if (lost_.contains(node.id()) || !node.running() || !node.ready()) return true;
    const ReplicaView view = node.core().replica_view();
    bool reported = true;
    node.ForEachReplica([&](const Replica& replica) {
      reported &=
          replica.core().has_live_leader() || view.reports(replica.group()).contains(node.id());
    });
    return reported;
  };
  env_.world.After(kOutageMin,
                   [this, has_reported] { When(has_reported, [this] { KeepRecovering(); }); });
}

void MajorityLoss::MarkLost(const Nodes& nodes) {
  for (const SimNode* node : nodes) lost_[node->id()] = node->core().identity().incarnation;
  lost_disks_.insert(lost_.begin(), lost_.end());
}

// `behind` starts again if it is down.
void MajorityLoss::LoseAndRecover(const Nodes& nodes, SimNode& behind) {
  Lose(nodes);
  Release(behind, env_.world.Between(Millis(1), Millis(1000)));
  env_.world.After(env_.world.Between(Millis(100), kOutageMin), [this] { KeepRecovering(); });
}

void MajorityLoss::CheckHasNewestMetadata(const SimNode& planner) const {
  for (const SimNode* node : AllNodes()) {
    if (lost_.contains(node->id()) || !node->running() || !node->ready()) continue;
    const raft::Core& core = MetadataCoreOf(*node);
    // An earlier request may just have made that node the controller.
    if (core.has_live_leader() || core.commit_index() <= planner.core().image()->applied_index())
      continue;
    if (HistoryOf(core.last_term()) != HistoryOf(MetadataCoreOf(planner).last_term())) continue;
    env_.world.Fail(absl::StrCat("node ", planner.id().value(), " plans a recovery, but node ",
                                 node->id().value(), " has newer metadata"));
  }
}

void MajorityLoss::Lose(const Nodes& nodes) {
  World& world = env_.world;
  std::set<NodeId> with_disks;
  lost_released_ = false;
  for (SimNode* node : nodes) {
    world.Trace(absl::StrCat("node ", node->id().value(), " is lost"));
    if (node->down() || world.Chance(0.6)) {
      HoldDown(*node);
      node->ExpectFencing();
      with_disks.insert(node->id());
      continue;
    }
    node->SetHeldDown(true);
    node->LoseDisk();
    // With a controller, it would register as a new broker, which cannot be declared lost.
    const bool has_controller = 2 * nodes.size() < env_.nodes.size();
    if (!has_controller && world.Chance(0.5)) Release(*node, world.Between(Millis(1), kOutageMin));
  }
  env_.oracle.OnLost(with_disks);
}

// The operator repeats the request until the cluster has recovered.
void MajorityLoss::KeepRecovering() {
  World& world = env_.world;
  if (!lost_released_ && SurvivorsHaveFenced()) {
    lost_released_ = true;
    for (SimNode* node : AllNodes()) {
      if (lost_.contains(node->id())) Release(*node, world.Between(Millis(1), Millis(3000)));
    }
  }
  for (SimNode* node : AllNodes()) {
    if (FollowsLostNodes(*node)) node->ExpectFencing();
  }
  if (IsRecovered()) {
    lost_.clear();
    lost_disks_.clear();
    return EndAfter(Duration(0));
  }
  waiting_ = lost_released_ ? "a partition has no leader, or a lost node has not joined again"
                            : "the survivors have not fenced the lost nodes";
  if (SimNode* const asked = AnyReadyNode()) {
    RequestRecovery(world, *asked, lost_disks_, [this, asked] { CheckHasNewestMetadata(*asked); });
    if (SimNode* const victim = AnyReadyNode()) MaybeCrashSoon(*victim);
  }
  world.After(world.Between(Millis(200), Millis(1500)), [this] { KeepRecovering(); });
}

bool MajorityLoss::SurvivorsHaveFenced() const {
  for (const SimNode* node : AllNodes()) {
    if (lost_.contains(node->id())) continue;
    if (!node->running()) return false;
    std::set<NodeId> fenced;
    for (const NodeIncarnation& disk : lost_disks_) {
      if (node->core().image()->fenced().contains(disk)) fenced.insert(disk.first);
    }
    if (fenced.size() < lost_.size()) return false;
  }
  return true;
}

// A new disk can join a majority of lost nodes that have returned, and must then be fenced too.
bool MajorityLoss::FollowsLostNodes(const SimNode& node) const {
  return lost_.contains(node.id()) && node.running() && node.ready() &&
         env_.oracle.IsAbandoned(kMetadataGroup, MetadataCoreOf(node).term());
}

bool MajorityLoss::IsRecovered() const {
  for (const SimNode* node : AllNodes()) {
    const auto lost = lost_.find(node->id());
    if (lost == lost_.end()) continue;
    if (!node->ready() || node->core().identity().incarnation == lost->second) return false;
    if (FollowsLostNodes(*node)) return false;
  }
  std::vector<Workload::Target> targets = env_.workload.targets();
  if (env_.options.has(Fault::kShares)) targets.push_back({std::string(kOffsetsTopic), 0});
  return lost_released_ && releases_pending_ == 0 &&
         std::ranges::all_of(targets, [this](const Workload::Target& target) {
           return env_.workload.LeaderOf(target) != nullptr;
         });
}

// One replica falls behind, and returns when the other members of its Raft group are down. Those
// return later, sometimes without the metadata that tells them of the election.
void MajorityLoss::BeginUncleanElection() {
  World& world = env_.world;
  const std::vector<Workload::Target>& targets = env_.workload.targets();
  const Workload::Target& target = targets[world.Below(targets.size())];
  const std::shared_ptr<const TopicImage> topic =
      env_.nodes.front()->core().image()->FindTopic(target.topic);
  const PartitionImage& partition = *topic->Find(target.partition);
  const auto node_of = [this](const ReplicaImage& member) {
    return env_.nodes[static_cast<size_t>(member.node.value() - 1)].get();
  };
  Nodes others;
  for (const ReplicaImage& replica : partition.replicas) others.push_back(node_of(replica));
  others = Shuffled(std::move(others));
  SimNode& behind = *others.back();
  others.pop_back();
  if (partition.witness) others.push_back(node_of(*partition.witness));
  const Duration lag = world.Between(Millis(1), kLagMax);
  HoldDown(behind);
  world.After(lag, [this, others, &behind] {
    Release(behind, env_.world.Between(Millis(1), Millis(500)));
    const Duration outage = env_.world.Between(kOutageMin, kOutageMax);
    const bool stale = env_.world.Chance(0.6);
    for (SimNode* node : others) {
      HoldDown(*node);
      Release(*node, outage + env_.world.Between(Millis(0), Millis(1000)));
      if (stale) WithholdMetadata(*node, outage + env_.world.Between(Millis(1000), kWithheldMax));
    }
    KeepElecting(env_.world.now() + outage);
    EndAfter(outage + kWithheldMax);
  });
}

void MajorityLoss::KeepElecting(MonoTime until) {
  env_.world.After(env_.world.Between(Millis(200), Millis(1500)), [this, until] {
    if (env_.world.now() >= until) return;
    KeepElecting(until);
    SimNode* const node = AnyReadyNode();
    if (node == nullptr) return;
    if (!env_.options.unclean_election) RequestUncleanLeaders(env_.world, *node);
    MaybeCrashSoon(*node);
  });
}

// A stream never loses single messages, so the connections are reset at the end.
void MajorityLoss::WithholdMetadata(SimNode& node, Duration time) {
  node.SetMetadataWithheld(true);
  env_.world.After(time, [this, &node] {
    node.SetMetadataWithheld(false);
    for (const SimNode* other : AllNodes()) {
      if (other != &node) env_.network.Reset(node.id(), other->id());
    }
  });
}

MajorityLoss::Nodes MajorityLoss::Shuffled(Nodes nodes) {
  for (size_t i = nodes.size() - 1; i > 0; --i) std::swap(nodes[i], nodes[env_.world.Below(i + 1)]);
  return nodes;
}

MajorityLoss::Nodes MajorityLoss::AllNodes() const {
  Nodes nodes;
  for (const auto& node : env_.nodes) nodes.push_back(node.get());
  return nodes;
}

// Never a lost node with its old disk: an operator would not ask it.
SimNode* MajorityLoss::AnyReadyNode() {
  Nodes ready = AllNodes();
  std::erase_if(ready, [this](const SimNode* node) {
    if (!node->running() || !node->ready()) return true;
    const auto lost = lost_.find(node->id());
    return lost != lost_.end() && lost->second == node->core().identity().incarnation;
  });
  return ready.empty() ? nullptr : ready[env_.world.Below(ready.size())];
}

void MajorityLoss::Crash(SimNode& node) {
  if (env_.options.has(Fault::kPowerLoss) && env_.world.Chance(0.5)) return node.LosePower();
  node.Kill();
}

void MajorityLoss::HoldDown(SimNode& node) {
  node.SetHeldDown(true);
  if (!node.down()) Crash(node);
}

void MajorityLoss::Release(SimNode& node, Duration wait) {
  ++releases_pending_;
  env_.world.After(wait, [this, &node] {
    --releases_pending_;
    node.SetHeldDown(false);
    node.Start();
  });
}

// Crashes the node after `wait`, if it is running then.
void MajorityLoss::Restart(SimNode& node, Duration wait) {
  env_.world.After(wait, [this, &node] {
    if (stopped_ || !node.running()) return;
    Crash(node);
    env_.world.After(env_.world.Between(Millis(5), Millis(500)), [&node] { node.Start(); });
  });
}

// A request's steps take a few messages and disk writes each.
void MajorityLoss::MaybeCrashSoon(SimNode& node) {
  if (!env_.world.Chance(kCrashAfterRequestChance)) return;
  Restart(node, env_.world.Around(4 * (env_.options.link_delay + env_.options.disk_latency)));
}

void MajorityLoss::When(const std::function<bool()>& holds, const std::function<void()>& then) {
  if (holds()) return then();
  env_.world.After(env_.options.link_delay + Micros(100),
                   [this, holds, then] { When(holds, then); });
}

void MajorityLoss::EndAfter(Duration time) {
  env_.world.After(time + Millis(1), [this] {
    waiting_.clear();
    BeginSoon();
  });
}

}  // namespace garam::sim
