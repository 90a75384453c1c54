#include "security/tls/store.h"

#include <openssl/pkcs12.h>

#include "common/text/text_file.h"
#include "security/tls/openssl.h"

namespace garam::tls {

absl::Status StorePasswordError(const StorePassword& password) {
  if (!password.value) return ConfigError("is protected by a password: set {}", password.key);
  return ConfigError("cannot be opened: {} is wrong, or the file is damaged{}", password.key,
                     LegacyAlgorithmScope::Remedy());
}

absl::Status KeyPasswordError(const StorePassword& password) {
  if (!password.value) return ConfigError("has an encrypted key: set ssl.key.password");
  if (password.key != "ssl.key.password") {
    return ConfigError("has a key that {} does not decrypt: set ssl.key.password{}", password.key,
                       LegacyAlgorithmScope::Remedy());
  }
  return ConfigError("has a key that cannot be decrypted: ssl.key.password is wrong{}",
                     LegacyAlgorithmScope::Remedy());
}

absl::StatusOr<std::string> DecryptPkcs8(std::string_view der, const StorePassword& password) {
  const Owned<X509_SIG, X509_SIG_free> encrypted(FromDer(d2i_X509_SIG, der));
  if (encrypted == nullptr) return ConfigError("has a damaged encrypted key");
  const std::string text = password.value.value_or("");
  Owned<PKCS8_PRIV_KEY_INFO, PKCS8_PRIV_KEY_INFO_free> key(
      PKCS8_decrypt(encrypted.get(), text.c_str(), static_cast<int>(text.size())));
  // PKCS12 has two encodings of the empty password.
  if (key == nullptr && text.empty()) key.reset(PKCS8_decrypt(encrypted.get(), nullptr, 0));
  if (key == nullptr) return KeyPasswordError(password);
  return ToDer(i2d_PKCS8_PRIV_KEY_INFO, key.get());
}

absl::StatusOr<StoreContent> ParseStore(std::string_view bytes, const StoreAccess& access) {
  constexpr std::string_view kJceksMagic = "\xCE\xCE\xCE\xCE";
  constexpr char kDerSequence = 0x30;
  if (bytes.empty()) return ConfigError("is empty");
  if (bytes.starts_with(kJceksMagic)) {
    return ConfigError(
        "is in JCEKS format: convert it with keytool -importkeystore -deststoretype PKCS12");
  }
  const LegacyAlgorithmScope scope;
  if (bytes.starts_with(kJksMagic)) return ParseJks(bytes, access);
  if (const absl::StatusOr<std::string> text = DecodeLines(bytes);
      text.ok() && text->find("-----BEGIN ") != std::string::npos) {
    return ParsePem(*text, access);
  }
  if (bytes.starts_with(kDerSequence)) return ParsePkcs12(bytes, access);
  return ConfigError("is not in JKS, PKCS12 or PEM format");
}

}  // namespace garam::tls
