#include "broker/cluster/stop/node_processes.h"

#include "raft/isr.h"

namespace garam {

// A leader notices a restart within `suspect_after`, and removes the replica from the ISR unless it
// shows its log within kPromptly. The same time again is a margin for a busy leader.
NodeProcesses::NodeProcesses(NodeId self, Duration suspect_after, MonoTime now)
    : self_(self),
      settle_time_(suspect_after + 2 * raft::IsrTracker::kPromptly),
      started_at_(now),
      processes_{{self, Process{now, now}}} {}

void NodeProcesses::SetOwnPhase(StopPhase phase) {
  const MutexLock lock(mutex_);
  processes_[self_].phase = phase;
}

StopPhase NodeProcesses::own_phase() const { return Of(self_).phase; }

void NodeProcesses::OnHeartbeat(NodeId peer, const Heartbeat& heartbeat, MonoTime now) {
  const MutexLock lock(mutex_);
  Process& process = processes_[peer];
  process = {now, process.started_at.value_or(now - heartbeat.uptime), heartbeat.stop_phase};
}

void NodeProcesses::OnRestarted(NodeId peer, MonoTime now) {
  const MutexLock lock(mutex_);
  processes_[peer] = {now};
}

bool NodeProcesses::HasJustStarted(NodeId node, MonoTime now) const {
  return now - Of(node).started_at.value_or(now) < settle_time_;
}

bool NodeProcesses::KeepsRunning(NodeId peer, Contact contact, MonoTime now) const {
  const Process process = Of(peer);
  if (process.phase != StopPhase::kRunning) return false;
  if (contact == Contact::kLive) return true;
  // A peer that has never sent a heartbeat is silent too, but no contact with it was lost.
  const bool is_cut_off = contact == Contact::kSilent && process.started_at.has_value();
  return now - process.seen_at < (is_cut_off ? kSilentGrace : kClosedGrace);
}

std::vector<NodeId> NodeProcesses::WaitingAmong(const std::set<NodeId>& nodes) const {
  std::vector<NodeId> waiting;
  for (const NodeId node : nodes) {
    const StopPhase phase = Of(node).phase;
    if (phase == StopPhase::kWaiting || phase == StopPhase::kClaiming) waiting.push_back(node);
  }
  return waiting;
}

NodeProcesses::Process NodeProcesses::Of(NodeId node) const {
  const MutexLock lock(mutex_);
  const auto found = processes_.find(node);
  return found == processes_.end() ? Process{started_at_} : found->second;
}

}  // namespace garam
