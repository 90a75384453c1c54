// The broker's side of each mechanism. Authenticator supplies the users and keys.
//
// Threads: an exchange is used by one thread at a time.
#pragma once

#include <functional>
#include <memory>
#include <string>
#include <string_view>

#include "absl/status/status.h"
#include "security/sasl/jaas.h"
#include "security/sasl/server.h"

namespace garam::sasl {

struct ClaimRules;
struct Jwt;

// `users` has passwords by name. Any other user is checked against its SCRAM credentials, unless
// `find_scram` is null.
std::unique_ptr<ServerExchange> BeginPlainServer(std::shared_ptr<const TextMap> users,
                                                 FindScramCredential find_scram);

// `nonce` is the server's part: random, printable, and without a comma.
std::unique_ptr<ServerExchange> BeginScramServer(Mechanism mechanism,
                                                 FindScramCredential find_scram, std::string nonce);

using CheckSignature = std::function<absl::Status(const Jwt& token)>;
std::unique_ptr<ServerExchange> BeginBearerServer(std::shared_ptr<const ClaimRules> rules,
                                                  CheckSignature check_signature);

// Kafka's error messages.
inline constexpr char kOtherAuthorizationId[] =
    "Authentication failed: Client requested an authorization id that is different from username";
inline std::string InvalidCredentialsText(Mechanism mechanism) {
  return "Authentication failed during authentication due to invalid credentials with SASL "
         "mechanism " +
         std::string(NameOf(mechanism));
}

}  // namespace garam::sasl
