// Formats the properties files that `garam security` and `garam user` write.
//
// Threads: any. Pure.
#pragma once

#include <string>
#include <string_view>

#include "client/core/security.h"
#include "security/sasl/mechanism.h"

namespace garam::cli {

// One line for each property. The text is ASCII, because Java reads such files as ISO 8859-1.
std::string PropertiesFileText(const client::Properties& properties);

// The value of sasl.jaas.config with which a client logs in with PLAIN or SCRAM.
std::string JaasLoginText(sasl::Mechanism mechanism, std::string_view user,
                          std::string_view password);

// The value with which a listener accepts one PLAIN user. `user` needs no quotes.
std::string JaasUsersText(std::string_view user, std::string_view password);

}  // namespace garam::cli
