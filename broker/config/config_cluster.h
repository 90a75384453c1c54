// Loads the keys that determine where a node listens and how it finds its cluster.
//
// Threads: any. Errors: kInvalidConfig, with the key and the place where it was set.
#pragma once

#include <map>
#include <string>
#include <vector>

#include "absl/status/statusor.h"
#include "broker/config/broker_config.h"
#include "broker/config/config_sources.h"
#include "common/text/variables.h"

namespace garam {

// listener.security.protocol.map, in upper case. A listener that is named after a protocol needs no
// entry in the key's value.
absl::StatusOr<std::map<std::string, std::string>> ProtocolMapOf(const ConfigSettings& settings);

// `config` must already have the node's ID and role. Also sets each listener's security protocol.
absl::Status LoadClusterConfig(const ConfigSettings& settings, const MachineFacts& machine,
                               BrokerConfig& config, std::vector<std::string>& warnings);

// The value of ZooKeeperSettings::tls. The default trust store is that of the JVM options.
absl::StatusOr<std::optional<tls::Settings>> ZooKeeperTlsOf(const ConfigSettings& settings,
                                                            const Variables& variables);

}  // namespace garam
