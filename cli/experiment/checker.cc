#include "cli/experiment/checker.h"

#include <fmt/format.h>

#include <algorithm>
#include <limits>
#include <set>
#include <tuple>
#include <utility>

#include "absl/container/flat_hash_map.h"
#include "absl/functional/function_ref.h"
#include "proto/kafka/error_code.h"

namespace garam::experiment {
namespace {

using kafka::ErrorCode;

constexpr size_t kExamplesMax = 3;
// A replica becomes read-only after 3 s without a leader. This is that time, less a margin.
constexpr int64_t kNotReadOnlyNs = 2'000'000'000;

// The record at an offset. The epoch is -1 if it is unknown.
struct LoggedRecord {
  int32_t epoch = -1;
  int64_t number = kCorrupt;

  bool is_known() const { return epoch >= 0; }
  friend bool operator==(const LoggedRecord&, const LoggedRecord&) = default;
};

// How often a record may be in the log, and how often it is.
struct Copies {
  int64_t index = 0;  // The record's position in its batch.
  int64_t size = 0;   // The number of records in the batch.
  int64_t calls = 0;  // The requests that may have stored the record.
  int64_t stored = 0;
};

// The highest log end offset that a completed call has shown in an epoch, through an
// acknowledgement or a high watermark.
struct KnownEnd {
  int64_t end = -1;
  int64_t since_ns = 0;
};

bool Is(const Call& call, ErrorCode error) { return call.error == static_cast<int16_t>(error); }

std::string TextOf(const LoggedRecord& record) {
  return record == LoggedRecord{} ? "nothing"
                                  : fmt::format("{} (epoch {})", record.number, record.epoch);
}

// Calls `check` for each call in `begun`, in the order of their starts. Before that, it calls
// `learn` for the calls in `ended` that completed before this start.
void ReplayInTimeOrder(std::vector<const Call*> begun, std::vector<const Call*> ended,
                       absl::FunctionRef<void(const Call&)> learn,
                       absl::FunctionRef<void(const Call&)> check) {
  std::stable_sort(begun.begin(), begun.end(),
                   [](const Call* a, const Call* b) { return a->start_ns < b->start_ns; });
  std::stable_sort(ended.begin(), ended.end(),
                   [](const Call* a, const Call* b) { return a->end_ns < b->end_ns; });
  auto next = ended.begin();
  for (const Call* call : begun) {
    for (; next != ended.end() && (*next)->end_ns < call->start_ns; ++next) learn(**next);
    check(*call);
  }
}

class Checker {
 public:
  Checker(const std::vector<Call>& calls, bool is_strict) : calls_(calls), is_strict_(is_strict) {}

  CheckResult Result() && {
    for (const Call& call : calls_) {
      if (call.kind == Call::Kind::kFinal) CheckFinal(call);
      if (call.is_write()) CountWrite(call);
    }
    if (final_ != nullptr) {
      CheckLog();
    } else {
      result_.counts[kWithoutFinal] = 1;
    }
    for (const Call& call : calls_) {
      if (call.kind == Call::Kind::kRead) CheckRead(call);
    }
    for (const Call& call : calls_) {
      if (call.is_acknowledged()) CheckAcknowledged(call);
    }
    CheckOrder();
    FindLeaders();
    CheckResponses();
    return std::move(result_);
  }

 private:
  // Records a violation, in which `call` observed `seen` at `offset`.
  void AddViolation(std::string_view kind, const Call& call, int64_t offset,
                    const LoggedRecord& seen = {}) {
    CheckResult::Violation& violation = result_.violations[kind];
    if (++violation.count > static_cast<int64_t>(kExamplesMax)) return;
    violation.examples.push_back(fmt::format(
        "{} at offset {} for client {}, from broker {} in epoch {}, at {} to {} ns; the log has {}",
        TextOf(seen), offset, call.client, call.broker, call.epoch, call.start_ns, call.end_ns,
        TextOf(At(offset))));
  }

  LoggedRecord At(int64_t offset) const {
    const auto at = static_cast<size_t>(offset);
    return offset >= 0 && at < log_.size() ? log_[at] : LoggedRecord{};
  }

  // --- the log --------------------------------------------------------------------------------

  // Compares the records of `call` with the log. Without a final read, the first observation of an
  // offset defines the log.
  void CompareWithLog(const Call& call, std::string_view violation) {
    for (const Run& run : call.runs) {
      for (int64_t i = 0; i < run.count; ++i) {
        const LoggedRecord seen{run.epoch, run.first + i};
        const LoggedRecord there = At(run.offset + i);
        if (there == seen) continue;
        if (there.is_known() || final_ != nullptr) {
          AddViolation(violation, call, run.offset + i, seen);
          continue;
        }
        const auto at = static_cast<size_t>(run.offset + i);
        if (log_.size() <= at) log_.resize(at + 1);
        log_[at] = seen;
      }
    }
  }

  // The first final read defines the log. All other final reads must equal it.
  void CheckFinal(const Call& final) {
    int64_t next = 0;
    int32_t epoch = -1;
    for (const Run& run : final.runs) {
      if (run.offset != next) AddViolation(kGap, final, next);
      if (run.epoch < epoch) AddViolation(kEpochBack, final, run.offset, {run.epoch, run.first});
      next = run.offset + run.count;
      epoch = run.epoch;
    }
    if (next != final.high) AddViolation(kGap, final, next);
    if (final_ != nullptr && next != static_cast<int64_t>(log_.size()))
      AddViolation(kDiverged, final, next);
    CompareWithLog(final, kDiverged);
    if (final_ == nullptr) final_ = &final;
  }

  void CountWrite(const Call& write) {
    const Run& run = write.runs.front();
    const bool is_once = write.kind == Call::Kind::kWriteOnce;
    for (int64_t i = 0; i < run.count; ++i) {
      Copies& copies = copies_[run.first + i];
      copies.index = i;
      copies.size = run.count;
      if (!Is(write, ErrorCode::kNotEnoughReplicas)) copies.calls = is_once ? 1 : copies.calls + 1;
    }
    const bool is_forgotten =
        Is(write, ErrorCode::kOutOfOrderSequenceNumber) || Is(write, ErrorCode::kUnknownProducerId);
    if (is_once && is_forgotten) AddViolation(kForgotten, write, run.offset, {-1, run.first});
  }

  // Checks that no record has more copies than its requests explain, and that batches are whole.
  void CheckLog() {
    for (int64_t at = 0; at < static_cast<int64_t>(log_.size()); ++at) {
      const LoggedRecord here = At(at);
      if (!here.is_known()) continue;  // CheckFinal reports the gap.
      const auto found = copies_.find(here.number);
      if (found == copies_.end()) {
        AddViolation(kPhantom, *final_, at, here);
        continue;
      }
      Copies& copies = found->second;
      if (++copies.stored > copies.calls) {
        AddViolation(copies.calls > 0 ? kDuplicate : kStoredRefused, *final_, at, here);
      } else if (copies.stored > 1) {
        ++result_.counts[kResent];
      }
      const bool is_whole =
          (copies.index == 0 || At(at - 1).number == here.number - 1) &&
          (copies.index + 1 == copies.size || At(at + 1).number == here.number + 1);
      if (!is_whole) AddViolation(kTorn, *final_, at, here);
    }
  }

  void CheckRead(const Call& read) {
    CompareWithLog(read, final_ != nullptr ? kUncommitted : kConflict);
    for (const Run& run : read.runs) {
      result_.counts[kRecordsRead] += run.count;
      if (run.offset + run.count > read.high) AddViolation(kAboveHigh, read, read.high);
    }
  }

  void CheckAcknowledged(const Call& write) {
    const Run& run = write.runs.front();
    result_.counts[kAcknowledged] += run.count;
    for (int64_t i = 0; i < run.count; ++i) {
      const int64_t number = run.first + i;
      const int64_t offset = run.offset < 0 ? -1 : run.offset + i;
      const LoggedRecord there = At(offset);
      if (there.is_known() && there.number == number) continue;
      if (final_ == nullptr) {
        if (there.is_known()) AddViolation(kConflict, write, offset, {-1, number});
      } else if (copies_[number].stored == 0) {
        AddViolation(kLost, write, offset, {-1, number});
      } else if (offset >= 0) {
        AddViolation(kMoved, write, offset, {-1, number});
      }
    }
  }

  // A record that a client sends after an acknowledgement must get a higher offset.
  void CheckOrder() {
    std::map<int32_t, std::vector<const Call*>> by_client;
    for (const Call& call : calls_) {
      if (!call.is_acknowledged()) continue;
      const Run& run = call.runs.front();
      const bool is_there = final_ == nullptr || At(run.offset).number == run.first;
      if (run.offset >= 0 && is_there) by_client[call.client].push_back(&call);
    }
    for (const auto& [client, writes] : by_client) {
      int64_t highest = -1;
      ReplayInTimeOrder(
          writes, writes,
          [&](const Call& write) { highest = std::max(highest, write.runs.front().offset); },
          [&](const Call& write) {
            const Run& run = write.runs.front();
            if (run.offset <= highest) AddViolation(kReordered, write, run.offset, {-1, run.first});
          });
    }
  }

  // --- read-only replicas: they respond in any epoch, and their responses have no mark ---------

  // An acknowledgement proves that its broker led the epoch of the record. An idempotent write does
  // not, because a later leader may acknowledge its retry.
  void FindLeaders() {
    for (const Call& call : calls_) {
      if (call.kind != Call::Kind::kWrite || !call.is_acknowledged()) continue;
      const Run& run = call.runs.front();
      const LoggedRecord there = At(run.offset);
      if (!there.is_known() || there.number != run.first) continue;
      int64_t& until_ns = led_until_ns_[{call.broker, there.epoch}];
      until_ns = std::max(until_ns, call.start_ns);
    }
  }

  // False if the history proves that the broker was not read-only when it responded: it still led
  // the call's epoch afterwards, or it was a leader shortly before. A recent record is no proof,
  // because a replica can receive entries from a leader whose heartbeats it misses.
  bool MayComeFromReadOnlyReplica(const Call& call) const {
    if (call.error != 0) return false;
    const auto led = led_until_ns_.find({call.broker, call.epoch});
    if (led != led_until_ns_.end() && led->second >= call.end_ns) return false;
    const auto written = last_write_ns_.find(call.broker);
    const int64_t healthy_ns = written == last_write_ns_.end() ? began_ns_ : written->second;
    return call.end_ns - healthy_ns >= kNotReadOnlyNs;
  }

  // --- staleness: a response includes everything that was known before its request -------------

  void CheckResponses() {
    std::vector<const Call*> to_check;
    std::vector<const Call*> completed;
    for (const Call& call : calls_) {
      began_ns_ = std::min(began_ns_, call.start_ns);
      const bool is_read = call.kind == Call::Kind::kRead;
      const bool has_succeeded = call.error == 0 && (is_read || call.kind == Call::Kind::kEnd);
      if (has_succeeded || call.is_acknowledged()) completed.push_back(&call);
      if (has_succeeded || (is_read && Is(call, ErrorCode::kOffsetOutOfRange))) {
        to_check.push_back(&call);
      }
    }
    ReplayInTimeOrder(
        std::move(to_check), std::move(completed), [this](const Call& call) { Learn(call); },
        [this](const Call& call) { CheckStaleness(call); });
  }

  void Learn(const Call& call) {
    if (call.is_write()) return LearnFromAcknowledgement(call);
    // The high watermark of a read-only replica may belong to another epoch than the call's.
    if (read_only_.contains(&call)) return;
    if (call.kind != Call::Kind::kRead) {
      confirmed_.insert(call.epoch);
    } else if (call.high <= call.offset) {
      return;  // The high watermark may only echo the requested offset.
    }
    RaiseKnown(call.epoch, {call.high, call.end_ns});
  }

  // A later leader acknowledges an idempotent retry with the offset of the first attempt. The
  // leader that stored the batch may never have learned of the commit, and the later leader may not
  // have committed in its own epoch yet.
  void LearnFromAcknowledgement(const Call& write) {
    last_write_ns_[write.broker] = std::max(last_write_ns_[write.broker], write.start_ns);
    const Run& run = write.runs.front();
    const int32_t stored_in = At(run.offset).epoch;
    if (stored_in < 0) return;  // The record is missing, which CheckAcknowledged reports.
    if (stored_in >= write.epoch) confirmed_.insert(stored_in);
    RaiseKnown(std::max(stored_in, write.epoch), {run.offset + run.count, write.end_ns});
  }

  void RaiseKnown(int32_t epoch, const KnownEnd& shown) {
    KnownEnd& known = known_[epoch];
    if (shown.end > known.end) known = shown;
  }

  // The highest known log end of the epochs from `first` to `last`.
  KnownEnd Highest(int32_t first, int32_t last) const {
    KnownEnd highest;
    for (auto at = known_.lower_bound(first); at != known_.end() && at->first <= last; ++at) {
      if (at->second.end > highest.end) highest = at->second;
    }
    return highest;
  }

  // A leader must report every log end that is known from its own epoch. Once it has committed in
  // that epoch, which an acknowledgement or a ListOffsets response proves, it must also report
  // those of earlier epochs.
  void CheckStaleness(const Call& call) {
    const bool is_fetch = call.kind == Call::Kind::kRead && call.error == 0;
    const bool must_know_all = !is_fetch || confirmed_.contains(call.epoch);
    const int64_t shown = call.error == 0 ? call.high : call.offset - 1;
    const KnownEnd newer = Highest(call.epoch + 1, std::numeric_limits<int32_t>::max());
    const KnownEnd older = Highest(0, call.epoch - 1);
    const Call* before = nullptr;
    if (is_fetch) before = std::exchange(fetched_[{call.client, call.broker, call.epoch}], &call);
    if (MayComeFromReadOnlyReplica(call)) {
      read_only_.insert(&call);
      const KnownEnd highest = Highest(0, std::numeric_limits<int32_t>::max());
      if (shown < highest.end) AddAllowedStale(kReadOnly, call, shown, highest);
      return;
    }
    const bool went_back =
        before != nullptr && before->offset <= call.offset && shown < before->high;
    if (went_back || shown < Highest(must_know_all ? 0 : call.epoch, call.epoch).end) {
      AddViolation(call.error == 0 ? kStaleEnd : kRange, call, shown);
    } else if (shown < newer.end) {
      AddAllowedStale(kDeposed, call, shown, newer);
    } else if (shown < older.end) {
      AddAllowedStale(kUnconfirmed, call, shown, older);
    }
  }

  void AddAllowedStale(std::string_view kind, const Call& call, int64_t shown,
                       const KnownEnd& known) {
    if (is_strict_) return AddViolation(kind, call, shown);
    ++result_.counts[kind];
    result_.staleness_ns = std::max(result_.staleness_ns, call.start_ns - known.since_ns);
  }

  const std::vector<Call>& calls_;
  const bool is_strict_;
  CheckResult result_;
  const Call* final_ = nullptr;                  // The first one.
  std::vector<LoggedRecord> log_;                // By offset.
  absl::flat_hash_map<int64_t, Copies> copies_;  // By number.
  std::map<int32_t, KnownEnd> known_;            // By epoch.
  std::set<int32_t> confirmed_;                  // Epochs whose leader has committed.
  // The latest fetch, by client, broker and epoch.
  std::map<std::tuple<int32_t, int32_t, int32_t>, const Call*> fetched_;
  // The start of the last acknowledged write, by broker and epoch.
  std::map<std::pair<int32_t, int32_t>, int64_t> led_until_ns_;
  std::map<int32_t, int64_t> last_write_ns_;  // When each broker's last acknowledged write began.
  int64_t began_ns_ = std::numeric_limits<int64_t>::max();  // A history begins with a leader.
  std::set<const Call*> read_only_;  // The calls that a read-only replica may have served.
};

}  // namespace

CheckResult Check(const std::vector<Call>& calls, bool is_strict) {
  return Checker(calls, is_strict).Result();
}

}  // namespace garam::experiment
