// Collects changes to partitions, so that the log has one line per kind of change and not one per
// partition.
//
// Threads: any; one mutex.
#pragma once

#include <cstddef>
#include <cstdint>  // Abseil needs it for uintptr_t.
#include <string>
#include <vector>

#include "absl/container/flat_hash_set.h"
#include "common/mutex.h"

namespace garam {

class ChangeLog {
 public:
  static constexpr size_t kNamesMax = 10;  // Partitions named per line; the rest are counted.

  // Returns whether this is the first change since the last TakeLines.
  bool Add(std::string change, std::string partition);
  // The lines are in the order in which each kind of change first occurred.
  std::vector<std::string> TakeLines();

 private:
  struct Entry {
    std::string change;
    std::vector<std::string> named{};
    absl::flat_hash_set<std::string> partitions{};
  };

  Mutex mutex_;
  std::vector<Entry> entries_ ABSL_GUARDED_BY(mutex_);
};

}  // namespace garam
