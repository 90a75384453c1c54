#include "common/crc32c.h"

#include <isa-l/crc.h>

#include <algorithm>

namespace garam {
namespace {

// Multiplies modulo Castagnoli's polynomial. The highest bit is the constant term.
uint32_t MultiplyPolynomials(uint32_t left, uint32_t right) {
  constexpr uint32_t kPolynomial = 0x82f63b78;
  uint32_t product = 0;
  for (; left != 0; left <<= 1) {
    if ((left >> 31) != 0) product ^= right;
    right = (right >> 1) ^ ((right & 1) != 0 ? kPolynomial : 0);
  }
  return product;
}

}  // namespace

uint32_t Crc32c(std::string_view data, uint32_t seed) {
  // The library takes an int length and a non-const pointer, neither inverts: both are its API.
  constexpr size_t kChunkMax = size_t{1} << 30;
  uint32_t crc = ~seed;
  while (!data.empty()) {
    size_t count = std::min(data.size(), kChunkMax);
    auto* bytes = reinterpret_cast<unsigned char*>(const_cast<char*>(data.data()));
    crc = crc32_iscsi(bytes, static_cast<int>(count), crc);
    data.remove_prefix(count);
  }
  return ~crc;
}

// Each following byte multiplies the first checksum by x^8.
uint32_t JoinCrc32c(uint32_t first, uint32_t second, uint64_t second_bytes) {
  for (uint32_t factor = 1U << (31 - 8); second_bytes != 0; second_bytes >>= 1) {
    if ((second_bytes & 1) != 0) first = MultiplyPolynomials(first, factor);
    factor = MultiplyPolynomials(factor, factor);
  }
  return first ^ second;
}

}  // namespace garam
