// Hosts a coordinator as broker/partition/coordinators/coordinator_host.h does, on a log whose
// behaviour a seed decides: appends commit late, time out and commit anyway, or are lost in a
// leader change; the log is compacted and applied again. Also counts how often each request
// completes.
//
// Threads:   the test's thread.
// Ownership: must outlive the coordinator's last call.
#pragma once

#include <cstddef>
#include <cstdint>
#include <deque>
#include <initializer_list>
#include <optional>
#include <set>
#include <string>
#include <utility>
#include <vector>

#include "absl/functional/any_invocable.h"
#include "absl/status/status.h"
#include "common/executor.h"
#include "common/random.h"
#include "common/types/hosted_coordinator.h"

namespace garam {

class FuzzHost {
 public:
  using StatusDone = absl::AnyInvocable<void(absl::Status) &&>;
  static constexpr int64_t kNoProducer = -1;

  explicit FuzzHost(uint64_t seed) : random_(seed) {}
  // Prints the history if the test has failed or an exception is in flight.
  ~FuzzHost();
  FuzzHost(const FuzzHost&) = delete;
  FuzzHost& operator=(const FuzzHost&) = delete;

  Random& random() { return random_; }
  bool OneIn(uint64_t count) { return random_.Below(count) == 0; }
  template <class T>
  T Pick(std::initializer_list<T> values) {
    return values.begin()[random_.Below(values.size())];
  }
  Moment now() const { return now_; }
  int32_t term() const { return term_; }

  // Applies the committed records to `coordinator` and lets it lead.
  void Start(HostedCoordinator& coordinator);
  // From now on the log also refuses single appends, and accepts those pipelined behind them.
  void AllowRefusals() { refuses_ = true; }

  // For the coordinator's Env.
  void Append(std::vector<KeyedRecord> records, StatusDone done, int64_t producer_id = kNoProducer);
  void Drain(StatusDone done);
  // Runs `task` at some later event, in any order with other such tasks.
  void Later(Task task) { later_.push_back(std::move(task)); }
  void AppendMarker(int64_t producer_id, TransactionResult result);

  // One random event: a commit, a completion, a timeout, a leader change, or time that passes.
  void Step();
  // Ends with a leading coordinator that has nothing in flight. No time passes.
  void Settle();
  void Pass(Duration time);
  // Applies the committed records, compacted or not, to a fresh coordinator and lets it lead.
  void Load(HostedCoordinator& other);
  // Whether an append has failed since the coordinator last became the leader.
  bool append_failed() const { return append_failed_; }

  // Registers a request. The caller passes the result to Complete, which expects to see each
  // request once.
  size_t Begin(std::string kind, const std::string& details);
  void Complete(size_t request, const absl::Status& status);
  void ExpectAllComplete() const;
  // The kinds of requests that have succeeded at least once.
  const std::set<std::string>& succeeded() const { return succeeded_; }

 private:
  struct Entry {
    std::optional<KeyedRecord> record{};  // Absent for a transaction marker.
    int64_t producer_id = kNoProducer;
    TransactionResult result = TransactionResult::kAbort;
  };
  struct Batch {
    std::vector<Entry> entries{};  // Empty: a drain.
    StatusDone done{};             // Null once it has timed out.
  };
  struct Request {
    std::string kind{};
    bool complete = false;
  };

  static void Apply(const Entry& entry, HostedCoordinator& to);
  std::vector<Entry> Compacted();
  void CommitOne();
  void Finish(Batch& batch, absl::Status status);
  void CompleteOne();
  void RunOneLater();
  void TimeOutOne();
  void Resign();
  void Lead();

  SeededRandom random_;
  Moment now_{MonoTime(std::chrono::hours(1)), 1'700'000'000'000};
  HostedCoordinator* coordinator_ = nullptr;
  bool leads_ = false;
  int32_t term_ = 0;
  bool refuses_ = false;
  bool append_failed_ = false;
  std::vector<Entry> log_;
  int64_t next_offset_ = 0;
  std::deque<Batch> uncommitted_;
  std::deque<Task> completions_;
  std::vector<Task> later_;
  std::vector<Request> requests_;
  std::set<std::string> succeeded_;
  std::vector<std::string> history_;
};

}  // namespace garam
