#include "broker/replica/tail_memory.h"

namespace garam {

void TailMemory::Update(RaftGroupId group, const Usage& before, const Usage& now) {
  for (const auto field : {&Usage::written_bytes, &Usage::proposed_bytes, &Usage::received_bytes,
                           &Usage::uncommitted_entries}) {
    total_.*field = total_.*field - before.*field + now.*field;
  }
  if (before.written_bytes == 0 && now.written_bytes > 0) holders_.insert(group);
  if (before.written_bytes > 0 && now.written_bytes == 0) holders_.erase(group);
}

bool TailMemory::AdmitProposal(RaftGroupId group, const Usage& usage) {
  // The group's own next commit ends this wait.
  if (total_.uncommitted_entries >= kUncommittedEntriesMax &&
      usage.uncommitted_entries >= kUncommittedEntriesEach) {
    return false;
  }
  const bool is_next = leader_queue_.empty() || admitted_leader_ == group;
  if (is_next && IsBelowLimit(total_.proposed_bytes)) return true;
  if (waiting_leaders_.insert(group).second) leader_queue_.push_back(group);
  return false;
}

bool TailMemory::AdmitAppend(RaftGroupId group) {
  if (IsBelowLimit(total_.received_bytes)) return true;
  waiting_followers_.insert(group);
  return false;
}

std::optional<RaftGroupId> TailMemory::TakeNextWaiting() {
  admitted_leader_.reset();
  if (!waiting_followers_.empty() && IsBelowLimit(total_.received_bytes)) {
    return waiting_followers_.extract(waiting_followers_.begin()).value();
  }
  if (leader_queue_.empty() || !IsBelowLimit(total_.proposed_bytes)) return std::nullopt;
  const RaftGroupId next = leader_queue_.front();
  leader_queue_.pop_front();
  waiting_leaders_.erase(next);
  admitted_leader_ = next;
  return next;
}

}  // namespace garam
