// Reads client properties, which have the names of Kafka's clients.
#pragma once

#include <cstdint>
#include <string>
#include <string_view>

#include "absl/status/statusor.h"
#include "client/core/client.h"
#include "client/core/security.h"

namespace garam::client {

// Reads a properties file. If a key is repeated, its last value wins. The errors are those of
// common/text/properties.h.
absl::StatusOr<Properties> ReadPropertyMap(const std::string& path);

// Replaces the references to the config providers that `properties` declare, and removes the
// declarations. Call it once, after all sources of a client's properties are merged.
absl::StatusOr<Properties> ResolveReferences(Properties properties);

// ReadPropertyMap, and then ResolveReferences.
absl::StatusOr<Properties> ReadClientProperties(const std::string& path);

// Ignores unknown keys, as Kafka does. Fails if a value cannot be parsed, if no host in
// bootstrap.servers resolves, or if SecurityOf fails.
absl::StatusOr<ClientSettings> SettingsOf(const Properties& properties, Network& network);

// The value of `key` without the white space around it, or `otherwise` if it is not set.
std::string TextProperty(const Properties& properties, std::string_view key,
                         std::string_view otherwise = "");

// Reads a non-negative integer property. Returns `otherwise` if it is not set.
absl::StatusOr<int32_t> CountProperty(const Properties& properties, std::string_view key,
                                      int32_t otherwise);

}  // namespace garam::client
