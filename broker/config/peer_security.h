// The security settings of both planes between brokers (docs/design/security.md#between-brokers).
// They name files, which broker/peers/auth/ reads later.
//
// Threads: any. Pure.
// Errors:  kInvalidConfig, with the key. A message never contains a secret.
#pragma once

#include <functional>
#include <optional>
#include <set>
#include <span>
#include <string>
#include <string_view>
#include <vector>

#include "absl/status/status.h"
#include "broker/config/config_option.h"
#include "common/ids.h"
#include "security/sasl/listener_jaas.h"
#include "security/sasl/mechanism.h"
#include "security/tls/principal_mapping.h"
#include "security/tls/settings.h"

namespace garam {

struct BrokerConfig;
class ConfigSettings;

// The values of garam.peer.security.
enum class PeerSecurityMode {
  kAuto,     // Requires as much as the listeners' settings allow, and warns of the rest.
  kOff,      // Neither secures nor checks a connection.
  kAccept,   // Uses the protections that the other node has, and requires none.
  kConnect,  // Accepts both, and makes secured ones.
  kRequire,  // Accepts and makes only secured connections.
};

struct PeerSecuritySettings {
  // In both structs, `brokers_only` means that the settings come from the inter-broker listener of
  // a node that is only a broker. Its controllers may not have them.
  struct Tls {
    std::string listener{};
    tls::Settings settings{};
    tls::PrincipalMapping mapping{};
    bool brokers_only = false;
    // Only the inter-broker listener of such a node asks for certificates.
    bool client_auth_of_brokers_only = false;
    // The listener that asks for certificates has another trust store than `settings`.
    bool other_trust_store = false;
  };
  struct Login {
    sasl::ListenerJaas jaas{};
    sasl::Mechanism mechanism = sasl::Mechanism::kPlain;
    bool brokers_only = false;
  };

  PeerSecurityMode mode = PeerSecurityMode::kAuto;
  std::optional<Tls> tls{};
  std::vector<Login> logins{};    // The first one with a password gives the secret.
  std::string secret{};           // garam.peer.secret. It takes precedence over `logins`.
  std::string accepted_secret{};  // garam.peer.accepted.secret
  // User names, without the type "User:".
  std::set<std::string, std::less<>> principals{};  // garam.peer.principals
  std::set<std::string, std::less<>> super_users{};
  // The hosts in controller.quorum.voters, if this node is a voter and a broker. Its own is first.
  std::vector<std::string> voter_hosts{};
  bool clients_are_checked = false;     // A client listener uses TLS or SASL, or ACLs are enforced.
  bool denies_by_default = false;       // A client needs an ACL for everything that it does.
  bool port_needs_credentials = false;  // Applies to the listener on whose port nodes connect.
  NodeId node_id = kNoNode;
  bool controller_only = false;
  bool needs_other_nodes = false;  // It is a dedicated controller, or one of several voters.
};

// The keys garam.peer.*, for the registry.
std::span<const ConfigOption> PeerSecurityOptions();

// Fills config.security.peers. Call it after LoadClusterConfig, and after config.security.listeners
// and config.security.authorizer are filled. `java_options` is the value of KAFKA_OPTS.
//
// It also interprets security.inter.broker.protocol, inter.broker.listener.name,
// sasl.mechanism.inter.broker.protocol and sasl.mechanism.controller.protocol, and warns if they
// are not enforced. `settings` must hold these keys, and the keys listener.name.NAME.* of a
// controller listener that is not among this node's listeners.
absl::Status LoadPeerSecurity(const ConfigSettings& settings, std::string_view java_options,
                              BrokerConfig& config, std::vector<std::string>& warnings);

}  // namespace garam
