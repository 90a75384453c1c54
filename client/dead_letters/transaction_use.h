// Finds out whether an original that is gone can have belonged to a transaction
// (docs/design/dead-letters.md#originals-that-are-gone).
//
// Threads:   one.
// Ownership: the client must outlive this object, which caches and is meant for one selection.
// Errors:    those of client::Client.
#pragma once

#include <cstdint>
#include <map>
#include <optional>

#include "absl/status/statusor.h"
#include "client/core/client.h"

namespace garam::dead_letters {

class TransactionUse {
 public:
  explicit TransactionUse(client::Client& client) : client_(client) {}

  // Whether the first or the last records of the partition show a transaction.
  absl::StatusOr<bool> IsSeenIn(const client::TopicPartition& partition);

  // For an offset without a record. Below the log's end, any transaction of the cluster counts,
  // and so does a gap that compaction does not explain.
  absl::StatusOr<bool> MayHaveCovered(const client::TopicPartition& partition, int64_t offset);

 private:
  struct Sample {
    bool has_transactions = false;
    int64_t end = INT64_MAX;  // The default is for a partition that does not exist.
    int64_t start = 0;        // The log start offset is at least this.
    std::optional<bool> is_compacted{};
  };

  absl::StatusOr<Sample> ReadSample(const client::TopicPartition& partition);
  absl::StatusOr<Sample> SampleOf(const client::TopicPartition& partition);
  // Requires a sample of the partition.
  absl::StatusOr<bool> IsUnexplainedGap(const client::TopicPartition& partition, int64_t offset);

  client::Client& client_;
  std::map<client::TopicPartition, absl::StatusOr<Sample>> samples_;
  std::optional<bool> cluster_may_have_transactions_;
};

}  // namespace garam::dead_letters
