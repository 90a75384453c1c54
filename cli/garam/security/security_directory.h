// The directory of `garam security`: a certificate authority, the brokers' certificate, and the
// settings of the brokers and of the super user (docs/security.md#set-up-in-one-command).
//
// Threads: one. Processes that share a directory take turns.
// Errors:  each has a hint (cli/garam/hints.h). A message never contains a secret.
#pragma once

#include <cstdint>
#include <string>
#include <vector>

#include "absl/status/statusor.h"
#include "security/sasl/mechanism.h"
#include "security/tls/certificate.h"

namespace garam::cli {

inline constexpr char kAuthorityFile[] = "ca.pem";
inline constexpr char kAuthorityKeyFile[] = "ca.key";
inline constexpr char kBrokerKeyStoreFile[] = "broker.pem";
inline constexpr char kTrustStoreFile[] = "truststore.p12";
inline constexpr char kAdminSettingsFile[] = "admin.properties";
inline constexpr char kBrokerSettingsFile[] = "broker.properties";

inline constexpr char kAdminUser[] = "admin";
inline constexpr sasl::Mechanism kAdminMechanism = sasl::Mechanism::kPlain;
// The trust store holds no secret, but Java reads a PKCS12 file only with a password.
inline constexpr char kTrustStorePassword[] = "changeit";
inline constexpr int64_t kAuthorityDays = 3650;

struct SecurityPlan {
  std::string directory{};
  std::string seen_as{};                 // The directory's absolute path for the brokers.
  std::vector<std::string> hosts{};      // The names and addresses of the brokers' certificate.
  std::vector<std::string> listeners{};  // The SASL listeners that have the super user.
  int64_t days = 0;                      // The validity of the brokers' certificate.
};

struct SecurityFiles {
  std::vector<std::string> created{};  // The names of the files that were missing.
  std::string admin_password{};
  tls::Certificate broker{};
};

// Creates the missing files, and never changes an existing one.
absl::StatusOr<SecurityFiles> CompleteSecurityDirectory(const SecurityPlan& plan);

// Replaces the brokers' key and certificate. The new one covers the old one's names and `hosts`.
absl::StatusOr<tls::Certificate> RenewBrokerCertificate(const std::string& directory,
                                                        const std::vector<std::string>& hosts,
                                                        int64_t days);

struct ClientFiles {
  std::string key_store{};  // A PEM file with the key and the certificate.
  std::string settings{};   // A properties file for an SSL listener, which names no other file.
};

// Writes a new key and certificate for `user` to the subdirectory "clients". Fails if the user has
// files there.
absl::StatusOr<ClientFiles> IssueClientCertificate(const std::string& directory,
                                                   const std::string& user, int64_t days);

}  // namespace garam::cli
