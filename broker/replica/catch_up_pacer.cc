#include "broker/replica/catch_up_pacer.h"

#include <algorithm>
#include <vector>

namespace garam {

void CatchUpPacer::Run(BackgroundWork work, NodeId follower, size_t bytes, Task step) {
  if (!MayDelay(follower) || TakeFreeBytes(follower, bytes)) return std::move(step)();
  Waiting& waiting = waiting_[++last_id_];
  waiting.follower = follower;
  waiting.bytes = bytes;
  waiting.step = std::move(step);
  scheduler_.Run(
      {work, bytes, waiting.lifetime.token(), [this, id = last_id_] { RunWaiting(id); }, follower});
}

// Retention often deletes the first segment of a copy, however fast the copy is.
bool CatchUpPacer::MayDelay(NodeId follower) const {
  const auto overtaken = overtaken_.find(follower);
  return may_delay_(follower) && (overtaken == overtaken_.end() || overtaken->second < 2);
}

void CatchUpPacer::Refund(NodeId follower, size_t bytes) {
  // Only its difference from `granted_` is used, so the value may wrap around.
  free_from_.try_emplace(follower, granted_).first->second -= bytes;
}

bool CatchUpPacer::TakeFreeBytes(NodeId follower, size_t bytes) {
  uint64_t& from = free_from_.try_emplace(follower, granted_).first->second;
  const uint64_t free = std::min(granted_ - from, std::max<uint64_t>(kFreeBytesMax, bytes));
  if (free < bytes) return false;
  from = granted_ - (free - bytes);
  return true;
}

void CatchUpPacer::RunWaiting(uint64_t id) {
  if (auto waiting = waiting_.extract(id)) std::move(waiting.mapped().step)();
}

void CatchUpPacer::RunDue() {
  std::erase_if(overtaken_, [this](const auto& each) { return !may_delay_(each.first); });
  std::vector<uint64_t> due;
  for (const auto& [id, waiting] : waiting_) {
    if (!MayDelay(waiting.follower) || TakeFreeBytes(waiting.follower, waiting.bytes))
      due.push_back(id);
  }
  for (const uint64_t id : due) RunWaiting(id);
}

}  // namespace garam
