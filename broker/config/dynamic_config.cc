#include "broker/config/dynamic_config.h"

#include <algorithm>
#include <span>
#include <utility>
#include <vector>

#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "broker/config/config_registry.h"
#include "broker/config/group_bounds.h"
#include "broker/config/share_config.h"
#include "broker/config/tiered_topic_check.h"
#include "common/status.h"

namespace garam {
namespace {

absl::Status TakeBrokerValue(const std::string& key, std::string& value) {
  const ConfigOption* const option = FindRunningOption(key);
  if (option == nullptr) return absl::OkStatus();  // A plugin's key is kept as it is.
  ConfigOption named = *option;
  named.name = key;
  if (absl::Status status = CheckConfigValue(named, value); !status.ok()) {
    return MakeError(Errc::kInvalidRequest, std::string(status.message()));
  }
  value = PlainConfigValue(named, value);
  return absl::OkStatus();
}

// Refuses the keys for which `refused` holds, if there are any: all of them in one message.
template <class Refused>
absl::Status RefuseKeys(const ConfigMap& configs, std::string_view why, Refused refused) {
  std::vector<std::string> keys;
  for (const auto& [key, value] : configs) {
    if (refused(std::string_view(key))) keys.push_back(key);
  }
  if (keys.empty()) return absl::OkStatus();
  return MakeError(Errc::kInvalidRequest,
                   absl::StrCat(std::string(why), ": [", absl::StrJoin(keys, ", "), "]"));
}

// Kafka keeps the keys that it does not know, for its plugins. A key that is known here and would
// have no effect is refused: one that is read at the start only, or one of topics.
bool CannotBeUpdated(std::string_view key) {
  if (FindRunningOption(key) != nullptr) return false;
  return FindBrokerOption(key) != nullptr || FindListenerLimit(key) != nullptr ||
         FindTopicOption(key) != nullptr || key.starts_with("garam.") ||
         std::ranges::binary_search(ForeignKafkaKeys(), key);
}

// Every broker holds them in memory, and each change writes all of them to the metadata log.
absl::Status CheckUnknownKeys(const ConfigMap& configs) {
  constexpr size_t kKeysMax = 256;
  constexpr size_t kKeyBytesMax = 255;
  constexpr size_t kValueBytesMax = 256 << 10;  // Of all values together.
  size_t keys = 0;
  size_t value_bytes = 0;
  for (const auto& [key, value] : configs) {
    if (FindRunningOption(key) != nullptr) continue;
    if (key.empty() || key.size() > kKeyBytesMax) {
      return MakeError(Errc::kInvalidRequest,
                       absl::StrCat("A config name must have 1 to ", kKeyBytesMax, " bytes."));
    }
    ++keys;
    value_bytes += value.size();
  }
  if (keys <= kKeysMax && value_bytes <= kValueBytesMax) return absl::OkStatus();
  return MakeError(Errc::kInvalidRequest,
                   absl::StrCat("A broker can have at most ", kKeysMax, " unknown configs, with ",
                                kValueBytesMax, " bytes of values in total."));
}

// Where keys and certificates are, and their passwords.
bool IsOfKeyStore(std::string_view key) {
  return key.starts_with("ssl.keystore.") || key.starts_with("ssl.truststore.") ||
         key == "ssl.key.password";
}

bool HasEmptyItem(std::string_view list) {
  return !ConfigTrim(list).empty() &&
         static_cast<size_t>(std::count(list.begin(), list.end(), ',')) + 1 >
             ConfigList(list).size();
}

const ConfigOption* Find(std::span<const ConfigOption> options, std::string_view key) {
  const auto found = std::find_if(options.begin(), options.end(),
                                  [&](const ConfigOption& option) { return option.name == key; });
  return found == options.end() ? nullptr : &*found;
}

std::span<const ConfigOption> OptionsOf(ConfiguredKind kind) {
  return kind == ConfiguredKind::kGroup ? GroupOptions() : ClientMetricsOptions();
}

int64_t BrokerValue(const BrokerConfig& broker, const std::string& key) {
  return ConfigInt(StaticBrokerValue(broker, key));
}

// What is in force where `configs` are set for a group.
int64_t GroupValue(const ConfigMap& configs, const std::string& key, const BrokerConfig& broker) {
  const auto set = configs.find(key);
  return set == configs.end() ? BrokerValue(broker, absl::StrCat("group.", key))
                              : ConfigInt(set->second);
}

// A client does not set what the broker's operator does not allow.
absl::Status CheckBounds(const std::string& key, const std::string& value,
                         const BrokerConfig& broker) {
  const std::optional<GroupConfigBounds> bounds = GroupConfigBoundsOf(broker, key);
  if (!bounds || (bounds->min <= ConfigInt(value) && ConfigInt(value) <= bounds->max)) {
    return absl::OkStatus();
  }
  return MakeError(Errc::kInvalidConfig, absl::StrCat(key, " must be in the range ", bounds->min,
                                                      " to ", bounds->max, " inclusive."));
}

absl::Status CheckShareValue(const std::string& key, const std::string& value,
                             const MetadataImage& image, const BrokerConfig& broker) {
  if (key == kDeadLetterTopicKey && !value.empty()) {
    return CheckDeadLetterTopicName(value, DeadLetterPolicyOf(image, broker));
  }
  if (key != kShareOffsetResetKey || ParseShareOffsetReset(value)) return absl::OkStatus();
  return MakeError(Errc::kInvalidConfig,
                   absl::StrCat("Invalid value ", value, " for configuration ", key,
                                ": Invalid value `", value, "` for configuration ", key,
                                ". The value must be either 'earliest', 'latest' or of the format "
                                "'by_duration:<PnDTnHnMn.nS>'."));
}

// The one such value that can be changed for all groups of a kind while brokers run.
absl::Status CheckAssignmentInterval(const std::string& kind, const ConfigMap& configs,
                                     const BrokerConfig& broker) {
  const auto set = configs.find(absl::StrCat(kind, ".assignment.interval.ms"));
  if (set == configs.end()) return absl::OkStatus();
  const std::string least = absl::StrCat(kind, ".min.assignment.interval.ms");
  const std::string most = absl::StrCat(kind, ".max.assignment.interval.ms");
  const int64_t value = ConfigInt(set->second);
  if (value >= BrokerValue(broker, least) && value <= BrokerValue(broker, most)) {
    return absl::OkStatus();
  }
  return MakeError(Errc::kInvalidRequest,
                   value < BrokerValue(broker, least)
                       ? absl::StrCat(set->first, " must be greater than or equal to ", least)
                       : absl::StrCat(set->first, " must be less than or equal to ", most));
}

absl::Status TakeGroupConfigs(const MetadataImage& image, const BrokerConfig& broker,
                              ConfigMap& configs) {
  for (auto& [key, value] : configs) {
    const ConfigOption* option = Find(GroupOptions(), key);
    if (option == nullptr) {
      return MakeError(Errc::kInvalidConfig, absl::StrCat("Unknown group config name: ", key));
    }
    RETURN_IF_ERROR(CheckConfigValue(*option, value));
    value = PlainConfigValue(*option, value);
    RETURN_IF_ERROR(CheckBounds(key, value, broker));
    RETURN_IF_ERROR(CheckShareValue(key, value, image, broker));
  }
  for (const char* const kind : {"consumer", "share", "streams"}) {
    const std::string session = absl::StrCat(kind, ".session.timeout.ms");
    const std::string heartbeat = absl::StrCat(kind, ".heartbeat.interval.ms");
    if (GroupValue(configs, session, broker) > GroupValue(configs, heartbeat, broker)) continue;
    return MakeError(Errc::kInvalidConfig,
                     absl::StrCat(session, " must be greater than ", heartbeat));
  }
  return CheckRetryBackoff(configs);
}

// One item of `match`: what of a client is looked at, and the pattern that it must fit.
bool IsMatch(const std::string& item) {
  constexpr std::string_view kNames[] = {"client_instance_id",    "client_id",
                                         "client_software_name",  "client_software_version",
                                         "client_source_address", "client_source_port"};
  const size_t equals = item.find('=');
  if (equals == std::string::npos || equals + 1 == item.size()) return false;
  const std::string_view name = ConfigTrim(std::string_view(item).substr(0, equals));
  return std::find(std::begin(kNames), std::end(kNames), name) != std::end(kNames);
}

absl::Status TakeClientMetrics(ConfigMap& configs) {
  for (auto& [key, value] : configs) {
    const ConfigOption* option = Find(ClientMetricsOptions(), key);
    if (option == nullptr) {
      return MakeError(Errc::kInvalidRequest,
                       absl::StrCat("Unknown client metrics configuration: ", key));
    }
    if (!CheckConfigValue(*option, value).ok()) {
      return MakeError(Errc::kInvalidRequest,
                       absl::StrCat("Invalid value ", value, " for ", key,
                                    ", interval must be between 100 and 3600000 (1 hour)"));
    }
    value = PlainConfigValue(*option, value);
    if (key != "match") continue;
    for (const std::string& item : ConfigList(value)) {
      if (IsMatch(item)) continue;
      return MakeError(Errc::kInvalidConfig,
                       absl::StrCat("Illegal client matching pattern: ", item));
    }
  }
  return absl::OkStatus();
}

}  // namespace

absl::Status TakeResourceConfigs(ConfiguredKind kind, const MetadataImage& image,
                                 const BrokerConfig& broker, ConfigMap& configs) {
  return kind == ConfiguredKind::kGroup ? TakeGroupConfigs(image, broker, configs)
                                        : TakeClientMetrics(configs);
}

absl::Status TakeBrokerConfigs(NodeId node, const BrokerConfig& broker, ConfigMap& configs) {
  RETURN_IF_ERROR(RefuseKeys(configs, "Cannot update these configs dynamically", CannotBeUpdated));
  RETURN_IF_ERROR(CheckUnknownKeys(configs));
  RETURN_IF_ERROR(RefuseKeys(configs,
                             "These security configs can be dynamically updated only per-listener "
                             "using the listener prefix",
                             IsOfKeyStore));
  if (node == kNoNode) {
    RETURN_IF_ERROR(RefuseKeys(configs,
                               "Cannot update these configs at default cluster level, broker id "
                               "must be specified",
                               IsOfOneBroker));
  }
  for (auto& [key, value] : configs) RETURN_IF_ERROR(TakeBrokerValue(key, value));
  RETURN_IF_ERROR(CheckAssignmentInterval("group.consumer", configs, broker));
  RETURN_IF_ERROR(CheckAssignmentInterval("group.share", configs, broker));
  return CheckAssignmentInterval("group.streams", configs, broker);
}

absl::StatusOr<std::vector<EffectiveConfig>> TakeTopicConfigs(const MetadataImage& image,
                                                              const BrokerConfig& broker,
                                                              ConfigMap& configs) {
  for (auto& [key, value] : configs) {
    const TopicOption* topic = FindTopicOption(key);
    if (topic == nullptr || !CheckConfigValue(topic->option, value).ok()) continue;  // See below.
    // Only new values are held to this: what older builds stored may have such items.
    if (key == "cleanup.policy" && HasEmptyItem(value)) {
      return MakeError(Errc::kInvalidConfig,
                       absl::StrCat("Configuration '", key, "' values must not be empty."));
    }
    value = PlainConfigValue(topic->option, value);
  }
  ASSIGN_OR_RETURN(ParsedTopicConfig parsed, ParseTopicConfigUnder(image, broker, configs));
  RETURN_IF_ERROR(CheckTieredTopic(parsed.config, broker.tiering));
  return std::move(parsed.effective);
}

std::optional<std::string> SetWhileRunning(const MetadataImage& image, NodeId node,
                                           const std::string& key) {
  for (const NodeId set_for : {node, kNoNode}) {
    const ConfigMap& configs = image.BrokerConfigs(set_for);
    if (const auto found = configs.find(key); found != configs.end()) return found->second;
  }
  return std::nullopt;
}

CleanerSettings CleanerSettingsOf(const MetadataImage& image, const BrokerConfig& config) {
  CleanerSettings cleaner = config.cleaner;
  const auto set = [&](const char* key) { return SetWhileRunning(image, config.node_id, key); };
  if (const auto threads = set("log.cleaner.threads")) {
    cleaner.threads = static_cast<size_t>(ConfigInt(*threads));
  }
  if (const auto bytes = set("log.cleaner.dedupe.buffer.size")) {
    cleaner.dedupe_bytes = ConfigInt(*bytes);
  }
  if (const auto backoff = set("log.cleaner.backoff.ms")) {
    cleaner.backoff = BoundedMillis(ConfigInt(*backoff));
  }
  if (const auto rate = set("log.cleaner.io.max.bytes.per.second")) {
    cleaner.bytes_per_second = CleanerRate(*rate);
  }
  return cleaner;
}

std::map<std::string, std::string> TopicDefaultsOf(const MetadataImage& image,
                                                   const BrokerConfig& config) {
  std::map<std::string, std::string> defaults = config.topic_defaults;
  for (NodeId node : {kNoNode, config.node_id}) {
    for (const auto& [key, value] : image.BrokerConfigs(node)) {
      const TopicOption* topic = FindTopicOptionByBrokerKey(key);
      if (topic != nullptr) defaults[std::string(topic->option.name)] = value;
    }
  }
  return defaults;
}

absl::StatusOr<ParsedTopicConfig> ParseTopicConfigUnder(
    const MetadataImage& image, const BrokerConfig& config,
    const std::map<std::string, std::string>& given) {
  ASSIGN_OR_RETURN(ParsedTopicConfig parsed,
                   ParseTopicConfig(given, TopicDefaultsOf(image, config)));
  if (parsed.config.min_compaction_lag_ms > parsed.config.max_compaction_lag_ms) {
    return MakeError(
        Errc::kInvalidConfig,
        absl::StrCat("conflict topic config setting min.compaction.lag.ms (",
                     parsed.config.min_compaction_lag_ms, ") > max.compaction.lag.ms (",
                     parsed.config.max_compaction_lag_ms, ")"));
  }
  for (EffectiveConfig& effective : parsed.effective) {
    if (effective.source != ConfigSource::kStaticBroker) continue;
    const std::string key(FindTopicOption(effective.name)->broker_key);
    if (image.BrokerConfigs(config.node_id).contains(key)) {
      effective.source = ConfigSource::kDynamicBroker;
    } else if (image.BrokerConfigs(kNoNode).contains(key)) {
      effective.source = ConfigSource::kDynamicDefaultBroker;
    }
  }
  return parsed;
}

std::optional<std::string> ListDefault(const BrokerConfig& config, ConfigScope scope,
                                       std::string_view key) {
  if (scope == ConfigScope::kGroup || scope == ConfigScope::kClientMetrics) {
    const ConfigOption* option =
        Find(OptionsOf(scope == ConfigScope::kGroup ? ConfiguredKind::kGroup
                                                    : ConfiguredKind::kClientMetrics),
             key);
    if (option == nullptr || option->type != ConfigType::kList) return std::nullopt;
    return option->fallback;
  }
  const TopicOption* topic = FindTopicOption(key);
  const ConfigOption* option = scope != ConfigScope::kTopic ? FindRunningOption(key)
                               : topic == nullptr           ? nullptr
                                                            : &topic->option;
  if (option == nullptr || option->type != ConfigType::kList) return std::nullopt;
  const auto set = config.topic_defaults.find(std::string(option->name));
  if (set != config.topic_defaults.end()) return set->second;
  return option->fallback == nullptr ? "" : option->fallback;
}

}  // namespace garam
