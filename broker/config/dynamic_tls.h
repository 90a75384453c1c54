// The TLS settings that AlterConfigs can change for one broker: listener.name.L.ssl.keystore.*,
// listener.name.L.ssl.truststore.* and listener.name.L.ssl.key.password.
//
// Threads: any. Reads the files to which dynamic passwords refer (config_references.h).
// Errors:  kInvalidConfig. A message never contains a password or a key.
#pragma once

#include <string>
#include <string_view>
#include <vector>

#include "absl/status/statusor.h"
#include "broker/config/broker_config.h"
#include "coordinator/metadata/image/metadata_image.h"
#include "security/tls/settings.h"

namespace garam {

// The settings with which `listener` started, with this broker's dynamic stores and passwords.
// `listener` is a name in config.security.listeners.
absl::StatusOr<tls::Settings> EffectiveTlsSettings(const BrokerConfig& config,
                                                   const MetadataImage& image,
                                                   std::string_view listener);

// This broker's dynamic ssl.* and sasl.* keys that are not about a listener's stores, and
// those with a reference that cannot be resolved.
std::vector<std::string> IgnoredDynamicSecurityKeys(const BrokerConfig& config,
                                                    const MetadataImage& image);

}  // namespace garam
