// What is set for brokers while they run, kept in the cluster's metadata: for one broker, or for
// all of them. These are the keys that Kafka changes at run time; every other one is read at a
// broker's start only.
//
// Threads: any. Errors: Errc in Status, with the messages that Kafka's users know.
#pragma once

#include <map>
#include <optional>
#include <string>
#include <string_view>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "broker/config/broker_config.h"
#include "broker/config/topic_config_parse.h"
#include "common/ids.h"
#include "coordinator/metadata/controller/controller.h"
#include "coordinator/metadata/image/metadata_image.h"

namespace garam {

// Each of these checks all that is to be set for something, and brings it into the form in which it
// is stored (PlainConfigValue).

// For the broker `node`, or for all with kNoNode. kInvalidRequest.
absl::Status TakeBrokerConfigs(NodeId node, const BrokerConfig& broker, ConfigMap& configs);
// For a topic, on a cluster of that image; returns what it comes to. kInvalidConfig.
absl::StatusOr<std::vector<EffectiveConfig>> TakeTopicConfigs(const MetadataImage& image,
                                                              const BrokerConfig& broker,
                                                              ConfigMap& configs);
// For a group (kInvalidConfig), or for a subscription to the metrics of clients (kInvalidRequest,
// kInvalidConfig for what it matches).
absl::Status TakeResourceConfigs(ConfiguredKind kind, const MetadataImage& image,
                                 const BrokerConfig& broker, ConfigMap& configs);

// What is set of a broker's key for running brokers: for this one, or else for all.
std::optional<std::string> SetWhileRunning(const MetadataImage& image, NodeId node,
                                           const std::string& key);

// log.cleaner.*, as they are in force.
CleanerSettings CleanerSettingsOf(const MetadataImage& image, const BrokerConfig& config);

// The defaults of topic settings on the broker that was started with `config`, by the topic's key:
// what is set for it, for all brokers, and what it was started with, in this order.
std::map<std::string, std::string> TopicDefaultsOf(const MetadataImage& image,
                                                   const BrokerConfig& config);

// As ParseTopicConfig, under those defaults and with exact sources.
absl::StatusOr<ParsedTopicConfig> ParseTopicConfigUnder(
    const MetadataImage& image, const BrokerConfig& config,
    const std::map<std::string, std::string>& given);

// What a key that is a list holds where nothing is set; nothing when it is no list.
std::optional<std::string> ListDefault(const BrokerConfig& config, ConfigScope scope,
                                       std::string_view key);

}  // namespace garam
