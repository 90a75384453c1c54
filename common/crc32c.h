// CRC-32C (Castagnoli), as Kafka's record batches and our frames carry it.
#pragma once

#include <cstdint>
#include <string_view>

namespace garam {

// The checksum of `data`, or of what gave `seed` followed by `data`. Any thread.
uint32_t Crc32c(std::string_view data, uint32_t seed = 0);

// The checksum of two pieces in a row, from their own checksums. Any thread.
uint32_t JoinCrc32c(uint32_t first, uint32_t second, uint64_t second_bytes);

}  // namespace garam
