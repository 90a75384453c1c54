#include "broker/replica/batch_cache.h"

#include <algorithm>

namespace garam {

BatchCache::Order::iterator BatchCache::Add(PartitionTail* tail, size_t bytes) {
  bytes_ += bytes;
  return order_.insert(order_.end(), tail);
}

void BatchCache::Remove(Order::iterator place, size_t bytes) {
  bytes_ -= bytes;
  order_.erase(place);
}

void BatchCache::EvictExcess() {
  while (bytes_ + order_.size() * kBatchOverheadBytes > bytes_max_) order_.front()->EvictFront();
}

void PartitionTail::Add(Offset base, Offset next, Bytes batch) {
  if (!batches_.empty() && batches_.back().next != base) Clear();
  const auto place = cache_.Add(this, batch.size());
  const size_t through = (batches_.empty() ? 0 : batches_.back().bytes_through) + batch.size();
  batches_.push_back({base, next, place, std::move(batch), through});
  cache_.EvictExcess();
}

void PartitionTail::TruncateTo(Offset next) {
  while (!batches_.empty() && batches_.back().next > next) {
    cache_.Remove(batches_.back().place, batches_.back().bytes.size());
    batches_.pop_back();
  }
}

void PartitionTail::DropBefore(Offset offset) {
  while (!batches_.empty() && batches_.front().base < offset) EvictFront();
}

void PartitionTail::Clear() {
  while (!batches_.empty()) EvictFront();
}

bool PartitionTail::Covers(Offset offset) const {
  return !batches_.empty() && batches_.front().base <= offset && offset < batches_.back().next;
}

std::vector<Bytes> PartitionTail::Read(Offset from, Offset end, size_t bytes_max, bool first_whole,
                                       size_t* bytes) const {
  std::vector<Bytes> found;
  size_t taken = 0;
  for (size_t at = PositionOf(from); at < batches_.size(); ++at) {
    const Batch& batch = batches_[at];
    if (batch.next > end) break;
    bool free_pass = found.empty() && first_whole;
    if (!free_pass && taken + batch.bytes.size() > bytes_max) break;
    taken += batch.bytes.size();
    found.push_back(batch.bytes);
  }
  *bytes += taken;
  return found;
}

size_t PartitionTail::BytesToRead(Offset from, Offset end, size_t bytes_max,
                                  bool first_whole) const {
  const auto first = batches_.begin() + static_cast<std::ptrdiff_t>(PositionOf(from));
  const size_t before = first->bytes_through - first->bytes.size();
  if (first_whole) bytes_max = std::max(bytes_max, first->bytes.size());
  const auto stop = std::partition_point(first, batches_.end(), [&](const Batch& batch) {
    return batch.next <= end && batch.bytes_through - before <= bytes_max;
  });
  return stop == first ? 0 : std::prev(stop)->bytes_through - before;
}

void PartitionTail::EvictFront() {
  cache_.Remove(batches_.front().place, batches_.front().bytes.size());
  batches_.pop_front();
}

size_t PartitionTail::PositionOf(Offset offset) const {
  auto after = std::upper_bound(batches_.begin(), batches_.end(), offset,
                                [](Offset o, const Batch& batch) { return o < batch.next; });
  return static_cast<size_t>(after - batches_.begin());
}

}  // namespace garam
