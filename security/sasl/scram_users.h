// SCRAM users from passwords, and the file in which `kafka-storage format` passes the first users
// of a cluster to the broker.
//
// Threads: any. Hashing a password takes milliseconds, so do not do it on an event loop.
// Errors:  kInvalidConfig. A message never contains a password.
#pragma once

#include <cstdint>
#include <string>
#include <string_view>
#include <vector>

#include "absl/status/statusor.h"
#include "security/sasl/mechanism.h"

namespace garam::sasl {

// The name of the file in the data directory. Only its owner should be able to read it.
inline constexpr char kScramUsersFileName[] = "bootstrap.scram";

// Hashes `password` with a new salt. `mechanism` must be a SCRAM mechanism.
ScramUser MakeScramUser(std::string name, Mechanism mechanism, std::string_view password,
                        int32_t iterations = kScramIterationsMin);

// Parses the argument of --add-scram: SCRAM-SHA-256=[name=alice,password=secret]. The other keys
// are iterations, salt and saltedpassword. A value in double quotes may contain commas.
absl::StatusOr<ScramUser> ParseAddScram(std::string_view argument);

// The contents of the file. DecodeScramUsers rejects a truncated file and an unknown version.
std::string EncodeScramUsers(const std::vector<ScramUser>& users);
absl::StatusOr<std::vector<ScramUser>> DecodeScramUsers(std::string_view text);

}  // namespace garam::sasl
