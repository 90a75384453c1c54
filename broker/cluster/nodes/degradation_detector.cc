#include "broker/cluster/nodes/degradation_detector.h"

#include <algorithm>

#include "common/mutation.h"
#include "coordinator/metadata/controller/replica_view.h"

namespace garam {
namespace {

constexpr int kProbesPerLimit = 4;
constexpr size_t kProbesKept = 4;
// A disk whose probes take less than this part of the limit is never slow.
constexpr int kSlowProbePart = 20;
// From this part on, clients that wait for the disk several times in a row would stall.
constexpr int kVerySlowProbePart = 8;
constexpr int kFarSlowerFactor = 8;
// After this many limits a disk is reported as hung, even if no peer's disk is better.
constexpr int kLimitsUntilHungAlone = 5;

bool ListsAsReached(const std::optional<NodeCondition>& condition, NodeId node) {
  return condition && std::ranges::contains(condition->reached, node);
}

// The shortest of the last kProbesKept probes, or zero if there are too few. Two or three suffice
// if together they took `limit`, or else the slowest disks would be detected last.
Duration ShortestRecentProbe(const std::deque<Duration>& probes, Duration limit) {
  Duration shortest = Duration::max();
  Duration total = Duration::zero();
  for (size_t count = 1; count <= probes.size(); ++count) {
    const Duration took = probes[probes.size() - count];
    shortest = std::min(shortest, took);
    total += took;
    if (count == kProbesKept || (count > 1 && total >= limit)) return shortest;
  }
  return Duration::zero();
}

}  // namespace

void DegradationDetector::OnHeartbeat(NodeId from, const Heartbeat& heartbeat, MonoTime now) {
  Peer& peer = peers_.try_emplace(from, Peer{.heard_since = now}).first->second;
  // The contacts of a restarted node are new, however briefly it was away.
  if (heartbeat.uptime < peer.uptime) peer = Peer{.heard_since = now};
  peer.uptime = heartbeat.uptime;
  peer.heard_at = now;
  peer.condition = heartbeat.condition;
  if (heartbeat.unheard >= silence_max() / options_.heartbeat) {
    peer.contact_since.reset();
  } else if (!peer.contact_since) {
    peer.contact_since = now;
  }
}

bool DegradationDetector::BeginProbe(MonoTime now) {
  if (probe_age_ || now < next_probe_at_) return false;
  probe_age_ = Duration::zero();
  next_probe_at_ = now + options_.limit / kProbesPerLimit;
  return true;
}

void DegradationDetector::EndProbe(Duration took) {
  // The probe's own time includes pauses of this process.
  took = std::min(took, probe_age_.value_or(Duration::zero()) + tick_max());
  probe_age_.reset();
  if (probes_.size() == kProbesKept) probes_.pop_front();
  probes_.push_back(took);
}

const NodeCondition& DegradationDetector::Tick(const std::set<NodeId>& members, MonoTime now) {
  const Duration elapsed = now - std::exchange(now_, now);
  if (probe_age_) *probe_age_ += std::min(elapsed, tick_max());
  if (elapsed > tick_max()) cut_since_.clear();
  std::erase_if(peers_,
                [this](const auto& peer) { return now_ - peer.second.heard_at > silence_max(); });

  condition_.controller_only = options_.controller_only;
  condition_.disk_latency = probe_age_.value_or(Duration::zero());
  for (const Duration took : probes_)
    condition_.disk_latency = std::max(condition_.disk_latency, took);
  condition_.reached.clear();
  for (const auto& [node, peer] : peers_) {
    if (peer.contact_since && HasLasted(*peer.contact_since)) condition_.reached.push_back(node);
  }

  Symptom network = NetworkSymptom(members);
  Symptom disk = DiskSymptom();
  Adopt(std::move(disk.degradation != raft::Degradation::kNone ? disk : network));
  // A peer that ignores conditions would keep transferring leaderships back to this node.
  if (std::ranges::any_of(peers_, [](const auto& peer) { return !peer.second.condition; })) {
    condition_.resigns = false;
  }
  return condition_;
}

// A worse condition takes effect immediately, and a better one only when it has lasted.
void DegradationDetector::Adopt(Symptom symptom) {
  const bool is_better = std::pair(symptom.degradation, symptom.resigns) <
                         std::pair(condition_.degradation, condition_.resigns);
  if (is_better && now_ - symptom_at_ < options_.limit * 3 / 2) return;
  symptom_at_ = now_;
  condition_.degradation = symptom.degradation;
  condition_.resigns = symptom.resigns;
  condition_.detail = std::move(symptom.detail);
}

DegradationDetector::Symptom DegradationDetector::DiskSymptom() const {
  using enum raft::Degradation;
  if (probe_age_ && *probe_age_ >= options_.limit) {
    const bool resigns = MostPeersAreFarFaster(*probe_age_);
    if (resigns || condition_.degradation == kHungDisk ||
        *probe_age_ >= kLimitsUntilHungAlone * options_.limit) {
      return {kHungDisk, resigns, options_.directory};
    }
  }
  const Duration fastest = ShortestRecentProbe(probes_, options_.limit);
  if (fastest < options_.limit / kSlowProbePart || !MostPeersAreFarFaster(fastest)) return {};
  const bool is_very_slow = fastest >= options_.limit / kVerySlowProbePart;
  return {is_very_slow ? kVerySlowDisk : kSlowDisk, true, options_.directory};
}

// The disks of dedicated controllers are nearly idle, so brokers are not compared with them.
bool DegradationDetector::MostPeersAreFarFaster(Duration own) const {
  size_t compared = 0;
  size_t faster = 0;
  for (const auto& [node, peer] : peers_) {
    if (!peer.condition || (peer.condition->controller_only && !options_.controller_only)) continue;
    ++compared;
    // A peer that has just started or resumed has not measured its disk yet.
    if (peer.heard_at - peer.heard_since < silence_max()) continue;
    if (peer.condition->disk_latency * kFarSlowerFactor <= own) ++faster;
  }
  return 2 * faster > compared || Mutated(Mutation::kDisksNotCompared);
}

// Of the two ends of a broken link, the one with more broken links is degraded. In a tie, both are.
DegradationDetector::Symptom DegradationDetector::NetworkSymptom(const std::set<NodeId>& members) {
  std::map<NodeId, MonoTime> before = std::exchange(cut_since_, {});
  std::set<NodeId> cut;
  for (const NodeId node : members) {
    if (!IsCutOffFrom(node)) continue;
    const MonoTime since = cut_since_[node] = before.try_emplace(node, now_).first->second;
    // The peers notice a node's failure at slightly different times.
    if (now_ - since >= silence_max()) cut.insert(node);
  }
  if (std::ranges::all_of(cut, [&](NodeId node) { return CountLackingContact(node) > cut.size(); }))
    return {};
  const bool resigns = std::ranges::any_of(peers_, [this](const auto& peer) {
    const std::optional<NodeCondition>& theirs = peer.second.condition;
    return theirs && theirs->reached.size() > condition_.reached.size();
  });
  return {raft::Degradation::kNetwork, resigns, JoinNodes(cut)};
}

// Whether `node` is known to run, and this node has no contact with it in both directions.
bool DegradationDetector::IsCutOffFrom(NodeId node) const {
  if (const auto heard = peers_.find(node); heard != peers_.end()) {
    return !heard->second.contact_since && HasLasted(heard->second.heard_since);
  }
  return std::ranges::any_of(peers_, [&](const auto& peer) {
    return ListsAsReached(peer.second.condition, node) &&
           ListsAsReached(peer.second.condition, options_.self);
  });
}

// The nodes that are known to lack contact with `node`, including this one.
size_t DegradationDetector::CountLackingContact(NodeId node) const {
  size_t count = 1;
  for (const auto& [other, peer] : peers_) {
    if (other != node && peer.condition && !ListsAsReached(peer.condition, node)) ++count;
  }
  return count;
}

std::map<NodeId, NodeCondition> DegradationDetector::DegradedNodes() const {
  std::map<NodeId, NodeCondition> degraded;
  const auto add = [&degraded](NodeId node, const NodeCondition& condition) {
    if (condition.degradation != raft::Degradation::kNone || !condition.full_directory.empty()) {
      degraded.emplace(node, condition);
    }
  };
  add(options_.self, condition_);
  for (const auto& [node, peer] : peers_) {
    if (peer.condition) add(node, *peer.condition);
  }
  return degraded;
}

}  // namespace garam
