#include "tests/sim/faults/degraded_broker.h"

#include <algorithm>
#include <array>
#include <utility>

#include "absl/strings/str_cat.h"

namespace garam::sim {
namespace {

// By then the brokers have had lasting contact.
constexpr Duration kCheckedEpisodeAt = std::chrono::seconds(7);
constexpr Duration kCheckedEpisodeLength = std::chrono::seconds(7);
constexpr Duration kLeadersReturnWithin = std::chrono::seconds(10);
constexpr Duration kProducerStallMax = std::chrono::seconds(5);
constexpr Duration kProgressInterval = Millis(400);

PartitionState StateKnownTo(const SimNode& node, const Workload::Target& target) {
  const auto topic = node.core().image()->FindTopic(target.topic);
  return topic == nullptr ? PartitionState() : node.core().StateOf(*topic, target.partition);
}

}  // namespace

void DegradedBroker::Start() {
  if (!env_.options.has(Fault::kDegraded)) return;
  const Duration wait = env_.options.checks_progress ? kCheckedEpisodeAt : Duration::zero();
  env_.world.After(wait + env_.world.Between(Millis(1), Millis(900)), [this] { Begin(); });
}

void DegradedBroker::Stop() {
  stopped_ = true;
  End();
}

void DegradedBroker::Begin() {
  static constexpr std::array kEpisodes{"its disk hangs",      "its disk hangs and blocks a shard",
                                        "its disk is slow",    "all disks are slow",
                                        "one link is cut",     "one link works in one direction",
                                        "it receives nothing", "it sends nothing"};
  if (stopped_) return;
  World& world = env_.world;
  const size_t victim = world.Below(env_.nodes.size());
  if (!env_.nodes[victim]->running()) return Start();
  victim_ = env_.nodes[victim].get();
  other_end_ = env_.nodes[(victim + 1) % env_.nodes.size()]->id();
  kind_ = static_cast<Kind>(world.Below(static_cast<uint64_t>(Kind::kCount)));
  world.Trace(
      absl::StrCat("node ", victim_->id().value(), ": ", kEpisodes.at(static_cast<size_t>(kind_))));
  const bool checks = env_.options.checks_progress;
  const Duration length =
      checks ? kCheckedEpisodeLength : world.Between(Millis(1500), Millis(5000));
  Inject(world.now() + length);
  if (checks) {
    elections_before_ = CountElections();
    KeepProducing();
  }
  world.After(length, [this, checks] {
    if (stopped_) return;
    if (checks) CheckResigned();
    End();
    checks ? env_.world.After(kLeadersReturnWithin, [this] { CheckReturned(); }) : Start();
  });
}

void DegradedBroker::Inject(MonoTime until) {
  const NodeId victim = victim_->id();
  const Duration delay = env_.world.Between(Millis(150), Millis(400));
  if (kind_ <= Kind::kBlockedShard) victim_->pool().StallUntil(until);
  // Shard 0 sends the heartbeats, so blocking it would be a pause.
  if (kind_ == Kind::kBlockedShard && victim_->shards() > 1) victim_->PauseShardUntil(1, until);
  if (kind_ == Kind::kSlowDisk) victim_->pool().SetDelay(delay);
  if (kind_ == Kind::kCutLink) env_.network.Cut(victim, other_end_);
  if (kind_ == Kind::kOneWayLink) env_.network.Block(victim, other_end_);
  for (const auto& node : env_.nodes) {
    if (kind_ == Kind::kAllSlow && node->running()) node->pool().SetDelay(delay);
    if (kind_ == Kind::kReceivesNothing) env_.network.Block(node->id(), victim);
    if (kind_ == Kind::kSendsNothing) env_.network.Block(victim, node->id());
  }
}

void DegradedBroker::End() {
  const SimNode* const victim = std::exchange(victim_, nullptr);
  if (victim == nullptr) return;
  env_.world.Trace(absl::StrCat("node ", victim->id().value(), " is repaired"));
  if (kind_ == Kind::kCutLink) env_.network.Heal(victim->id(), other_end_);
  env_.network.UnblockAll();
  for (const auto& node : env_.nodes) {
    if (!node->down()) node->pool().SetDelay(Duration::zero());
  }
}

void DegradedBroker::KeepProducing() {
  if (stopped_) return;
  for (const auto& node : env_.nodes) {
    for (const Workload::Target& target : env_.workload.targets()) {
      for (const Acks acks : {Acks::kAll, Acks::kLeader}) Produce(*node, target, acks);
    }
  }
  env_.world.After(kProgressInterval, [this] { KeepProducing(); });
}

void DegradedBroker::Produce(SimNode& asked, const Workload::Target& target, Acks acks) {
  const MonoTime now = env_.world.now();
  MonoTime& last = acknowledged_at_.try_emplace({asked.id(), target, acks}, now).first->second;
  // If all disks are slow, the workload can exceed their capacity.
  if (!CanKnowLeaders(asked) || (victim_ != nullptr && kind_ == Kind::kAllSlow)) last = now;
  if (now - last > kProducerStallMax) {
    return env_.world.Fail(absl::StrCat(target.topic, "-", target.partition,
                                        ": a producer that asks node ", asked.id().value(),
                                        " for the leader has stalled"));
  }
  const NodeId leader = StateKnownTo(asked, target).leader;
  if (leader == kNoNode) return;
  env_.workload.SendProduce(*env_.nodes[static_cast<size_t>(leader.value() - 1)], target, acks,
                            [this, &last](bool ok) {
                              if (ok) last = env_.world.now();
                            });
}

// A broker knows only the leaders that it has contact with. Both replicas of a partition may be at
// the ends of a broken link.
bool DegradedBroker::CanKnowLeaders(const SimNode& node) const {
  if (victim_ == nullptr || kind_ <= Kind::kAllSlow) return true;
  if (kind_ >= Kind::kReceivesNothing) return &node != victim_;
  return env_.options.replicas > 2 || (&node != victim_ && node.id() != other_end_);
}

void DegradedBroker::CheckResigned() {
  const NodeId victim = victim_->id();
  const auto require = [&](bool holds, const char* otherwise) {
    if (!holds) env_.world.Fail(absl::StrCat("node ", victim.value(), " ", otherwise));
  };
  if (kind_ == Kind::kAllSlow) {
    return require(
        CountElections() == elections_before_ && victim_->core().cluster_problem().empty(),
        "has seen an election or a degraded node, although all disks are equally slow");
  }
  const SimNode& third = *env_.nodes[static_cast<size_t>(other_end_.value()) % env_.nodes.size()];
  const NodeId controller = third.core().controller();
  require(controller != victim && controller != kNoNode,
          "is degraded, and no other is the controller");
  require(victim_->core().degradation().empty() == (kind_ > Kind::kSlowDisk),
          "has the wrong readiness for its fault");
  require(kind_ == Kind::kReceivesNothing || !victim_->core().cluster_problem().empty(),
          "does not report its degradation");
  for (const Workload::Target& target : env_.workload.targets()) {
    const PartitionState state = StateKnownTo(third, target);
    if (kind_ < Kind::kSlowDisk || (kind_ == Kind::kSlowDisk && state.replicas.size() > 2)) {
      require(!std::ranges::contains(state.isr, victim), "is in an ISR with a degraded disk");
    }
    require(state.leader != victim || !std::ranges::contains(state.replicas, third.id()),
            "is degraded, but still leads");
  }
}

void DegradedBroker::CheckReturned() {
  if (stopped_) return;
  for (const Workload::Target& target : env_.workload.targets()) {
    const PartitionState state = StateKnownTo(*env_.nodes.front(), target);
    if (state.leader == state.replicas.front()) continue;
    env_.world.Fail(absl::StrCat(target.topic, "-", target.partition,
                                 ": the preferred replica has not regained the leadership"));
  }
}

uint64_t DegradedBroker::CountElections() const {
  uint64_t count = 0;
  for (const auto& node : env_.nodes) count += node->core().elections();
  return count;
}

}  // namespace garam::sim
