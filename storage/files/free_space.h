// Classifies the free space of a disk.
#pragma once

#include <algorithm>
#include <cstdint>

#include "common/types/disk_level.h"
#include "storage/files/file_system.h"

namespace garam::storage {

inline DiskLevel LevelOf(const FileSystem::Space& space) {
  constexpr int64_t kMarginMax = int64_t{2} << 30;
  constexpr int64_t kMarginDivisor = 16;
  const int64_t margin = std::min(kMarginMax, space.total_bytes / kMarginDivisor);
  const int64_t left_for_logs = space.usable_bytes - KeptFreeBytes(space.total_bytes);
  if (left_for_logs >= margin) return DiskLevel::kAmple;
  return left_for_logs >= margin / 2 ? DiskLevel::kLow : DiskLevel::kVeryLow;
}

}  // namespace garam::storage
