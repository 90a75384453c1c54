// Java's own key store format. Numbers are big-endian:
//
//   store        magic, version (4), count (4), entries, SHA-1 of the password and all before
//   entry        tag (4), alias, time (8), then a key with a count (4) and its chain, or a
//   certificate certificate  type (only in version 2), length (4), DER
#include <openssl/sha.h>

#include <initializer_list>

#include "common/byte_codec.h"
#include "common/text/utf16.h"
#include "security/tls/openssl.h"
#include "security/tls/store.h"

namespace garam::tls {
namespace {

constexpr uint32_t kJksKeyEntry = 1;
constexpr uint32_t kJksCertificateEntry = 2;
constexpr size_t kJksDigestBytes = SHA_DIGEST_LENGTH;

absl::Status DamagedJks() { return ConfigError("is a damaged or incomplete JKS file"); }

std::string Utf16BigEndian(std::string_view text) {
  std::string bytes;
  ByteWriter writer(bytes);
  ForEachUtf16Unit(text, [&](uint32_t unit) { writer.Put(static_cast<uint16_t>(unit)); });
  return bytes;
}

std::string Sha1Of(std::initializer_list<std::string_view> parts) {
  std::string input;
  for (const std::string_view part : parts) input += part;
  std::string digest(kJksDigestBytes, '\0');
  SHA1(BytesOf(input), input.size(), reinterpret_cast<unsigned char*>(digest.data()));
  return digest;
}

bool DigestsAreEqual(std::string_view a, std::string_view b) {
  return CRYPTO_memcmp(a.data(), b.data(), kJksDigestBytes) == 0;
}

// The data of the EncryptedPrivateKeyInfo is a salt, the masked key, and a digest of the key.
absl::StatusOr<std::string> RecoverJksKey(std::string_view der, const StorePassword& password) {
  const Owned<X509_SIG, X509_SIG_free> encrypted(FromDer(d2i_X509_SIG, der));
  if (encrypted == nullptr) return DamagedJks();
  const ASN1_OCTET_STRING* octets = nullptr;
  X509_SIG_get0(encrypted.get(), nullptr, &octets);
  const std::string_view data = ViewOf(octets);
  if (data.size() < 2 * kJksDigestBytes) return DamagedJks();

  const std::string secret = Utf16BigEndian(password.value.value_or(""));
  std::string mask(data.substr(0, kJksDigestBytes));
  std::string key(data.substr(kJksDigestBytes, data.size() - 2 * kJksDigestBytes));
  for (size_t at = 0; at < key.size(); ++at) {
    if (at % kJksDigestBytes == 0) mask = Sha1Of({secret, mask});
    key[at] = static_cast<char>(key[at] ^ mask[at % kJksDigestBytes]);
  }
  if (!DigestsAreEqual(Sha1Of({secret, key}), data.substr(data.size() - kJksDigestBytes))) {
    return KeyPasswordError(password);
  }
  return key;
}

// Returns the encrypted key of the entry, or nothing for a trusted certificate.
absl::StatusOr<std::optional<std::string_view>> ReadJksEntry(ByteReader& reader, uint32_t version,
                                                             StoreContent& content) {
  const auto tag = reader.Get<uint32_t>();
  if (tag != kJksKeyEntry && tag != kJksCertificateEntry) return DamagedJks();
  reader.GetText();
  reader.Get<int64_t>();
  std::optional<std::string_view> key;
  if (tag == kJksKeyEntry) key = reader.GetBytes(reader.Get<uint32_t>());
  const uint32_t count = key ? reader.Get<uint32_t>() : 1;
  for (uint32_t i = 0; i < count; ++i) {
    if (version == 2) reader.GetText();
    const std::string_view der = reader.GetBytes(reader.Get<uint32_t>());
    if (der.empty()) return DamagedJks();
    content.certificates.emplace_back(der);
    if (i == 0) content.trusted.emplace_back(der);
  }
  return key;
}

}  // namespace

absl::StatusOr<StoreContent> ParseJks(std::string_view bytes, const StoreAccess& access) {
  ByteReader reader(bytes.substr(kJksMagic.size()));
  const auto version = reader.Get<uint32_t>();
  if (version != 1 && version != 2) return DamagedJks();
  StoreContent content;
  std::vector<std::string_view> encrypted_keys;
  for (auto left = reader.Get<uint32_t>(); left > 0; --left) {
    ASSIGN_OR_RETURN(const auto key, ReadJksEntry(reader, version, content));
    if (key && access.keys) encrypted_keys.push_back(*key);
  }
  const std::string_view covered = bytes.substr(0, bytes.size() - reader.left());
  const std::string_view digest = reader.GetBytes(kJksDigestBytes);
  if (!reader.ok()) return DamagedJks();

  // The store's password only protects its integrity, and Java makes it optional too.
  if (access.store.value) {
    const std::string secret = Utf16BigEndian(*access.store.value);
    if (!DigestsAreEqual(Sha1Of({secret, "Mighty Aphrodite", covered}), digest)) {
      return StorePasswordError(access.store);
    }
  }
  for (const std::string_view encrypted : encrypted_keys) {
    ASSIGN_OR_RETURN(content.keys.emplace_back(), RecoverJksKey(encrypted, *access.keys));
  }
  return content;
}

}  // namespace garam::tls
