#include "broker/cluster/stop/stop_checks.h"

#include <algorithm>
#include <optional>
#include <set>
#include <string>
#include <tuple>
#include <variant>

#include "absl/strings/numbers.h"
#include "absl/strings/str_cat.h"
#include "broker/cluster/stop/stop_claim.h"
#include "broker/cluster/stop/stop_decision.h"
#include "broker/config/dynamic_config.h"
#include "broker/config/topic_config_parse.h"
#include "common/run_in_steps.h"
#include "common/status.h"

namespace garam {
namespace {

// A peer that takes longer to respond counts as down.
constexpr Duration kStopResponsesMax = Millis(2000);
constexpr int kDecidedPerStep = 500;

constexpr char kUnknownWithoutController[] = "no controller responds";
constexpr char kUnknownWhileStopping[] = "the broker that was asked is stopping";

}  // namespace

// The responses of one check, and the decision that is made from them.
class StopChecks::Round {
 public:
  Round(const StopEnv& env, NodeId node) : env_(env), node_(node), began_(env.clock.Mono()) {}

  NodeId node() const { return node_; }

  void Expect(size_t responses) { missing_ = responses; }
  // These two return true for the last response.
  bool OnQuorum(const absl::StatusOr<ControllerResult>& result) {
    const auto* const quorum = result.ok() ? std::get_if<QuorumState>(&*result) : nullptr;
    if (quorum != nullptr && !is_closed_) quorum_ = *quorum;
    return --missing_ == 0;
  }
  bool OnState(NodeId peer, absl::StatusOr<FullState> state) {
    if (state.ok() && !is_closed_) {
      std::ranges::sort(state->led, {}, &LeaderState::group);
      std::ranges::sort(state->failed);
      responses_[peer] = *std::move(state);
    }
    return --missing_ == 0;
  }

  // Ignores further responses. Returns false if it has been called before.
  bool Close() { return !std::exchange(is_closed_, true); }
  // Decides about the next partitions, after Close. Returns whether more remain.
  bool Step();
  StopVerdict Verdict() const;

 private:
  void BeginDecision();
  StopDecision::NodeState StateOfNode(NodeId node, const std::set<NodeId>& hung) const;
  std::vector<NodeId> UnreachedBy(NodeId node, const NodeCondition& condition) const;
  std::optional<StopPhase> PhaseOf(NodeId node) const;
  size_t MinIsrOf(const TopicImage& topic) const;
  LeaderState CurrentState(RaftGroupId group) const;
  bool HasFailed(NodeId node, RaftGroupId group) const;

  const StopEnv& env_;
  const NodeId node_;
  const MonoTime began_;
  size_t missing_ = 0;
  bool is_closed_ = false;
  std::optional<QuorumState> quorum_;
  std::map<NodeId, FullState> responses_;

  std::optional<StopDecision> decision_;
  std::vector<NodeId> claiming_;
  size_t default_min_isr_ = 1;
  std::vector<std::shared_ptr<const TopicImage>> topics_;
  size_t next_topic_ = 0;
  int32_t next_partition_ = 0;
};

void StopChecks::Round::BeginDecision() {
  const std::shared_ptr<const MetadataImage> image = env_.metadata.image();
  const std::set<NodeId> hung = env_.degradation.HungNodes();
  std::map<NodeId, StopDecision::Node> nodes;
  for (const auto& [node, registered] : image->nodes()) {
    // A new data directory responds before it is registered.
    const Incarnation reached = env_.nodes.IncarnationOf(node);
    nodes[node] = {StateOfNode(node, hung),
                   reached == Incarnation(0) ? registered->incarnation : reached,
                   registered->controller_only};
    if (PhaseOf(node) == StopPhase::kClaiming) claiming_.push_back(node);
  }
  for (const auto& [node, condition] : env_.degradation.Conditions()) {
    const auto found = nodes.find(node);
    if (found == nodes.end()) continue;
    found->second.has_full_disk = !condition.full_directory.empty();
    found->second.unreached = UnreachedBy(node, condition);
  }
  // The condition is updated only with the next heartbeat, and never with garam.degraded.ms=0.
  if (env_.leaders.LacksSpace(node_)) nodes[node_].has_full_disk = true;
  decision_.emplace(node_, std::move(nodes));
  decision_->AddMetadata(image->voters(), *quorum_);
  default_min_isr_ = static_cast<size_t>(
      StoredTopicConfig({}, TopicDefaultsOf(*image, env_.config)).min_insync_replicas);
  image->ForEachTopic(
      [this](const std::shared_ptr<const TopicImage>& topic) { topics_.push_back(topic); });
}

bool StopChecks::Round::Step() {
  if (!quorum_) return false;
  if (!decision_) BeginDecision();
  int left = kDecidedPerStep;
  for (; next_topic_ < topics_.size(); ++next_topic_, next_partition_ = 0) {
    const TopicImage& topic = *topics_[next_topic_];
    const size_t min_isr = MinIsrOf(topic);
    for (; topic.Find(next_partition_) != nullptr; ++next_partition_) {
      if (left-- == 0) return true;
      const PartitionImage& partition = *topic.Find(next_partition_);
      const LeaderState state = CurrentState(partition.group);
      StopDecision::Reports reports{.has_failed = HasFailed(node_, partition.group)};
      if (state.leader == kNoNode) {
        reports.leaderless = env_.leaders.leaderless().ReportsOf(partition.group);
      }
      decision_->AddPartition(topic.name, next_partition_, partition, min_isr, state, reports);
    }
  }
  return false;
}

StopVerdict StopChecks::Round::Verdict() const {
  if (!decision_) return {.unknown = kUnknownWithoutController};
  StopVerdict verdict = decision_->verdict();
  verdict.claiming = claiming_;
  return verdict;
}

StopDecision::NodeState StopChecks::Round::StateOfNode(NodeId node,
                                                       const std::set<NodeId>& hung) const {
  using enum StopDecision::NodeState;
  const std::optional<StopPhase> phase = PhaseOf(node);
  if (!phase || !env_.nodes.IsThere(node)) return kDown;
  if (CountsAsDown(*phase)) return kStopping;
  if (hung.contains(node)) return kHung;
  return env_.processes.HasJustStarted(node, began_) ? kJustStarted : kAvailable;
}

// At least one end of a broken link is degraded, although it may report its disk as the cause.
std::vector<NodeId> StopChecks::Round::UnreachedBy(NodeId node,
                                                   const NodeCondition& condition) const {
  std::vector<NodeId> unreached;
  if (condition.degradation == raft::Degradation::kNone) return unreached;
  for (const NodeId other : env_.nodes.live()) {
    if (other != node && !std::ranges::contains(condition.reached, other)) {
      unreached.push_back(other);
    }
  }
  return unreached;
}

// Nothing for a peer that has not responded.
std::optional<StopPhase> StopChecks::Round::PhaseOf(NodeId node) const {
  if (node == env_.config.node_id) return env_.processes.own_phase();
  const auto found = responses_.find(node);
  return found == responses_.end() ? std::nullopt : std::optional(found->second.stop_phase);
}

size_t StopChecks::Round::MinIsrOf(const TopicImage& topic) const {
  const auto found = topic.configs.find("min.insync.replicas");
  size_t min_isr = 0;
  const bool is_set = found != topic.configs.end() && absl::SimpleAtoi(found->second, &min_isr);
  return is_set ? min_isr : default_min_isr_;
}

// The state as the leader has confirmed it in this round. A response omits the ranges of groups in
// which the leader table was correct.
LeaderState StopChecks::Round::CurrentState(RaftGroupId group) const {
  LeaderState state = env_.leaders.Get(group);
  bool is_confirmed = state.leader == env_.config.node_id;
  for (const auto& [peer, response] : responses_) {
    const auto led = std::ranges::lower_bound(response.led, group, {}, &LeaderState::group);
    const bool leads = led != response.led.end() && led->group == group;
    if (leads && std::tie(led->term, led->isr_version) >= std::tie(state.term, state.isr_version)) {
      state = *led;
    }
    if (state.leader != peer) continue;
    is_confirmed = leads || response.omitted.contains(LeaderTable::RangeOf(group));
  }
  if (!PhaseOf(state.leader)) state.leader = kNoNode;
  if (!is_confirmed) state.isr_version = 0;
  std::erase_if(state.isr, [&](NodeId node) { return HasFailed(node, group); });
  return state;
}

bool StopChecks::Round::HasFailed(NodeId node, RaftGroupId group) const {
  const auto found = responses_.find(node);
  if (found == responses_.end()) return env_.leaders.HasFailed(node, group);
  return std::ranges::binary_search(found->second.failed, group);
}

void StopChecks::Stop() {
  lifetime_.End();
  while (!callers_.empty()) Finish(callers_.begin()->first, {.unknown = kUnknownWhileStopping});
}

void StopChecks::Check(NodeId node, Done done) {
  if (lifetime_.ended()) return std::move(done)(StopVerdict{.unknown = kUnknownWhileStopping});
  // Stored metadata may lack the node. This test also bounds the number of checks in progress.
  if (env_.metadata.image()->FindNode(node) == nullptr) {
    if (!env_.registration.caught_up_once()) {
      return std::move(done)(
          StopVerdict{.unknown = "the broker that was asked has not reached a controller yet"});
    }
    return std::move(done)(MakeError(Errc::kBrokerIdNotRegistered,
                                     absl::StrCat("broker ", node.value(), " is not registered")));
  }
  Callers& callers = callers_[node];
  callers.next.push_back(std::move(done));
  if (callers.current.empty()) Begin(node);
}

void StopChecks::Begin(NodeId node) {
  Callers& callers = callers_.at(node);
  callers.current = std::exchange(callers.next, {});
  if (lifetime_.ended()) return;
  const MonoTime now = env_.clock.Mono();
  // The peers that it has not met yet would count as down.
  if (env_.processes.HasJustStarted(env_.config.node_id, now)) {
    return Finish(node, {.unknown = absl::StrCat("broker ", env_.config.node_id.value(),
                                                 " has just started")});
  }
  if (env_.state_of(kMetadataGroup).leader == kNoNode) {
    return Finish(node, {.unknown = kUnknownWithoutController});
  }
  const auto round = std::make_shared<Round>(env_, node);
  std::set<NodeId> peers = env_.nodes.live();
  peers.erase(env_.config.node_id);
  round->Expect(peers.size() + 1);
  env_.executor.PostAt(now + kStopResponsesMax,
                       lifetime_.Guard([this, late = std::weak_ptr(round)] {
                         if (const std::shared_ptr<Round> open = late.lock()) Decide(open);
                       }));
  for (const NodeId peer : peers) {
    control_->FetchFullState(peer, env_.leaders.RangesOf(peer),
                             lifetime_.Guard([this, round, peer](absl::StatusOr<FullState> state) {
                               if (round->OnState(peer, std::move(state))) Decide(round);
                             }));
  }
  // The controller confirms its leadership for this request, and the local image catches up.
  env_.controller.Call(
      DescribeQuorum{}, now + kStopResponsesMax,
      lifetime_.Guard([this, round](const absl::StatusOr<ControllerResult>& result) {
        if (round->OnQuorum(result)) Decide(round);
      }));
}

void StopChecks::Decide(const std::shared_ptr<Round>& round) {
  if (!round->Close()) return;
  RunInSteps(env_.executor, [this, owner = lifetime_.token(), round] {
    if (owner.ended()) return false;
    if (round->Step()) return true;
    Finish(round->node(), round->Verdict());
    return false;
  });
}

void StopChecks::Finish(NodeId node, StopVerdict verdict) {
  verdict.waiting = env_.processes.WaitingAmong(env_.nodes.live());
  Callers& callers = callers_.at(node);
  std::vector<Done> finished = std::exchange(callers.current, {});
  if (callers.next.empty()) {
    callers_.erase(node);
  } else {
    Begin(node);
  }
  for (Done& done : finished) std::move(done)(verdict);
}

}  // namespace garam
