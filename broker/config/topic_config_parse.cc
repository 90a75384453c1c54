#include "broker/config/topic_config_parse.h"

#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "broker/config/config_registry.h"
#include "common/status.h"

namespace garam {
namespace {

using Configs = std::map<std::string, std::string>;

// Beyond its type. In Kafka's words.
absl::Status CheckForm(const std::string& name, const std::string& value) {
  constexpr std::string_view kThrottled = ".replication.throttled.replicas";
  if (!name.ends_with(kThrottled) || ParseThrottledReplicas(value)) return absl::OkStatus();
  return MakeError(
      Errc::kInvalidConfig,
      absl::StrCat("Invalid value [", absl::StrJoin(ConfigList(value), ", "),
                   "] for configuration ", name, ": ", name,
                   " must be the literal '*' or a list of replicas in the following format: "
                   "[partitionId]:[brokerId],[partitionId]:[brokerId],..."));
}

absl::Status CheckGiven(const std::string& name, const std::string& value) {
  const TopicOption* topic = FindTopicOption(name);
  if (topic == nullptr) {
    return MakeError(Errc::kInvalidConfig,
                     absl::StrCat("Unknown topic config name: ", name, ", did you mean ",
                                  NearestTopicKey(name).name, "?"));
  }
  RETURN_IF_ERROR(CheckConfigValue(topic->option, value));
  return CheckForm(name, value);
}

// Of valid settings.
ParsedTopicConfig Combine(const Configs& given, const Configs& defaults) {
  ParsedTopicConfig parsed;
  for (const TopicOption& topic : TopicOptions()) {
    EffectiveConfig effective{.name = std::string(topic.option.name),
                              .value = topic.option.fallback,
                              .source = ConfigSource::kDefault};
    if (const auto own = given.find(effective.name); own != given.end()) {
      effective.value = PlainConfigValue(topic.option, own->second);
      effective.source = ConfigSource::kTopic;
    } else if (const auto set = defaults.find(effective.name); set != defaults.end()) {
      effective.value = ConfigTrim(set->second);
      effective.source = ConfigSource::kStaticBroker;
    }
    if (topic.set != nullptr) topic.set(parsed.config, *effective.value);
    if (effective.source == ConfigSource::kDefault && !topic.IsListedIfUnset()) continue;
    parsed.effective.push_back(std::move(effective));
  }
  return parsed;
}

}  // namespace

absl::StatusOr<ParsedTopicConfig> ParseTopicConfig(const Configs& given, const Configs& defaults) {
  for (const auto& [name, value] : given) RETURN_IF_ERROR(CheckGiven(name, value));
  return Combine(given, defaults);
}

TopicConfig StoredTopicConfig(Configs given, const Configs& defaults) {
  std::erase_if(given, [](const auto& one) { return !CheckGiven(one.first, one.second).ok(); });
  return Combine(given, defaults).config;
}

}  // namespace garam
