// Owning pointers and conversions for OpenSSL's objects. Only security/tls/ includes this header.
//
// Threads: any.
#pragma once

#include <fmt/format.h>
#include <openssl/evp.h>
#include <openssl/x509.h>
#include <openssl/x509v3.h>

#include <cstdint>
#include <memory>
#include <string>
#include <string_view>
#include <utility>

#include "common/status.h"
#include "security/tls/certificate.h"

namespace garam::tls {

template <auto kFree>
struct FreeWith {
  template <class T>
  void operator()(T* object) const {
    kFree(object);
  }
};

template <class T, auto kFree>
using Owned = std::unique_ptr<T, FreeWith<kFree>>;
using X509Ptr = Owned<X509, X509_free>;
using KeyPtr = Owned<EVP_PKEY, EVP_PKEY_free>;

template <class... Arguments>
absl::Status ConfigError(fmt::format_string<Arguments...> format, Arguments&&... arguments) {
  return MakeError(Errc::kInvalidConfig,
                   fmt::format(format, std::forward<Arguments>(arguments)...));
}

// Empties this thread's queue of OpenSSL errors, and returns the reason of the first.
std::string TakeOpenSslError();

inline const unsigned char* BytesOf(std::string_view text) {
  return reinterpret_cast<const unsigned char*>(text.data());
}
std::string_view ViewOf(const ASN1_STRING* string);

// Decodes `der` with one of OpenSSL's d2i functions. Returns null on failure.
template <class T>
T* FromDer(T* (*decode)(T**, const unsigned char**, long), std::string_view der) {
  const unsigned char* at = BytesOf(der);
  return decode(nullptr, &at, static_cast<long>(der.size()));
}

// Encodes `object` with one of OpenSSL's i2d functions. Returns an empty string on failure.
template <class T>
std::string ToDer(int (*encode)(const T*, unsigned char**), const T* object) {
  unsigned char* bytes = nullptr;
  const int size = encode(object, &bytes);
  if (size <= 0) return {};
  std::string der(reinterpret_cast<const char*>(bytes), static_cast<size_t>(size));
  OPENSSL_clear_free(bytes, der.size());
  return der;
}

std::string ToPem(const X509* certificate);
std::string ToPem(const EVP_PKEY* key);  // PKCS#8, not encrypted.

// The bytes of an IP address, or null if `text` is not one.
Owned<ASN1_OCTET_STRING, ASN1_OCTET_STRING_free> ParseAddress(const std::string& text);

Certificate Describe(const X509* certificate);
std::string FormatName(const X509_NAME* name);  // As Certificate::subject.
int64_t WallMsOf(const ASN1_TIME* time);

// For messages: a certificate's text in quotes, escaped and shortened.
std::string Quoted(std::string_view text);

// While it exists, OpenSSL calls on this thread can also use RC2, RC4 and DES, with which old key
// stores are encrypted. They come from a separate library context, so connections never get them.
// Objects that are made in the scope must not leave it.
class LegacyAlgorithmScope {
 public:
  LegacyAlgorithmScope();
  ~LegacyAlgorithmScope();
  LegacyAlgorithmScope(const LegacyAlgorithmScope&) = delete;
  LegacyAlgorithmScope& operator=(const LegacyAlgorithmScope&) = delete;

  // A remedy to append to a decryption error if the legacy provider is missing. Otherwise empty.
  static std::string_view Remedy();

 private:
  OSSL_LIB_CTX* const previous_;
};

}  // namespace garam::tls
