// Translates the security variables of the Apache, Confluent and Bitnami images into Kafka's keys.
// A key that is set keeps its value. Bitnami's default passwords are not adopted.
//
// Threads: any. Reads files through ConfigSources::read_file.
// Errors:  kInvalidConfig, with the variable. A message never contains a password.
#pragma once

#include <map>
#include <string>
#include <string_view>
#include <vector>

#include "absl/status/statusor.h"
#include "broker/config/broker_config.h"
#include "broker/config/config_sources.h"
#include "security/sasl/jaas.h"
#include "security/sasl/mechanism.h"
#include "security/security_protocol.h"

namespace garam {

// The results that have no key in Kafka.
struct ImageSecurity {
  std::string java_options{};                          // JavaOptions::Text()
  std::map<std::string, sasl::TextMap> plain_users{};  // Passwords by listener and user.
  std::vector<sasl::ScramUser> scram_users{};
};

// Whether ApplyImageSecurity reads this variable.
bool IsImageSecurityVariable(std::string_view variable);

// `protocols` has the listeners that this node uses. Only variables that they need are read.
absl::StatusOr<ImageSecurity> ApplyImageSecurity(
    const ConfigSources& sources, const std::map<std::string, SecurityProtocol>& protocols,
    ConfigSettings& settings);

}  // namespace garam
