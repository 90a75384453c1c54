#include "cli/experiment/majority_loss.h"

#include <algorithm>
#include <span>

#include "client/async/poller.h"

namespace garam::experiment {
namespace {

// Longer than a leadership transfer, and shorter than the delay before a partition is read-only.
constexpr int64_t kLeaderlessMinNs = 1'000 * async::kNsPerMs;
constexpr int64_t kWithheldMaxNs = 1'000 * async::kNsPerMs;

// `events` must be in the order of their times.
template <class Event>
std::span<const Event> EventsAfter(const std::vector<Event>& events, int64_t after_ns) {
  const auto first = std::partition_point(
      events.begin(), events.end(), [&](const Event& event) { return event.at_ns <= after_ns; });
  return std::span<const Event>(events).subspan(static_cast<size_t>(first - events.begin()));
}

int64_t PartitionReadOnlySince(const Traffic::Partition& partition, int32_t survivor,
                               int64_t killed_ns) {
  int64_t leaderless_ns = -1;
  for (const Traffic::Change& change : EventsAfter(partition.changes, killed_ns)) {
    if (change.leader < 0) {
      if (leaderless_ns < 0) leaderless_ns = change.at_ns;
      continue;
    }
    const bool has_waited = leaderless_ns >= 0 && change.at_ns - leaderless_ns >= kLeaderlessMinNs;
    if (has_waited && change.leader == survivor && change.isr.size() == 1) return change.at_ns;
    leaderless_ns = -1;
  }
  return -1;
}

}  // namespace

ServedCounts& ServedCounts::operator+=(const ServedCounts& other) {
  partitions += other.partitions;
  served += other.served;
  withheld += other.withheld;
  missing += other.missing;
  return *this;
}

int64_t ReadOnlySince(const std::vector<Traffic::Partition>& partitions, int32_t survivor,
                      int64_t killed_ns) {
  int64_t last_ns = -1;
  for (const Traffic::Partition& partition : partitions) {
    const int64_t since_ns = PartitionReadOnlySince(partition, survivor, killed_ns);
    if (since_ns < 0) return -1;
    last_ns = std::max(last_ns, since_ns);
  }
  return last_ns;
}

int64_t WritableSince(const std::vector<Traffic::Partition>& partitions, int64_t restarted_ns) {
  int64_t last_ns = -1;
  for (const Traffic::Partition& partition : partitions) {
    const auto acknowledged = EventsAfter(partition.ledger.acknowledged(), restarted_ns);
    if (acknowledged.empty()) return -1;
    last_ns = std::max(last_ns, acknowledged.front().at_ns);
  }
  return last_ns;
}

void CountRejections(const std::vector<Traffic::Partition>& partitions, MajorityLoss& loss) {
  for (const Traffic::Partition& partition : partitions) {
    const auto rejected = EventsAfter(partition.ledger.rejected(), loss.killed_ns);
    if (rejected.empty()) continue;
    const int64_t first_ns = rejected.front().at_ns;
    loss.rejected_ns = loss.rejected == 0 ? first_ns : std::min(loss.rejected_ns, first_ns);
    loss.rejected += static_cast<int64_t>(rejected.size());
  }
}

ServedCounts CountServed(const Call& log, const std::vector<Ledger::Mark>& committed,
                         int64_t killed_ns) {
  ServedCounts counts{.partitions = 1};
  for (const Run& run : log.runs) {
    if (run.offset != counts.served) break;  // The records after a gap do not count.
    counts.served += run.count;
  }
  int64_t all = 0;
  int64_t required = 0;
  for (const Ledger::Mark& mark : committed) {
    all += mark.records;
    if (mark.at_ns < killed_ns - kWithheldMaxNs) required += mark.records;
  }
  counts.missing = std::max<int64_t>(0, required - counts.served);
  counts.withheld = std::max<int64_t>(0, all - counts.served) - counts.missing;
  return counts;
}

}  // namespace garam::experiment
