#include "broker/upkeep/scrub_schedule.h"

#include <algorithm>
#include <utility>

namespace garam {

bool ScrubSchedule::WaitForLogs(bool is_opening, MonoTime now) {
  if (now < waits_until_ && is_opening) {
    due_ = now + kOpenLogsPollInterval;
    return true;
  }
  waits_until_ = {};
  return false;
}

std::optional<ScrubSchedule::Step> ScrubSchedule::Next(GroupFrom group_from, MonoTime now) {
  if (!group_) {
    walk_began_ = now;
    groups_done_ = 0;
  }
  RaftGroupId lowest(0);
  if (group_) lowest = group_done_ ? *group_ + 1 : *group_;
  // A group that is here no longer is done.
  const std::optional<RaftGroupId> before = std::exchange(group_, group_from(lowest));
  if (group_ != before) from_ = LogIndex(1);
  group_done_ = false;
  if (!group_) {
    due_ = std::max(now + kBetweenWalks, walk_began_ + options_.walk);
    return std::nullopt;
  }
  return Step{*group_, from_, options_.step_bytes};
}

void ScrubSchedule::Read(LogIndex next, size_t bytes, MonoTime now) {
  from_ = next;
  const auto micros = static_cast<int64_t>(bytes) * 1'000'000 / options_.bytes_per_second;
  due_ = std::max(due_, now) + Micros(micros);
}

void ScrubSchedule::GroupDone(MonoTime now) {
  group_done_ = true;
  due_ = std::max(due_, now);
  if (++groups_done_ % kGroupsPerPause == 0) due_ += kPause;
}

}  // namespace garam
