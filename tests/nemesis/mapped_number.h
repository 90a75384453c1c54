// A number that the nemesis changes while a broker runs.
#pragma once

#include <fcntl.h>
#include <sys/mman.h>

#include <atomic>
#include <cstdint>
#include <cstdio>
#include <cstdlib>

namespace garam {

// Maps the file that the environment variable names, which has one int64_t. Aborts on an error.
inline const std::atomic<int64_t>& MapNumber(const char* variable) {
  const char* const path = std::getenv(variable);
  const int file = path == nullptr ? -1 : open(path, O_RDONLY | O_CLOEXEC);
  void* const mapped =
      file < 0 ? MAP_FAILED : mmap(nullptr, sizeof(int64_t), PROT_READ, MAP_SHARED, file, 0);
  if (mapped == MAP_FAILED) {
    std::perror(variable);
    std::abort();
  }
  return *static_cast<const std::atomic<int64_t>*>(mapped);
}

}  // namespace garam
