#include "broker/replica/catch_up_pacer.h"

#include <algorithm>
#include <vector>

namespace garam {

void CatchUpPacer::Run(NodeId follower, size_t bytes, Task step) {
  if (!may_delay_(follower) || TakeFreeBytes(follower, bytes)) return std::move(step)();
  Waiting& waiting = waiting_[++last_id_];
  waiting.follower = follower;
  waiting.bytes = bytes;
  waiting.step = std::move(step);
  scheduler_.Run({BackgroundWork::kCopy, bytes, waiting.lifetime.token(),
                  [this, id = last_id_] { RunWaiting(id); }, follower});
}

bool CatchUpPacer::TakeFreeBytes(NodeId follower, size_t bytes) {
  uint64_t& from = free_from_.try_emplace(follower, appended_).first->second;
  const uint64_t free = std::min(appended_ - from, std::max<uint64_t>(kFreeBytesMax, bytes));
  if (free < bytes) return false;
  from = appended_ - (free - bytes);
  return true;
}

void CatchUpPacer::RunWaiting(uint64_t id) {
  if (auto waiting = waiting_.extract(id)) std::move(waiting.mapped().step)();
}

void CatchUpPacer::RunDue() {
  std::vector<uint64_t> due;
  for (const auto& [id, waiting] : waiting_) {
    if (!may_delay_(waiting.follower) || TakeFreeBytes(waiting.follower, waiting.bytes))
      due.push_back(id);
  }
  for (const uint64_t id : due) RunWaiting(id);
}

}  // namespace garam
