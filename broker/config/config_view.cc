#include "broker/config/config_view.h"

#include <algorithm>
#include <map>
#include <set>
#include <utility>

#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "broker/config/config_listener_keys.h"
#include "broker/config/config_registry.h"
#include "broker/config/dynamic_config.h"

namespace garam {
namespace {

using Configs = std::map<std::string, std::string>;

void AddIfSet(const Configs& configs, std::string_view key, ConfigSource source,
              std::vector<ConfigSynonym>& synonyms) {
  const auto found = configs.find(std::string(key));
  if (found == configs.end()) return;
  synonyms.push_back({found->first, std::string(ConfigTrim(found->second)), source});
}

// Of these keys, of which the first that is set counts, in Kafka's order. `fallback` may be null.
std::vector<ConfigSynonym> BrokerSynonyms(const std::vector<std::string_view>& keys,
                                          const char* fallback, const MetadataImage& image,
                                          const BrokerConfig& config) {
  std::vector<ConfigSynonym> synonyms;
  for (std::string_view key : keys) {
    AddIfSet(image.BrokerConfigs(config.node_id), key, ConfigSource::kDynamicBroker, synonyms);
  }
  for (std::string_view key : keys) {
    AddIfSet(image.BrokerConfigs(kNoNode), key, ConfigSource::kDynamicDefaultBroker, synonyms);
  }
  for (std::string_view key : keys) {
    AddIfSet(config.given, key, ConfigSource::kStaticBroker, synonyms);
  }
  if (!keys.empty() && fallback != nullptr) {
    synonyms.push_back({std::string(keys.front()), fallback, ConfigSource::kDefault});
  }
  return synonyms;
}

ShownConfig Shown(const ConfigOption& option, std::string_view name,
                  std::optional<std::string> value, std::vector<ConfigSynonym> synonyms) {
  ShownConfig shown{.type = option.type, .doc = option.doc, .synonyms = std::move(synonyms)};
  shown.config.name = name;
  shown.config.value = std::move(value);
  if (!shown.synonyms.empty()) shown.config.source = shown.synonyms.front().source;
  shown.config.sensitive = option.type == ConfigType::kPassword;
  return shown;
}

// A key of the broker itself that can be changed while it runs.
ShownConfig ShowRunning(const ConfigOption& option, const MetadataImage& image,
                        const BrokerConfig& config) {
  std::vector<ConfigSynonym> synonyms =
      BrokerSynonyms({option.name}, option.fallback, image, config);
  std::optional<std::string> value;
  if (!synonyms.empty()) value = synonyms.front().value;
  return Shown(option, option.name, std::move(value), std::move(synonyms));
}

// The type of an unknown key is unknown too. It may be a password, so Kafka never shows its value.
constexpr ConfigOption kUnknownOption{.name = {}, .type = ConfigType::kPassword};

// Adds the security keys of listeners, and dynamic keys that the registry lacks.
void AddUnknownKeys(const MetadataImage& image, const BrokerConfig& config,
                    std::vector<ShownConfig>& all) {
  std::set<std::string_view> keys;
  for (const NodeId node : {config.node_id, kNoNode}) {
    for (const auto& [key, value] : image.BrokerConfigs(node)) {
      if (FindRunningOption(key) == nullptr) keys.insert(key);
    }
  }
  for (const auto& [key, value] : config.given) {
    if (FindListenerSecurityOption(key) != nullptr) keys.insert(key);
  }
  for (const std::string_view key : keys) {
    const ConfigOption* const option = FindListenerSecurityOption(key);
    std::vector<ConfigSynonym> synonyms = BrokerSynonyms({key}, nullptr, image, config);
    std::optional<std::string> value = option == nullptr ? std::nullopt : synonyms.front().value;
    all.push_back(Shown(option == nullptr ? kUnknownOption : *option, key, std::move(value),
                        std::move(synonyms)));
  }
}

std::string TopicDefault(const char* topic_key, const Configs& topic_defaults) {
  const auto set = topic_defaults.find(topic_key);
  if (set == topic_defaults.end()) return FindTopicOption(topic_key)->option.fallback;
  return std::string(ConfigTrim(set->second));
}

// A default of topics in a coarser unit, rounded up.
std::string InUnitsOf(Duration unit, const char* topic_key, const Configs& topic_defaults) {
  const int64_t ms = ConfigInt(TopicDefault(topic_key, topic_defaults));
  const int64_t unit_ms = std::chrono::duration_cast<Millis>(unit).count();
  return absl::StrCat(ms <= 0 ? ms : std::min<int64_t>((ms - 1) / unit_ms + 1, INT32_MAX));
}

// The values in force of keys whose defaults depend on other keys, the machine or the cluster.
Configs ComputedDefaults(const MetadataImage& image, const BrokerConfig& config,
                         const Configs& topic_defaults) {
  using std::chrono::hours;
  const std::string replicas =
      absl::StrCat(config.default_replication_factor.value_or(image.DefaultReplicationFactor()));
  std::vector<std::string> advertised;
  for (const Listener& listener : config.advertised_listeners) {
    advertised.push_back(absl::StrCat(listener.name, "://", listener.address.ToString()));
  }
  return {
      {"advertised.listeners", absl::StrJoin(advertised, ",")},
      {"broker.id", absl::StrCat(config.node_id.value())},
      {"default.replication.factor", replicas},
      {"garam.shards", absl::StrCat(config.shards)},
      {"log.dirs", config.data_dir},
      {"log.retention.hours", InUnitsOf(hours(1), "retention.ms", topic_defaults)},
      {"log.retention.minutes", InUnitsOf(std::chrono::minutes(1), "retention.ms", topic_defaults)},
      {"log.roll.hours", InUnitsOf(hours(1), "segment.ms", topic_defaults)},
      {"log.roll.jitter.hours", InUnitsOf(hours(1), "segment.jitter.ms", topic_defaults)},
      {"node.id", absl::StrCat(config.node_id.value())},
      {"offsets.topic.replication.factor", replicas},
      {"transaction.state.log.min.isr", TopicDefault("min.insync.replicas", topic_defaults)},
      {"transaction.state.log.replication.factor", replicas},
  };
}

// A key that is read at the start only.
ShownConfig ShowStatic(const ConfigOption& option, const BrokerConfig& config) {
  std::vector<ConfigSynonym> synonyms;
  AddIfSet(config.given, option.name, ConfigSource::kStaticBroker, synonyms);
  if (option.fallback != nullptr) {
    synonyms.push_back({std::string(option.name), option.fallback, ConfigSource::kDefault});
  }
  std::optional<std::string> value;
  if (!synonyms.empty()) value = synonyms.front().value;
  ShownConfig shown = Shown(option, option.name, std::move(value), std::move(synonyms));
  shown.config.read_only = true;
  return shown;
}

void SortByName(std::vector<ShownConfig>& shown) {
  std::sort(shown.begin(), shown.end(), [](const ShownConfig& a, const ShownConfig& b) {
    return a.config.name < b.config.name;
  });
}

}  // namespace

std::vector<ShownConfig> ShowTopicConfigs(const TopicImage& topic, const MetadataImage& image,
                                          const BrokerConfig& config) {
  const Configs defaults = TopicDefaultsOf(image, config);
  std::vector<ShownConfig> all;
  for (const TopicOption& option : TopicOptions()) {
    const std::string name(option.option.name);
    if (!option.IsListedIfUnset() && !topic.configs.contains(name)) continue;
    std::vector<ConfigSynonym> synonyms;
    AddIfSet(topic.configs, name, ConfigSource::kTopic, synonyms);
    for (ConfigSynonym& synonym :
         BrokerSynonyms(BrokerKeysOf(option), option.option.fallback, image, config)) {
      synonyms.push_back(std::move(synonym));
    }
    const auto own = topic.configs.find(name);
    const auto set = defaults.find(name);
    std::string value = option.option.fallback;
    if (own != topic.configs.end()) {
      value = ConfigTrim(own->second);
    } else if (set != defaults.end()) {
      value = ConfigTrim(set->second);
    }
    all.push_back(Shown(option.option, name, std::move(value), std::move(synonyms)));
  }
  return all;
}

std::vector<ShownConfig> ShowBrokerConfigs(const MetadataImage& image, const BrokerConfig& config) {
  const Configs defaults = TopicDefaultsOf(image, config);
  const Configs computed = ComputedDefaults(image, config, defaults);
  std::vector<ShownConfig> all;
  for (const ConfigOption& option : BrokerOptions()) {
    all.push_back(FindRunningOption(option.name) == nullptr ? ShowStatic(option, config)
                                                            : ShowRunning(option, image, config));
    const auto found = computed.find(std::string(option.name));
    if (found != computed.end() && !all.back().config.value)
      all.back().config.value = found->second;
  }
  for (const ConfigOption& option : RunningOptions()) {
    all.push_back(ShowRunning(option, image, config));
  }
  for (const TopicOption& topic : TopicOptions()) {
    if (topic.broker_key.empty()) continue;
    const auto set = defaults.find(std::string(topic.option.name));
    std::string value(set == defaults.end() ? topic.option.fallback : ConfigTrim(set->second));
    all.push_back(Shown(topic.option, topic.broker_key, std::move(value),
                        BrokerSynonyms(BrokerKeysOf(topic), topic.option.fallback, image, config)));
  }
  AddUnknownKeys(image, config, all);
  SortByName(all);
  return all;
}

std::vector<ShownConfig> ShowDefaultBrokerConfigs(const MetadataImage& image) {
  std::vector<ShownConfig> all;
  for (const auto& [key, value] : image.BrokerConfigs(kNoNode)) {
    const ConfigOption* option = FindRunningOption(key);
    if (option == nullptr) option = &kUnknownOption;
    all.push_back(Shown(*option, key, value, {{key, value, ConfigSource::kDynamicDefaultBroker}}));
  }
  return all;
}

std::vector<ShownConfig> ShowResourceConfigs(ConfiguredKind kind, std::string_view name,
                                             const MetadataImage& image,
                                             const BrokerConfig& config) {
  const bool group = kind == ConfiguredKind::kGroup;
  const ConfigMap& set = image.ConfigsOf(kind, name);
  std::vector<ShownConfig> all;
  for (const ConfigOption& option : group ? GroupOptions() : ClientMetricsOptions()) {
    std::vector<ConfigSynonym> synonyms;
    AddIfSet(set, option.name, group ? ConfigSource::kGroup : ConfigSource::kClientMetrics,
             synonyms);
    // Kafka lists its internal keys only if they are set.
    if (synonyms.empty() && option.name == "share.assignor.offload.enable") continue;
    // The broker's default for all groups, if the key has one.
    const std::string key = absl::StrCat("group.", std::string(option.name));
    if (const ConfigOption* const broker = group ? FindBrokerOption(key) : nullptr) {
      for (ConfigSynonym& synonym : BrokerSynonyms({key}, broker->fallback, image, config)) {
        synonyms.push_back(std::move(synonym));
      }
    } else if (group) {
      synonyms.push_back({std::string(option.name), option.fallback, ConfigSource::kDefault});
    }
    const std::string value = synonyms.empty() ? option.fallback : *synonyms.front().value;
    all.push_back(Shown(option, option.name, value, std::move(synonyms)));
  }
  return all;
}

}  // namespace garam
