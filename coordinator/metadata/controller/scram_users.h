// Plans the changes of SCRAM users that brokers request.
//
// Threads: any. Pure.
// Errors:  Errc in Status, with Kafka's messages. A message never contains a key or a salt.
#pragma once

#include <string>
#include <vector>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "coordinator/metadata/image/scram_user_image.h"

namespace garam {

class MetadataImage;

// All of it takes effect, or none of it.
struct ScramChange {
  std::string user{};
  std::vector<sasl::Mechanism> deletions{};
  ScramCredentials upsertions{};
  friend bool operator==(const ScramChange&, const ScramChange&) = default;
};

// The command for a client's change, or an empty one if nothing changes. kResourceNotFound for the
// deletion of a missing credential, kPolicyViolation at kScramUsersMax, kUnsupportedVersion, and
// the errors of CheckScramUser.
absl::StatusOr<std::string> PlanScramChange(const MetadataImage& image, const ScramChange& change);

// The same for an initial user. An existing user keeps its credentials, and a deleted initial user
// stays deleted.
absl::StatusOr<std::string> PlanInitialUser(const MetadataImage& image, const ScramChange& change);

// One change for each of the `users` that no broker has offered to this cluster yet.
std::vector<ScramChange> NewInitialUsers(const MetadataImage& image,
                                         const std::vector<sasl::ScramUser>& users);

}  // namespace garam
