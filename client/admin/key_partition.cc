#include "client/admin/key_partition.h"

#include <zlib.h>

#include "common/check.h"

namespace garam::admin {
namespace {

// Reads at most four bytes.
uint32_t LittleEndianWord(std::string_view bytes) {
  uint32_t word = 0;
  for (size_t i = 0; i < bytes.size(); ++i) {
    word |= uint32_t{static_cast<uint8_t>(bytes[i])} << (8 * i);
  }
  return word;
}

// The 32-bit MurmurHash2, with Kafka's seed.
uint32_t Murmur2(std::string_view bytes) {
  constexpr uint32_t kSeed = 0x9747b28c;
  constexpr uint32_t kMultiplier = 0x5bd1e995;
  uint32_t hash = kSeed ^ static_cast<uint32_t>(bytes.size());
  for (; bytes.size() >= 4; bytes.remove_prefix(4)) {
    const uint32_t word = LittleEndianWord(bytes.substr(0, 4)) * kMultiplier;
    hash = (hash * kMultiplier) ^ ((word ^ (word >> 24)) * kMultiplier);
  }
  if (!bytes.empty()) hash = (hash ^ LittleEndianWord(bytes)) * kMultiplier;
  hash = (hash ^ (hash >> 13)) * kMultiplier;
  return hash ^ (hash >> 15);
}

}  // namespace

int32_t JavaPartitionOfKey(std::string_view key, int32_t count) {
  GARAM_CHECK(count > 0);
  return static_cast<int32_t>(Murmur2(key) & 0x7fffffff) % count;
}

int32_t LibrdkafkaPartitionOfKey(std::string_view key, int32_t count) {
  GARAM_CHECK(count > 0);
  const uLong hash = crc32_z(0, reinterpret_cast<const Bytef*>(key.data()), key.size());
  return static_cast<int32_t>(hash % static_cast<uLong>(count));
}

}  // namespace garam::admin
