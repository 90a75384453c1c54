// Loads the settings of the web console.
#pragma once

#include "absl/status/status.h"
#include "broker/config/broker_config.h"
#include "broker/config/config_sources.h"

namespace garam {

// `config` already has its listeners and its security settings.
absl::Status LoadConsole(const ConfigSettings& settings, BrokerConfig& config);

}  // namespace garam
