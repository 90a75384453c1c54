// A client's TLS and SASL settings: security.protocol, ssl.* and sasl.* (docs/security.md).
//
// Threads: any. SecurityOf reads files.
// Errors:  each names the key or the file. A message never contains a password or a key.
#pragma once

#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <string>
#include <string_view>

#include "absl/status/statusor.h"
#include "security/sasl/client.h"
#include "security/security_protocol.h"
#include "security/tls/context.h"
#include "security/tls/settings.h"

namespace garam::client {

using Properties = std::map<std::string, std::string, std::less<>>;

struct Security {
  SecurityProtocol protocol = SecurityProtocol::kPlaintext;
  tls::Settings tls_settings{};
  std::shared_ptr<const tls::Context> tls_context{};  // Null without TLS.
  std::optional<sasl::ClientSettings> login{};        // Empty without SASL.
};

// Reads the key store, the trust store and the JAAS configuration that the protocol needs. Without
// sasl.jaas.config, `java_options` may name a JAAS file.
absl::StatusOr<Security> SecurityOf(const Properties& given, std::string_view java_options);
// The same with the JVM options of the environment, which may also name a trust store. It logs a
// warning about each option for TLS that is not enforced.
absl::StatusOr<Security> SecurityOf(const Properties& properties);

// The properties that SecurityOf reads.
Properties SecurityProperties(const Properties& properties);

}  // namespace garam::client
