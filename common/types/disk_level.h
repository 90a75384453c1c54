// How little free space a broker's disk has (docs/design/tiered-storage.md#low-disks).
#pragma once

#include <cstdint>

namespace garam {

// Heartbeats have these values.
enum class DiskLevel : uint8_t { kAmple = 0, kLow = 1, kVeryLow = 2 };

}  // namespace garam
