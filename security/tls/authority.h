// A certificate authority for labs and tests. All keys are EC P-256.
//
//   ASSIGN_OR_RETURN(const Authority ca, Authority::Create({.common_name = "Lab CA"}));
//   ASSIGN_OR_RETURN(const KeyMaterial broker,
//                    ca.Issue({.common_name = "broker", .names = {"localhost", "127.0.0.1"}}));
//   auto source = ContextSource::Open(Role::kServer, InlineSettings(broker));
//
// Threads: any. Reads the wall clock, and no file.
// Errors:  kInvalidConfig.
#pragma once

#include <chrono>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "absl/status/statusor.h"
#include "security/tls/key_material.h"
#include "security/tls/settings.h"

namespace garam::tls {

struct CertificateRequest {
  std::string common_name{};  // At most 64 characters.
  // The rest of the subject: {{"OU", "Lab"}, {"O", "Garam"}} gives "CN=…,OU=Lab,O=Garam".
  std::vector<std::pair<std::string, std::string>> attributes{};
  std::vector<std::string> names{};  // DNS names and IP addresses.
  // The validity, relative to now. It begins early, because clocks differ.
  std::chrono::seconds valid_from = -std::chrono::hours(1);
  std::chrono::seconds valid_until = std::chrono::hours(24 * 365);
};

// Copyable.
class Authority {
 public:
  // Makes a root authority with a new key.
  static absl::StatusOr<Authority> Create(const CertificateRequest& request);
  // Restores a root authority from its key_pem() and certificate_pem().
  static absl::StatusOr<Authority> FromPem(std::string_view key_pem,
                                           std::string_view certificate_pem);

  // Returns a new key, its certificate followed by those of the intermediate authorities, and the
  // root's certificate as `trusted_pem`. Both servers and clients can use the certificate.
  absl::StatusOr<KeyMaterial> Issue(const CertificateRequest& request) const;
  absl::StatusOr<Authority> CreateIntermediate(const CertificateRequest& request) const;

  const std::string& key_pem() const { return own_.key_pem; }  // Not encrypted.
  // The authority's own certificate is first.
  const std::string& certificate_pem() const { return own_.chain_pem; }

 private:
  explicit Authority(KeyMaterial own) : own_(std::move(own)) {}

  KeyMaterial own_;
};

// The bytes of PKCS12 files for Java (8u301 and later). Java needs a password in ASCII.
absl::StatusOr<std::string> ToPkcs12KeyStore(const KeyMaterial& material,
                                             const std::string& password);
absl::StatusOr<std::string> ToPkcs12TrustStore(std::string_view certificates_pem,
                                               const std::string& password);

// Settings that contain `material` as PEM text, and name no file.
inline Settings InlineSettings(const KeyMaterial& material) {
  return {.keystore_key = material.key_pem,
          .keystore_chain = material.chain_pem,
          .truststore_certificates = material.trusted_pem};
}

}  // namespace garam::tls
