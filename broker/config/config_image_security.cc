#include "broker/config/config_image_security.h"

#include <algorithm>
#include <optional>
#include <utility>

#include "absl/strings/ascii.h"
#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_replace.h"
#include "absl/strings/str_split.h"
#include "broker/config/config_references.h"
#include "broker/config/config_registry.h"
#include "common/status.h"
#include "common/text/java_options.h"
#include "common/text/text_file.h"
#include "security/sasl/scram_users.h"

namespace garam {
namespace {

constexpr char kApacheSecrets[] = "/etc/kafka/secrets/";
constexpr const char* kBitnamiConfigDirectories[] = {"/opt/bitnami/kafka/config",
                                                     "/bitnami/kafka/config"};

// A variable of the Apache and Confluent images. It names a store, or a file with a password.
struct SecretFileVariable {
  const char* variable;
  const char* key;
  const char* inline_key;  // For a store, the key that gives it as PEM text.
};

constexpr SecretFileVariable kSecretFileVariables[] = {
    {"KAFKA_SSL_KEYSTORE_FILENAME", "ssl.keystore.location", "ssl.keystore.key"},
    {"KAFKA_SSL_KEYSTORE_CREDENTIALS", "ssl.keystore.password", nullptr},
    {"KAFKA_SSL_KEY_CREDENTIALS", "ssl.key.password", nullptr},
    {"KAFKA_SSL_TRUSTSTORE_FILENAME", "ssl.truststore.location", "ssl.truststore.certificates"},
    {"KAFKA_SSL_TRUSTSTORE_CREDENTIALS", "ssl.truststore.password", nullptr},
};

// Each also has a form with the suffix _FILE, which names a file with the value.
constexpr std::string_view kBitnamiVariables[] = {
    "KAFKA_CERTIFICATE_PASSWORD",
    "KAFKA_CERTS_DIR",
    "KAFKA_CLIENT_PASSWORDS",
    "KAFKA_CLIENT_USERS",
    "KAFKA_CONTROLLER_PASSWORD",
    "KAFKA_CONTROLLER_USER",
    "KAFKA_INTER_BROKER_PASSWORD",
    "KAFKA_INTER_BROKER_USER",
    "KAFKA_TLS_CLIENT_AUTH",
    "KAFKA_TLS_TRUSTSTORE_FILE",
    "KAFKA_TLS_TYPE",
};

bool IsBitnamiVariable(std::string_view variable) {
  if (variable.starts_with("KAFKA_TLS_") && variable.ends_with("_CLIENT_AUTH")) return true;
  return std::ranges::any_of(kBitnamiVariables, [variable](std::string_view name) {
    return variable == name || variable == std::string(name) + "_FILE";
  });
}

struct ImageLogin {
  std::string user{};
  std::string password{};  // Empty if the login is not configured.
};

std::string JaasModuleText(sasl::Mechanism mechanism, const ImageLogin& login) {
  const std::string head = std::string(sasl::LoginModuleOf(mechanism)) + " required";
  if (login.password.empty()) return head + ";";
  const auto escaped = [](const std::string& text) {
    return absl::StrReplaceAll(text, {{"\\", "\\\\"}, {"\"", "\\\""}, {"\n", "\\n"}});
  };
  return absl::StrCat(head, " username=\"", escaped(login.user), "\" password=\"",
                      escaped(login.password), "\";");
}

class ImageTranslator {
 public:
  ImageTranslator(const ConfigSources& sources,
                  const std::map<std::string, SecurityProtocol>& protocols,
                  ConfigSettings& settings)
      : sources_(sources), protocols_(protocols), settings_(settings) {}

  absl::StatusOr<ImageSecurity> Translate();

 private:
  void TranslateJavaTrustStore(const JavaOptions& java);
  absl::Status TranslateSecretFiles();
  absl::Status TranslateBitnamiStores();
  absl::Status TranslateBitnamiClientAuth();
  absl::Status TranslateBitnamiUsers();
  void AddBitnamiListener(const std::string& listener, sasl::TextMap users, const ImageLogin& own);
  void AddScramUsers(const sasl::TextMap& users, sasl::Mechanism mechanism);
  absl::StatusOr<sasl::TextMap> ClientUsers() const;
  absl::StatusOr<ImageLogin> LoginOf(const std::string& prefix, const char* default_user) const;
  std::vector<sasl::Mechanism> PasswordMechanismsOf(const std::string& listener) const;
  std::string InterBrokerListenerName() const;
  bool IsController(const std::string& listener) const;

  // Empty if the variable is not set.
  std::string Variable(const std::string& name) const;
  absl::StatusOr<std::string> VariableOrFile(const std::string& name) const;
  absl::StatusOr<std::string> ReadSecret(const std::string& variable,
                                         const std::string& path) const;
  // The first place at which Bitnami's configuration directory has `name`, or an empty string.
  std::string FindBitnamiFile(const std::string& name) const;
  std::string FindCertificateFile(const std::string& name) const;
  bool CanRead(const std::string& path) const { return sources_.read_file(path).ok(); }
  bool IsSet(const std::string& key) const { return settings_.Lookup(key).has_value(); }
  // Returns whether the key was unset and has now been set.
  bool SetDefault(const std::string& key, std::string value, const std::string& variable);

  const ConfigSources& sources_;
  const std::map<std::string, SecurityProtocol>& protocols_;
  ConfigSettings& settings_;
  ImageSecurity result_;
};

absl::StatusOr<ImageSecurity> ImageTranslator::Translate() {
  const JavaOptions java(sources_.environment, JavaProgram::kBroker);
  result_.java_options = java.Text();
  const bool bitnami = std::ranges::any_of(sources_.environment, [](const auto& entry) {
    return entry.first.starts_with("KAFKA_CFG_") || IsBitnamiVariable(entry.first);
  });
  const auto any_listener = [this](bool (*uses)(SecurityProtocol)) {
    return std::ranges::any_of(protocols_, [uses](const auto& each) { return uses(each.second); });
  };
  if (any_listener(UsesTls)) RETURN_IF_ERROR(TranslateSecretFiles());
  if (bitnami && any_listener(UsesTls)) {
    RETURN_IF_ERROR(TranslateBitnamiClientAuth());
    RETURN_IF_ERROR(TranslateBitnamiStores());
  }
  if (bitnami && any_listener(UsesSasl)) RETURN_IF_ERROR(TranslateBitnamiUsers());
  TranslateJavaTrustStore(java);
  return std::move(result_);
}

// In Kafka, a listener without a trust store has that of the JVM. The JVM also ignores a file that
// it cannot read, and the broker then warns that it trusts the system's certificate authorities.
void ImageTranslator::TranslateJavaTrustStore(const JavaOptions& java) {
  const std::optional<std::string> store = java.TrustStore();
  const auto has_store = [this](const std::string& prefix) {
    return IsSet(prefix + "ssl.truststore.location") ||
           IsSet(prefix + "ssl.truststore.certificates");
  };
  if (!store || has_store("")) return;
  constexpr char kWhere[] = "-Djavax.net.ssl.trustStore";
  for (const auto& [listener, protocol] : protocols_) {
    const std::string prefix = ListenerKey(listener, "");
    if (!UsesTls(protocol) || has_store(prefix) || !CanRead(*store)) continue;
    settings_.Set(prefix + "ssl.truststore.location", {*store, kWhere});
    settings_.Set(prefix + "ssl.truststore.password",
                  {java.TrustStorePassword().value_or(""), kWhere});
  }
}

absl::Status ImageTranslator::TranslateSecretFiles() {
  for (const SecretFileVariable& each : kSecretFileVariables) {
    const std::string name = Variable(each.variable);
    const bool is_store = each.inline_key != nullptr;
    if (name.empty() || IsSet(each.key) || (is_store && IsSet(each.inline_key))) continue;
    std::string value = name.starts_with('/') ? name : kApacheSecrets + name;
    if (!is_store) {
      ASSIGN_OR_RETURN(value, ReadSecret(each.variable, value));
    }
    SetDefault(each.key, std::move(value), each.variable);
  }
  return absl::OkStatus();
}

absl::Status ImageTranslator::TranslateBitnamiClientAuth() {
  constexpr char kKey[] = "ssl.client.auth";
  constexpr char kGeneral[] = "KAFKA_TLS_CLIENT_AUTH";
  std::map<std::string, std::string> variables = {{kKey, kGeneral}};
  for (const auto& [listener, protocol] : protocols_) {
    variables[ListenerKey(listener, kKey)] = absl::StrCat("KAFKA_TLS_", listener, "_CLIENT_AUTH");
  }
  for (const auto& [key, variable] : variables) {
    ASSIGN_OR_RETURN(const std::string value, VariableOrFile(variable));
    if (value.empty()) continue;
    const absl::Status status = CheckConfigValue(*FindBrokerOption(kKey), value);
    if (!status.ok()) return ErrorAt(absl::StrCat("environment variable ", variable, ": "), status);
    SetDefault(key, value, variable);
  }
  SetDefault(kKey, "required", kGeneral);
  return absl::OkStatus();
}

absl::Status ImageTranslator::TranslateBitnamiStores() {
  constexpr char kType[] = "KAFKA_TLS_TYPE";
  constexpr char kPasswordVariable[] = "KAFKA_CERTIFICATE_PASSWORD";
  constexpr char kTrust[] = "KAFKA_TLS_TRUSTSTORE_FILE";
  ASSIGN_OR_RETURN(const std::string type, VariableOrFile(kType));
  const bool pem = absl::EqualsIgnoreCase(type, "PEM");
  if (!pem && !type.empty() && !absl::EqualsIgnoreCase(type, "JKS")) {
    return MakeError(Errc::kInvalidConfig,
                     "environment variable KAFKA_TLS_TYPE: must be JKS or PEM");
  }
  const std::string suffix = pem ? ".pem" : ".jks";
  if (!IsSet("ssl.keystore.key") &&
      SetDefault("ssl.keystore.location", FindCertificateFile("kafka.keystore" + suffix), kType) &&
      pem) {
    SetDefault("ssl.key.location", FindCertificateFile("kafka.keystore.key"), kType);
  }
  ASSIGN_OR_RETURN(std::string trusted, VariableOrFile(kTrust));
  if (trusted.empty()) {
    trusted = FindCertificateFile("kafka.truststore" + suffix);
  } else if (!CanRead(trusted)) {
    // Without any file, the error of the missing one ends the start.
    const std::string copy = FindCertificateFile(trusted.substr(trusted.rfind('/') + 1));
    if (!copy.empty()) trusted = copy;
  }
  if (!IsSet("ssl.truststore.certificates")) SetDefault("ssl.truststore.location", trusted, kTrust);
  ASSIGN_OR_RETURN(const std::string password, VariableOrFile(kPasswordVariable));
  SetDefault("ssl.key.password", password, kPasswordVariable);
  if (pem) return absl::OkStatus();
  SetDefault("ssl.keystore.password", password, kPasswordVariable);
  SetDefault("ssl.truststore.password", password, kPasswordVariable);
  return absl::OkStatus();
}

absl::Status ImageTranslator::TranslateBitnamiUsers() {
  SetDefault("sasl.enabled.mechanisms", "PLAIN,SCRAM-SHA-256,SCRAM-SHA-512", "KAFKA_CLIENT_USERS");
  ASSIGN_OR_RETURN(const sasl::TextMap users, ClientUsers());
  ASSIGN_OR_RETURN(const ImageLogin broker, LoginOf("KAFKA_INTER_BROKER", "user"));
  ASSIGN_OR_RETURN(const ImageLogin controller, LoginOf("KAFKA_CONTROLLER", "controller_user"));
  bool has_jaas_file = !sasl::JaasPathOf(sasl::SystemPropertiesOf(result_.java_options)).empty();
  if (const std::string file = FindBitnamiFile("kafka_jaas.conf");
      !has_jaas_file && !file.empty()) {
    absl::StrAppend(&result_.java_options, " -Djava.security.auth.login.config=", file);
    has_jaas_file = true;
  }
  for (const auto& [listener, protocol] : protocols_) {
    if (!UsesSasl(protocol) || listener == kHttpListenerName) continue;
    const bool is_controller = IsController(listener);
    for (const sasl::Mechanism mechanism : PasswordMechanismsOf(listener)) {
      if (!is_controller) AddScramUsers(users, mechanism);
    }
    if (has_jaas_file) continue;
    if (is_controller) {
      AddBitnamiListener(listener, {}, controller);
    } else {
      AddBitnamiListener(listener, users,
                         listener == InterBrokerListenerName() ? broker : ImageLogin{});
    }
  }
  const auto between = sasl::MechanismNamed(settings_.Text("sasl.mechanism.inter.broker.protocol"));
  if (between.has_value() && !broker.password.empty()) {
    AddScramUsers({{broker.user, broker.password}}, *between);
  }
  return absl::OkStatus();
}

void ImageTranslator::AddBitnamiListener(const std::string& listener, sasl::TextMap users,
                                         const ImageLogin& own) {
  if (!own.password.empty()) users.emplace(own.user, own.password);
  for (const sasl::Mechanism mechanism : PasswordMechanismsOf(listener)) {
    const std::string key = ListenerKey(
        listener, absl::AsciiStrToLower(std::string(NameOf(mechanism))) + ".sasl.jaas.config");
    if (SetDefault(key, JaasModuleText(mechanism, own), "KAFKA_CLIENT_USERS") &&
        mechanism == sasl::Mechanism::kPlain) {
      result_.plain_users[listener] = users;
    }
  }
}

void ImageTranslator::AddScramUsers(const sasl::TextMap& users, sasl::Mechanism mechanism) {
  if (mechanism != sasl::Mechanism::kScramSha256 && mechanism != sasl::Mechanism::kScramSha512) {
    return;
  }
  for (const auto& user : users) {
    const auto is_same = [&](const sasl::ScramUser& other) {
      return other.name == user.first && other.mechanism == mechanism;
    };
    if (std::ranges::any_of(result_.scram_users, is_same)) continue;
    result_.scram_users.push_back(sasl::MakeScramUser(user.first, mechanism, user.second));
  }
}

absl::StatusOr<sasl::TextMap> ImageTranslator::ClientUsers() const {
  ASSIGN_OR_RETURN(std::string name_list, VariableOrFile("KAFKA_CLIENT_USERS"));
  ASSIGN_OR_RETURN(const std::string password_list, VariableOrFile("KAFKA_CLIENT_PASSWORDS"));
  if (name_list.empty() && !password_list.empty()) name_list = "user";
  const auto split = [](const std::string& list) -> std::vector<std::string> {
    return absl::StrSplit(list, absl::ByAnyChar(",; \t\r\n"), absl::SkipEmpty());
  };
  const std::vector<std::string> names = split(name_list);
  const std::vector<std::string> passwords = split(password_list);
  if (names.size() != passwords.size()) {
    return MakeError(Errc::kInvalidConfig,
                     absl::StrCat("environment variable KAFKA_CLIENT_PASSWORDS: it has ",
                                  passwords.size(), " passwords for the ", names.size(),
                                  " users of KAFKA_CLIENT_USERS; give one password for each user"));
  }
  sasl::TextMap users;
  for (size_t i = 0; i < names.size(); ++i) users[names[i]] = passwords[i];
  return users;
}

absl::StatusOr<ImageLogin> ImageTranslator::LoginOf(const std::string& prefix,
                                                    const char* default_user) const {
  ImageLogin login;
  ASSIGN_OR_RETURN(login.user, VariableOrFile(prefix + "_USER"));
  ASSIGN_OR_RETURN(login.password, VariableOrFile(prefix + "_PASSWORD"));
  if (login.user.empty()) login.user = default_user;
  return login;
}

std::vector<sasl::Mechanism> ImageTranslator::PasswordMechanismsOf(
    const std::string& listener) const {
  constexpr char kKey[] = "sasl.enabled.mechanisms";
  const std::string names =
      IsController(listener)
          ? settings_.Lookup("sasl.mechanism.controller.protocol").value_or("PLAIN")
          : settings_.Lookup(ListenerKey(listener, kKey)).value_or(settings_.Text(kKey));
  std::vector<sasl::Mechanism> mechanisms;
  for (const std::string& name : ConfigList(absl::AsciiStrToUpper(names))) {
    const std::optional<sasl::Mechanism> mechanism = sasl::MechanismNamed(name);
    if (mechanism && *mechanism != sasl::Mechanism::kOAuthBearer) mechanisms.push_back(*mechanism);
  }
  return mechanisms;
}

std::string ImageTranslator::InterBrokerListenerName() const {
  return absl::AsciiStrToUpper(
      settings_.Lookup("inter.broker.listener.name")
          .value_or(settings_.Lookup("security.inter.broker.protocol").value_or("INTERNAL")));
}

bool ImageTranslator::IsController(const std::string& listener) const {
  const std::string names = absl::AsciiStrToUpper(settings_.Text("controller.listener.names"));
  return std::ranges::contains(ConfigList(names), listener);
}

std::string ImageTranslator::Variable(const std::string& name) const {
  return FindVariable(sources_.environment, name).value_or("");
}

absl::StatusOr<std::string> ImageTranslator::VariableOrFile(const std::string& name) const {
  const std::string path = Variable(name + "_FILE");
  std::string text = Variable(name);
  if (!path.empty()) {
    ASSIGN_OR_RETURN(text, ReadSecret(name + "_FILE", path));
  }
  // Bitnami's image copies the value into server.properties.
  const ConfigProviders providers(settings_.Given(), sources_.environment, JavaProgram::kBroker);
  absl::StatusOr<std::string> value = providers.Resolve(text);
  const absl::Status status =
      value.ok() ? CheckProvidersAreDeclared(text, providers) : value.status();
  if (!status.ok()) return ErrorAt(absl::StrCat("environment variable ", name, ": "), status);
  return value;
}

// The error omits the path, because users put the password itself into these variables by mistake.
absl::StatusOr<std::string> ImageTranslator::ReadSecret(const std::string& variable,
                                                        const std::string& path) const {
  absl::StatusOr<std::string> text = sources_.read_file(path);
  if (!text.ok()) {
    return MakeError(
        Errc::kInvalidConfig,
        absl::StrCat("environment variable ", variable, ": it must name a readable file",
                     path.starts_with(kApacheSecrets) ? " in /etc/kafka/secrets" : ""));
  }
  text = DecodeLines(*text).value_or(*text);  // A password need not be text.
  while (text->ends_with('\n') || text->ends_with('\r')) text->pop_back();
  return text;
}

std::string ImageTranslator::FindBitnamiFile(const std::string& name) const {
  for (const char* directory : kBitnamiConfigDirectories) {
    std::string path = absl::StrCat(directory, "/", name);
    if (CanRead(path)) return path;
  }
  return "";
}

std::string ImageTranslator::FindCertificateFile(const std::string& name) const {
  const std::string directory = Variable("KAFKA_CERTS_DIR");
  if (directory.empty()) return FindBitnamiFile("certs/" + name);
  const std::string path = absl::StrCat(directory, "/", name);
  return CanRead(path) ? path : "";
}

bool ImageTranslator::SetDefault(const std::string& key, std::string value,
                                 const std::string& variable) {
  if (value.empty() || IsSet(key)) return false;
  settings_.Set(key, {.value = std::move(value), .where = "environment variable " + variable});
  return true;
}

}  // namespace

bool IsImageSecurityVariable(std::string_view variable) {
  return JavaOptions::IsSource(variable) || IsBitnamiVariable(variable) ||
         std::ranges::any_of(kSecretFileVariables, [variable](const SecretFileVariable& each) {
           return variable == each.variable;
         });
}

absl::StatusOr<ImageSecurity> ApplyImageSecurity(
    const ConfigSources& sources, const std::map<std::string, SecurityProtocol>& protocols,
    ConfigSettings& settings) {
  return ImageTranslator(sources, protocols, settings).Translate();
}

}  // namespace garam
