#include "broker/config/config_cluster.h"

#include <arpa/inet.h>

#include <algorithm>
#include <array>

#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_split.h"
#include "broker/config/config_listeners.h"
#include "broker/config/config_option.h"
#include "common/status.h"
#include "common/text/java_options.h"
#include "coordinator/metadata/image/formation_types.h"

namespace garam {
namespace {

constexpr char kVotersKey[] = "controller.quorum.voters";
constexpr char kBootstrapKey[] = "controller.quorum.bootstrap.servers";
constexpr char kInitialKey[] = "garam.initial.controllers";
constexpr char kProtocolMapKey[] = "listener.security.protocol.map";
constexpr char kZooKeeperKey[] = "zookeeper.connect";
constexpr uint16_t kZooKeeperPort = 2181;

bool IsWildcard(const std::string& host) {
  return host.empty() || host == "0.0.0.0" || host == "::";
}

// Returns a literal IP address in the form that MachineFacts uses, and a host name unchanged.
std::string CanonicalAddress(const std::string& host) {
  std::array<char, INET6_ADDRSTRLEN> text{};
  for (const int family : {AF_INET, AF_INET6}) {
    in6_addr address;
    if (inet_pton(family, host.c_str(), &address) != 1) continue;
    return inet_ntop(family, &address, text.data(), text.size());
  }
  return host;
}

const Listener* FindListener(const std::vector<Listener>& listeners, std::string_view name) {
  const auto found = std::ranges::find_if(listeners, [name](const Listener& listener) {
    return absl::EqualsIgnoreCase(listener.name, std::string(name));
  });
  return found == listeners.end() ? nullptr : &*found;
}

// Removes the optional directory ID from id@host:port:directory-id.
std::string WithoutDirectoryId(const std::string& item) {
  const std::string shorter = item.substr(0, item.rfind(':'));
  return ParseHostPort(shorter.substr(shorter.find('@') + 1)).ok() ? shorter : item;
}

absl::StatusOr<ZooKeeperSettings> ParseZooKeeper(const std::string& text) {
  ZooKeeperSettings zookeeper;
  const size_t slash = std::min(text.find('/'), text.size());
  for (const auto name : absl::StrSplit(text.substr(slash), '/', absl::SkipEmpty())) {
    absl::StrAppend(&zookeeper.chroot, "/", name);
  }
  for (const std::string& item : ConfigList(text.substr(0, slash))) {
    const bool has_port = item.contains(':') && !item.ends_with(']');
    ASSIGN_OR_RETURN(zookeeper.servers.emplace_back(),
                     ParseHostPort(has_port ? item : absl::StrCat(item, ":", kZooKeeperPort)));
  }
  if (zookeeper.servers.empty()) return MakeError(Errc::kInvalidConfig, "expected host:port");
  zookeeper.is_local = std::ranges::all_of(
      zookeeper.servers, [](const HostPort& server) { return IsLoopbackHost(server.host); });
  return zookeeper;
}

class ClusterLoader {
 public:
  ClusterLoader(const ConfigSettings& settings, const MachineFacts& machine, BrokerConfig& config,
                std::vector<std::string>& warnings)
      : settings_(settings), machine_(machine), config_(config), warnings_(warnings) {}

  absl::Status Load() {
    RETURN_IF_ERROR(LoadVoters());
    RETURN_IF_ERROR(LoadListeners());
    if (HasLeftoverVoters()) {
      warnings_.push_back(settings_.Message(kVotersKey,
                                            "the key is ignored, because it names the port of a "
                                            "client listener; this broker uses zookeeper.connect"));
      config_.voters.clear();
      LoadZooKeeper();
    } else if (config_.voters.empty()) {
      RETURN_IF_ERROR(LoadBootstrapServers());
      if (settings_.Text(kBootstrapKey).empty()) LoadZooKeeper();
    }
    LoadClusterId();
    RETURN_IF_ERROR(LoadAdvertised());
    RETURN_IF_ERROR(LoadControl());
    return LoadHttpListener();
  }

 private:
  absl::Status LoadVoters();
  absl::Status LoadListeners();
  absl::Status LoadBootstrapServers();
  void LoadZooKeeper();
  void LoadClusterId();
  absl::Status LoadAdvertised();
  absl::Status LoadControl();
  absl::Status LoadHttpListener();

  absl::Status LoadProtocol(const std::string& listener,
                            const std::map<std::string, std::string>& protocols, bool for_clients);
  std::vector<std::string> ListenerItems() const;
  std::vector<std::string> AdvertisedItems() const;
  std::string LegacyValue(const char* key) const;
  std::string KeyForSeveralBrokers() const;
  bool HasLeftoverVoters() const;
  bool MayHavePeers() const;
  const Listener& InterBrokerListener(const std::vector<Listener>& listeners) const;
  std::string HostForPeers(const std::string& advertised, const std::string& bound) const;
  absl::StatusOr<std::optional<HostPort>> Address(const char* key) const;
  // Whether `host` is a loopback address or a literal address of this machine, and so is safe to
  // bind. A name may resolve differently on other nodes, and another address may be a router's.
  bool IsLocalAddress(const std::string& host) const {
    return IsLoopbackHost(host) ||
           std::ranges::contains(machine_.addresses, CanonicalAddress(host));
  }
  // Prefixes the message of `status` with the key and the place where it was set.
  absl::Status ErrorForKey(const char* key, const absl::Status& status) const {
    return settings_.Error(key, std::string(status.message()));
  }

  const ConfigSettings& settings_;
  const MachineFacts& machine_;
  BrokerConfig& config_;
  std::vector<std::string>& warnings_;
  std::optional<HostPort> controller_listener_;
  std::optional<HostPort> advertised_controller_;
};

absl::Status ClusterLoader::LoadVoters() {
  const char* key = kVotersKey;
  std::vector<std::string> items = settings_.List(key);
  const std::string initial = settings_.Text(kInitialKey);
  if (initial == "standalone") {
    config_.founders = Founders::kThisNode;
  } else if (initial == "none" || settings_.Text("process.roles") == "broker") {
    config_.founders = Founders::kOtherNodes;
  } else if (items.empty()) {
    key = kInitialKey;
    for (const std::string& item : settings_.List(key)) items.push_back(WithoutDirectoryId(item));
  }
  auto voters = ParseVoters(items);
  if (!voters.ok()) return ErrorForKey(key, voters.status());
  config_.voters = *std::move(voters);
  return absl::OkStatus();
}

// Without process.roles, Kafka uses ZooKeeper and ignores the voters. Releases of Garam preferred
// the voters, so they count unless a voter would bind a client listener's port a second time.
bool ClusterLoader::HasLeftoverVoters() const {
  if (!settings_.Lookup(kZooKeeperKey) || settings_.Lookup("process.roles") ||
      controller_listener_ || settings_.Lookup("garam.control.listener")) {
    return false;
  }
  const auto own = std::ranges::find(config_.voters, config_.node_id, &VoterAddress::node);
  if (own == config_.voters.end()) return false;
  const auto is_literal = [this](const std::string& host) {
    return host != "localhost" && IsLocalAddress(host);
  };
  return std::ranges::any_of(config_.listeners, [&](const Listener& listener) {
    const HostPort& voter = own->address;
    const HostPort& bound = listener.address;
    const bool hosts_differ =
        is_literal(voter.host) && is_literal(bound.host) && voter.host != bound.host;
    return voter.port == bound.port && !hosts_differ;
  });
}

absl::Status ClusterLoader::LoadBootstrapServers() {
  std::vector<HostPort>& servers = config_.bootstrap_servers;
  for (const std::string& item : settings_.List(kBootstrapKey)) {
    auto address = ParseHostPort(item);
    if (!address.ok()) return ErrorForKey(kBootstrapKey, address.status());
    servers.push_back(*std::move(address));
  }
  // In Kafka 4's single-node configuration, this key names the node itself.
  const bool itself = servers.size() == 1 && controller_listener_.has_value() &&
                      servers[0].port == controller_listener_->port &&
                      (IsLoopbackHost(servers[0].host) || servers[0].host == machine_.host_name ||
                       servers[0].host == controller_listener_->host);
  if (itself) servers.clear();
  return absl::OkStatus();
}

// Earlier releases ignored this key, so an invalid value must not prevent startup.
void ClusterLoader::LoadZooKeeper() {
  const std::string text = settings_.Text(kZooKeeperKey);
  if (text.empty()) return;
  absl::StatusOr<ZooKeeperSettings> zookeeper = ParseZooKeeper(text);
  if (!zookeeper.ok()) {
    warnings_.push_back(absl::StrCat(ErrorForKey(kZooKeeperKey, zookeeper.status()).message(),
                                     "; this broker will not look for other brokers"));
    return;
  }
  zookeeper->several_brokers_key = KeyForSeveralBrokers();
  config_.zookeeper = *std::move(zookeeper);
}

std::string ClusterLoader::KeyForSeveralBrokers() const {
  for (const char* key : {"offsets.topic.replication.factor", "default.replication.factor",
                          "transaction.state.log.replication.factor", "min.insync.replicas"}) {
    if (settings_.Find(key) != nullptr && settings_.Int(key).value_or(1) > 1) return key;
  }
  // A single broker has the id 0 or 1, or a larger one such as 1001.
  return config_.node_id >= NodeId(2) && config_.node_id <= NodeId(9) ? "broker.id" : "";
}

void ClusterLoader::LoadClusterId() {
  constexpr char kKey[] = "garam.cluster.id";
  const std::string id = settings_.Text(kKey);
  if (IsClusterId(id)) {
    config_.cluster_id = id;
  } else if (!id.empty()) {
    warnings_.push_back(
        settings_.Message(kKey, "the value is not a valid cluster ID and is ignored"));
  }
}

// The value of a key that predates `listeners`. Such keys apply only with zookeeper.connect.
std::string ClusterLoader::LegacyValue(const char* key) const {
  return settings_.Text(kZooKeeperKey).empty() ? "" : settings_.Text(key);
}

std::vector<std::string> ClusterLoader::ListenerItems() const {
  const std::string port = LegacyValue("port");
  if (settings_.Find("listeners") != nullptr || port.empty()) return settings_.List("listeners");
  return {absl::StrCat("PLAINTEXT://:", port)};
}

std::vector<std::string> ClusterLoader::AdvertisedItems() const {
  const std::vector<std::string> items = settings_.List("advertised.listeners");
  const Listener* const plain = FindListener(config_.listeners, "PLAINTEXT");
  HostPort legacy{.host = LegacyValue("advertised.host.name")};
  if (!items.empty() || plain == nullptr || legacy.host.empty()) return items;
  legacy.port =
      static_cast<uint16_t>(settings_.Int("advertised.port").value_or(plain->address.port));
  return {absl::StrCat("PLAINTEXT://", legacy.ToString())};
}

// A listener that is not in the map uses PLAINTEXT, unless it is a client listener.
absl::Status ClusterLoader::LoadProtocol(const std::string& listener,
                                         const std::map<std::string, std::string>& protocols,
                                         bool for_clients) {
  const auto found = protocols.find(listener);
  if (found == protocols.end() && for_clients) {
    return settings_.Error("listeners", absl::StrCat(listener, " is not in ", kProtocolMapKey));
  }
  const std::optional<SecurityProtocol> protocol = found == protocols.end()
                                                       ? SecurityProtocol::kPlaintext
                                                       : SecurityProtocolNamed(found->second);
  if (!protocol.has_value()) {
    return settings_.Error(kProtocolMapKey,
                           absl::StrCat(listener, " uses ", found->second,
                                        ": choose PLAINTEXT, SSL, SASL_PLAINTEXT or SASL_SSL"));
  }
  config_.security.listeners[listener].protocol = *protocol;
  return absl::OkStatus();
}

absl::Status ClusterLoader::LoadHttpListener() {
  ASSIGN_OR_RETURN(config_.http_listener, Address("garam.http.listener"));
  if (!config_.http_listener && !config_.exporter_listener) return absl::OkStatus();
  ASSIGN_OR_RETURN(const auto protocols, ProtocolMapOf(settings_));
  return LoadProtocol(kHttpListenerName, protocols, /*for_clients=*/false);
}

absl::Status ClusterLoader::LoadListeners() {
  auto listeners = ParseListeners(ListenerItems());
  if (!listeners.ok()) return ErrorForKey("listeners", listeners.status());
  ASSIGN_OR_RETURN(const auto protocols, ProtocolMapOf(settings_));
  const std::vector<std::string> controllers = settings_.List("controller.listener.names");
  for (Listener& listener : *listeners) {
    const bool controller = std::any_of(
        controllers.begin(), controllers.end(),
        [&](const std::string& name) { return absl::EqualsIgnoreCase(name, listener.name); });
    RETURN_IF_ERROR(LoadProtocol(listener.name, protocols, !controller));
    if (!controller) {
      config_.listeners.push_back(std::move(listener));
    } else if (!controller_listener_.has_value()) {
      controller_listener_ = std::move(listener.address);
    }
  }
  if (config_.controller_only) {
    config_.listeners.clear();
  } else if (config_.listeners.empty()) {
    return settings_.Error(
        "listeners", "a broker needs a client listener in addition to the controller listeners");
  }
  return absl::OkStatus();
}

bool ClusterLoader::MayHavePeers() const {
  if (!config_.zookeeper) return !config_.voters.empty() || !config_.bootstrap_servers.empty();
  return !config_.zookeeper->is_local || !config_.zookeeper->several_brokers_key.empty();
}

absl::Status ClusterLoader::LoadAdvertised() {
  constexpr char kKey[] = "advertised.listeners";
  auto advertised = ParseListeners(AdvertisedItems());
  if (!advertised.ok()) return ErrorForKey(kKey, advertised.status());
  for (const Listener& listener : config_.listeners) {
    const Listener* const named = FindListener(*advertised, listener.name);
    Listener result = named == nullptr ? listener : *named;
    if (IsWildcard(result.address.host)) {
      if (named != nullptr && !result.address.host.empty()) {
        return settings_.Error(kKey,
                               absl::StrCat(result.name, " needs a host that clients can reach"));
      }
      // A single broker usually has its clients on the same machine.
      result.address.host = named != nullptr || MayHavePeers() ? machine_.host_name : "localhost";
    }
    config_.advertised_listeners.push_back(std::move(result));
  }
  for (const Listener& listener : *advertised) {
    if (FindListener(config_.listeners, listener.name) != nullptr) continue;
    if (absl::StrContains(settings_.Text("controller.listener.names"), listener.name)) {
      advertised_controller_ = listener.address;
    } else if (!config_.controller_only) {
      return settings_.Error(kKey, absl::StrCat(listener.name, " is not among the listeners"));
    }
  }
  return absl::OkStatus();
}

const Listener& ClusterLoader::InterBrokerListener(const std::vector<Listener>& listeners) const {
  const Listener* named = FindListener(listeners, settings_.Text("inter.broker.listener.name"));
  if (named == nullptr) named = FindListener(listeners, "PLAINTEXT");
  return named == nullptr ? listeners.front() : *named;
}

// Kafka's controllers never connect to a broker, so a broker may advertise only `localhost` to a
// controller in another container. Garam's controllers do connect.
std::string ClusterLoader::HostForPeers(const std::string& advertised,
                                        const std::string& bound) const {
  const auto is_remote = [](const HostPort& address) { return !IsLoopbackHost(address.host); };
  const bool remote = (config_.zookeeper && !config_.zookeeper->is_local) ||
                      std::ranges::any_of(config_.bootstrap_servers, is_remote) ||
                      std::ranges::any_of(config_.voters, is_remote, &VoterAddress::address);
  if (!IsWildcard(advertised) && !(remote && IsLoopbackHost(advertised))) return advertised;
  if (!IsWildcard(bound)) return bound;
  return machine_.host_name;
}

absl::Status ClusterLoader::LoadControl() {
  config_.stream_port = static_cast<uint16_t>(*settings_.Int("garam.stream.port"));
  std::optional<HostPort>& listener = config_.control_listener;
  HostPort& address = config_.control_address;
  ASSIGN_OR_RETURN(listener, Address("garam.control.listener"));
  const bool is_controller_listener = !listener.has_value();
  if (is_controller_listener) listener = controller_listener_;
  const auto own = std::ranges::find(config_.voters, config_.node_id, &VoterAddress::node);
  if (own != config_.voters.end()) {
    address = own->address;
    if (!listener)
      listener = HostPort{IsLocalAddress(address.host) ? address.host : "", address.port};
  } else if (listener) {
    address = is_controller_listener ? advertised_controller_.value_or(*listener) : *listener;
    if (IsWildcard(address.host) && !config_.controller_only) {
      address.host = InterBrokerListener(config_.advertised_listeners).address.host;
    }
    address.host = HostForPeers(address.host, listener->host);
  } else if (config_.controller_only) {
    return settings_.Error(
        "listeners", "a controller needs a listener that is named in controller.listener.names");
  } else if (config_.zookeeper || MayHavePeers()) {
    const Listener& shared = InterBrokerListener(config_.listeners);
    config_.shared_listener = shared.name;
    address = InterBrokerListener(config_.advertised_listeners).address;
    const std::string host = HostForPeers(address.host, shared.address.host);
    if (host != address.host) address = {host, shared.address.port};
  }
  return absl::OkStatus();
}

absl::StatusOr<std::optional<HostPort>> ClusterLoader::Address(const char* key) const {
  const std::string text = settings_.Text(key);
  if (text.empty()) return std::optional<HostPort>();
  auto address = ParseHostPort(text);
  if (!address.ok()) return ErrorForKey(key, address.status());
  return std::optional<HostPort>(*std::move(address));
}

}  // namespace

absl::StatusOr<std::map<std::string, std::string>> ProtocolMapOf(const ConfigSettings& settings) {
  auto protocols = ParseProtocolMap(settings.List(kProtocolMapKey));
  if (!protocols.ok()) {
    return settings.Error(kProtocolMapKey, std::string(protocols.status().message()));
  }
  for (const std::string_view name : kSecurityProtocolNames) protocols->emplace(name, name);
  return protocols;
}

absl::Status LoadClusterConfig(const ConfigSettings& settings, const MachineFacts& machine,
                               BrokerConfig& config, std::vector<std::string>& warnings) {
  return ClusterLoader(settings, machine, config, warnings).Load();
}

absl::StatusOr<std::optional<tls::Settings>> ZooKeeperTlsOf(const ConfigSettings& settings,
                                                            const Variables& variables) {
  constexpr char kKey[] = "zookeeper.ssl.client.enable";
  if (!settings.Bool(kKey)) return std::optional<tls::Settings>();
  absl::StatusOr<tls::Settings> parsed = tls::SettingsOf(
      [&](std::string_view key) { return settings.Lookup("zookeeper." + std::string(key)); });
  if (!parsed.ok()) return settings.Error(kKey, std::string(parsed.status().message()));
  if (parsed->truststore_location.empty()) {
    const JavaOptions java(variables, JavaProgram::kBroker);
    parsed->truststore_location = java.TrustStore().value_or("");
    parsed->truststore_password = java.TrustStorePassword();
  }
  return std::optional(*std::move(parsed));
}

}  // namespace garam
