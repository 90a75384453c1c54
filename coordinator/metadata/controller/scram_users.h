// The SCRAM users in the cluster metadata, and the changes that brokers request.
//
// Threads: any. Pure.
// Errors:  Errc in Status, with Kafka's messages. A message never contains a key or a salt.
#pragma once

#include <cstddef>
#include <cstdint>
#include <map>
#include <string>
#include <string_view>
#include <vector>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "security/sasl/mechanism.h"

namespace garam {

class MetadataImage;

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

// All of it takes effect, or none of it.
struct ScramChange {
  std::string user{};
  std::vector<sasl::Mechanism> deletions{};
  ScramCredentials upsertions{};
  friend bool operator==(const ScramChange&, const ScramChange&) = default;
};

// kUnacceptableCredential.
absl::Status CheckScramName(std::string_view user);
// Takes Kafka's number of a mechanism. kUnsupportedSaslMechanism.
absl::StatusOr<sasl::Mechanism> ScramMechanismOf(int32_t number);
// kUnacceptableCredential.
absl::Status CheckScramParameters(std::string_view salt, int32_t iterations);
// All three checks, and the sizes of the keys.
absl::Status CheckScramUser(std::string_view user, const ScramCredentials& credentials);

// The command for a client's change, or an empty one if nothing changes. kResourceNotFound for the
// deletion of a missing credential, kPolicyViolation at kScramUsersMax, kUnsupportedVersion, and
// the errors above.
absl::StatusOr<std::string> PlanScramChange(const MetadataImage& image, const ScramChange& change);

// The same for an initial user. An existing user keeps its credentials, and a deleted initial user
// stays deleted.
absl::StatusOr<std::string> PlanInitialUser(const MetadataImage& image, const ScramChange& change);

// One change for each of the `users` that no broker has offered to this cluster yet.
std::vector<ScramChange> NewInitialUsers(const MetadataImage& image,
                                         const std::vector<sasl::ScramUser>& users);

}  // namespace garam
