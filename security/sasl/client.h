// The client's side of SASL, for the command-line tools.
//
// Threads: one for each exchange. Any number of threads may share the settings.
// Errors:  kInvalidConfig for settings; kUnauthenticated if the server cannot be trusted or the
//          identity provider refuses; kUnavailable if the identity provider cannot be reached.
#pragma once

#include <cstdint>
#include <memory>
#include <optional>
#include <string>
#include <string_view>

#include "absl/status/statusor.h"
#include "common/text/property_lookup.h"
#include "security/sasl/jaas.h"
#include "security/sasl/mechanism.h"

namespace garam::sasl {

struct BearerToken {
  std::string value{};
  std::string principal{};
  int64_t expires_at_ms = 0;
  TextMap extensions{};  // The SASL extensions to send with the token.
};

// Obtains the tokens of OAUTHBEARER. Threads: any.
class TokenSource {
 public:
  virtual ~TokenSource() = default;
  virtual absl::StatusOr<BearerToken> Obtain(int64_t now_ms) = 0;
};

struct ClientSettings {
  Mechanism mechanism = Mechanism::kPlain;
  std::string username{};  // For PLAIN and SCRAM.
  std::string password{};
  std::shared_ptr<TokenSource> tokens{};  // For OAUTHBEARER.
};

// Reads sasl.mechanism and sasl.jaas.config, or else librdkafka's sasl.username and sasl.password,
// or else the section KafkaClient of the JAAS file that `java_options` (KAFKA_OPTS) names.
absl::StatusOr<ClientSettings> ClientSettingsOf(PropertyLookup lookup,
                                                std::string_view java_options);

// For OAUTHBEARER: requests a token from the token endpoint, reads it from a file, or makes an
// unsigned one, as the settings say. May block. Copies of `settings` reuse a token from the
// endpoint for half of its lifetime.
absl::StatusOr<BearerToken> ObtainToken(const ClientSettings& settings, int64_t now_ms);

class ClientExchange {
 public:
  virtual ~ClientExchange() = default;
  // Takes the server's token, which is empty at first, and returns the next token to send. Returns
  // nothing when the exchange has succeeded.
  virtual absl::StatusOr<std::optional<std::string>> Next(std::string_view server_token) = 0;
};

// Calls ObtainToken for OAUTHBEARER.
absl::StatusOr<std::unique_ptr<ClientExchange>> BeginLogin(const ClientSettings& settings,
                                                           int64_t now_ms);

}  // namespace garam::sasl
