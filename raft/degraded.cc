// The parts of Core that move leadership away from degraded nodes
// (docs/design/degraded-brokers.md).
#include <algorithm>
#include <set>

#include "common/mutation.h"
#include "raft/core.h"

namespace garam::raft {
namespace {

// A transfer rejects proposals for up to one election timeout. A leader that can still commit
// begins at most one in this many timeouts.
constexpr int kTimeoutsPerResignation = 5;

}  // namespace

void Core::NodeDegraded(NodeId node, Degradation degradation, MonoTime now) {
  if (degradation == Degradation::kNone) {
    nodes_.degraded.erase(node);
  } else {
    nodes_.degraded[node] = degradation;
  }
  if (is_leader()) {
    ScheduleResignation(now);
    FitReplicationSet(now);
    Progress* peer = FindPeer(node);
    if (peer != nullptr && peer->state == PeerState::kProbe && SkipsProbes(node)) {
      EnterProbe(node, *peer, Probe::kEmpty);
      MaybeSend(node, *peer, now);
    }
  } else if (role() == Role::kFollower && leader() == node && has_live_leader()) {
    WatchLeader(now);
  }
}

// A hung node cannot store a new term, so it may acknowledge no probe. It can still apply committed
// metadata from memory, and its clients need that.
bool Core::SkipsProbes(NodeId node) const { return group() == kMetadataGroup && IsHung(node); }

// Such a rejection need not wait for the term to be stored: it acknowledges no entry and no round.
bool Core::ReportsGapOfHungNode(const Message& message) const {
  const auto* reply = std::get_if<AppendReply>(&message);
  return reply != nullptr && reply->rejected && reply->round == 0 && group() == kMetadataGroup &&
         IsHung(self());
}

Degradation Core::DegradationOf(NodeId node) const {
  const auto found = nodes_.degraded.find(node);
  return found == nodes_.degraded.end() ? Degradation::kNone : found->second;
}

void Core::ScheduleResignation(MonoTime at) {
  Leader& leader = leading();
  leader.resign_at.reset();
  if (IsDegraded(self()) && !leader.progress.empty() && !Mutated(Mutation::kDegradedLeaderStays))
    leader.resign_at = at;
}

// A transfer writes nothing on the leader, and the successor needs no vote from it.
void Core::TryToResign(MonoTime now) {
  const NodeId successor = transferring() ? kNoNode : HealthySuccessor(now);
  const bool began = successor != kNoNode && Transfer(successor, now).ok();
  const int timeouts = began && !IsHung(self()) ? kTimeoutsPerResignation : 1;
  ScheduleResignation(now + timeouts * options_.timing.election);
}

// kNoNode unless a voter that is not degraded has all committed entries and can win an election.
NodeId Core::HealthySuccessor(MonoTime now) const {
  std::set<NodeId> missing = NodesUnableToVote();
  // A successor gains nothing if each of its commits waits for this disk.
  if (IsOfDisk(DegradationOf(self()))) missing.insert(self());
  if (!HasQuorumWithout(missing) || WritesNeedHungVoter()) return kNoNode;
  NodeId best = kNoNode;
  for (const auto& [node, peer] : leading().progress) {
    if (IsDegraded(node) || StateOf(node) != NodeState::kUp) continue;
    if (!configuration().MayStand(node, peer.member) || !InReplicationSet(node)) continue;
    if (peer.state != PeerState::kReplicate || MatchOf(node) < commit_) continue;
    if (best == kNoNode || Turn(node, now) < Turn(best, now)) best = node;
  }
  return best;
}

// A node whose disk hangs cannot store a vote.
std::set<NodeId> Core::NodesUnableToVote() const {
  std::set<NodeId> missing;
  for (const auto& [node, state] : nodes_.states) missing.insert(node);
  for (const auto& [node, degradation] : nodes_.degraded) {
    if (degradation == Degradation::kHungDisk) missing.insert(node);
  }
  return missing;
}

// Where writes are acknowledged before fsync, a hung voter still counts for min.insync.replicas. An
// election would end that, because the voter cannot store the new term.
bool Core::WritesNeedHungVoter() const {
  if (options_.stage != Stage::kWritten) return false;
  size_t up = 0;
  size_t hung = 0;
  for (const Member& voter : configuration().voters) {
    if (StateOf(voter.node) != NodeState::kUp) continue;
    ++up;
    if (IsHung(voter.node)) ++hung;
  }
  const size_t needed = std::min(options_.min_isr, configuration().voters.size());
  return up >= needed && up - hung < needed;
}

// A degraded replica becomes a candidate after the others, because it may have the only complete
// log.
Duration Core::CandidacyDelay() const {
  return IsDegraded(self()) ? options_.timing.election : Duration::zero();
}

}  // namespace garam::raft
