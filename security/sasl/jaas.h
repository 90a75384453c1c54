// Parses the JAAS configuration syntax of Java, and the system properties in KAFKA_OPTS.
//
// Threads: any. Only ReadJaasFile is not pure.
// Errors:  kInvalidConfig, with a line and a column. A message never quotes an option.
#pragma once

#include <functional>
#include <map>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "absl/status/statusor.h"
#include "security/sasl/mechanism.h"

namespace garam::sasl {

using TextMap = std::map<std::string, std::string, std::less<>>;

struct JaasModule {
  std::string class_name{};
  TextMap options{};

  std::optional<std::string> Option(std::string_view name) const;
  // The options whose names begin with `prefix`, by the rest of their names.
  TextMap OptionsWithPrefix(std::string_view prefix) const;
  // Whether this is Kafka's login module for `mechanism`.
  bool Serves(Mechanism mechanism) const;
  friend bool operator==(const JaasModule&, const JaasModule&) = default;
};

struct JaasSection {
  std::string name{};
  std::vector<JaasModule> modules{};

  // The first module that serves `mechanism`. As in Kafka, it also has the users of later ones.
  std::optional<JaasModule> ModuleFor(Mechanism mechanism) const;
};

// The class name of Kafka's login module for `mechanism`.
std::string_view LoginModuleOf(Mechanism mechanism);

// Parses a value of sasl.jaas.config. It must have exactly one of Kafka's login modules for PLAIN,
// SCRAM and OAUTHBEARER.
absl::StatusOr<JaasModule> ParseJaasModule(std::string_view text);

// Parses a JAAS file. In the options of Kafka's login modules, ${name} is replaced from
// `properties`.
absl::StatusOr<std::vector<JaasSection>> ParseJaasFile(std::string_view text,
                                                       const TextMap& properties);

// The -Dname=value options of a Java command line.
TextMap SystemPropertiesOf(std::string_view java_options);

// The path that java.security.auth.login.config names, or an empty string.
std::string JaasPathOf(const TextMap& properties);

// Reads and parses that file. Returns no sections if `properties` name no file.
absl::StatusOr<std::vector<JaasSection>> ReadJaasFile(const TextMap& properties);

}  // namespace garam::sasl
