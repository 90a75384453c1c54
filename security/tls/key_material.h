// Reads key stores and trust stores of any format into PEM text.
//
// Threads: any. Reads files.
// Errors:  kInvalidConfig, with the file or the key, and the remedy.
#pragma once

#include <string>
#include <string_view>

#include "absl/status/statusor.h"
#include "security/tls/settings.h"

namespace garam::tls {

struct KeyMaterial {
  std::string key_pem{};      // Not encrypted. Empty without a key store.
  std::string chain_pem{};    // The key's own certificate is first.
  std::string trusted_pem{};  // Empty without a trust store.
  friend bool operator==(const KeyMaterial&, const KeyMaterial&) = default;
};

// Checks that the key matches its certificate. ContextSource also checks the certificate's dates.
absl::StatusOr<KeyMaterial> LoadKeyMaterial(const Settings& settings);

// The two steps of LoadKeyMaterial. Only the second one is expensive.

// The bytes of the files that the settings name.
struct StoreFiles {
  std::string keystore{};
  std::string key{};
  std::string truststore{};
  friend bool operator==(const StoreFiles&, const StoreFiles&) = default;
};

// Reads only regular files of a bounded size, so a path to a pipe or a device cannot block it.
absl::StatusOr<std::string> ReadStoreFile(std::string_view key, const std::string& path);
absl::StatusOr<StoreFiles> ReadStoreFiles(const Settings& settings);
absl::StatusOr<KeyMaterial> ParseKeyMaterial(const Settings& settings, const StoreFiles& files);

}  // namespace garam::tls
