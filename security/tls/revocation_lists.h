// The content of a RevocationFile as OpenSSL's objects. Only security/tls/ includes this header.
//
// Threads: any. Immutable.
// Errors:  kInvalidConfig. A message continues the name of the file.
#pragma once

#include <memory>
#include <optional>
#include <string_view>

#include "absl/status/statusor.h"
#include "security/tls/openssl.h"
#include "security/tls/revocation_file.h"

namespace garam::tls {

class RevocationLists {
 public:
  // Parses one or more lists in PEM or DER format.
  static absl::StatusOr<std::shared_ptr<const RevocationLists>> Parse(std::string_view bytes);

  // Makes OpenSSL require a signed, current list for each certificate of the chain. This object
  // must outlive the verification.
  void ApplyTo(X509_STORE_CTX* verification) const;
  // Whether a list has the certificate's issuer and serial number. It verifies no signature or
  // date, so use it only to refuse a certificate.
  bool Contains(X509* certificate) const;
  std::optional<RevocationExpiry> NextExpiry() const;

 private:
  static void Free(STACK_OF(X509_CRL) * lists) { sk_X509_CRL_pop_free(lists, X509_CRL_free); }
  absl::Status Add(std::string_view der);

  const Owned<STACK_OF(X509_CRL), Free> lists_{sk_X509_CRL_new_null()};
};

// Whether the verification error means that a list is missing or unusable.
bool IsRevocationListError(int error);

}  // namespace garam::tls
