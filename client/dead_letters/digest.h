// A 64-bit FNV-1a hash of a list of byte strings. Unlike absl::Hash, it is the same in every
// process. It is not cryptographic.
//
// Threads: one.
#pragma once

#include <fmt/format.h>

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>

namespace garam::dead_letters {

class Digest {
 public:
  // Null differs from empty, and ("ab", "") from ("a", "b").
  Digest& Add(std::optional<std::string_view> bytes) {
    Mix(bytes ? bytes->size() + 1 : 0);
    for (const char each : bytes.value_or("")) Mix(static_cast<uint8_t>(each));
    return *this;
  }

  uint64_t value() const { return state_; }
  std::string Hex() const { return fmt::format("{:016x}", state_); }

 private:
  static constexpr uint64_t kOffsetBasis = 0xcbf29ce484222325;
  static constexpr uint64_t kPrime = 0x100000001b3;

  void Mix(uint64_t value) { state_ = (state_ ^ value) * kPrime; }

  uint64_t state_ = kOffsetBasis;
};

}  // namespace garam::dead_letters
