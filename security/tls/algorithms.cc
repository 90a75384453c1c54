#include "security/tls/algorithms.h"

#include <openssl/ssl.h>

#include "security/tls/openssl.h"

namespace garam::tls {
namespace {

absl::Status SelectProtocols(const std::vector<std::string>& names, Algorithms& algorithms) {
  algorithms.tls12 = algorithms.tls13 = names.empty();
  for (const std::string& name : names) {
    // Many tutorials list the old protocols, which Java disables too.
    const bool obsolete =
        name == "TLSv1.1" || name == "TLSv1" || name == "SSLv3" || name == "SSLv2Hello";
    if (name == "TLSv1.2") {
      algorithms.tls12 = true;
    } else if (name == "TLSv1.3") {
      algorithms.tls13 = true;
    } else if (!obsolete) {
      return ConfigError("ssl.enabled.protocols contains {}: use TLSv1.2 or TLSv1.3", Quoted(name));
    }
  }
  if (algorithms.tls12 || algorithms.tls13) return absl::OkStatus();
  return ConfigError("ssl.enabled.protocols has only obsolete protocols: add TLSv1.2 or TLSv1.3");
}

absl::Status AddCipherSuite(const std::string& name, Algorithms& algorithms) {
  if (name == "TLS_EMPTY_RENEGOTIATION_INFO_SCSV") return absl::OkStatus();  // Not a cipher.
  const std::string_view translated = OPENSSL_cipher_name(name.c_str());
  if (translated == "(NONE)") {
    return ConfigError(
        "ssl.cipher.suites contains {}, which OpenSSL does not support: use IANA names such as "
        "TLS_AES_256_GCM_SHA384",
        Quoted(name));
  }
  if (name.contains("_NULL_") || name.contains("_anon_")) {
    return ConfigError("ssl.cipher.suites contains {}, which lacks encryption or authentication",
                       name);
  }
  // Only the names of TLSv1.2 include a key exchange.
  std::string& list = name.contains("_WITH_") ? algorithms.tls12_ciphers : algorithms.tls13_ciphers;
  if (!list.empty()) list += ':';
  list += translated;
  return absl::OkStatus();
}

}  // namespace

absl::StatusOr<Algorithms> AlgorithmsOf(const Settings& settings) {
  Algorithms algorithms;
  RETURN_IF_ERROR(SelectProtocols(settings.enabled_protocols, algorithms));
  if (settings.cipher_suites.empty()) return algorithms;
  for (const std::string& name : settings.cipher_suites) {
    RETURN_IF_ERROR(AddCipherSuite(name, algorithms));
  }
  // As in Java, a protocol for which no cipher suite is listed is disabled.
  algorithms.tls12 = algorithms.tls12 && !algorithms.tls12_ciphers.empty();
  algorithms.tls13 = algorithms.tls13 && !algorithms.tls13_ciphers.empty();
  if (algorithms.tls12 || algorithms.tls13) return algorithms;
  return ConfigError("ssl.cipher.suites has no cipher suite for any of ssl.enabled.protocols");
}

}  // namespace garam::tls
