// Collects what happens to partitions, so that the log has one line for each kind of change and not
// one for each partition.
//
// Threads: any; one mutex.
#pragma once

#include <cstddef>
#include <mutex>
#include <string>
#include <vector>

namespace garam {

class ChangeLog {
 public:
  static constexpr size_t kNamesMax = 10;  // In one line; the others are counted.

  // Returns whether this is the first change since the last TakeLines.
  bool Add(std::string change, std::string partition);
  // In the order in which each kind of change first occurred.
  std::vector<std::string> TakeLines();

 private:
  struct Entry {
    std::string change;
    std::vector<std::string> partitions{};
    size_t unnamed = 0;
  };

  std::mutex mutex_;
  std::vector<Entry> entries_;
};

}  // namespace garam
