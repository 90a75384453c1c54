// Kafka's ssl.* settings, for a listener or a client.
//
// Threads: any. Pure.
// Errors:  kInvalidConfig, with the key. A message never contains a password or a key.
#pragma once

#include <optional>
#include <string>
#include <vector>

#include "absl/status/statusor.h"
#include "common/text/property_lookup.h"

namespace garam::tls {

inline constexpr char kCrlLocationKey[] = "garam.ssl.crl.location";

enum class ClientAuth { kNone, kRequested, kRequired };

struct Settings {
  // A JKS, PKCS12 or PEM file. The format is recognized by content.
  std::string keystore_location{};
  std::optional<std::string> keystore_password{};
  std::optional<std::string> key_password{};
  // PEM text, instead of a file.
  std::string keystore_key{};
  std::string keystore_chain{};
  // A PEM file with the key, if `keystore_location` has only the certificates.
  std::string key_location{};

  // With neither a file nor PEM text, the system's certificate authorities are trusted.
  std::string truststore_location{};
  std::optional<std::string> truststore_password{};
  std::string truststore_certificates{};
  std::string crl_location{};  // A file with revocation lists. Empty: revocation is not checked.

  std::vector<std::string> enabled_protocols{};  // Empty: TLSv1.2 and TLSv1.3.
  std::vector<std::string> cipher_suites{};      // IANA names. Empty: OpenSSL's defaults.
  ClientAuth client_auth = ClientAuth::kNone;
  bool verify_host_name = true;  // ssl.endpoint.identification.algorithm is not empty.
  bool allow_dn_changes = false;
  bool allow_san_changes = false;

  friend bool operator==(const Settings&, const Settings&) = default;
};

// An empty value counts as unset, except for the passwords and the endpoint identification.
absl::StatusOr<Settings> SettingsOf(PropertyLookup lookup);

// Fails if the settings give the key, its certificate or the trust store in two ways, or in part.
absl::Status CheckStoreSettings(const Settings& settings);

}  // namespace garam::tls
