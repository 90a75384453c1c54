#include "common/types/group_partition.h"

#include "common/text/utf16.h"

namespace garam {

int32_t GroupPartition(std::string_view group, int32_t partitions) {
  uint32_t hash = 0;
  ForEachUtf16Unit(group, [&hash](uint32_t unit) { hash = 31 * hash + unit; });
  return static_cast<int32_t>((hash & 0x7fffffffU) % static_cast<uint32_t>(partitions));
}

}  // namespace garam
