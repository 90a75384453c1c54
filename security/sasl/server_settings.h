// Kafka's sasl.* settings of a listener, with its JAAS configuration.
//
// Threads: any. Pure.
// Errors:  kInvalidConfig, with the key. A message never contains a password.
#pragma once

#include <cstdint>
#include <string>
#include <string_view>
#include <vector>

#include "absl/status/statusor.h"
#include "common/text/property_lookup.h"
#include "security/sasl/jaas.h"
#include "security/sasl/listener_jaas.h"
#include "security/sasl/mechanism.h"

namespace garam::sasl {

inline constexpr char kPlainScramUsersKey[] = "garam.sasl.plain.scram.users.enable";

// The sasl.oauthbearer.* keys.
struct OAuthServerSettings {
  std::string jwks_url{};  // Empty if tokens are unsigned.
  // Whether sasl.server.callback.handler.class names Kafka's validator of unsigned tokens.
  bool unsecured_validator_named = false;

  // The rest applies to signed tokens.
  std::string issuer{};                  // Empty: any.
  std::vector<std::string> audiences{};  // Empty: any.
  std::string subject_claim = "sub";
  int64_t clock_skew_ms = 30'000;
  int64_t refresh_ms = 3'600'000;
  int64_t retry_backoff_ms = 100;
  int64_t retry_backoff_max_ms = 10'000;
  friend bool operator==(const OAuthServerSettings&, const OAuthServerSettings&) = default;
};

struct ServerSettings {
  std::string listener{};
  std::vector<Mechanism> mechanisms{};
  ListenerJaas jaas{};  // ReadBrokerLogin takes it.
  // Passwords by user name, in addition to those of JAAS, which take precedence. The caller adds
  // them, for example from KAFKA_CLIENT_USERS.
  TextMap plain_users{};
  bool plain_accepts_scram_users = true;  // kPlainScramUsersKey
  OAuthServerSettings oauth{};
  // Lines for the log. Authenticator::Open reports them with its own.
  std::vector<std::string> warnings{};
  friend bool operator==(const ServerSettings&, const ServerSettings&) = default;
};

// `lookup` reads the broker's keys by their full names; this function tries the prefixes of the
// listener and the mechanism. An empty value counts as unset. `java_options` is the value of
// KAFKA_OPTS. The JAAS file is read later.
absl::StatusOr<ServerSettings> ServerSettingsOf(std::string_view listener, PropertyLookup lookup,
                                                std::string_view java_options);

}  // namespace garam::sasl
