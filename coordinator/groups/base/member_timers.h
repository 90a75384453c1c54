// The session and rebalance deadlines of a group's members.
//
// Pure: time is passed in. Threads: the owner's.
#pragma once

#include <array>
#include <cstddef>
#include <map>
#include <optional>
#include <set>
#include <string>

#include "common/clock.h"

namespace garam {

enum class MemberTimer : size_t {
  kSession,     // The member must send a heartbeat.
  kRevocation,  // The member must acknowledge that it has revoked partitions or tasks.
  kJoin,        // A classic member must send JoinGroup.
  kSync,        // A classic member must send SyncGroup.
};

class MemberTimers {
 public:
  // Replaces an earlier deadline of the same member and timer.
  void Set(const std::string& member, MemberTimer timer, MonoTime deadline);
  void SetIfUnset(const std::string& member, MemberTimer timer, MonoTime deadline);
  void Clear(const std::string& member, MemberTimer timer);
  void Remove(const std::string& member) { deadlines_.erase(member); }

  // Returns the members that have missed a deadline. Their number is limited, because their
  // tombstones (about 130 bytes per member) must fit in one batch. Later calls return the rest.
  std::set<std::string> Expired(MonoTime now);
  // The time to call Expired again. It may be earlier than necessary, but never later.
  std::optional<MonoTime> next() const;

 private:
  static constexpr size_t kTimerCount = 4;
  using Deadlines = std::array<std::optional<MonoTime>, kTimerCount>;

  std::map<std::string, Deadlines> deadlines_;
  MonoTime next_ = MonoTime::max();
};

}  // namespace garam
