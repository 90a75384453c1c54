// Checks an Authorization header with a listener's SASL mechanisms, so that HTTP has the same users
// as Kafka's protocol.
//
// Threads: any. CheckCredentials hashes passwords, so do not call it on an event loop.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>

#include "security/sasl/mechanism.h"
#include "security/sasl/server.h"

namespace garam {

struct HttpCredentials {
  bool bearer = false;
  std::string user{};    // Empty for a bearer token.
  std::string secret{};  // The password or the token.
};

// Reads the schemes Basic (RFC 7617) and Bearer (RFC 6750). Returns nothing for any other text.
std::optional<HttpCredentials> ParseAuthorization(std::string_view header);

struct HttpLogin {
  sasl::Mechanism mechanism = sasl::Mechanism::kPlain;
  sasl::Step result{};  // A success or a failure, never a challenge.
};

// A token goes to OAUTHBEARER. A password goes to PLAIN, or to SCRAM if PLAIN is not enabled.
HttpLogin CheckCredentials(const sasl::Authenticator& authenticator,
                           const HttpCredentials& credentials, int64_t now_ms);

// The WWW-Authenticate header for the authenticator's mechanisms.
std::string ChallengeOf(const sasl::Authenticator& authenticator);

}  // namespace garam
