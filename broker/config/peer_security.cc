#include "broker/config/peer_security.h"

#include <algorithm>
#include <array>
#include <utility>

#include "absl/strings/ascii.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_split.h"
#include "broker/config/broker_config.h"
#include "broker/config/config_listeners.h"
#include "broker/config/config_registry.h"
#include "broker/config/config_sources.h"
#include "common/status.h"
#include "security/sasl/server_settings.h"
#include "security/security_protocol.h"

namespace garam {
namespace {

constexpr char kPeerModeKey[] = "garam.peer.security";
constexpr char kPeerSecretKey[] = "garam.peer.secret";
constexpr char kPeerAcceptedSecretKey[] = "garam.peer.accepted.secret";
constexpr char kPeerPrincipalsKey[] = "garam.peer.principals";
constexpr char kControllerMechanismKey[] = "sasl.mechanism.controller.protocol";

constexpr std::array kPeerSecurityOptions = {
    ConfigOption{.name = kPeerModeKey,
                 .fallback = "auto",
                 .doc = "The security between nodes: auto follows the controller listener and the "
                        "inter-broker listener; accept, connect and require secure a running "
                        "cluster in three rounds; off leaves the connections open",
                 .accepted = "auto, off, accept, connect, require"},
    ConfigOption{kPeerSecretKey, ConfigType::kPassword, nullptr,
                 "The secret with which nodes authenticate each other; default: the JAAS password "
                 "of the controller listener or the inter-broker listener"},
    ConfigOption{kPeerAcceptedSecretKey, ConfigType::kPassword, nullptr,
                 "A second secret that other nodes may use while the secret is being changed"},
    ConfigOption{kPeerPrincipalsKey, ConfigType::kString, nullptr,
                 "The principals of the other nodes' certificates, separated by semicolons; "
                 "default: super.users"},
};

class PeerSecurityLoader {
 public:
  PeerSecurityLoader(const ConfigSettings& settings, std::string_view java_options,
                     BrokerConfig& config, std::vector<std::string>& warnings)
      : settings_(settings),
        java_options_(java_options),
        config_(config),
        peers_(config.security.peers),
        warnings_(warnings) {}

  absl::Status Load();

 private:
  absl::Status LoadOwnKeys();
  void LoadVoterHosts();
  absl::Status UseControllerListener();
  absl::StatusOr<ListenerSecuritySettings> SettingsOfRemoteListener(const std::string& name) const;
  absl::StatusOr<SecurityProtocol> MappedProtocol(const std::string& name) const;
  absl::StatusOr<std::vector<std::string>> InterBrokerListeners();
  absl::Status ReportMissingListener(const char* key, const std::string& problem, bool warn);
  void Use(const std::string& name, const ListenerSecuritySettings& listener,
           const char* mechanism_key, bool brokers_only);
  void UseTls(const std::string& name, const ListenerSecuritySettings& listener, bool brokers_only);
  std::string PeerPortListener() const;
  void UsePeerPortListener(bool brokers_only);
  bool AcceptsUnsignedTokens(const std::string& name) const;

  // Null unless `name` is one of this node's client listeners.
  const ListenerSecuritySettings* ClientListener(const std::string& name) const {
    const auto found = config_.security.listeners.find(name);
    const bool listed = std::ranges::contains(config_.listeners, name, &Listener::name);
    return listed && found != config_.security.listeners.end() ? &found->second : nullptr;
  }
  bool HasSecuredClientListener() const {
    return std::ranges::any_of(config_.listeners, [this](const Listener& listener) {
      const ListenerSecuritySettings* const security = ClientListener(listener.name);
      return security != nullptr && security->protocol != SecurityProtocol::kPlaintext;
    });
  }
  bool HasPeerPort() const { return config_.control_listener || !config_.shared_listener.empty(); }

  const ConfigSettings& settings_;
  const std::string_view java_options_;
  const BrokerConfig& config_;
  PeerSecuritySettings& peers_;
  std::vector<std::string>& warnings_;
  std::set<std::string> used_;  // The listeners whose protections are in peers_.
};

absl::Status PeerSecurityLoader::Load() {
  ASSIGN_OR_RETURN(const std::vector<std::string> inter_broker, InterBrokerListeners());
  if (!HasPeerPort()) return absl::OkStatus();
  RETURN_IF_ERROR(LoadOwnKeys());
  RETURN_IF_ERROR(UseControllerListener());
  const std::vector<std::string> roles = settings_.List("process.roles");
  const bool only_broker = !roles.empty() && !std::ranges::contains(roles, "controller") &&
                           (!config_.voters.empty() || !config_.bootstrap_servers.empty());
  for (const std::string& name : inter_broker) {
    const ListenerSecuritySettings* const listener = ClientListener(name);
    if (listener == nullptr) continue;
    Use(name, *listener, "sasl.mechanism.inter.broker.protocol", only_broker);
  }
  LoadVoterHosts();
  const auto& authorizer = config_.security.authorizer;
  peers_.super_users = authorizer.super_users;
  peers_.super_users.erase("ANONYMOUS");
  peers_.clients_are_checked = HasSecuredClientListener() || authorizer.enabled;
  peers_.denies_by_default = authorizer.enabled && !authorizer.allow_if_no_acl;
  UsePeerPortListener(only_broker);
  peers_.node_id = config_.node_id;
  peers_.controller_only = config_.controller_only;
  peers_.needs_other_nodes =
      config_.controller_only || (!peers_.voter_hosts.empty() && config_.voters.size() > 1);
  return absl::OkStatus();
}

absl::Status PeerSecurityLoader::LoadOwnKeys() {
  const std::string mode = settings_.Text(kPeerModeKey);
  peers_.mode = mode == "auto"      ? PeerSecurityMode::kAuto
                : mode == "off"     ? PeerSecurityMode::kOff
                : mode == "accept"  ? PeerSecurityMode::kAccept
                : mode == "connect" ? PeerSecurityMode::kConnect
                                    : PeerSecurityMode::kRequire;
  peers_.secret = settings_.Text(kPeerSecretKey);
  peers_.accepted_secret = settings_.Text(kPeerAcceptedSecretKey);
  const std::string principals = settings_.Text(kPeerPrincipalsKey);
  if (principals.empty()) return absl::OkStatus();
  const std::vector<std::string> items = absl::StrSplit(principals, ';', absl::SkipWhitespace());
  constexpr std::string_view kUserType = "User:";
  for (const std::string& item : items) {
    std::string_view name = ConfigTrim(item);
    if (name.starts_with(kUserType)) name.remove_prefix(kUserType.size());
    peers_.principals.emplace(name);
  }
  if (!items.empty() && !peers_.principals.contains("") && !peers_.principals.contains("*")) {
    return absl::OkStatus();
  }
  return settings_.Error(kPeerPrincipalsKey,
                         "name each node's principal, as in User:CN=kafka-1;User:CN=kafka-2");
}

void PeerSecurityLoader::LoadVoterHosts() {
  const auto own = std::ranges::find(config_.voters, config_.node_id, &VoterAddress::node);
  if (own == config_.voters.end() || config_.controller_only) return;
  peers_.voter_hosts.push_back(own->address.host);
  for (const VoterAddress& voter : config_.voters) {
    if (std::ranges::contains(peers_.voter_hosts, voter.address.host)) continue;
    peers_.voter_hosts.push_back(voter.address.host);
  }
}

// As in Kafka, a node connects to the first of the controller listeners.
absl::Status PeerSecurityLoader::UseControllerListener() {
  const std::vector<std::string> names = settings_.List("controller.listener.names");
  if (names.empty()) return absl::OkStatus();
  const std::string name = absl::AsciiStrToUpper(names.front());
  const auto own = config_.security.listeners.find(name);
  if (own != config_.security.listeners.end()) {
    Use(name, own->second, kControllerMechanismKey, /*brokers_only=*/false);
    return absl::OkStatus();
  }
  ASSIGN_OR_RETURN(const ListenerSecuritySettings remote, SettingsOfRemoteListener(name));
  const bool lacks_key_store = UsesTls(remote.protocol) && remote.tls.keystore_location.empty() &&
                               remote.tls.keystore_key.empty();
  const bool otherwise_open = peers_.mode == PeerSecurityMode::kAuto && peers_.secret.empty() &&
                              !HasSecuredClientListener() && !config_.security.authorizer.enabled;
  // Earlier releases started with these settings, and ignored the protocol.
  if (lacks_key_store && otherwise_open) {
    warnings_.push_back(settings_.Message(
        "listener.security.protocol.map",
        absl::StrCat("TLS is not enforced for ", name, ", because this node has no key store")));
    return absl::OkStatus();
  }
  Use(name, remote, kControllerMechanismKey, /*brokers_only=*/false);
  return absl::OkStatus();
}

// The settings of a listener on which only other nodes listen.
absl::StatusOr<ListenerSecuritySettings> PeerSecurityLoader::SettingsOfRemoteListener(
    const std::string& name) const {
  ListenerSecuritySettings listener;
  ASSIGN_OR_RETURN(listener.protocol, MappedProtocol(name));
  const bool uses_sasl = UsesSasl(listener.protocol);
  if (uses_sasl) {
    const auto lookup = [this](std::string_view key) { return settings_.Lookup(key); };
    ASSIGN_OR_RETURN(listener.sasl.jaas, sasl::ListenerJaasOf(name, lookup, java_options_));
  }
  if (!UsesTls(listener.protocol)) return listener;
  const auto lookup = [&](std::string_view key) {
    const std::optional<std::string> own = settings_.Lookup(ListenerKey(name, key));
    return own || (uses_sasl && key == "ssl.client.auth") ? own : settings_.Lookup(key);
  };
  ASSIGN_OR_RETURN(listener.tls, tls::SettingsOf(lookup));
  const std::string rules = lookup("ssl.principal.mapping.rules").value_or("");
  if (!rules.empty()) {
    ASSIGN_OR_RETURN(listener.principals, tls::PrincipalMapping::Parse(rules));
  }
  return listener;
}

absl::StatusOr<SecurityProtocol> PeerSecurityLoader::MappedProtocol(const std::string& name) const {
  constexpr char kMapKey[] = "listener.security.protocol.map";
  ASSIGN_OR_RETURN(const auto protocols, ParseProtocolMap(settings_.List(kMapKey)));
  const auto found = protocols.find(name);
  if (found == protocols.end()) {
    return SecurityProtocolNamed(name).value_or(SecurityProtocol::kPlaintext);
  }
  const std::optional<SecurityProtocol> protocol = SecurityProtocolNamed(found->second);
  if (protocol) return *protocol;
  return settings_.Error(kMapKey, absl::StrCat(name, " has the unknown protocol ", found->second));
}

// Kafka refuses to start with both keys. Here, the stricter one counts.
absl::StatusOr<std::vector<std::string>> PeerSecurityLoader::InterBrokerListeners() {
  constexpr char kNameKey[] = "inter.broker.listener.name";
  constexpr char kProtocolKey[] = "security.inter.broker.protocol";
  std::vector<std::string> names;
  if (config_.listeners.empty()) return names;
  const std::string name = absl::AsciiStrToUpper(settings_.Text(kNameKey));
  if (ClientListener(name) != nullptr) {
    names.push_back(name);
  } else if (!name.empty()) {
    const bool secured =
        MappedProtocol(name).value_or(SecurityProtocol::kSsl) != SecurityProtocol::kPlaintext;
    RETURN_IF_ERROR(
        ReportMissingListener(kNameKey, absl::StrCat("no listener is named ", name), secured));
  }
  const std::string protocol = absl::AsciiStrToUpper(settings_.Text(kProtocolKey));
  if (!protocol.empty() && protocol != "PLAINTEXT") {
    const auto uses_protocol = [&](const std::string& candidate) {
      const ListenerSecuritySettings* const listener = ClientListener(candidate);
      return listener != nullptr && NameOf(listener->protocol) == protocol;
    };
    if (uses_protocol(protocol)) {
      names.push_back(protocol);
    } else if (!uses_protocol(name)) {
      RETURN_IF_ERROR(ReportMissingListener(
          kProtocolKey, absl::StrCat("no listener has both the name and the protocol ", protocol),
          /*warn=*/true));
    }
  }
  if (names.empty()) {
    const bool has_plain = ClientListener("PLAINTEXT") != nullptr;
    names.push_back(has_plain ? std::string("PLAINTEXT") : config_.listeners.front().name);
  }
  return names;
}

// Earlier releases started with such a key, but never with a secured listener.
absl::Status PeerSecurityLoader::ReportMissingListener(const char* key, const std::string& problem,
                                                       bool warn) {
  if (HasPeerPort() && HasSecuredClientListener()) {
    return settings_.Error(
        key, absl::StrCat(problem, "; set inter.broker.listener.name to one of the listeners"));
  }
  if (warn) {
    warnings_.push_back(
        settings_.Message(key, absl::StrCat("this setting is not enforced: ", problem)));
  }
  return absl::OkStatus();
}

// The listener on whose port other nodes connect. Empty if that port belongs to no listener.
std::string PeerSecurityLoader::PeerPortListener() const {
  if (!config_.control_listener) return config_.shared_listener;
  const auto listeners = ParseListeners(settings_.List("listeners"));
  for (const Listener& listener : listeners.value_or(std::vector<Listener>())) {
    if (listener.address.port == config_.control_listener->port &&
        config_.security.listeners.contains(listener.name)) {
      return listener.name;
    }
  }
  return "";
}

// The port's listener is usually the controller listener or the inter-broker listener. The
// protections of a third one apply only if nodes would otherwise avoid its authentication, because
// nodes of 0.2.0 do not offer them.
void PeerSecurityLoader::UsePeerPortListener(bool brokers_only) {
  const std::string name = PeerPortListener();
  if (name.empty()) return;
  const ListenerSecuritySettings& listener = config_.security.listeners.at(name);
  const bool needs_login = UsesSasl(listener.protocol) && !AcceptsUnsignedTokens(name);
  const bool needs_certificate = listener.tls.client_auth != tls::ClientAuth::kNone;
  const bool is_third = !used_.contains(name);
  if (!needs_login && !(is_third && needs_certificate)) return;
  const bool by_certificate = peers_.tls &&
                              peers_.tls->settings.client_auth != tls::ClientAuth::kNone &&
                              (!needs_login || peers_.denies_by_default);
  const bool nodes_authenticate = by_certificate || !peers_.logins.empty() ||
                                  !peers_.secret.empty() || !peers_.principals.empty();
  if (!nodes_authenticate) Use(name, listener, kControllerMechanismKey, brokers_only);
  peers_.port_needs_credentials = true;
}

// On such a listener, anybody can log in as any user.
bool PeerSecurityLoader::AcceptsUnsignedTokens(const std::string& name) const {
  const auto lookup = [this](std::string_view key) { return settings_.Lookup(key); };
  const auto server = sasl::ServerSettingsOf(name, lookup, java_options_);
  return server.ok() && server->oauth.jwks_url.empty() &&
         std::ranges::contains(server->mechanisms, sasl::Mechanism::kOAuthBearer);
}

// The first listener with TLS gives the stores, and the strictest one gives ssl.client.auth.
void PeerSecurityLoader::UseTls(const std::string& name, const ListenerSecuritySettings& listener,
                                bool brokers_only) {
  if (!peers_.tls) {
    peers_.tls = PeerSecuritySettings::Tls{.listener = name,
                                           .settings = listener.tls,
                                           .mapping = listener.principals,
                                           .brokers_only = brokers_only};
    return;
  }
  PeerSecuritySettings::Tls& tls = *peers_.tls;
  const bool same_trust =
      tls.settings.truststore_location == listener.tls.truststore_location &&
      tls.settings.truststore_certificates == listener.tls.truststore_certificates;
  if (same_trust && tls.settings.crl_location.empty()) {
    tls.settings.crl_location = listener.tls.crl_location;
  }
  if (listener.tls.client_auth <= tls.settings.client_auth) return;
  if (tls.settings.client_auth == tls::ClientAuth::kNone) {
    if (peers_.principals.empty()) tls.mapping = listener.principals;
    tls.client_auth_of_brokers_only = brokers_only;
    tls.other_trust_store = !same_trust;
  }
  tls.settings.client_auth = listener.tls.client_auth;
}

void PeerSecurityLoader::Use(const std::string& name, const ListenerSecuritySettings& listener,
                             const char* mechanism_key, bool brokers_only) {
  used_.insert(name);
  if (UsesTls(listener.protocol)) UseTls(name, listener, brokers_only);
  if (!UsesSasl(listener.protocol)) return;
  const std::optional<sasl::Mechanism> mechanism =
      sasl::MechanismNamed(absl::AsciiStrToUpper(settings_.Text(mechanism_key)));
  peers_.logins.push_back({.jaas = listener.sasl.jaas,
                           .mechanism = mechanism.value_or(sasl::Mechanism::kPlain),
                           .brokers_only = brokers_only});
}

}  // namespace

std::span<const ConfigOption> PeerSecurityOptions() { return kPeerSecurityOptions; }

absl::Status LoadPeerSecurity(const ConfigSettings& settings, std::string_view java_options,
                              BrokerConfig& config, std::vector<std::string>& warnings) {
  return PeerSecurityLoader(settings, java_options, config, warnings).Load();
}

}  // namespace garam
