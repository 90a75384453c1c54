// The values of security.protocol and listener.security.protocol.map.
//
// Threads: any. Pure.
#pragma once

#include <array>
#include <cstddef>
#include <optional>
#include <string_view>

namespace garam {

// The numbers are Kafka's.
enum class SecurityProtocol { kPlaintext = 0, kSsl = 1, kSaslPlaintext = 2, kSaslSsl = 3 };

inline constexpr std::array<std::string_view, 4> kSecurityProtocolNames = {
    "PLAINTEXT", "SSL", "SASL_PLAINTEXT", "SASL_SSL"};

constexpr std::string_view NameOf(SecurityProtocol protocol) {
  return kSecurityProtocolNames[static_cast<size_t>(protocol)];
}

// `name` must be in upper case.
constexpr std::optional<SecurityProtocol> SecurityProtocolNamed(std::string_view name) {
  for (size_t i = 0; i < kSecurityProtocolNames.size(); ++i) {
    if (kSecurityProtocolNames[i] == name) return static_cast<SecurityProtocol>(i);
  }
  return std::nullopt;
}

constexpr bool UsesTls(SecurityProtocol protocol) {
  return protocol == SecurityProtocol::kSsl || protocol == SecurityProtocol::kSaslSsl;
}

constexpr bool UsesSasl(SecurityProtocol protocol) {
  return protocol == SecurityProtocol::kSaslPlaintext || protocol == SecurityProtocol::kSaslSsl;
}

}  // namespace garam
