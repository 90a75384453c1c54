// The part of a round in which two of three brokers are down, and how it is derived from the
// observations of the clients.
//
// Threads: any; no state. Times are nanoseconds of NowNs(); -1 means that the event was not seen.
#pragma once

#include <cstdint>
#include <vector>

#include "cli/experiment/history.h"
#include "cli/experiment/ledger.h"
#include "cli/experiment/traffic.h"

namespace garam::experiment {

// The result of reading partitions from their start, from the surviving broker.
struct ServedCounts {
  int64_t partitions = 0;
  int64_t served = 0;
  // Committed records that were not served. A follower learns of a commit after the clients do, so
  // it may withhold the records of the last second before the kill. Older ones are missing.
  int64_t withheld = 0;
  int64_t missing = 0;

  ServedCounts& operator+=(const ServedCounts& other);
};

struct MajorityLoss {
  int32_t broker = -1;  // The second broker that was killed.
  int32_t survivor = -1;
  int64_t killed_ns = 0;
  int64_t rejected_ns = -1;   // The first NOT_ENOUGH_REPLICAS.
  int64_t read_only_ns = -1;  // When the last partition became read-only.
  int64_t served_ns = -1;     // When the read from the survivor ended.
  int64_t restarted_ns = 0;
  int64_t resumed_ns = -1;  // When the last partition acknowledged a write again.
  int64_t rejected = 0;     // Produce requests that failed with NOT_ENOUGH_REPLICAS.
  ServedCounts records{};
};

// When the last of the partitions became read-only on `survivor`, after the kill at `killed_ns`.
// Metadata has no flag for that. It names the survivor as the leader and the only member of the
// ISR, after a time without a leader that is too long for a leadership transfer.
int64_t ReadOnlySince(const std::vector<Traffic::Partition>& partitions, int32_t survivor,
                      int64_t killed_ns);

// When the last of the partitions acknowledged its first write after `restarted_ns`.
int64_t WritableSince(const std::vector<Traffic::Partition>& partitions, int64_t restarted_ns);

// Sets `loss.rejected` and `loss.rejected_ns` from the rejections since `loss.killed_ns`.
void CountRejections(const std::vector<Traffic::Partition>& partitions, MajorityLoss& loss);

// Compares the survivor's `log` of a partition with the responses that have proved a commit.
ServedCounts CountServed(const Call& log, const std::vector<Ledger::Mark>& committed,
                         int64_t killed_ns);

}  // namespace garam::experiment
