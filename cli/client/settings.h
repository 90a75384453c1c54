// What client.properties says, by the names of Kafka's clients.
#pragma once

#include <map>
#include <string>

#include "absl/status/statusor.h"
#include "cli/client/client.h"

namespace garam::client {

using Properties = std::map<std::string, std::string, std::less<>>;

// What a properties file says; of a key that comes twice, the last value. Errors as
// common/properties.h has them.
absl::StatusOr<Properties> ReadPropertyMap(const std::string& path);

// Keys that mean nothing here are passed over, as Kafka does. Fails for a value that does not
// parse, for bootstrap.servers without a name that resolves, and for a security.protocol other than
// PLAINTEXT.
absl::StatusOr<ClientSettings> SettingsOf(const Properties& properties, Network& network);

// The value of `key` without the white space around it, or `otherwise` if it is not set.
std::string TextProperty(const Properties& properties, std::string_view key,
                         std::string_view otherwise = "");

}  // namespace garam::client
