// Loads the keys for TLS, SASL and authorization (docs/security.md).
//
// Threads: any. Errors: kInvalidConfig, with the key. A message never contains a secret.
#pragma once

#include <string>
#include <vector>

#include "absl/status/status.h"
#include "broker/config/broker_config.h"
#include "broker/config/config_sources.h"

namespace garam {

// Call it after LoadClusterConfig, which finds the listeners and their protocols. It adds the keys
// that the variables of Kafka's images stand for to `settings`.
//
// `problems` are those of MergedConfig. They are errors if the broker has an authorizer or a
// secured listener. Otherwise they are warnings, because releases started with them.
absl::Status LoadSecurityConfig(const ConfigSources& sources, std::vector<std::string> problems,
                                ConfigSettings& settings, BrokerConfig& config,
                                std::vector<std::string>& warnings);

}  // namespace garam
