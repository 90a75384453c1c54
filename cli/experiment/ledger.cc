#include "cli/experiment/ledger.h"

#include "cli/experiment/checker.h"

namespace garam::experiment {

RecordCounts& RecordCounts::operator+=(const RecordCounts& other) {
  acknowledged += other.acknowledged;
  lost += other.lost;
  duplicated += other.duplicated;
  reordered += other.reordered;
  return *this;
}

void Ledger::OnAcknowledged(const Run& run, int64_t now_ns) {
  Append(written_, run);
  acknowledged_.push_back({now_ns, run.count});
  acknowledged_gaps_.OnAck(now_ns);
}

void Ledger::OnRead(int64_t count, int64_t now_ns) {
  read_.push_back({now_ns, count});
  read_gaps_.OnAck(now_ns);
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
  CheckResult result = Check(calls);
  return {.acknowledged = result.counts[kAcknowledged],
          .lost = result.violations[kLost].count,
          .duplicated = result.violations[kDuplicate].count,
          .reordered = result.violations[kMoved].count + result.violations[kReordered].count};
}

}  // namespace garam::experiment
