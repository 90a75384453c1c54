#include "cli/experiment/ledger.h"

#include <algorithm>
#include <utility>

#include "cli/experiment/checker.h"

namespace garam::experiment {
namespace {

// Merges the runs that overlap and agree, so that a record that was read twice counts once.
std::vector<Run> DistinctRuns(std::vector<Run> runs) {
  const auto series = [](const Run& run) { return std::pair(run.epoch, run.first - run.offset); };
  std::sort(runs.begin(), runs.end(), [&](const Run& a, const Run& b) {
    return std::pair(series(a), a.offset) < std::pair(series(b), b.offset);
  });
  std::vector<Run> distinct;
  for (const Run& run : runs) {
    Run* const last = distinct.empty() ? nullptr : &distinct.back();
    if (last != nullptr && series(*last) == series(run) &&
        run.offset <= last->offset + last->count) {
      last->count = std::max(last->count, run.offset + run.count - last->offset);
    } else {
      distinct.push_back(run);
    }
  }
  return distinct;
}

}  // namespace

RecordCounts& RecordCounts::operator+=(const RecordCounts& other) {
  acknowledged += other.acknowledged;
  lost += other.lost;
  duplicated += other.duplicated;
  reordered += other.reordered;
  vanished += other.vanished;
  return *this;
}

void Ledger::OnAcknowledged(const Run& run, int64_t now_ns) {
  Append(written_, run);
  acknowledged_.push_back({now_ns, run.count});
  acknowledged_gaps_.OnAck(now_ns);
}

void Ledger::OnRead(const std::vector<Run>& runs, int64_t now_ns) {
  if (runs.empty()) return;
  int64_t count = 0;
  for (const Run& run : runs) {
    Append(seen_, run);
    count += run.count;
  }
  read_.push_back({now_ns, count});
  read_gaps_.OnAck(now_ns);
}

void Ledger::OnReread(const std::vector<Run>& runs) {
  seen_.insert(seen_.end(), runs.begin(), runs.end());
  seen_ = DistinctRuns(std::move(seen_));
}

Ledger::Gaps Ledger::Cut(int64_t now_ns) {
  return {acknowledged_gaps_.Cut(now_ns), read_gaps_.Cut(now_ns)};
}

RecordCounts Ledger::Verify(const Call& log) const {
  std::vector<Call> calls{log};
  for (const Run& run : written_) {
    // Only the order of the calls matters, so the index serves as their time.
    const auto index = static_cast<int64_t>(calls.size());
    calls.push_back({.start_ns = index, .end_ns = index, .runs = {run}});
  }
  calls.push_back({.kind = Call::Kind::kRead, .high = log.high, .runs = DistinctRuns(seen_)});
  CheckResult result = Check(calls);
  return {.acknowledged = result.counts[kAcknowledged],
          .lost = result.violations[kLost].count,
          .duplicated = result.violations[kDuplicate].count,
          .reordered = result.violations[kMoved].count + result.violations[kReordered].count,
          .vanished = result.violations[kUncommitted].count};
}

}  // namespace garam::experiment
