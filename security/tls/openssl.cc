#include "security/tls/openssl.h"

#include <dlfcn.h>
#include <openssl/err.h>
#include <openssl/pem.h>
#include <openssl/provider.h>
#include <unistd.h>

#include <cstdlib>

#include "common/escape.h"
#include "common/text/utf8_prefix.h"

namespace garam::tls {
namespace {

using BioPtr = Owned<BIO, BIO_free>;

std::string ContentOf(BIO* memory) {
  char* bytes = nullptr;
  const long size = BIO_get_mem_data(memory, &bytes);
  return size > 0 ? std::string(bytes, static_cast<size_t>(size)) : std::string();
}

// The tarball has its own libcrypto, with the legacy provider in a directory next to it.
void SearchNextToLibcrypto(OSSL_LIB_CTX* context) {
  Dl_info library{};
  if (std::getenv("OPENSSL_MODULES") != nullptr ||
      ::dladdr(reinterpret_cast<const void*>(&OSSL_PROVIDER_load), &library) == 0) {
    return;
  }
  const std::string path = library.dli_fname;
  if (!path.contains('/')) return;
  const std::string directory = path.substr(0, path.rfind('/')) + "/ossl-modules";
  if (::access(directory.c_str(), X_OK) != 0) return;
  OSSL_PROVIDER_set_default_search_path(context, directory.c_str());
}

struct LegacyLibrary {
  OSSL_LIB_CTX* context;
  OSSL_PROVIDER* default_provider;
  OSSL_PROVIDER* legacy_provider;  // Null if it is not installed.
};

// Lives as long as the process.
const LegacyLibrary& TheLegacyLibrary() {
  static const LegacyLibrary library = [] {
    OSSL_LIB_CTX* context = OSSL_LIB_CTX_new();
    SearchNextToLibcrypto(context);
    return LegacyLibrary{context, OSSL_PROVIDER_load(context, "default"),
                         OSSL_PROVIDER_load(context, "legacy")};
  }();
  return library;
}

}  // namespace

std::string TakeOpenSslError() {
  const char* reason = ERR_reason_error_string(ERR_peek_error());
  ERR_clear_error();
  return reason == nullptr ? "unknown error" : reason;
}

std::string_view ViewOf(const ASN1_STRING* string) {
  return {reinterpret_cast<const char*>(ASN1_STRING_get0_data(string)),
          static_cast<size_t>(ASN1_STRING_length(string))};
}

std::string ToPem(const X509* certificate) {
  const BioPtr memory(BIO_new(BIO_s_mem()));
  PEM_write_bio_X509(memory.get(), certificate);
  return ContentOf(memory.get());
}

std::string ToPem(const EVP_PKEY* key) {
  const BioPtr memory(BIO_new(BIO_s_mem()));
  PEM_write_bio_PrivateKey(memory.get(), key, nullptr, nullptr, 0, nullptr, nullptr);
  return ContentOf(memory.get());
}

Owned<ASN1_OCTET_STRING, ASN1_OCTET_STRING_free> ParseAddress(const std::string& text) {
  return Owned<ASN1_OCTET_STRING, ASN1_OCTET_STRING_free>(a2i_IPADDRESS(text.c_str()));
}

std::string Quoted(std::string_view text) {
  constexpr size_t kQuotedBytesMax = 300;
  return fmt::format("'{}{}'", EscapeControls(Utf8Prefix(text, kQuotedBytesMax)),
                     text.size() > kQuotedBytesMax ? "..." : "");
}

LegacyAlgorithmScope::LegacyAlgorithmScope()
    : previous_(OSSL_LIB_CTX_set0_default(TheLegacyLibrary().context)) {}

LegacyAlgorithmScope::~LegacyAlgorithmScope() {
  ERR_clear_error();
  OSSL_LIB_CTX_set0_default(previous_);
}

std::string_view LegacyAlgorithmScope::Remedy() {
  if (TheLegacyLibrary().legacy_provider != nullptr) return {};
  return "; if the file is encrypted with RC2 or DES, install OpenSSL's legacy provider";
}

}  // namespace garam::tls
