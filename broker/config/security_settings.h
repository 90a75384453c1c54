// A broker's security settings (docs/security.md). They name files, which are read later.
#pragma once

#include <cstddef>
#include <map>
#include <optional>
#include <string>
#include <vector>

#include "broker/config/peer_security.h"
#include "common/clock.h"
#include "coordinator/metadata/image/authorizer.h"
#include "security/sasl/mechanism.h"
#include "security/sasl/server_settings.h"
#include "security/security_protocol.h"
#include "security/tls/principal_mapping.h"
#include "security/tls/settings.h"

namespace garam {

struct ListenerSecuritySettings {
  SecurityProtocol protocol = SecurityProtocol::kPlaintext;
  tls::Settings tls{};                 // If the protocol uses TLS.
  tls::PrincipalMapping principals{};  // The same.
  sasl::ServerSettings sasl{};         // If the protocol uses SASL.
  // connections.max.reauth.ms. A session of a mechanism that is absent here does not expire.
  std::map<sasl::Mechanism, Duration> session_max{};
};

struct SecuritySettings {
  // By name: the Kafka listeners, the controller listener and the HTTP listener.
  std::map<std::string, ListenerSecuritySettings> listeners{};
  AuthorizerSettings authorizer{};
  PeerSecuritySettings peers{};
  // The SCRAM users that a cluster begins with.
  std::vector<sasl::ScramUser> initial_users{};

  // The HTTP listener's ssl.client.auth is required. Its handshakes only request a certificate.
  bool http_needs_certificate = false;

  size_t login_frame_bytes_max = size_t{512} << 10;  // sasl.server.max.receive.size
  Duration login_timeout = Millis(10'000);           // garam.login.timeout.ms
  Duration failed_login_delay = Millis(100);         // connection.failed.authentication.delay.ms
  size_t pending_logins_max = 1024;                  // garam.login.max.connections
};

// The name of garam.http.listener in `listeners`, and in keys such as listener.name.*.ssl.*.
inline constexpr char kHttpListenerName[] = "GARAM_HTTP";

}  // namespace garam
