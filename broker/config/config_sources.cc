#include "broker/config/config_sources.h"

#include <algorithm>
#include <array>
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
#include "broker/config/config_registry.h"
#include "common/properties.h"
#include "common/status.h"
#include "common/text_file.h"

namespace garam {
namespace {

constexpr char kFlag[] = "--set";
constexpr std::string_view kVariablePrefix = "KAFKA_";
constexpr std::string_view kBitnamiPrefix = "KAFKA_CFG_";
// A variable this near to a key is a slip of the pen; others belong to scripts, JVMs, Kubernetes.
constexpr size_t kSlipDistance = 2;
constexpr size_t kSlipLengthMin = 8;

// Variables of Kafka's start scripts and images, and what Kubernetes sets for a service "kafka".
constexpr std::array<std::string_view, 13> kForeignVariables = {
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
};

bool LooksCritical(std::string_view key, const NearestKey& nearest) {
  if (key.starts_with("log.dir") || key.starts_with("logs.dir")) return true;
  return nearest.distance <= kSlipDistance &&
         std::ranges::any_of(kCriticalPrefixes, [&](std::string_view prefix) {
           return nearest.name.starts_with(prefix);
         });
}

absl::Status CheckSetting(const std::string& key, ConfigOption option, const std::string& value) {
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
    RETURN_IF_ERROR(TakeFormat());
    RETURN_IF_ERROR(TakeFile());
    RETURN_IF_ERROR(TakeEnvironment());
    RETURN_IF_ERROR(TakeFlags());
    const std::set<std::string> listeners = ListenerNames();
    for (auto& [key, setting] : listener_keys_) TakeListenerKey(key, std::move(setting), listeners);
    return std::move(merged_);
  }

 private:
  absl::Status TakeFormat();
  absl::Status TakeFile();
  absl::Status TakeEnvironment();
  absl::Status TakeFlags();
  void ListenWhereAdvertised();
  absl::Status Take(std::string key, ConfigSetting setting);
  std::set<std::string> ListenerNames() const;
  void TakeListenerKey(const std::string& key, ConfigSetting setting,
                       const std::set<std::string>& listeners);
  // `name` is `key` without the prefix of a listener.
  void TakeSecurityKey(std::string key, const std::string& name, ConfigSetting setting);
  void Ignore(std::string key, ConfigSetting setting);
  absl::Status Unknown(const std::string& key, const std::string& where);

  const ConfigSources& sources_;
  MergedConfig merged_;
  // These wait until the listeners are known. A later one overrides an earlier one.
  std::vector<std::pair<std::string, ConfigSetting>> listener_keys_;
};

// DataFolder reports a damaged file, where it matters.
absl::Status Merger::TakeFormat() {
  for (Property& property :
       ParseProperties(sources_.meta_properties).value_or(std::vector<Property>())) {
    if (property.key != "garam.initial.controllers") continue;
    RETURN_IF_ERROR(Take(std::move(property.key),
                         {.value = std::move(property.value), .where = "meta.properties"}));
  }
  return absl::OkStatus();
}

absl::Status Merger::TakeFile() {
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
    RETURN_IF_ERROR(Take(std::move(property.key),
                         {.value = std::move(property.value), .where = std::move(where)}));
  }
  return absl::OkStatus();
}

absl::Status Merger::TakeEnvironment() {
  for (const auto& [variable, value] : sources_.environment) {
    std::optional<std::string> key = ConfigKeyOfVariable(variable);
    if (!key.has_value() || IsImageSecurityVariable(variable)) continue;
    // Kubernetes and `docker run --link` set this variable for a service named kafka.
    if (variable == "KAFKA_PORT" && value.starts_with("tcp:")) continue;
    if (FindBrokerOption(*key) == nullptr && !IsForeignKafkaKey(*key)) {
      const bool foreign =
          std::any_of(kForeignVariables.begin(), kForeignVariables.end(),
                      [&](std::string_view prefix) { return variable.starts_with(prefix); });
      const NearestKey nearest = NearestBrokerKey(*key);
      if (foreign || nearest.distance > kSlipDistance || key->size() < kSlipLengthMin) {
        const bool for_security = IsSecurityKey(*key) || key->starts_with("garam.peer.");
        (for_security ? merged_.warnings : merged_.notes)
            .push_back(absl::StrCat("environment variable ", variable,
                                    " is not a setting and is ignored"));
        continue;
      }
    }
    RETURN_IF_ERROR(
        Take(std::move(*key),
             {.value = value, .where = absl::StrCat("environment variable ", variable)}));
  }
  ListenWhereAdvertised();
  return absl::OkStatus();
}

// Who configures a container by its environment may say only where clients find it: Kafka's images
// then listen on those ports.
void Merger::ListenWhereAdvertised() {
  if (merged_.settings.Given().contains("listeners")) return;
  for (const auto& [variable, value] : sources_.environment) {
    if (variable != "KAFKA_ADVERTISED_LISTENERS") continue;
    const auto advertised = ParseListeners(ConfigList(value));
    if (!advertised.ok()) return;  // Whoever reads that key says what is wrong.
    std::vector<std::string> listeners;
    for (const Listener& listener : *advertised) {
      listeners.push_back(absl::StrCat(listener.name, "://:", listener.address.port));
    }
    merged_.settings.Set("listeners", {.value = absl::StrJoin(listeners, ","),
                                       .where = absl::StrCat("environment variable ", variable)});
  }
}

absl::Status Merger::TakeFlags() {
  for (const std::string& flag : sources_.sets) {
    const size_t equals = flag.find('=');
    if (equals == std::string::npos || equals == 0) {
      // The rest may be a password.
      const std::string key = flag.substr(0, flag.find_first_of("=: "));
      return MakeError(Errc::kInvalidConfig,
                       absl::StrCat("--set ", key, ": write it as --set key=value"));
    }
    RETURN_IF_ERROR(
        Take(flag.substr(0, equals), {.value = flag.substr(equals + 1), .where = kFlag}));
  }
  return absl::OkStatus();
}

absl::Status Merger::Take(std::string key, ConfigSetting setting) {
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
    Ignore(std::move(key), std::move(setting));
    return absl::OkStatus();
  }
  const absl::Status status = CheckSetting(key, *option, setting.value);
  if (status.ok()) {
    merged_.settings.Set(std::move(key), std::move(setting));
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
    return TakeSecurityKey(parts->prefix + parts->name, parts->name, std::move(setting));
  }
  const NearestKey nearest = NearestBrokerKey(parts->name);
  if (nearest.distance <= kSlipDistance && IsListenerSecurityKey(nearest.name)) {
    merged_.security_problems.push_back(absl::StrCat(setting.where, ": unknown key ", key,
                                                     " (did you mean ", parts->prefix, nearest.name,
                                                     "?)"));
  } else if (nearest.distance == 0 && !IsSecurityKey(parts->name)) {
    Ignore(key, std::move(setting));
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
    return Ignore(std::move(key), std::move(setting));
  }
  const absl::Status status = CheckSetting(key, *option, setting.value);
  if (status.ok()) return merged_.settings.Set(std::move(key), std::move(setting));
  merged_.security_problems.push_back(absl::StrCat(setting.where, ": ", status.message()));
}

void Merger::Ignore(std::string key, ConfigSetting setting) {
  merged_.notes.push_back(
      absl::StrCat(setting.where, ": ", key, " does not apply to Garam and is ignored"));
  // But for being shown, as what can be set for a running broker.
  const ConfigOption* running = FindRunningOption(key);
  if (running != nullptr && CheckSetting(key, *running, setting.value).ok()) {
    merged_.settings.Set(std::move(key), std::move(setting));
  }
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
  if (where == kFlag || LooksCritical(key, nearest)) {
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
  const bool may_be_empty = key.ends_with(kHostNameCheckKey) || key == kDeadLetterPrefixKey;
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
