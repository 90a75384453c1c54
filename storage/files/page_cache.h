// What the kernel's page cache holds of an open file, and where those bytes came from
// (docs/design/storage.md#reads).
//
// Threads: any. No call waits for the disk.
#pragma once

#include <atomic>
#include <cstddef>
#include <cstdint>

namespace garam::storage {

// Whether every page of the range is in memory.
bool IsInPageCache(int descriptor, int64_t position, size_t count);

// Implements File::CacheVersion for one descriptor.
class CacheVersionTracker {
 public:
  // Surrounds a read. It detects whether the kernel has read from the disk, also if only ahead.
  class Reading {
   public:
    explicit Reading(CacheVersionTracker& tracker);
    ~Reading();
    Reading(const Reading&) = delete;
    Reading& operator=(const Reading&) = delete;

   private:
    CacheVersionTracker& tracker_;
    const int64_t blocks_before_;
  };

  // Surrounds a call that sets the file's modification time.
  class Modifying {
   public:
    explicit Modifying(CacheVersionTracker& tracker);
    ~Modifying();
    Modifying(const Modifying&) = delete;
    Modifying& operator=(const Modifying&) = delete;

   private:
    CacheVersionTracker& tracker_;
  };

  CacheVersionTracker(int descriptor, bool is_new_file);

  uint64_t Current();

 private:
  void Advance();

  const int descriptor_;
  std::atomic<uint64_t> version_{0};
  std::atomic<int> modifying_{0};
  std::atomic<int64_t> modified_until_ns_;  // A later modification time is another writer's.
  std::atomic<int64_t> other_writer_ns_{0};
};

}  // namespace garam::storage
