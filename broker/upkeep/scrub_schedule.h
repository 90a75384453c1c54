// What the scrubber reads next, and when: every partition in turn, at a
// steady rate, and then all over again. Pure.
//
// Threads: one at a time.
#pragma once

#include <cstddef>
#include <cstdint>
#include <optional>

#include "absl/functional/function_ref.h"
#include "common/clock.h"
#include "common/ids.h"

namespace garam {

class ScrubSchedule {
 public:
  struct Options {
    int64_t bytes_per_second = 0;  // Above 0.
    size_t step_bytes = size_t{1} << 20;
    Duration walk = Millis(3'600'000);  // A walk over everything begins at most so often.
  };
  struct Step {
    RaftGroupId group;
    LogIndex from;
    size_t bytes_max;
  };

  ScrubSchedule(Options options, MonoTime now)
      : options_(options),
        walk_began_(now),
        due_(now + kStart),
        waits_until_(now + kOpenLogsWaitMax) {}

  // When the next step may be taken; only after the end of the one before.
  MonoTime due() const { return due_; }
  // Returns true if the first pass must wait for logs that are being opened; ask again when due.
  // The pass would skip those logs, and the next one begins an hour later.
  bool WaitForLogs(bool is_opening, MonoTime now);
  // The lowest group on this broker that is not below the given one, if there is any.
  using GroupFrom = absl::FunctionRef<std::optional<RaftGroupId>(RaftGroupId)>;
  // The next step, in the group that `group_from` has returned; nothing: a walk has ended, ask
  // again when due.
  std::optional<Step> Next(GroupFrom group_from, MonoTime now);
  // The step has ended: `bytes` were read, the group goes on at `next`.
  void Read(LogIndex next, size_t bytes, MonoTime now);
  // There is nothing (more) to be read in that group.
  void GroupDone(MonoTime now);

 private:
  // Who starts has better things to do.
  static constexpr Duration kStart = Millis(1000);
  static constexpr Duration kOpenLogsPollInterval = Millis(1000);
  // A log that cannot be opened must not keep the others from being scrubbed.
  static constexpr Duration kOpenLogsWaitMax = Millis(300'000);
  // Even a group without records costs some CPU time, and waking the event loop costs more.
  static constexpr size_t kGroupsPerPause = 16;
  static constexpr Duration kPause = Millis(400);
  static constexpr Duration kBetweenWalks = Millis(1);

  const Options options_;
  std::optional<RaftGroupId> group_;  // Unset: the walk begins.
  bool group_done_ = false;
  size_t groups_done_ = 0;  // In this walk.
  LogIndex from_{1};
  MonoTime walk_began_;
  MonoTime due_;
  MonoTime waits_until_;  // In the past once the first pass has begun.
};

}  // namespace garam
