// Limits the memory, and with it the number, of one shard's attempts to write dead letters.
//
// One dead-letter topic gets at most a quarter of the memory, so a topic that is slow does not
// block the others. Attempts that do not fit wait, and the topics take turns.
//
// Threads:   the shard's executor.
// Ownership: the executor and the clock must outlive it.
#pragma once

#include <cstddef>
#include <deque>
#include <map>
#include <string>

#include "absl/functional/any_invocable.h"
#include "absl/status/status.h"
#include "common/alarm.h"
#include "common/clock.h"
#include "common/executor.h"

namespace garam {

class LetterAdmission {
 public:
  // The charge of an attempt that has not built its batch yet.
  static constexpr size_t kInitialBytes = 1 << 20;
  static constexpr Duration kWaitMax = Millis(2000);

  LetterAdmission(Executor& executor, const Clock& clock, size_t bytes_max);

  // Calls `done` once kInitialBytes are charged to `topic`, possibly at once. Fails with kThrottled
  // after kWaitMax.
  using Done = absl::AnyInvocable<void(absl::Status) &&>;
  void Admit(const std::string& topic, Done done);
  // Changes the charge of an admitted attempt, even beyond the limit. A charge of 0 ends it.
  void Recharge(const std::string& topic, size_t old_bytes, size_t new_bytes);

 private:
  struct Waiter {
    MonoTime deadline;
    Done done;
  };
  struct Topic {
    size_t bytes = 0;
    std::deque<Waiter> waiters{};
  };

  void AdmitWaiters();
  void FailExpired();

  const Clock& clock_;
  const size_t bytes_max_;
  size_t bytes_ = 0;
  std::map<std::string, Topic> topics_;  // Those with a charge or with waiters.
  std::string last_admitted_;
  bool admitting_ = false;  // True during AdmitWaiters, whose completions may call Recharge.
  Alarm expiry_;
};

}  // namespace garam
