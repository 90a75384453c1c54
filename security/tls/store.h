// Parses the JKS, PKCS12 and PEM formats. Only security/tls/ includes this header.
//
// Threads: any. Pure.
// Errors:  kInvalidConfig. A message continues the name of the store ("is damaged: …"), and never
//          quotes its content.
#pragma once

#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "absl/status/statusor.h"

namespace garam::tls {

struct StorePassword {
  std::string_view key{};  // The configuration key that has, or should have, the password.
  std::optional<std::string> value{};
};

struct StoreAccess {
  StorePassword store{};
  // Without it, the private keys are skipped.
  std::optional<StorePassword> keys{};
  bool verifies_clients = false;  // Skips the authorities that are trusted only for servers.
};

// All in DER.
struct StoreContent {
  std::vector<std::string> keys{};  // Decrypted.
  std::vector<std::string> certificates{};
  // The certificates that count if this is a trust store. As in Java, they include a key's own
  // certificate, but not the rest of its chain.
  std::vector<std::string> trusted{};
  bool is_pem = false;
};

// Recognizes the format by content.
absl::StatusOr<StoreContent> ParseStore(std::string_view bytes, const StoreAccess& access);

// Returns the lists in DER. Any other kind of PEM block is an error.
absl::StatusOr<std::vector<std::string>> ParsePemRevocationLists(std::string_view text);

// The steps of ParseStore, which need its LegacyAlgorithmScope.
inline constexpr std::string_view kJksMagic = "\xFE\xED\xFE\xED";
absl::StatusOr<StoreContent> ParseJks(std::string_view bytes, const StoreAccess& access);
absl::StatusOr<StoreContent> ParsePkcs12(std::string_view bytes, const StoreAccess& access);
absl::StatusOr<StoreContent> ParsePem(std::string_view text, const StoreAccess& access);

absl::Status StorePasswordError(const StorePassword& password);
absl::Status KeyPasswordError(const StorePassword& password);
// Returns the PKCS#8 key in an EncryptedPrivateKeyInfo.
absl::StatusOr<std::string> DecryptPkcs8(std::string_view der, const StorePassword& password);

}  // namespace garam::tls
