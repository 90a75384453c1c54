#include "security/sasl/scram_keys.h"

#include <openssl/crypto.h>
#include <openssl/evp.h>
#include <openssl/hmac.h>
#include <openssl/rand.h>

#include <utility>

#include "common/check.h"

namespace garam::sasl {
namespace {

constexpr size_t kSaltSize = 25;

const EVP_MD* DigestOf(Mechanism mechanism) {
  GARAM_CHECK(IsScram(mechanism), "{}", NameOf(mechanism));
  return mechanism == Mechanism::kScramSha256 ? EVP_sha256() : EVP_sha512();
}

// OpenSSL gives a null pointer another meaning than an empty input.
const unsigned char* InputOf(std::string_view text) {
  return reinterpret_cast<const unsigned char*>(text.empty() ? "" : text.data());
}

unsigned char* OutputOf(std::string& text) { return reinterpret_cast<unsigned char*>(text.data()); }

}  // namespace

std::string SecureRandomBytes(size_t count) {
  std::string bytes(count, '\0');
  const int result = RAND_bytes(OutputOf(bytes), static_cast<int>(count));
  GARAM_CHECK(result == 1, "OpenSSL has no random source");
  return bytes;
}

bool SecretsEqual(std::string_view left, std::string_view right) {
  // Hashes have equal lengths, so a wrong length does not end the comparison early.
  const std::string left_hash = ScramHash(Mechanism::kScramSha256, left);
  const std::string right_hash = ScramHash(Mechanism::kScramSha256, right);
  return CRYPTO_memcmp(left_hash.data(), right_hash.data(), left_hash.size()) == 0;
}

std::string HmacSha256(std::string_view key, std::string_view message) {
  return ScramHmac(Mechanism::kScramSha256, key, message);
}

std::string NewScramSalt() { return ScramSaltOf(SecureRandomBytes(kSaltSize)); }

std::string ScramSaltOf(std::string_view bytes) {
  constexpr std::string_view kAlphabet = "0123456789abcdefghijklmnopqrstuvwxyz";
  GARAM_CHECK(bytes.size() >= kSaltSize);
  std::string salt(bytes.substr(0, kSaltSize));
  for (char& c : salt) c = kAlphabet[static_cast<unsigned char>(c) % kAlphabet.size()];
  return salt;
}

std::string ScramHash(Mechanism mechanism, std::string_view message) {
  std::string hash(ScramKeySize(mechanism), '\0');
  const int result = EVP_Digest(InputOf(message), message.size(), OutputOf(hash), nullptr,
                                DigestOf(mechanism), nullptr);
  GARAM_CHECK(result == 1);
  return hash;
}

std::string ScramHmac(Mechanism mechanism, std::string_view key, std::string_view message) {
  std::string code(ScramKeySize(mechanism), '\0');
  const unsigned char* result =
      HMAC(DigestOf(mechanism), InputOf(key), static_cast<int>(key.size()), InputOf(message),
           message.size(), OutputOf(code), nullptr);
  GARAM_CHECK(result != nullptr);
  return code;
}

size_t ScramKeySize(Mechanism mechanism) {
  return static_cast<size_t>(EVP_MD_get_size(DigestOf(mechanism)));
}

std::string SaltPassword(Mechanism mechanism, std::string_view password, std::string_view salt,
                         int32_t iterations) {
  std::string salted(ScramKeySize(mechanism), '\0');
  const int result = PKCS5_PBKDF2_HMAC(
      reinterpret_cast<const char*>(InputOf(password)), static_cast<int>(password.size()),
      InputOf(salt), static_cast<int>(salt.size()), iterations, DigestOf(mechanism),
      static_cast<int>(salted.size()), OutputOf(salted));
  GARAM_CHECK(result == 1, "{} iterations", iterations);
  return salted;
}

ScramCredential CredentialOf(Mechanism mechanism, std::string_view salted_password,
                             std::string salt, int32_t iterations) {
  return {.salt = std::move(salt),
          .stored_key = ScramHash(mechanism, ScramHmac(mechanism, salted_password, "Client Key")),
          .server_key = ScramHmac(mechanism, salted_password, "Server Key"),
          .iterations = iterations};
}

}  // namespace garam::sasl
