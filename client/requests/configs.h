// Reads and changes the configurations of topics, brokers and other resources.
#pragma once

#include <optional>
#include <string>
#include <vector>

#include "absl/status/statusor.h"
#include "client/core/client.h"
#include "proto/kafka/describe_configs.h"

namespace garam::client {

enum class ResourceType : int8_t {
  kTopic = 2,
  kBroker = 4,
  kBrokerLogger = 8,
  kClientMetrics = 16,
  kGroup = 32,
};

struct ConfigResource {
  ResourceType type = ResourceType::kTopic;
  std::string name{};  // For brokers: the id, or empty for the cluster-wide defaults.
};

struct ConfigChange {
  std::string name;
  std::optional<std::string> value;  // Without a value, the override is deleted.
};

using Config = kafka::DescribeConfigsResponse::DescribeConfigsResourceResult;

// All configuration entries of a resource, with the sources of their values.
absl::StatusOr<std::vector<Config>> DescribeConfigs(Client& client, const ConfigResource& resource);

// Applies all changes or none.
absl::Status AlterConfigs(Client& client, const ConfigResource& resource,
                          const std::vector<ConfigChange>& changes);

}  // namespace garam::client
