// The keys that have a value in the copy of a topic, in bounded memory. Each key has a 64-bit id,
// which is ordered by partition and then by hash. The set covers one range of ids at a time, and
// narrows the range when it is full.
//
// Threads: one. No I/O.
// Errors:  kCorruptRecord for a damaged batch.
#pragma once

#include <cstddef>
#include <cstdint>
#include <vector>

#include "absl/container/flat_hash_map.h"
#include "absl/functional/function_ref.h"
#include "absl/status/status.h"
#include "client/backup/topic.h"

namespace garam::backup {

class LiveKeys {
 public:
  // Both numbers are positive.
  LiveKeys(size_t partitions, size_t keys_max)
      : ids_per_partition_(UINT64_MAX / partitions),
        keys_max_(keys_max),
        source_starts_(partitions) {}

  // Whether the range has ids of the partition.
  bool Covers(int32_t partition) const;

  // Pass all chunks of the copy in order, and then those of the source.
  absl::Status AddCopied(const Chunk& chunk);
  absl::Status RemoveThoseInSource(const Chunk& chunk);

  // Whether a key is left whose record is not below the source's log start offset.
  bool HasDeletedKey() const;

  // Empties the set and moves to the next range. Returns false after the last one.
  bool NextRange();

 private:
  using KeyVisitor = absl::FunctionRef<void(uint64_t id, int64_t offset, bool has_value)>;
  absl::Status ForEachKeyInRange(const Chunk& chunk, KeyVisitor visit) const;
  void HalveRange();

  const uint64_t ids_per_partition_;
  const size_t keys_max_;
  uint64_t first_ = 0;
  uint64_t last_ = UINT64_MAX;
  absl::flat_hash_map<uint64_t, int64_t> offsets_;  // The last record of each id.
  std::vector<int64_t> source_starts_;
};

}  // namespace garam::backup
