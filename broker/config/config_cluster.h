// Loads the keys that determine where a node listens and how it finds its cluster.
//
// Threads: any. Errors: kInvalidConfig, with the key and the place where it was set.
#pragma once

#include <string>
#include <vector>

#include "absl/status/status.h"
#include "broker/config/broker_config.h"
#include "broker/config/config_sources.h"

namespace garam {

// `config` must already have the node's ID and role.
absl::Status LoadClusterConfig(const ConfigSettings& settings, const MachineFacts& machine,
                               BrokerConfig& config, std::vector<std::string>& warnings);

}  // namespace garam
