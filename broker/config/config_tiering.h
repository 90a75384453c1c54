// Loads the settings of tiered storage. Earlier releases ignored these keys, so no value of them
// ends a broker's start: tiering stays disabled instead, with a warning.
//
// Threads: any. Pure.
#pragma once

#include <map>
#include <span>
#include <string>
#include <string_view>
#include <vector>

#include "broker/config/broker_config.h"
#include "broker/config/config_option.h"
#include "broker/config/config_sources.h"
#include "common/text/variables.h"

namespace garam {

// The part of BrokerOptions() for tiered storage.
std::span<const ConfigOption> TieringOptions();
bool IsTieringKey(std::string_view name);

// Why tiering must stay disabled if this key is ignored. Empty if it need not.
std::string_view TieringProblemOfIgnoring(std::string_view key, std::string_view value);

// Sets `config.tiering`, after `config.controller_only`. `problems` is MergedConfig's. An endpoint
// that may contain a password is removed from `settings`, which DescribeConfigs shows.
void LoadTieringConfig(ConfigSettings& settings, const std::map<std::string, std::string>& problems,
                       const Variables& environment, BrokerConfig& config,
                       std::vector<std::string>& warnings);

// Records that tiering was requested and cannot work. Returns the warning for the log.
std::string DisableTiering(TieringSettings& tiering, std::string problem);

}  // namespace garam
