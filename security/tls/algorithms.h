// Translates ssl.enabled.protocols and ssl.cipher.suites into OpenSSL's terms.
//
// Threads: any. Pure.
// Errors:  kInvalidConfig.
#pragma once

#include <string>

#include "absl/status/statusor.h"
#include "security/tls/settings.h"

namespace garam::tls {

struct Algorithms {
  // At least one is true.
  bool tls12 = true;
  bool tls13 = true;
  // OpenSSL's names between colons. Empty: OpenSSL's defaults.
  std::string tls12_ciphers{};
  std::string tls13_ciphers{};
};

absl::StatusOr<Algorithms> AlgorithmsOf(const Settings& settings);

}  // namespace garam::tls
