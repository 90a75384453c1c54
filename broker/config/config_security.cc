#include "broker/config/config_security.h"

#include <algorithm>
#include <map>
#include <optional>
#include <utility>

#include "absl/strings/ascii.h"
#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_split.h"
#include "broker/config/config_cluster.h"
#include "broker/config/config_console.h"
#include "broker/config/config_image_security.h"
#include "broker/config/config_listener_keys.h"
#include "broker/config/config_listeners.h"
#include "broker/config/config_registry.h"
#include "broker/config/peer_security.h"
#include "common/status.h"
#include "common/text/text_file.h"
#include "security/acl.h"
#include "security/sasl/scram_users.h"

namespace garam {
namespace {

constexpr std::string_view kAuthorizerClasses[] = {
    "org.apache.kafka.metadata.authorizer.StandardAuthorizer",
    "kafka.security.authorizer.AclAuthorizer",
    "kafka.security.auth.SimpleAclAuthorizer",
};
constexpr std::string_view kPrincipalBuilderClasses[] = {
    "org.apache.kafka.common.security.authenticator.DefaultKafkaPrincipalBuilder",
    "org.apache.kafka.common.security.auth.DefaultPrincipalBuilder",
};
constexpr char kClientAuthKey[] = "ssl.client.auth";
constexpr char kKeyFileKey[] = "ssl.key.location";

class SecurityLoader {
 public:
  SecurityLoader(const ConfigSources& sources, ConfigSettings& settings, BrokerConfig& config,
                 std::vector<std::string>& warnings)
      : sources_(sources),
        settings_(settings),
        config_(config),
        security_(config.security),
        warnings_(warnings) {}

  absl::Status Load(std::vector<std::string> problems);

 private:
  absl::Status LoadAuthorizer();
  absl::Status CheckProblems(std::vector<std::string> problems);
  absl::StatusOr<std::map<std::string, SecurityProtocol>> ProtocolsInUse() const;
  void DropStrayKeyFiles();
  absl::Status LoadTls(const std::string& name, ListenerSecuritySettings& listener);
  absl::Status LoadSasl(const std::string& name, ListenerSecuritySettings& listener);
  absl::Status LoadHttp();
  absl::Status LoadInitialUsers();
  void LoadLimits();
  void WarnOfUnusedKeys(const std::string& name, SecurityProtocol protocol);
  void WarnOfUnusedRevocationLists();
  void WarnOfAnonymousHttp();

  // The listener's own key if it is set, and otherwise the broker's.
  std::string KeyFor(const std::string& listener, std::string_view key) const {
    std::string own = ListenerKey(listener, key);
    return settings_.Lookup(own).has_value() ? own : std::string(key);
  }
  bool IsClientListener(const std::string& name) const {
    return std::ranges::contains(config_.listeners, name, &Listener::name);
  }
  bool IsSecured() const {
    return security_.authorizer.enabled ||
           std::ranges::any_of(security_.listeners, [](const auto& each) {
             return each.second.protocol != SecurityProtocol::kPlaintext;
           });
  }
  void Warn(std::string_view key, std::string_view what) {
    warnings_.push_back(settings_.Message(key, what));
  }

  const ConfigSources& sources_;
  ConfigSettings& settings_;
  BrokerConfig& config_;
  SecuritySettings& security_;
  std::vector<std::string>& warnings_;
  ImageSecurity image_;
};

absl::Status SecurityLoader::Load(std::vector<std::string> problems) {
  RETURN_IF_ERROR(LoadAuthorizer());
  RETURN_IF_ERROR(CheckProblems(std::move(problems)));
  LoadLimits();
  ASSIGN_OR_RETURN(const auto protocols, ProtocolsInUse());
  DropStrayKeyFiles();
  ASSIGN_OR_RETURN(image_, ApplyImageSecurity(sources_, protocols, settings_));
  for (auto& [name, listener] : security_.listeners) {
    WarnOfUnusedKeys(name, listener.protocol);
    if (name == kHttpListenerName && !IsClientListener(name)) continue;
    RETURN_IF_ERROR(LoadTls(name, listener));
    RETURN_IF_ERROR(LoadSasl(name, listener));
  }
  RETURN_IF_ERROR(LoadHttp());
  WarnOfUnusedRevocationLists();
  RETURN_IF_ERROR(LoadConsole(settings_, config_));
  RETURN_IF_ERROR(LoadInitialUsers());
  return LoadPeerSecurity(settings_, image_.java_options, config_, warnings_);
}

absl::Status SecurityLoader::LoadAuthorizer() {
  constexpr char kClassKey[] = "authorizer.class.name";
  constexpr char kUsersKey[] = "super.users";
  constexpr std::string_view kUserType = "User:";
  const std::string name = settings_.Text(kClassKey);
  const std::string users = settings_.Text(kUsersKey);
  if (name.empty()) {
    if (!users.empty()) Warn(kUsersKey, "every user may do everything: set authorizer.class.name");
    return absl::OkStatus();
  }
  if (!std::ranges::contains(kAuthorizerClasses, std::string_view(name))) {
    return settings_.Error(kClassKey, absl::StrCat("Garam does not run Java classes: use ",
                                                   std::string(kAuthorizerClasses[0])));
  }
  AuthorizerSettings& authorizer = security_.authorizer;
  authorizer.enabled = true;
  authorizer.allow_if_no_acl = settings_.Bool("allow.everyone.if.no.acl.found");
  for (const absl::string_view item : absl::StrSplit(users, ';', absl::SkipWhitespace())) {
    const std::string principal(absl::StripAsciiWhitespace(item));
    if (!principal.starts_with(kUserType)) {
      Warn(kUsersKey, absl::StrCat(principal, " matches no user: write it as User:NAME"));
      continue;
    }
    if (absl::StrContains(principal, ",User:") || absl::StrContains(principal, ", User:")) {
      Warn(kUsersKey, absl::StrCat(principal, " is one user: separate users with semicolons"));
    }
    authorizer.super_users.insert(principal.substr(kUserType.size()));
  }
  return absl::OkStatus();
}

absl::Status SecurityLoader::CheckProblems(std::vector<std::string> problems) {
  for (const auto& [key, value] : settings_.Given()) {
    if (key.ends_with("principal.builder.class") &&
        !std::ranges::contains(kPrincipalBuilderClasses, std::string_view(value))) {
      problems.push_back(settings_.Message(
          key,
          "Garam does not run Java classes: remove the key, or use ssl.principal.mapping.rules"));
    }
  }
  if (!problems.empty() && IsSecured()) return MakeError(Errc::kInvalidConfig, problems.front());
  for (const std::string& problem : problems) {
    warnings_.push_back(absl::StrCat(problem, "; this value is ignored"));
  }
  return absl::OkStatus();
}

void SecurityLoader::LoadLimits() {
  const auto number = [this](const char* key) { return *settings_.Int(key); };
  security_.login_frame_bytes_max = static_cast<size_t>(number("sasl.server.max.receive.size"));
  security_.login_timeout = Millis(number("garam.login.timeout.ms"));
  security_.failed_login_delay = Millis(number("connection.failed.authentication.delay.ms"));
  security_.pending_logins_max = static_cast<size_t>(number("garam.login.max.connections"));
}

// A broker also uses the controller listener if only the controllers listen on it.
absl::StatusOr<std::map<std::string, SecurityProtocol>> SecurityLoader::ProtocolsInUse() const {
  std::map<std::string, SecurityProtocol> protocols;
  for (const auto& [name, listener] : security_.listeners) protocols[name] = listener.protocol;
  ASSIGN_OR_RETURN(auto mapped, ProtocolMapOf(settings_));
  for (const std::string& item : settings_.List("controller.listener.names")) {
    const std::string name = absl::AsciiStrToUpper(item);
    if (const auto protocol = SecurityProtocolNamed(mapped[name]))
      protocols.emplace(name, *protocol);
  }
  return protocols;
}

// librdkafka has a key of the same name, so a broker's configuration may contain it by mistake.
void SecurityLoader::DropStrayKeyFiles() {
  for (const auto& [key, value] : settings_.Given()) {
    if (!key.ends_with(kKeyFileKey)) continue;
    const std::string prefix = key.substr(0, key.rfind(kKeyFileKey));
    const auto lookup = [&](const std::string& name) {
      return settings_.Lookup(prefix + name).value_or(settings_.Text(name));
    };
    const bool is_pem = absl::EqualsIgnoreCase(lookup("ssl.keystore.type"), "PEM");
    if (is_pem && !lookup("ssl.keystore.location").empty()) continue;
    Warn(key, "ignored without ssl.keystore.location and ssl.keystore.type=PEM");
    settings_.Unset(key);
  }
}

absl::Status SecurityLoader::LoadTls(const std::string& name, ListenerSecuritySettings& listener) {
  if (!UsesTls(listener.protocol)) return absl::OkStatus();
  const bool has_own_store = settings_.Lookup(ListenerKey(name, "ssl.keystore.location")) ||
                             settings_.Lookup(ListenerKey(name, "ssl.keystore.key"));
  const auto lookup = [&](std::string_view key) {
    // As in Kafka, the broker's ssl.client.auth does not apply to SASL_SSL. A key file
    // belongs to the broker's key store.
    const bool own_only = (key == kClientAuthKey && UsesSasl(listener.protocol)) ||
                          (key == kKeyFileKey && has_own_store);
    return settings_.Lookup(own_only ? ListenerKey(name, key) : KeyFor(name, key));
  };
  absl::StatusOr<tls::Settings> loaded = tls::SettingsOf(lookup);
  if (!loaded.ok()) return ErrorAt(absl::StrCat("listener ", name, ": "), loaded.status());
  listener.tls = *std::move(loaded);
  if (listener.tls.keystore_location.empty() && listener.tls.keystore_key.empty()) {
    return MakeError(Errc::kInvalidConfig,
                     absl::StrCat("listener ", name, " uses TLS but has no key store: set ",
                                  "ssl.keystore.location, or create one with garam security init"));
  }
  if (listener.tls.client_auth != tls::ClientAuth::kNone &&
      listener.tls.truststore_location.empty() && listener.tls.truststore_certificates.empty()) {
    Warn(KeyFor(name, kClientAuthKey),
         absl::StrCat("the listener ", name,
                      " accepts client certificates of all the system's certificate authorities: "
                      "set ssl.truststore.location"));
  }
  const std::string rules_key = KeyFor(name, "ssl.principal.mapping.rules");
  absl::StatusOr<tls::PrincipalMapping> mapping =
      tls::PrincipalMapping::Parse(settings_.Text(rules_key));
  if (!mapping.ok()) return settings_.Error(rules_key, std::string(mapping.status().message()));
  listener.principals = *std::move(mapping);
  return absl::OkStatus();
}

absl::Status SecurityLoader::LoadSasl(const std::string& name, ListenerSecuritySettings& listener) {
  if (!UsesSasl(listener.protocol)) return absl::OkStatus();
  const auto lookup = [this](std::string_view key) { return settings_.Lookup(key); };
  if (!IsClientListener(name) && name != kHttpListenerName) {
    // No client logs in on the controller listener, so it needs only the broker's own password.
    listener.sasl.listener = name;
    ASSIGN_OR_RETURN(listener.sasl.jaas, sasl::ListenerJaasOf(name, lookup, image_.java_options));
    return absl::OkStatus();
  }
  ASSIGN_OR_RETURN(listener.sasl, sasl::ServerSettingsOf(name, lookup, image_.java_options));
  listener.sasl.plain_users = image_.plain_users[name];
  constexpr char kReauthKey[] = "connections.max.reauth.ms";
  for (const sasl::Mechanism mechanism : listener.sasl.mechanisms) {
    std::string key = ListenerKey(
        name, absl::StrCat(absl::AsciiStrToLower(std::string(NameOf(mechanism))), ".", kReauthKey));
    if (!settings_.Lookup(key).has_value()) key = KeyFor(name, kReauthKey);
    const int64_t session_ms = *settings_.Int(key);
    if (session_ms > 0) listener.session_max[mechanism] = BoundedMillis(session_ms);
  }
  return absl::OkStatus();
}

absl::Status SecurityLoader::LoadHttp() {
  const std::string name = kHttpListenerName;
  if ((!config_.http_listener && !config_.exporter_listener) || IsClientListener(name))
    return absl::OkStatus();
  ListenerSecuritySettings& http = security_.listeners[name];
  RETURN_IF_ERROR(LoadTls(name, http));
  // The handshake must succeed without a certificate, because /health and /ready are open.
  security_.http_needs_certificate = http.tls.client_auth == tls::ClientAuth::kRequired;
  if (security_.http_needs_certificate) http.tls.client_auth = tls::ClientAuth::kRequested;

  const bool has_own_users = std::ranges::any_of(settings_.Given(), [&](const auto& setting) {
    return setting.first.starts_with(ListenerKey(name, "")) &&
           absl::StrContains(setting.first, ".sasl.");
  });
  const auto first = std::ranges::find_if(config_.listeners, [this](const Listener& listener) {
    return UsesSasl(security_.listeners[listener.name].protocol);
  });
  if (has_own_users || first == config_.listeners.end()) {
    RETURN_IF_ERROR(LoadSasl(name, http));
  } else if (UsesSasl(http.protocol)) {
    http.sasl = security_.listeners[first->name].sasl;
  }
  if (!UsesSasl(http.protocol) && !security_.http_needs_certificate) WarnOfAnonymousHttp();
  return absl::OkStatus();
}

void SecurityLoader::WarnOfAnonymousHttp() {
  constexpr char kAdvice[] =
      ": add GARAM_HTTP:SASL_SSL to listener.security.protocol.map, or listen on localhost";
  const AuthorizerSettings& authorizer = security_.authorizer;
  const bool is_allowed = !authorizer.enabled || authorizer.allow_if_no_acl ||
                          authorizer.super_users.contains(kAnonymousUser);
  if (!IsSecured() || !is_allowed) return;
  if (config_.http_listener && !IsLoopbackHost(config_.http_listener->host)) {
    Warn("garam.http.listener",
         absl::StrCat("callers need no login to read metrics or drain a broker", kAdvice));
  }
  if (config_.exporter_listener && !IsLoopbackHost(config_.exporter_listener->host)) {
    warnings_.push_back(
        absl::StrCat("-javaagent: no login protects the metrics on the exporter's port", kAdvice));
  }
}

absl::Status SecurityLoader::LoadInitialUsers() {
  if (sources_.scram_users.has_value()) {
    auto users = sasl::DecodeScramUsers(*sources_.scram_users);
    if (!users.ok()) {
      return ErrorAt(absl::StrCat(config_.data_dir, "/", sasl::kScramUsersFileName, ": "),
                     users.status());
    }
    security_.initial_users = *std::move(users);
  }
  for (sasl::ScramUser& user : image_.scram_users) {
    const auto is_same = [&user](const sasl::ScramUser& other) {
      return other.name == user.name && other.mechanism == user.mechanism;
    };
    if (std::ranges::any_of(security_.initial_users, is_same)) continue;
    security_.initial_users.push_back(std::move(user));
  }
  return absl::OkStatus();
}

void SecurityLoader::WarnOfUnusedKeys(const std::string& name, SecurityProtocol protocol) {
  const std::string prefix = ListenerKey(name, "");
  for (const auto& setting : settings_.Given()) {
    const std::string& key = setting.first;
    const ConfigOption* const option = FindListenerSecurityOption(key);
    if (option == nullptr || !key.starts_with(prefix)) continue;
    const bool unused = (IsTlsKey(option->name) && !UsesTls(protocol)) ||
                        (IsSaslKey(option->name) && !UsesSasl(protocol));
    if (!unused) continue;
    Warn(key, absl::StrCat("this setting is not enforced: the listener ", name, " uses ",
                           std::string(NameOf(protocol)), "; see listener.security.protocol.map"));
  }
}

void SecurityLoader::WarnOfUnusedRevocationLists() {
  std::map<std::string, bool> is_used = {{tls::kCrlLocationKey, false}};
  for (const auto& [name, listener] : security_.listeners) {
    if (!UsesTls(listener.protocol)) continue;
    is_used[KeyFor(name, tls::kCrlLocationKey)] |=
        listener.tls.client_auth != tls::ClientAuth::kNone;
  }
  for (const auto& [key, used] : is_used) {
    if (used || !settings_.Lookup(key).has_value()) continue;
    Warn(key,
         "this setting is not enforced for clients: no listener that uses it asks for their "
         "certificates; see ssl.client.auth");
  }
}

}  // namespace

absl::Status LoadSecurityConfig(const ConfigSources& sources, std::vector<std::string> problems,
                                ConfigSettings& settings, BrokerConfig& config,
                                std::vector<std::string>& warnings) {
  return SecurityLoader(sources, settings, config, warnings).Load(std::move(problems));
}

}  // namespace garam
