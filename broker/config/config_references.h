// A broker's rules for references to config providers (docs/configuration.md#config-providers).
//
// Threads: any. Errors: kInvalidConfig. A message never contains a password.
#pragma once

#include <string>
#include <string_view>

#include "absl/status/statusor.h"
#include "broker/config/broker_config.h"
#include "common/text/config_providers.h"

namespace garam {

// Whether the value of `key` has passwords with which clients or other nodes log in.
bool HoldsLoginPasswords(std::string_view key);

// Fails if a password in `value` is a reference to a provider that is not declared.
absl::Status CheckProvidersAreDeclared(std::string_view value, const ConfigProviders& providers);

// Whether a password in `value` is ${NAME}, which neither Kafka nor Garam replaces.
bool HasUnexpandedPassword(std::string_view value);

// Resolves a value that was set over the network, with the providers of the static configuration.
// Only a listener's passwords and PEM texts are resolved, because no response or log shows them.
absl::StatusOr<std::string> ResolveDynamicValue(const BrokerConfig& config, std::string_view key,
                                                std::string_view value);

}  // namespace garam
