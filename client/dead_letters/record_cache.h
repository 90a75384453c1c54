// Remembers the records of partitions, and the offsets that have none, in bounded memory. When it
// is full, the largest partition drops the half that is farthest from its last lookup. So lookups
// that alternate between many partitions still find their next records.
//
// Threads: one. Pure.
#pragma once

#include <cstddef>
#include <cstdint>
#include <map>
#include <optional>

#include "client/browse/record.h"
#include "client/core/topic_partition.h"

namespace garam::dead_letters {

class RecordCache {
 public:
  explicit RecordCache(size_t bytes_max) : bytes_max_(bytes_max) {}

  // Null if the offset is unknown, and empty if it has no record. Valid until the next addition.
  const std::optional<browse::Record>* Find(const client::TopicPartition& partition,
                                            int64_t offset);

  // Whether `offset` is shortly after that of the partition's last Find.
  bool FollowsLastLookup(const client::TopicPartition& partition, int64_t offset) const;

  void Add(const client::TopicPartition& partition, const browse::Record& record);
  // The offsets [from, to) have no records.
  void AddGap(const client::TopicPartition& partition, int64_t from, int64_t to);

 private:
  struct Span {
    int64_t from = 0;
    size_t bytes = 0;
    std::optional<browse::Record> record{};
  };
  struct Partition {
    std::map<int64_t, Span> spans;  // By the offset after each.
    size_t bytes = 0;
    int64_t last_lookup = 0;
  };

  void Insert(Partition& partition, int64_t to, Span span);
  void HalveLargest();

  const size_t bytes_max_;
  size_t bytes_ = 0;
  std::map<client::TopicPartition, Partition> partitions_;
};

}  // namespace garam::dead_letters
