// Decides which ignored keys, variables and JVM options weaken security, durability or monitoring
// (docs/configuration.md#settings-that-are-not-enforced).
//
// Threads: any. Pure. No result contains a value, because it may be a password.
#pragma once

#include <string>
#include <string_view>
#include <vector>

#include "broker/config/broker_config.h"
#include "broker/config/config_sources.h"
#include "common/text/variables.h"

namespace garam {

inline constexpr char kNotEnforced[] = "this setting is not enforced: ";

// The reason for a warning about this ignored key of Kafka. Empty if the key needs no warning.
std::string LossByIgnoringKey(std::string_view key, std::string_view value);

// The warnings about JVM options, and about variables that stand for no key.
std::vector<std::string> WarningsAboutVariables(const Variables& variables,
                                                const ConfigSettings& settings,
                                                const SecuritySettings& security);

}  // namespace garam
