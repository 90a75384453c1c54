// KeyMaterial as OpenSSL's objects. Only common/tls/ includes this header.
//
// Threads: any. Pure.
// Errors:  kInvalidConfig.
#pragma once

#include <vector>

#include "absl/status/statusor.h"
#include "common/tls/key_material.h"
#include "common/tls/openssl.h"

namespace garam::tls {

struct Credentials {
  KeyPtr key{};                  // Null without a key store.
  std::vector<X509Ptr> chain{};  // The key's own certificate is first.
  std::vector<X509Ptr> trusted{};
};

absl::StatusOr<Credentials> ParseCredentials(const Settings& settings, const StoreFiles& files);
KeyMaterial ToKeyMaterial(const Credentials& credentials);

// The setting from which the certificate comes, with its path, to begin a message.
std::string KeyStoreName(const Settings& settings);

}  // namespace garam::tls
