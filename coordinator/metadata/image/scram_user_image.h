// A SCRAM user in the cluster metadata, and the rules for its name and credentials.
//
// Threads: any. Pure.
// Errors:  Errc in Status, with Kafka's messages. A message never contains a key or a salt.
#pragma once

#include <cstddef>
#include <cstdint>
#include <map>
#include <string_view>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "security/sasl/mechanism.h"

namespace garam {

// Deleted initial users count too.
inline constexpr size_t kScramUsersMax = 20'000;
inline constexpr size_t kScramNameBytesMax = 256;
inline constexpr size_t kScramSaltBytesMax = 256;

using ScramCredentials = std::map<sasl::Mechanism, sasl::ScramCredential>;

struct ScramUserImage {
  ScramCredentials credentials{};  // Empty only with `was_initial`: the user has been deleted.
  // A broker's configuration has listed the user. No configuration changes the user again.
  bool was_initial = false;
  friend bool operator==(const ScramUserImage&, const ScramUserImage&) = default;
};

// kUnacceptableCredential.
absl::Status CheckScramName(std::string_view user);
// Takes Kafka's number of a mechanism. kUnsupportedSaslMechanism.
absl::StatusOr<sasl::Mechanism> ScramMechanismOf(int32_t number);
// kUnacceptableCredential.
absl::Status CheckScramParameters(std::string_view salt, int32_t iterations);
// All three checks, and the sizes of the keys.
absl::Status CheckScramUser(std::string_view user, const ScramCredentials& credentials);

}  // namespace garam
