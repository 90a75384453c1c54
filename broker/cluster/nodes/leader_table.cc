#include "broker/cluster/nodes/leader_table.h"

#include <algorithm>
#include <tuple>

#include "common/check.h"

namespace garam {
namespace {

// A topic's groups have consecutive ids, so a change of the metadata affects few ranges.
constexpr uint64_t kGroupsPerRange = 128;

bool Newer(const LeaderState& a, const LeaderState& b) {
  return std::tie(a.term, a.isr_version) > std::tie(b.term, b.isr_version);
}

}  // namespace

RaftGroupId LeaderTable::RangeOf(RaftGroupId group) {
  return RaftGroupId(group.value() - group.value() % kGroupsPerRange);
}

bool LeaderTable::Merge(const LeaderState& state) {
  MutexLock lock(mutex_);
  return MergeLocked(state, /*exchanged=*/false);
}

bool LeaderTable::MergeLocked(const LeaderState& state, bool exchanged) {
  const auto [found, inserted] = records_.try_emplace(state.group);
  Record& record = found->second;
  if (inserted) record.state.group = state.group;
  LeaderState& known = record.state;
  if (state.leader == kNoNode) {
    if (state.term <= std::max(known.term, record.vacant)) return false;
    TakeLeaderOff(known);
    record.vacant = state.term;
    return true;
  }
  // A leader that its own term's record has lost (a full exchange cleared it) may come back.
  const bool newer = Newer(state, known) && state.term >= record.vacant;
  const bool fills_gap = known.leader == kNoNode && state.term >= known.term &&
                         (exchanged || state.term >= record.vacant);
  if (!newer && !fills_gap) return false;
  Account(known, false);
  std::vector<NodeId> isr = state.isr.empty() ? std::move(known.isr) : state.isr;
  known = state;
  known.isr = std::move(isr);
  record.vacant = Term(0);
  Account(known, true);
  return true;
}

bool LeaderTable::Resign(NodeId node, RaftGroupId group, Term term) {
  MutexLock lock(mutex_);
  auto found = records_.find(group);
  if (found == records_.end()) return false;
  LeaderState& known = found->second.state;
  if (known.leader != node || known.term > term) return false;
  TakeLeaderOff(known);
  return true;
}

std::vector<RaftGroupId> LeaderTable::Replace(NodeId node, const FullState& state) {
  leaderless_.Replace(node, state.leaderless);
  MutexLock lock(mutex_);
  std::vector<RaftGroupId> changed;
  std::set<RaftGroupId> led;
  for (const LeaderState& one : state.led) {
    led.insert(one.group);
    if (MergeLocked(one, /*exchanged=*/true)) changed.push_back(one.group);
  }
  for (const LeaderState& known : LedBy(node, state.omitted)) {
    if (led.contains(known.group)) continue;
    TakeLeaderOff(records_.at(known.group).state);
    changed.push_back(known.group);
  }
  NodeRecord& about = nodes_[node];
  about.failed.clear();
  about.failed_digest = raft::Digest();
  for (RaftGroupId group : state.failed) {
    if (about.failed.emplace(group, AppendFailure::kOther).second)
      about.failed_digest.AddFailed(group);
  }
  return changed;
}

void LeaderTable::SetFailed(NodeId node, RaftGroupId group, AppendFailure failure) {
  MutexLock lock(mutex_);
  NodeRecord& about = nodes_[node];
  if (failure == AppendFailure::kNone) {
    if (about.failed.erase(group) > 0) about.failed_digest.RemoveFailed(group);
  } else if (about.failed.insert_or_assign(group, failure).second) {
    about.failed_digest.AddFailed(group);
  }
}

bool LeaderTable::LacksSpace(NodeId node) const {
  const MutexLock lock(mutex_);
  const auto found = nodes_.find(node);
  return found != nodes_.end() && std::ranges::any_of(found->second.failed, [](const auto& entry) {
           return entry.second == AppendFailure::kNoSpace;
         });
}

std::set<RaftGroupId> LeaderTable::FailedOf(NodeId node) const {
  MutexLock lock(mutex_);
  auto found = nodes_.find(node);
  if (found == nodes_.end()) return {};
  std::set<RaftGroupId> groups;
  for (const auto& [group, failure] : found->second.failed) groups.insert(groups.end(), group);
  return groups;
}

bool LeaderTable::HasFailed(NodeId node, RaftGroupId group) const {
  MutexLock lock(mutex_);
  const auto found = nodes_.find(node);
  return found != nodes_.end() && found->second.failed.contains(group);
}

void LeaderTable::Forget(RaftGroupId group) {
  MutexLock lock(mutex_);
  auto found = records_.find(group);
  if (found == records_.end()) return;
  Account(found->second.state, false);
  records_.erase(found);
}

LeaderState LeaderTable::Get(RaftGroupId group) const {
  MutexLock lock(mutex_);
  auto found = records_.find(group);
  if (found != records_.end()) return found->second.state;
  LeaderState unknown;
  unknown.group = group;
  return unknown;
}

RangeHashes LeaderTable::RangesOf(NodeId node) const {
  MutexLock lock(mutex_);
  RangeHashes hashes;
  const auto about = nodes_.find(node);
  if (about == nodes_.end()) return hashes;
  for (const auto& [range, digest] : about->second.ranges) hashes.emplace(range, digest.hash());
  return hashes;
}

FullState LeaderTable::FullStateOf(NodeId node, const RangeHashes& known) const {
  FullState state;
  state.leaderless = leaderless_.ReportsBy(node);
  MutexLock lock(mutex_);
  const auto about = nodes_.find(node);
  if (about == nodes_.end()) return state;
  for (const auto& [group, failure] : about->second.failed) state.failed.push_back(group);
  for (const auto& [range, digest] : about->second.ranges) {
    const auto theirs = known.find(range);
    if (theirs != known.end() && theirs->second == digest.hash()) state.omitted.insert(range);
  }
  state.led = LedBy(node, state.omitted);
  return state;
}

std::vector<LeaderState> LeaderTable::LedBy(NodeId node,
                                            const std::set<RaftGroupId>& omitted) const {
  std::vector<LeaderState> led;
  const auto about = nodes_.find(node);
  if (about == nodes_.end()) return led;
  for (const auto& [range, digest] : about->second.ranges) {
    if (omitted.contains(range)) continue;
    auto at = records_.lower_bound(range);
    for (; at != records_.end() && RangeOf(at->first) == range; ++at) {
      if (at->second.state.leader == node) led.push_back(at->second.state);
    }
  }
  return led;
}

std::vector<LeaderState> LeaderTable::StatesFrom(RaftGroupId first, size_t count) const {
  MutexLock lock(mutex_);
  std::vector<LeaderState> states;
  for (auto at = records_.lower_bound(first); at != records_.end() && states.size() < count; ++at) {
    states.push_back(at->second.state);
  }
  return states;
}

HeartbeatDigests LeaderTable::DigestsOf(NodeId node) const {
  const uint64_t leaderless_hash = leaderless_.HashOf(node);
  MutexLock lock(mutex_);
  auto found = nodes_.find(node);
  if (found == nodes_.end()) return {.leaderless_hash = leaderless_hash};
  const NodeRecord& about = found->second;
  GARAM_CHECK(about.failed_digest.count() == about.failed.size(), "broker {}", node.value());
  return {about.led.count(), about.led.hash(), about.failed_digest.count(),
          about.failed_digest.hash(), leaderless_hash};
}

void LeaderTable::TakeLeaderOff(LeaderState& known) {
  Account(known, false);
  known.leader = kNoNode;
}

void LeaderTable::Account(const LeaderState& state, bool add) {
  if (state.leader == kNoNode) return;
  NodeRecord& about = nodes_[state.leader];
  raft::Digest& range = about.ranges[RangeOf(state.group)];
  GARAM_CHECK(add || range.count() > 0, "broker {}", state.leader.value());
  for (raft::Digest* digest : {&about.led, &range}) {
    if (add) {
      digest->AddLed(state.group, state.term, state.isr_version);
    } else {
      digest->RemoveLed(state.group, state.term, state.isr_version);
    }
  }
  if (range.count() == 0) about.ranges.erase(RangeOf(state.group));
}

}  // namespace garam
