#include "broker/partition/produce_waiters.h"

#include <utility>

#include "common/status.h"

namespace garam {
namespace {

// Takes the front waiters that satisfy `ready`, then answers them: a completion may add waiters.
void AnswerFront(auto& waiters, const std::function<bool(LogIndex)>& ready) {
  while (!waiters.empty() && ready(waiters.front().index)) {
    ProduceWaiters::Waiter waiter = std::move(waiters.front());
    waiters.pop_front();
    std::move(waiter.done)(waiter.result);
  }
}

void Fail(auto waiters, const absl::Status& reason) {
  for (ProduceWaiters::Waiter& waiter : waiters) std::move(waiter.done)(reason);
}

}  // namespace

void ProduceWaiters::LeaderHas(LogIndex own) {
  AnswerFront(leader_, [own](LogIndex index) { return index <= own; });
}

void ProduceWaiters::Committed(LogIndex commit, const std::function<bool(LogIndex)>& enough) {
  AnswerFront(all_, [&](LogIndex index) { return index <= commit && enough(index); });
  AnswerFront(commit_, [commit](LogIndex index) { return index <= commit; });
}

void ProduceWaiters::FailEverything(const absl::Status& reason) {
  Fail(std::exchange(leader_, {}), reason);
  Fail(std::exchange(commit_, {}), reason);
  FailAll(reason);
}

void ProduceWaiters::FailAll(const absl::Status& reason) { Fail(std::exchange(all_, {}), reason); }

void ProduceWaiters::Expire(MonoTime now) {
  absl::Status late = MakeError(Errc::kTimedOut,
                                "the record was not replicated before the request timed out; it "
                                "may still be committed later");
  Fail(TakeExpired(leader_, now), late);
  Fail(TakeExpired(all_, now), late);
  Fail(TakeExpired(commit_, now), late);
}

std::optional<MonoTime> ProduceWaiters::NextDeadline() const {
  std::optional<MonoTime> next;
  const auto include = [&next](const auto& waiters) {
    for (const Waiter& waiter : waiters) {
      if (!next || waiter.deadline < *next) next = waiter.deadline;
    }
  };
  include(leader_);
  include(all_);
  include(commit_);
  return next;
}

}  // namespace garam
