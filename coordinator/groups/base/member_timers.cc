#include "coordinator/groups/base/member_timers.h"

#include <algorithm>

namespace garam {
namespace {

constexpr size_t kExpiredPerCallMax = 500;

}  // namespace

void MemberTimers::Set(const std::string& member, MemberTimer timer, MonoTime deadline) {
  deadlines_[member][static_cast<size_t>(timer)] = deadline;
  next_ = std::min(next_, deadline);
}

void MemberTimers::SetIfUnset(const std::string& member, MemberTimer timer, MonoTime deadline) {
  if (!deadlines_[member][static_cast<size_t>(timer)]) Set(member, timer, deadline);
}

void MemberTimers::Clear(const std::string& member, MemberTimer timer) {
  const auto found = deadlines_.find(member);
  if (found != deadlines_.end()) found->second[static_cast<size_t>(timer)].reset();
}

std::set<std::string> MemberTimers::Expired(MonoTime now) {
  std::set<std::string> expired;
  if (now < next_) return expired;
  next_ = MonoTime::max();
  for (const auto& [member, deadlines] : deadlines_) {
    MonoTime earliest = MonoTime::max();
    for (const std::optional<MonoTime>& time : deadlines)
      earliest = std::min(earliest, time.value_or(earliest));
    if (earliest <= now && expired.size() < kExpiredPerCallMax) {
      expired.insert(member);
    } else {
      next_ = std::min(next_, earliest);
    }
  }
  return expired;
}

std::optional<MonoTime> MemberTimers::next() const {
  if (next_ == MonoTime::max()) return std::nullopt;
  return next_;
}

}  // namespace garam
