// KeyMaterial as OpenSSL's objects. Only security/tls/ includes this header.
//
// Threads: any. Pure.
// Errors:  kInvalidConfig.
#pragma once

#include <vector>

#include "absl/status/statusor.h"
#include "security/tls/key_material.h"
#include "security/tls/openssl.h"

namespace garam::tls {

struct Credentials {
  KeyPtr key{};                  // Null unless there is a key store with a key.
  std::vector<X509Ptr> chain{};  // The key's own certificate is first.
  std::vector<X509Ptr> trusted{};
};

absl::StatusOr<Credentials> ParseCredentials(const Settings& settings, const StoreFiles& files);
KeyMaterial ToKeyMaterial(const Credentials& credentials);

// The setting from which the certificate comes, with its path, to begin a message.
std::string KeyStoreName(const Settings& settings);
absl::Status MissingKeyError(const std::string& store_name);

}  // namespace garam::tls
