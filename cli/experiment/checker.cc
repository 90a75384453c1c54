#include "cli/experiment/checker.h"

#include <fmt/format.h>

#include <algorithm>
#include <limits>
#include <set>
#include <utility>

#include "absl/container/flat_hash_map.h"
#include "absl/functional/function_ref.h"
#include "proto/kafka/error_code.h"

namespace garam::experiment {
namespace {

using kafka::ErrorCode;

constexpr size_t kExamplesMost = 3;

// What lies at an offset; without an epoch where that is not known.
struct Place {
  int32_t epoch = -1;
  int64_t number = kChanged;

  bool is_known() const { return epoch >= 0; }
  friend bool operator==(const Place&, const Place&) = default;
};

// What may have become of a record.
struct Fate {
  int64_t index = 0;  // In its batch,
  int64_t size = 0;   // which has so many.
  int64_t calls = 0;  // That may have stored it.
  int64_t stored = 0;
};

// The highest end of the log that a call which has ended showed in an epoch: by an acknowledgement,
// or by a high watermark.
struct Known {
  int64_t end = -1;
  int64_t since_ns = 0;
};

bool Is(const Call& call, ErrorCode error) { return call.error == static_cast<int16_t>(error); }

std::string TextOf(const Place& place) {
  return place == Place{} ? "nothing" : fmt::format("{} (epoch {})", place.number, place.epoch);
}

// Calls `check` with each of `begun`, after `learn` with all of `ended` that were over before.
void InTime(std::vector<const Call*> begun, std::vector<const Call*> ended,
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

  Judgement Judge() && {
    for (const Call& call : calls_) {
      if (call.kind == Call::Kind::kFinal) CheckFinal(call);
      if (call.is_write()) NoteFates(call);
    }
    if (final_ != nullptr) {
      CheckLog();
    } else {
      judgement_.counts[kWithoutFinal] = 1;
    }
    for (const Call& call : calls_) {
      if (call.kind == Call::Kind::kRead) CheckRead(call);
    }
    for (const Call& call : calls_) {
      if (call.is_acknowledged()) CheckAcknowledged(call);
    }
    CheckOrder();
    CheckProgress();
    return std::move(judgement_);
  }

 private:
  // `call` says that `seen` is at `offset`.
  void Add(std::string_view kind, const Call& call, int64_t offset, const Place& seen = {}) {
    Judgement::Breach& breach = judgement_.breaches[kind];
    if (++breach.count > static_cast<int64_t>(kExamplesMost)) return;
    breach.examples.push_back(fmt::format(
        "{} at {} for client {}, by broker {} in epoch {} from {} to {}; the log has {}",
        TextOf(seen), offset, call.client, call.broker, call.epoch, call.start_ns, call.end_ns,
        TextOf(At(offset))));
  }

  Place At(int64_t offset) const {
    const auto at = static_cast<size_t>(offset);
    return offset >= 0 && at < log_.size() ? log_[at] : Place{};
  }

  // --- the log --------------------------------------------------------------------------------

  // Holds what was seen against the log. Without a final read, the first who sees a record is
  // right.
  void See(const Call& call, std::string_view breach) {
    for (const Run& run : call.runs) {
      for (int64_t i = 0; i < run.count; ++i) {
        const Place seen{run.epoch, run.first + i};
        const Place there = At(run.offset + i);
        if (there == seen) continue;
        if (there.is_known() || final_ != nullptr) {
          Add(breach, call, run.offset + i, seen);
          continue;
        }
        const auto at = static_cast<size_t>(run.offset + i);
        if (log_.size() <= at) log_.resize(at + 1);
        log_[at] = seen;
      }
    }
  }

  // The log is what the first broker has; the others must have the same.
  void CheckFinal(const Call& final) {
    int64_t next = 0;
    int32_t epoch = -1;
    for (const Run& run : final.runs) {
      if (run.offset != next) Add(kGap, final, next);
      if (run.epoch < epoch) Add(kEpochBack, final, run.offset, {run.epoch, run.first});
      next = run.offset + run.count;
      epoch = run.epoch;
    }
    if (next != final.high) Add(kGap, final, next);
    if (final_ != nullptr && next != static_cast<int64_t>(log_.size())) Add(kDiverged, final, next);
    See(final, kDiverged);
    if (final_ == nullptr) final_ = &final;
  }

  void NoteFates(const Call& write) {
    const Run& run = write.runs.front();
    const bool is_once = write.kind == Call::Kind::kWriteOnce;
    for (int64_t i = 0; i < run.count; ++i) {
      Fate& fate = fates_[run.first + i];
      fate.index = i;
      fate.size = run.count;
      if (!Is(write, ErrorCode::kNotEnoughReplicas)) fate.calls = is_once ? 1 : fate.calls + 1;
    }
    const bool is_forgotten =
        Is(write, ErrorCode::kOutOfOrderSequenceNumber) || Is(write, ErrorCode::kUnknownProducerId);
    if (is_once && is_forgotten) Add(kForgotten, write, run.offset, {-1, run.first});
  }

  // A record is stored no more often than it can have been, and with the others of its batch.
  void CheckLog() {
    for (int64_t at = 0; at < static_cast<int64_t>(log_.size()); ++at) {
      const Place here = At(at);
      if (!here.is_known()) continue;  // A gap, which is told of.
      const auto found = fates_.find(here.number);
      if (found == fates_.end()) {
        Add(kPhantom, *final_, at, here);
        continue;
      }
      Fate& fate = found->second;
      if (++fate.stored > fate.calls) {
        Add(fate.calls > 0 ? kDuplicate : kStoredRefused, *final_, at, here);
      } else if (fate.stored > 1) {
        ++judgement_.counts[kResent];
      }
      const bool is_whole = (fate.index == 0 || At(at - 1).number == here.number - 1) &&
                            (fate.index + 1 == fate.size || At(at + 1).number == here.number + 1);
      if (!is_whole) Add(kTorn, *final_, at, here);
    }
  }

  void CheckRead(const Call& read) {
    See(read, final_ != nullptr ? kUncommitted : kConflict);
    for (const Run& run : read.runs) {
      judgement_.counts[kRecordsRead] += run.count;
      if (run.offset + run.count > read.high) Add(kAboveHigh, read, read.high);
    }
  }

  void CheckAcknowledged(const Call& write) {
    const Run& run = write.runs.front();
    judgement_.counts[kAcknowledged] += run.count;
    for (int64_t i = 0; i < run.count; ++i) {
      const int64_t number = run.first + i;
      const int64_t offset = run.offset < 0 ? -1 : run.offset + i;
      const Place there = At(offset);
      if (there.is_known() && there.number == number) continue;
      if (final_ == nullptr) {
        if (there.is_known()) Add(kConflict, write, offset, {-1, number});
      } else if (fates_[number].stored == 0) {
        Add(kLost, write, offset, {-1, number});
      } else if (offset >= 0) {
        Add(kMoved, write, offset, {-1, number});
      }
    }
  }

  // Of one client: sent after an acknowledgement means at a higher offset.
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
      InTime(
          writes, writes,
          [&](const Call& write) { highest = std::max(highest, write.runs.front().offset); },
          [&](const Call& write) {
            const Run& run = write.runs.front();
            if (run.offset <= highest) Add(kReordered, write, run.offset, {-1, run.first});
          });
    }
  }

  // --- progress: an answer never shows less than what was known before it was asked for ---------

  void CheckProgress() {
    std::vector<const Call*> asked;
    std::vector<const Call*> answered;
    for (const Call& call : calls_) {
      const bool is_read = call.kind == Call::Kind::kRead;
      const bool is_answered = call.error == 0 && (is_read || call.kind == Call::Kind::kEnd);
      if (is_answered || call.is_acknowledged()) answered.push_back(&call);
      if (is_answered || (is_read && Is(call, ErrorCode::kOffsetOutOfRange))) {
        asked.push_back(&call);
      }
    }
    InTime(
        std::move(asked), std::move(answered), [this](const Call& call) { Learn(call); },
        [this](const Call& call) { CheckAnswer(call); });
  }

  void Learn(const Call& call) {
    if (call.is_write()) return LearnFromAcknowledgement(call);
    if (call.kind != Call::Kind::kRead) {
      confirmed_.insert(call.epoch);
    } else if (call.high <= call.offset) {
      return;  // May be no more than what was asked for.
    }
    RaiseKnown(call.epoch, {call.high, call.end_ns});
  }

  // A later leader acknowledges an idempotent retry with the offset of the first attempt. The
  // leader that stored the batch may never have learned of the commit, and the later leader may not
  // have committed in its own epoch yet.
  void LearnFromAcknowledgement(const Call& write) {
    const Run& run = write.runs.front();
    const int32_t stored_in = At(run.offset).epoch;
    if (stored_in < 0) return;  // The record is missing, which CheckAcknowledged reports.
    if (stored_in >= write.epoch) confirmed_.insert(stored_in);
    RaiseKnown(std::max(stored_in, write.epoch), {run.offset + run.count, write.end_ns});
  }

  void RaiseKnown(int32_t epoch, const Known& shown) {
    Known& known = known_[epoch];
    if (shown.end > known.end) known = shown;
  }

  // Of the epochs from `first` to `last`.
  Known Highest(int32_t first, int32_t last) const {
    Known highest;
    for (auto at = known_.lower_bound(first); at != known_.end() && at->first <= last; ++at) {
      if (at->second.end > highest.end) highest = at->second;
    }
    return highest;
  }

  // Who leads in an epoch knows all that was known in it, and in earlier ones once it has committed
  // in its own, which an acknowledgement or a ListOffsets shows.
  void CheckAnswer(const Call& call) {
    const bool is_fetch = call.kind == Call::Kind::kRead && call.error == 0;
    const bool must_know_all = !is_fetch || confirmed_.contains(call.epoch);
    const int64_t shown = call.error == 0 ? call.high : call.offset - 1;
    const Known newer = Highest(call.epoch + 1, std::numeric_limits<int32_t>::max());
    const Known older = Highest(0, call.epoch - 1);
    const Call* before = nullptr;
    if (is_fetch) before = std::exchange(fetched_[{call.client, call.epoch}], &call);
    const bool went_back =
        before != nullptr && before->offset <= call.offset && shown < before->high;
    if (went_back || shown < Highest(must_know_all ? 0 : call.epoch, call.epoch).end) {
      Add(call.error == 0 ? kStaleEnd : kRange, call, shown);
    } else if (shown < newer.end) {
      Allow(kDeposed, call, shown, newer);
    } else if (shown < older.end) {
      Allow(kUnconfirmed, call, shown, older);
    }
  }

  void Allow(std::string_view kind, const Call& call, int64_t shown, const Known& known) {
    if (is_strict_) return Add(kind, call, shown);
    ++judgement_.counts[kind];
    judgement_.behind_ns = std::max(judgement_.behind_ns, call.start_ns - known.since_ns);
  }

  const std::vector<Call>& calls_;
  const bool is_strict_;
  Judgement judgement_;
  const Call* final_ = nullptr;               // The first one.
  std::vector<Place> log_;                    // By offset.
  absl::flat_hash_map<int64_t, Fate> fates_;  // By number.
  std::map<int32_t, Known> known_;            // By epoch.
  std::set<int32_t> confirmed_;
  std::map<std::pair<int32_t, int32_t>, const Call*> fetched_;  // Last by a client in an epoch.
};

}  // namespace

Judgement Check(const std::vector<Call>& calls, bool is_strict) {
  return Checker(calls, is_strict).Judge();
}

}  // namespace garam::experiment
