// The SASL mechanisms that Garam supports, and the stored form of a SCRAM password.
//
// Threads: any. Pure.
#pragma once

#include <array>
#include <cstddef>
#include <cstdint>
#include <optional>
#include <string>
#include <string_view>

namespace garam::sasl {

// The numbers of the SCRAM mechanisms are those of Kafka's protocol.
enum class Mechanism { kPlain = 0, kScramSha256 = 1, kScramSha512 = 2, kOAuthBearer = 3 };

inline constexpr std::array<Mechanism, 4> kMechanisms = {
    Mechanism::kPlain, Mechanism::kScramSha256, Mechanism::kScramSha512, Mechanism::kOAuthBearer};
inline constexpr std::array<std::string_view, 4> kMechanismNames = {"PLAIN", "SCRAM-SHA-256",
                                                                    "SCRAM-SHA-512", "OAUTHBEARER"};

constexpr std::string_view NameOf(Mechanism mechanism) {
  return kMechanismNames[static_cast<size_t>(mechanism)];
}

constexpr std::optional<Mechanism> MechanismNamed(std::string_view name) {
  for (size_t i = 0; i < kMechanismNames.size(); ++i) {
    if (kMechanismNames[i] == name) return static_cast<Mechanism>(i);
  }
  return std::nullopt;
}

constexpr bool IsScram(Mechanism mechanism) {
  return mechanism == Mechanism::kScramSha256 || mechanism == Mechanism::kScramSha512;
}

inline constexpr int32_t kScramIterationsMin = 4096;
inline constexpr int32_t kScramIterationsMax = 16384;

// The password cannot be derived from these values (RFC 5802).
struct ScramCredential {
  std::string salt{};
  std::string stored_key{};
  std::string server_key{};
  int32_t iterations = 0;
  friend bool operator==(const ScramCredential&, const ScramCredential&) = default;
};

struct ScramUser {
  std::string name{};
  Mechanism mechanism = Mechanism::kScramSha256;
  ScramCredential credential{};
  friend bool operator==(const ScramUser&, const ScramUser&) = default;
};

}  // namespace garam::sasl
