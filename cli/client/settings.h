// Reads client properties, which have the names of Kafka's clients.
#pragma once

#include <map>
#include <string>

#include "absl/status/statusor.h"
#include "cli/client/client.h"

namespace garam::client {

using Properties = std::map<std::string, std::string, std::less<>>;

// Reads a properties file. If a key is repeated, its last value wins. The errors are those of
// common/properties.h.
absl::StatusOr<Properties> ReadPropertyMap(const std::string& path);

// Ignores unknown keys, as Kafka does. Fails if a value cannot be parsed, if no host in
// bootstrap.servers resolves, or if security.protocol is not PLAINTEXT.
absl::StatusOr<ClientSettings> SettingsOf(const Properties& properties, Network& network);

// The value of `key` without the white space around it, or `otherwise` if it is not set.
std::string TextProperty(const Properties& properties, std::string_view key,
                         std::string_view otherwise = "");

}  // namespace garam::client
