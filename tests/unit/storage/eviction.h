// Removes a file's pages from the kernel's page cache.
#pragma once

#include <fcntl.h>
#include <sys/mman.h>
#include <unistd.h>

#include <cstdint>
#include <string>

#include "common/check.h"

namespace garam::storage {

inline constexpr char kCannotEvict[] =
    "the temporary directory's file system keeps its pages in memory, as tmpfs does";
inline constexpr char kCannotSendFromCache[] =
    "the pages are not 4 KiB, or the temporary directory's file system bypasses the page cache";

// Whether the 4 KiB page at `position` is in memory. It does not use the code under test.
inline bool IsPageCached(const std::string& path, int64_t position) {
  constexpr size_t kPage = 4096;
  if (::sysconf(_SC_PAGESIZE) != kPage) return false;
  const int descriptor = ::open(path.c_str(), O_RDONLY | O_CLOEXEC);
  void* const page = ::mmap(nullptr, kPage, PROT_READ, MAP_SHARED, descriptor, position);
  unsigned char state = 0;
  GARAM_CHECK(page != MAP_FAILED && ::mincore(page, kPage, &state) == 0, "{}", path);
  ::munmap(page, kPage);
  ::close(descriptor);
  return (state & 1) != 0;
}

// Evicts the pages from `position` on, a multiple of 2 MiB. False if the file system cannot.
inline bool EvictFrom(const std::string& path, int64_t position) {
  const int descriptor = ::open(path.c_str(), O_RDONLY | O_CLOEXEC);
  GARAM_CHECK(::fsync(descriptor) == 0, "{}", path);
  ::posix_fadvise(descriptor, position, 0, POSIX_FADV_DONTNEED);
  ::close(descriptor);
  return !IsPageCached(path, position);
}

}  // namespace garam::storage
