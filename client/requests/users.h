// Describes, sets and deletes the SCRAM credentials of users. The client salts each password, so a
// broker never receives one.
//
// Threads and errors are those of Client.
#pragma once

#include <cstdint>
#include <map>
#include <string>
#include <vector>

#include "absl/status/statusor.h"
#include "client/core/client.h"
#include "security/sasl/mechanism.h"

namespace garam::client {

struct User {
  std::string name{};
  std::map<sasl::Mechanism, int32_t> iterations{};  // Has an entry for each credential.
  friend bool operator==(const User&, const User&) = default;
};

// All users that have a SCRAM credential, sorted by name.
absl::StatusOr<std::vector<User>> DescribeUsers(Client& client);
// kResourceNotFound if the user has no SCRAM credential.
absl::StatusOr<User> DescribeUser(Client& client, const std::string& name);

struct Password {
  sasl::Mechanism mechanism = sasl::Mechanism::kScramSha256;
  std::string text{};
  int32_t iterations = sasl::kScramIterationsMin;
};

// Creates or replaces one credential for each of `passwords`. Brokers accept only one change for a
// user in a request, so after an error the earlier passwords are set.
absl::Status SetPasswords(Client& client, const std::string& name,
                          const std::vector<Password>& passwords);

// Deletes one credential for each of `mechanisms`. kResourceNotFound if the user lacks one.
absl::Status DeletePasswords(Client& client, const std::string& name,
                             const std::vector<sasl::Mechanism>& mechanisms);

}  // namespace garam::client
