// The one registry of configuration keys: the broker's own, the topics' (with the broker key that
// sets the default of each), and the names of Kafka's keys that mean nothing here.
//
// Threads: any; nothing changes after static initialisation.
#pragma once

#include <span>
#include <string>
#include <string_view>
#include <vector>

#include "broker/config/config_option.h"
#include "broker/config/topic_config.h"

namespace garam {

struct TopicOption {
  ConfigOption option;
  std::string_view broker_key{};  // Sets the default of all topics; empty: none does.
  // Takes the value over; null: the key is accepted, for clients set it, and has no effect.
  void (*set)(TopicConfig& config, std::string_view value) = nullptr;

  // Garam's own keys are listed only for a topic that sets them, because tools copy the listed
  // configuration to Kafka clusters.
  bool IsListedIfUnset() const { return !option.name.starts_with("garam."); }
};

// By name.
std::span<const TopicOption> TopicOptions();
const TopicOption* FindTopicOption(std::string_view name);
const TopicOption* FindTopicOptionByBrokerKey(std::string_view broker_key);

// The broker's keys that set the default of a topic setting: the exact one, then coarser ones
// (minutes, hours) by rank. Empty: none does.
std::vector<std::string_view> BrokerKeysOf(const TopicOption& topic);

// Settings of groups, and of subscriptions to the metrics of clients, as far as there are any: by
// name.
std::span<const ConfigOption> GroupOptions();
std::span<const ConfigOption> ClientMetricsOptions();

// By subject, as --help shows them. Topic defaults are not among them.
std::span<const ConfigOption> BrokerOptions();
// Also finds the broker keys of topic defaults, under the topic option's type and range.
const ConfigOption* FindBrokerOption(std::string_view name);

// The part of BrokerOptions() for share groups.
std::span<const ConfigOption> ShareOptions();
inline constexpr std::string_view kDeadLetterPrefixKey = "errors.deadletterqueue.topic.name.prefix";
inline constexpr std::string_view kDeadLetterAutoCreateKey =
    "errors.deadletterqueue.auto.create.topics.enable";
// The group keys whose values need more checks than their type and range.
inline constexpr std::string_view kDeadLetterTopicKey = "errors.deadletterqueue.topic.name";
inline constexpr std::string_view kShareOffsetResetKey = "share.auto.offset.reset";

// The part of BrokerOptions() for TLS, SASL and authorization.
std::span<const ConfigOption> SecurityOptions();
// Whether `name` begins as one of Kafka's keys for these subjects does. The key may be unknown.
bool IsSecurityKey(std::string_view name);
// For this key and kDeadLetterPrefixKey, an empty value differs from no value.
inline constexpr std::string_view kHostNameCheckKey = "ssl.endpoint.identification.algorithm";

// Keys of brokers that are of no use at their start, or of none here at all: those that Kafka
// changes at run time are kept and shown. By name.
std::span<const ConfigOption> RunningOptions();
// Of any key that can be changed while brokers run. Null: of none.
const ConfigOption* FindRunningOption(std::string_view name);
// Whether such a key is set for one broker only, never for all.
bool IsOfOneBroker(std::string_view name);

// The option that a key listener.name.NAME.max.connections or
// listener.name.NAME.max.connection.creation.rate sets for one listener. Null for any other key.
const ConfigOption* FindListenerLimit(std::string_view name);
// The key that sets the option `name` for `listener`.
std::string ListenerKey(std::string_view listener, std::string_view name);

// Whether a release ignored this key, and so started with any value of it. An invalid value of such
// a key is a warning, never an error. For security keys, see MergedConfig::security_problems.
bool WasIgnoredByARelease(std::string_view name);

// log.cleaner.io.max.bytes.per.second as CleanerSettings has it.
int64_t CleanerRate(std::string_view bytes_per_second);

// Whether Kafka (of any version) or a distribution of it has such a key.
bool IsForeignKafkaKey(std::string_view name);
// By name.
std::span<const std::string_view> ForeignKafkaKeys();

// The known key that looks most like `name`, and how many characters differ.
struct NearestKey {
  std::string name{};
  size_t distance = 0;
};
NearestKey NearestBrokerKey(std::string_view name);
NearestKey NearestTopicKey(std::string_view name);

}  // namespace garam
