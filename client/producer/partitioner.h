// Chooses the partition of a record as Kafka's producer does: by the hash of its key
// (client/admin/key_partition.h), or else by filling a batch for one partition before it switches
// to another. A partition with a short queue is the likelier choice, so that a slow broker does not
// fill the buffer (KIP-794).
//
// Threads: one at a time. Pure.
#pragma once

#include <cstddef>
#include <cstdint>
#include <optional>
#include <random>
#include <string_view>

#include "absl/functional/function_ref.h"
#include "client/producer/settings.h"

namespace garam::producer {

class Partitioner {
 public:
  // The number of batches that a partition has queued. Nothing if it has no leader.
  using QueueOf = absl::FunctionRef<std::optional<size_t>(int32_t partition)>;

  // `batch_bytes` is the room for records in a batch.
  Partitioner(Partitioning kind, size_t batch_bytes, uint32_t seed)
      : kind_(kind), batch_bytes_(batch_bytes), random_(seed) {}

  // Chooses one of `count` partitions for a record of `bytes`. Unless the key decides, it picks a
  // partition without a leader only if no partition has one.
  int32_t Choose(std::optional<std::string_view> key, size_t bytes, int32_t count,
                 QueueOf queue_of);

 private:
  int32_t NextInTurn(int32_t count, QueueOf queue_of) const;
  int32_t Draw(int32_t count, QueueOf queue_of);

  const Partitioning kind_;
  const size_t batch_bytes_;
  std::minstd_rand random_;
  int32_t current_ = -1;
  size_t current_bytes_ = 0;
};

}  // namespace garam::producer
