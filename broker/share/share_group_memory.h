// Counts the memory of each share group's partitions on this broker, over all shards.
//
// Threads: any.
#pragma once

#include <atomic>
#include <cstddef>
#include <cstdint>
#include <map>
#include <string>

#include "common/mutex.h"

namespace garam {

class ShareGroupMemory {
 public:
  // Call it for each share partition. The group's counter is valid until the matching Close.
  std::atomic<int64_t>& Open(const std::string& group) {
    const MutexLock lock(mutex_);
    Group& entry = groups_[group];
    ++entry.partitions;
    return entry.bytes;
  }
  void Close(const std::string& group) {
    const MutexLock lock(mutex_);
    if (--groups_.at(group).partitions == 0) groups_.erase(group);
  }

 private:
  struct Group {
    size_t partitions = 0;
    std::atomic<int64_t> bytes{0};
  };

  Mutex mutex_;
  std::map<std::string, Group> groups_ ABSL_GUARDED_BY(mutex_);
};

}  // namespace garam
