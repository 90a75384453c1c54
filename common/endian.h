// Big-endian loads and stores at any address: the byte order of Kafka's formats and of ours.
#pragma once

#include <bit>
#include <concepts>
#include <cstdint>
#include <cstring>

namespace garam {

template <std::integral T>
constexpr T SwapBigEndian(T value) {
  return std::endian::native == std::endian::big ? value : std::byteswap(value);
}

template <std::integral T>
T LoadBigEndian(const char* at) {
  T value;
  std::memcpy(&value, at, sizeof(value));
  return SwapBigEndian(value);
}

template <std::integral T>
void StoreBigEndian(char* at, T value) {
  value = SwapBigEndian(value);
  std::memcpy(at, &value, sizeof(value));
}

}  // namespace garam
