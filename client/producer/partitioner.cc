#include "client/producer/partitioner.h"

#include <algorithm>

#include "client/admin/key_partition.h"

namespace garam::producer {

int32_t Partitioner::Choose(std::optional<std::string_view> key, size_t bytes, int32_t count,
                            QueueOf queue_of) {
  if (kind_ == Partitioning::kRoundRobin) return current_ = NextInTurn(count, queue_of);
  if (key && kind_ == Partitioning::kByKey) return admin::JavaPartitionOfKey(*key, count);
  const bool stays = current_ >= 0 && current_ < count && current_bytes_ + bytes <= batch_bytes_ &&
                     queue_of(current_);
  if (!stays) {
    current_ = Draw(count, queue_of);
    current_bytes_ = 0;
  }
  current_bytes_ += bytes;
  return current_;
}

int32_t Partitioner::NextInTurn(int32_t count, QueueOf queue_of) const {
  for (int32_t step = 1; step <= count; ++step) {
    if (queue_of((current_ + step) % count)) return (current_ + step) % count;
  }
  return (current_ + 1) % count;
}

// The weight of a partition is the distance of its queue from the longest one, plus 1.
int32_t Partitioner::Draw(int32_t count, QueueOf queue_of) {
  size_t with_leader = 0;
  size_t longest = 0;
  size_t queued = 0;
  for (int32_t partition = 0; partition < count; ++partition) {
    const std::optional<size_t> queue = queue_of(partition);
    if (!queue) continue;
    ++with_leader;
    longest = std::max(longest, *queue);
    queued += *queue;
  }
  if (with_leader == 0) return static_cast<int32_t>(random_() % static_cast<size_t>(count));
  size_t drawn = random_() % (with_leader * (longest + 1) - queued);
  for (int32_t partition = 0;; ++partition) {
    const std::optional<size_t> queue = queue_of(partition);
    const size_t weight = queue ? longest + 1 - *queue : 0;
    if (drawn < weight) return partition;
    drawn -= weight;
  }
}

}  // namespace garam::producer
