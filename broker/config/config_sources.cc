#include "broker/config/config_sources.h"

#include <algorithm>
#include <set>
#include <utility>

#include "absl/strings/ascii.h"
#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "absl/strings/str_replace.h"
#include "broker/config/config_image_security.h"
#include "broker/config/config_listener_keys.h"
#include "broker/config/config_listeners.h"
#include "broker/config/config_references.h"
#include "broker/config/config_registry.h"
#include "broker/config/config_tiering.h"
#include "broker/config/ignored_settings.h"
#include "broker/config/variable_escapes.h"
#include "common/status.h"
#include "common/text/properties.h"
#include "common/text/text_file.h"

namespace garam {
namespace {

constexpr char kFlag[] = "--set";
constexpr char kVariablePlace[] = "environment variable ";
constexpr std::string_view kVariablePrefix = "KAFKA_";
constexpr std::string_view kBitnamiPrefix = "KAFKA_CFG_";
// A variable this near to a key is a slip of the pen; others belong to scripts, JVMs, Kubernetes.
constexpr size_t kSlipDistance = 2;
constexpr size_t kSlipLengthMin = 8;

// Variables of Kafka's start scripts and images, and what Kubernetes sets for a service "kafka".
constexpr std::string_view kForeignVariables[] = {
    "KAFKA_HEAP_OPT", "KAFKA_OPTS",    "KAFKA_JMX_",      "KAFKA_JVM_",  "KAFKA_GC_LOG_",
    "KAFKA_LOG4J_",   "KAFKA_TOOLS_",  "KAFKA_CLASSPATH", "KAFKA_DEBUG", "KAFKA_SERVICE_",
    "KAFKA_PORT",     "KAFKA_VERSION", "KAFKA_HOME",
};

// Variables of Kafka's images that have no key in Kafka.
constexpr std::pair<std::string_view, std::string_view> kImageVariables[] = {
    {"CLUSTER_ID", "garam.cluster.id"},
    {"KAFKA_CLUSTER_ID", "garam.cluster.id"},
    {"KAFKA_KRAFT_CLUSTER_ID", "garam.cluster.id"},
    {"KAFKA_INITIAL_CONTROLLERS", "garam.initial.controllers"},
};

// With a misspelling of one of these, a broker would run unprotected or store its data elsewhere.
constexpr std::string_view kCriticalPrefixes[] = {
    "log.dir",
    "ssl.",
    "sasl.",
    "security.",
    "authorizer.",
    "super.users",
    "allow.everyone.",
    "listener.security.",
    "principal.builder.",
    "garam.login.",
    "garam.peer.",
    "garam.sasl.",
    "garam.ssl.",
};

bool LooksCritical(std::string_view key, const NearestKey& nearest) {
  if (key.starts_with("log.dir") || key.starts_with("logs.dir")) return true;
  if (key.starts_with("garam.sasl.") || key.starts_with("garam.ssl.")) return true;
  return nearest.distance <= kSlipDistance &&
         std::ranges::any_of(kCriticalPrefixes, [&](std::string_view prefix) {
           return nearest.name.starts_with(prefix);
         });
}

// Compose files that work with Kafka have variables that resemble its keys.
bool ToleratesMisspelling(const std::string& where, const NearestKey& nearest) {
  return where.starts_with(kVariablePlace) && !nearest.name.starts_with("garam.");
}

absl::Status CheckSettingText(const std::string& key, ConfigOption option,
                              const std::string& value) {
  // A path is bytes, and the directory that it names may hold data.
  if (key != "log.dirs" && key != "log.dir") {
    if (absl::Status status = CheckUtf8(value); !status.ok()) return ErrorAt(key + ": ", status);
  }
  // As in Kafka, a key that is set to nothing is as good as not set.
  if (ConfigTrim(value).empty()) return absl::OkStatus();
  option.name = key;
  RETURN_IF_ERROR(CheckConfigValue(option, value));
  if (key != "max.connections.per.ip.overrides") return absl::OkStatus();
  const absl::Status status = ParseAddressCounts(value).status();
  return status.ok() ? status : ErrorAt(key + ": ", status);
}

absl::Status CheckSetting(const std::string& key, const ConfigOption& option,
                          const ConfigSetting& setting) {
  absl::Status status = CheckSettingText(key, option, setting.value);
  if (status.ok() || !setting.is_provided) return status;
  return MakeError(Errc::kInvalidConfig, key + ": the value from the config provider is not valid");
}

constexpr char kUnexpandedPasswordWarning[] =
    "${NAME} is not replaced, so that text is the name or password: use ${env:NAME} with "
    "config.providers";

// Whether the broker may use the value of `key`.
bool IsReadKey(std::string_view key) {
  return FindBrokerOption(key) != nullptr || IsSecurityKey(key) ||
         key.starts_with(kListenerKeyPrefix);
}

// An empty value selects the default. For other keys, that may remove a protection or move the
// data.
bool MayBeProvidedEmpty(std::string_view key) {
  return key == "broker.rack" || key == "garam.peer.accepted.secret" || key.ends_with(".password");
}

bool IsMisspeltProviderKey(std::string_view key) {
  return key != "config.providers" && !key.ends_with(".class") &&
         !key.ends_with(".param.allowed.paths") && !key.ends_with(".param.allowlist.pattern");
}

bool HasSecretValue(std::string_view key) {
  const ConfigOption* option = FindBrokerOption(key);
  if (option == nullptr) option = FindListenerSecurityOption(key);
  return option != nullptr && option->type == ConfigType::kPassword;
}

std::string Text(std::string_view text) { return std::string(text); }

class Merger {
 public:
  explicit Merger(const ConfigSources& sources) : sources_(sources) {}

  absl::StatusOr<MergedConfig> Merge() {
    ReadFormat();
    RETURN_IF_ERROR(ReadFile());
    ReadEnvironment();
    RETURN_IF_ERROR(ReadFlags());
    RETURN_IF_ERROR(TakeWritten());
    ListenWhereAdvertised();
    const std::set<std::string> listeners = ListenerNames();
    for (auto& [key, setting] : listener_keys_) TakeListenerKey(key, std::move(setting), listeners);
    return std::move(merged_);
  }

 private:
  void ReadFormat();
  absl::Status ReadFile();
  void ReadEnvironment();
  absl::Status ReadFlags();
  absl::Status TakeWritten();
  absl::Status TakeWithReferences(const std::string& key, ConfigSetting setting,
                                  const ConfigProviders& providers);
  void ListenWhereAdvertised();
  absl::Status Take(std::string key, ConfigSetting setting);
  std::set<std::string> ListenerNames() const;
  void TakeListenerKey(const std::string& key, ConfigSetting setting,
                       const std::set<std::string>& listeners);
  // `name` is `key` without the prefix of a listener.
  void TakeSecurityKey(std::string key, const std::string& name, ConfigSetting setting);
  void Ignore(const std::string& key, std::string_view name, ConfigSetting setting);
  void DropTieringKey(const std::string& key, const std::string& problem);
  absl::Status Unknown(const std::string& key, const std::string& where);

  const ConfigSources& sources_;
  MergedConfig merged_;
  // The settings of all sources, from the lowest precedence to the highest.
  std::vector<std::pair<std::string, ConfigSetting>> written_;
  // The value of KAFKA_ADVERTISED_LISTENERS.
  std::optional<ConfigSetting> advertised_;
  // These wait until the listeners are known. A later one overrides an earlier one.
  std::vector<std::pair<std::string, ConfigSetting>> listener_keys_;
};

// DataFolder reports a damaged file, where it matters.
void Merger::ReadFormat() {
  for (Property& property :
       ParseProperties(sources_.meta_properties).value_or(std::vector<Property>())) {
    if (property.key != "garam.initial.controllers") continue;
    written_.push_back({std::move(property.key), {std::move(property.value), "meta.properties"}});
  }
}

absl::Status Merger::ReadFile() {
  auto properties = ParseProperties(sources_.file_bytes);
  if (!properties.ok()) return ErrorAt(sources_.file_name + " ", properties.status());
  std::string secret_key;  // Set after a key whose value is secret.
  for (Property& property : *properties) {
    std::string where = absl::StrCat(sources_.file_name, " line ", property.line);
    // A line of a private key or a JAAS module must not reach the log as an unknown key.
    if (!secret_key.empty() && !absl::StrContains(property.key, '.') &&
        FindBrokerOption(property.key) == nullptr) {
      merged_.warnings.push_back(absl::StrCat(where, ": the line is ignored; if it continues ",
                                              secret_key, ", end the line before it with \\"));
      continue;
    }
    secret_key = HasSecretValue(property.key) ? property.key : "";
    written_.push_back({std::move(property.key), {std::move(property.value), std::move(where)}});
  }
  return absl::OkStatus();
}

void Merger::ReadEnvironment() {
  for (const auto& [variable, value] : sources_.environment) {
    if (IsImageSecurityVariable(variable) && HasUnexpandedPassword(value)) {
      merged_.warnings.push_back(
          absl::StrCat(kVariablePlace, variable, ": ", kUnexpandedPasswordWarning));
    }
    std::optional<std::string> key = ConfigKeyOfVariable(variable);
    if (!key.has_value() || IsImageSecurityVariable(variable)) continue;
    // Kubernetes and `docker run --link` set this variable for a service named kafka.
    if (variable == "KAFKA_PORT" && value.starts_with("tcp:")) continue;
    if (FindBrokerOption(*key) == nullptr && !IsForeignKafkaKey(*key)) {
      const bool foreign = std::ranges::any_of(
          kForeignVariables, [&](std::string_view prefix) { return variable.starts_with(prefix); });
      const NearestKey nearest = NearestBrokerKey(*key);
      if (foreign || nearest.distance > kSlipDistance || key->size() < kSlipLengthMin) {
        const bool for_security =
            IsSecurityKey(*key) || key->starts_with("garam.") || key->starts_with("security.");
        (for_security ? merged_.warnings : merged_.notes)
            .push_back(absl::StrCat(kVariablePlace, variable, " is not a setting and is ignored"));
        continue;
      }
    }
    VariableValue read = ValueOfVariable(*key, value);
    if (read.keeps_backslashes && IsReadKey(*key)) {
      merged_.warnings.push_back(absl::StrCat(
          kVariablePlace, variable,
          ": its backslashes are part of the value, but Kafka's images read them as escapes"));
    }
    written_.push_back({*std::move(key), {std::move(read.text), kVariablePlace + variable}});
  }
}

// Who configures a container by its environment may say only where clients find it: Kafka's images
// then listen on those ports.
void Merger::ListenWhereAdvertised() {
  const ConfigSetting* const given = merged_.settings.Find("listeners");
  if (!advertised_ || merged_.settings.Lookup("listeners") ||
      (given != nullptr && given->where == kFlag))
    return;
  const auto advertised = ParseListeners(ConfigList(advertised_->value));
  if (!advertised.ok()) return;  // Whoever reads that key says what is wrong.
  std::vector<std::string> listeners;
  for (const Listener& listener : *advertised) {
    listeners.push_back(absl::StrCat(listener.name, "://:", listener.address.port));
  }
  merged_.settings.Set("listeners", {absl::StrJoin(listeners, ","), advertised_->where});
}

absl::Status Merger::ReadFlags() {
  for (const std::string& flag : sources_.sets) {
    const size_t equals = flag.find('=');
    if (equals == std::string::npos || equals == 0) {
      // The rest may be a password.
      const std::string key = flag.substr(0, flag.find_first_of("=: "));
      return MakeError(Errc::kInvalidConfig,
                       absl::StrCat("--set ", key, ": write it as --set key=value"));
    }
    written_.push_back({flag.substr(0, equals), {flag.substr(equals + 1), kFlag}});
  }
  return absl::OkStatus();
}

absl::Status Merger::TakeWritten() {
  std::map<std::string, const ConfigSetting*> last;
  // The providers also look for mistyped keys.
  std::map<std::string, std::string> values = merged_.settings.Given();
  for (const auto& [key, setting] : written_) {
    last[key] = &setting;
    values[key] = setting.value;
    if (IsConfigProviderKey(key)) merged_.settings.Set(key, setting);
  }
  const ConfigProviders providers(std::move(values), sources_.environment, JavaProgram::kBroker);
  for (const auto& [key, setting] : written_) {
    if (IsConfigProviderKey(key)) {
      if (IsMisspeltProviderKey(key)) {
        merged_.warnings.push_back(absl::StrCat(setting.where, ": ", key,
                                                " is ignored; a provider has the keys class, "
                                                "param.allowed.paths and param.allowlist.pattern"));
      }
    } else if (!IsReadKey(key) || !absl::StrContains(setting.value, "${")) {
      RETURN_IF_ERROR(Take(key, setting));
    } else if (last[key] == &setting) {
      absl::Status status = TakeWithReferences(key, setting, providers);
      if (status.ok()) continue;
      if (IsTieringKey(key)) {
        DropTieringKey(key, std::string(status.message()));
        continue;
      }
      if (FindBrokerOption(key) != nullptr) return status;
      // An open broker does not need the keys of listeners or the security keys that Garam lacks.
      merged_.security_problems.emplace_back(status.message());
    }
  }
  return absl::OkStatus();
}

absl::Status Merger::TakeWithReferences(const std::string& key, ConfigSetting setting,
                                        const ConfigProviders& providers) {
  const std::string place = absl::StrCat(setting.where, ": ", key, ": ");
  using enum ConfigProviders::EmptyText;
  absl::StatusOr<std::string> resolved =
      providers.Resolve(setting.value, ConfigProviders::Origin::kLocal,
                        MayBeProvidedEmpty(key) ? kAllowed : kRefused);
  if (!resolved.ok()) return ErrorAt(place, resolved.status());
  if (HoldsLoginPasswords(absl::AsciiStrToLower(key))) {
    const absl::Status status = CheckProvidersAreDeclared(setting.value, providers);
    if (!status.ok()) return ErrorAt(place, status);
    if (HasUnexpandedPassword(setting.value)) {
      merged_.warnings.push_back(place + kUnexpandedPasswordWarning);
    }
  }
  setting.is_provided = *resolved != setting.value;
  setting.value = *std::move(resolved);
  return Take(key, std::move(setting));
}

absl::Status Merger::Take(std::string key, ConfigSetting setting) {
  if (setting.where.ends_with(" KAFKA_ADVERTISED_LISTENERS")) advertised_ = setting;
  const ConfigOption* option = FindListenerLimit(key);
  if (option != nullptr) {
    absl::AsciiStrToLower(&key);  // Listener names ignore case.
  } else if (key.starts_with(kListenerKeyPrefix)) {
    listener_keys_.emplace_back(std::move(key), std::move(setting));
    return absl::OkStatus();
  } else {
    option = FindBrokerOption(key);
  }
  if (option == nullptr && !IsForeignKafkaKey(key)) return Unknown(key, setting.where);
  if (IsSecurityKey(key)) {
    TakeSecurityKey(key, key, std::move(setting));
    return absl::OkStatus();
  }
  if (option == nullptr) {
    Ignore(key, key, std::move(setting));
    return absl::OkStatus();
  }
  const absl::Status status = CheckSetting(key, *option, setting);
  if (status.ok()) {
    merged_.tiering_problems.erase(key);
    merged_.settings.Set(std::move(key), std::move(setting));
  } else if (IsTieringKey(key)) {
    DropTieringKey(key, absl::StrCat(setting.where, ": ", status.message()));
  } else if (WasIgnoredByARelease(key)) {
    merged_.warnings.push_back(
        absl::StrCat(setting.where, ": ", status.message(), "; this value is ignored"));
  } else {
    return ErrorAt(setting.where + ": ", status);
  }
  return absl::OkStatus();
}

// The loaders of these keys report invalid values.
std::set<std::string> Merger::ListenerNames() const {
  std::set<std::string> names = {"PLAINTEXT", kHttpListenerName};
  for (const char* key :
       {"listeners", "listener.security.protocol.map", "controller.listener.names"}) {
    if (!merged_.settings.Lookup(key).has_value()) continue;
    for (const std::string& item : merged_.settings.List(key)) {
      names.insert(item.substr(0, item.find(':')));
    }
  }
  return names;
}

void Merger::TakeListenerKey(const std::string& key, ConfigSetting setting,
                             const std::set<std::string>& listeners) {
  const std::optional<ListenerKeyParts> parts = SplitListenerKey(key, listeners);
  if (!parts.has_value()) {
    merged_.warnings.push_back(
        absl::StrCat(setting.where, ": ", key, " is ignored, because no listener has that name"));
    return;
  }
  if (IsListenerSecurityKey(parts->name)) {
    // Kafka ignores a variable with SASL_SSL for SASL__SSL, so a working file may have any value.
    const bool kafka_ignores = setting.where.starts_with(kVariablePlace) &&
                               !key.starts_with(parts->prefix) &&
                               !parts->name.starts_with("garam.");
    const ConfigOption* const option = FindBrokerOption(parts->name);
    if (kafka_ignores && option != nullptr) {
      const absl::Status status = CheckSetting(parts->prefix + parts->name, *option, setting);
      if (!status.ok()) {
        merged_.warnings.push_back(
            absl::StrCat(setting.where, ": ", status.message(), "; this value is ignored"));
        return;
      }
    }
    return TakeSecurityKey(parts->prefix + parts->name, parts->name, std::move(setting));
  }
  const NearestKey nearest = NearestBrokerKey(parts->name);
  if (nearest.distance <= kSlipDistance && IsListenerSecurityKey(nearest.name)) {
    auto& messages =
        ToleratesMisspelling(setting.where, nearest) ? merged_.warnings : merged_.security_problems;
    messages.push_back(absl::StrCat(setting.where, ": unknown key ", key, " (did you mean ",
                                    parts->prefix, nearest.name, "?)"));
  } else if (nearest.distance == 0 && !IsSecurityKey(parts->name)) {
    Ignore(key, parts->name, std::move(setting));
  } else {
    merged_.warnings.push_back(
        absl::StrCat(setting.where, ": ", key, " is not a key of a listener and is ignored"));
  }
}

void Merger::TakeSecurityKey(std::string key, const std::string& name, ConfigSetting setting) {
  const ConfigOption* const option = FindBrokerOption(name);
  if (option == nullptr) {
    // The loaders see the key, so that they can refuse a class that would protect a listener.
    merged_.settings.Set(key, setting);
    return Ignore(key, name, std::move(setting));
  }
  const absl::Status status = CheckSetting(key, *option, setting);
  if (status.ok()) return merged_.settings.Set(std::move(key), std::move(setting));
  merged_.security_problems.push_back(absl::StrCat(setting.where, ": ", status.message()));
}

void Merger::Ignore(const std::string& key, std::string_view name, ConfigSetting setting) {
  if (const std::string loss = LossByIgnoringKey(name, setting.value); !loss.empty()) {
    merged_.warnings.push_back(absl::StrCat(setting.where, ": ", key, ": ", kNotEnforced, loss));
  } else {
    merged_.notes.push_back(
        absl::StrCat(setting.where, ": ", key, " does not apply to Garam and is ignored"));
  }
  if (const std::string_view why = TieringProblemOfIgnoring(key, setting.value); !why.empty()) {
    merged_.tiering_problems[key] = absl::StrCat(key, ": ", std::string(why));
  } else {
    merged_.tiering_problems.erase(key);
  }
  // But for being shown, as what can be set for a running broker.
  const ConfigOption* running = FindRunningOption(key);
  if (running != nullptr && CheckSetting(key, *running, setting).ok()) {
    merged_.settings.Set(key, std::move(setting));
  }
}

// The default in place of the value could send objects elsewhere, or without their encryption.
void Merger::DropTieringKey(const std::string& key, const std::string& problem) {
  merged_.warnings.push_back(problem + "; this value is ignored");
  merged_.tiering_problems[key] = problem;
}

// Kafka starts with keys that it does not know.
absl::Status Merger::Unknown(const std::string& key, const std::string& where) {
  const NearestKey nearest = NearestBrokerKey(key);
  std::string message =
      absl::StrCat(where, ": unknown key ", key, ", did you mean ", nearest.name, "?");
  if (const TopicOption* topic = FindTopicOption(key);
      topic != nullptr && !topic->broker_key.empty()) {
    message = absl::StrCat(where, ": ", key,
                           " is a topic configuration; the broker key for its default is ",
                           Text(topic->broker_key), ".");
  }
  if (key == "sasl.mechanism" || key == "security.protocol") {
    message = absl::StrCat(
        where, ": ", key, " is a client configuration; the broker key is ",
        key == "sasl.mechanism" ? "sasl.enabled.mechanisms." : "listener.security.protocol.map.");
  }
  if (where == kFlag || (LooksCritical(key, nearest) && !ToleratesMisspelling(where, nearest))) {
    return MakeError(Errc::kInvalidConfig, message);
  }
  merged_.warnings.push_back(absl::StrCat(message, " The key is ignored."));
  return absl::OkStatus();
}

}  // namespace

std::optional<std::string> ConfigKeyOfVariable(std::string_view variable) {
  for (const auto& [name, key] : kImageVariables) {
    if (variable == name) return std::string(key);
  }
  if (!variable.starts_with(kVariablePrefix)) return std::nullopt;
  variable.remove_prefix(variable.starts_with(kBitnamiPrefix) ? kBitnamiPrefix.size()
                                                              : kVariablePrefix.size());
  const absl::string_view rest(variable.data(), variable.size());
  // The longest match at each place comes first.
  return absl::AsciiStrToLower(absl::StrReplaceAll(rest, {{"___", "-"}, {"__", "_"}, {"_", "."}}));
}

const ConfigSetting* ConfigSettings::Find(std::string_view key) const {
  const auto found = settings_.find(key);
  return found == settings_.end() ? nullptr : &found->second;
}

std::optional<std::string> ConfigSettings::Lookup(std::string_view key) const {
  const ConfigSetting* const setting = Find(key);
  if (setting == nullptr) return std::nullopt;
  const std::string_view value = ConfigTrim(setting->value);
  const bool may_be_empty = key.ends_with(kHostNameCheckKey) || key == kDeadLetterPrefixKey ||
                            key.ends_with(".param.allowlist.pattern");
  if (value.empty() && !may_be_empty) return std::nullopt;
  return std::string(value);
}

std::map<std::string, std::string> ConfigSettings::Given() const {
  std::map<std::string, std::string> given;
  for (const auto& [key, setting] : settings_) {
    if (std::optional<std::string> value = Lookup(key)) given.emplace(key, *std::move(value));
  }
  return given;
}

std::string ConfigSettings::Text(std::string_view key) const {
  if (std::optional<std::string> value = Lookup(key)) return *std::move(value);
  const ConfigOption* option = FindBrokerOption(key);
  return option == nullptr || option->fallback == nullptr ? "" : option->fallback;
}

std::optional<int64_t> ConfigSettings::Int(std::string_view key) const {
  const std::string text = Text(key);
  if (text.empty()) return std::nullopt;
  return ConfigInt(text);
}

bool ConfigSettings::Bool(std::string_view key) const { return ConfigBool(Text(key)); }

std::vector<std::string> ConfigSettings::List(std::string_view key) const {
  return ConfigList(Text(key));
}

std::string ConfigSettings::Message(std::string_view key, std::string_view what) const {
  const ConfigSetting* setting = Find(key);
  return absl::StrCat(setting == nullptr ? "" : setting->where + ": ", std::string(key), ": ",
                      std::string(what));
}

absl::Status ConfigSettings::Error(std::string_view key, std::string_view what) const {
  return MakeError(Errc::kInvalidConfig, Message(key, what));
}

void ConfigSettings::Set(std::string key, ConfigSetting setting) {
  settings_[std::move(key)] = std::move(setting);
}

absl::StatusOr<MergedConfig> MergeConfig(const ConfigSources& sources) {
  return Merger(sources).Merge();
}

}  // namespace garam
