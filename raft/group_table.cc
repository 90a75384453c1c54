#include "raft/group_table.h"

#include "common/mutation.h"

namespace garam::raft {

void GroupTable::Add(Core& core, MonoTime now) {
  groups_[core.group()].core = &core;
  for (const auto& [node, at] : started_) core.NodeStarted(node, at);
  for (const auto& [node, degradation] : degraded_) core.NodeDegraded(node, degradation, now);
  for (const auto& [node, state] : nodes_) {
    if (state == NodeState::kDown) {
      core.NodeDown(node, now);
    } else {
      core.NodeSuspect(node, now);
    }
  }
  Touch(core.group());
}

void GroupTable::Remove(RaftGroupId group) {
  auto found = groups_.find(group);
  if (found == groups_.end()) return;
  if (found->second.deadline) deadlines_.erase({*found->second.deadline, group});
  groups_.erase(found);
}

Core* GroupTable::Find(RaftGroupId group) const {
  auto found = groups_.find(group);
  return found == groups_.end() ? nullptr : found->second.core;
}

void GroupTable::Touch(RaftGroupId group) {
  auto found = groups_.find(group);
  if (found != groups_.end()) Touch(group, found->second);
}

void GroupTable::Touch(RaftGroupId group, Entry& entry) {
  const std::optional<MonoTime> deadline = entry.core->NextDeadline();
  if (deadline == entry.deadline) return;
  if (entry.deadline) deadlines_.erase({*entry.deadline, group});
  if (deadline) deadlines_.insert({*deadline, group});
  entry.deadline = deadline;
}

std::optional<MonoTime> GroupTable::NextDeadline() const {
  if (deadlines_.empty()) return std::nullopt;
  return deadlines_.begin()->first;
}

std::vector<RaftGroupId> GroupTable::Tick(MonoTime now) {
  std::vector<RaftGroupId> due;
  for (auto at = deadlines_.begin(); at != deadlines_.end() && at->first <= now; ++at) {
    due.push_back(at->second);
  }
  for (RaftGroupId group : due) {
    Entry& entry = groups_.at(group);
    entry.core->Tick(now);
    Touch(group, entry);
  }
  return due;
}

template <class Tell>
std::vector<RaftGroupId> GroupTable::TellMembers(NodeId node, Tell tell) {
  std::vector<RaftGroupId> touched;
  for (auto& [group, entry] : groups_) {
    // A core that has no such member today may get one: it must know the node's state anyway.
    Core& core = *entry.core;
    // A new replica follows its leader before it has a configuration that names the leader.
    const bool was_leader = core.leader() == node && !Mutated(Mutation::kLearnerMissesLoss);
    tell(core);
    Touch(group, entry);
    const bool follows_third = !core.is_leader() && core.has_live_leader() && core.leader() != node;
    if (follows_third && !core.has_ready()) continue;
    const Configuration& members = core.configuration();
    if (was_leader || members.Find(node) || members.Witnesses().contains(node)) {
      touched.push_back(group);
    }
  }
  return touched;
}

std::vector<RaftGroupId> GroupTable::NodeUp(NodeId node, MonoTime now) {
  nodes_.erase(node);
  return TellMembers(node, [&](Core& core) { core.NodeUp(node, now); });
}

std::vector<RaftGroupId> GroupTable::NodeSuspect(NodeId node, MonoTime now) {
  nodes_[node] = NodeState::kSuspect;
  return TellMembers(node, [&](Core& core) { core.NodeSuspect(node, now); });
}

std::vector<RaftGroupId> GroupTable::NodeDown(NodeId node, MonoTime now) {
  nodes_[node] = NodeState::kDown;
  return TellMembers(node, [&](Core& core) { core.NodeDown(node, now); });
}

std::vector<RaftGroupId> GroupTable::NodeDegraded(NodeId node, Degradation degradation,
                                                  MonoTime now) {
  degraded_.erase(node);
  if (degradation != Degradation::kNone) degraded_.emplace(node, degradation);
  return TellMembers(node, [&](Core& core) { core.NodeDegraded(node, degradation, now); });
}

std::vector<RaftGroupId> GroupTable::NodeRestarted(NodeId node, MonoTime now) {
  const auto before = nodes_.find(node);
  const NodeState state = before == nodes_.end() ? NodeState::kUp : before->second;
  std::vector<RaftGroupId> touched = TellMembers(node, [&](Core& core) {
    core.NodeDown(node, now);
    if (state == NodeState::kUp) core.NodeUp(node, now);
    if (state == NodeState::kSuspect) core.NodeSuspect(node, now);
    core.PeerReset(node, now);
  });
  return touched;
}

std::vector<RaftGroupId> GroupTable::PeerReset(NodeId node, MonoTime now) {
  return TellMembers(node, [&](Core& core) { core.PeerReset(node, now); });
}

void GroupTable::NodeStarted(NodeId node, MonoTime at) {
  started_[node] = at;
  for (auto& [group, entry] : groups_) entry.core->NodeStarted(node, at);
}

NodeState GroupTable::StateOf(NodeId node) const {
  auto found = nodes_.find(node);
  return found == nodes_.end() ? NodeState::kUp : found->second;
}

}  // namespace garam::raft
