#include "client/dead_letters/record_cache.h"

#include <algorithm>
#include <iterator>
#include <utility>

#include "client/dead_letters/plan.h"

namespace garam::dead_letters {

const std::optional<browse::Record>* RecordCache::Find(const client::TopicPartition& partition,
                                                       int64_t offset) {
  Partition& cached = partitions_[partition];
  cached.last_lookup = offset;
  const auto found = cached.spans.upper_bound(offset);
  if (found == cached.spans.end() || found->second.from > offset) return nullptr;
  return &found->second.record;
}

bool RecordCache::FollowsLastLookup(const client::TopicPartition& partition, int64_t offset) const {
  constexpr int64_t kDistanceMax = 16;
  const auto found = partitions_.find(partition);
  if (found == partitions_.end()) return false;
  const int64_t last = found->second.last_lookup;
  return offset > last && offset - last <= kDistanceMax;
}

void RecordCache::Add(const client::TopicPartition& partition, const browse::Record& record) {
  const size_t bytes = sizeof(Span) + BytesOf(record.contents) + record.compressed.bytes.size();
  if (bytes > bytes_max_ / 2) return;
  Insert(partitions_[partition], record.offset + 1, {record.offset, bytes, record});
}

void RecordCache::AddGap(const client::TopicPartition& partition, int64_t from, int64_t to) {
  if (from < to) Insert(partitions_[partition], to, {from, sizeof(Span)});
}

void RecordCache::Insert(Partition& partition, int64_t to, Span span) {
  Span& place = partition.spans[to];
  partition.bytes = partition.bytes - place.bytes + span.bytes;
  bytes_ = bytes_ - place.bytes + span.bytes;
  place = std::move(span);
  while (bytes_ > bytes_max_) HalveLargest();
}

void RecordCache::HalveLargest() {
  const auto bytes_of = [](const auto& each) { return each.second.bytes; };
  Partition& largest = std::ranges::max_element(partitions_, {}, bytes_of)->second;
  const size_t half = largest.bytes / 2;
  while (largest.bytes > half) {
    const auto first = largest.spans.begin();
    const auto last = std::prev(largest.spans.end());
    const int64_t at = largest.last_lookup;
    const auto farthest = at - first->first >= last->second.from - at ? first : last;
    largest.bytes -= farthest->second.bytes;
    bytes_ -= farthest->second.bytes;
    largest.spans.erase(farthest);
  }
}

}  // namespace garam::dead_letters
