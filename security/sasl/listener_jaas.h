// Finds the JAAS configuration of a listener, in Kafka's order:
//   1. listener.name.LISTENER.MECHANISM.sasl.jaas.config;
//   2. the section LISTENER.KafkaServer of the file that KAFKA_OPTS names;
//   3. the section KafkaServer of that file.
//
// Threads: any. Only ReadJaasSection and ReadBrokerLogin read the file.
// Errors:  kInvalidConfig. A message never contains a password.
#pragma once

#include <map>
#include <optional>
#include <string>
#include <string_view>

#include "absl/status/statusor.h"
#include "common/text/property_lookup.h"
#include "security/sasl/jaas.h"
#include "security/sasl/mechanism.h"

namespace garam::sasl {

struct ListenerJaas {
  std::string listener{};                            // In lower case.
  std::map<Mechanism, JaasModule> inline_modules{};  // From the sasl.jaas.config keys.
  TextMap system_properties{};                       // From KAFKA_OPTS.
  friend bool operator==(const ListenerJaas&, const ListenerJaas&) = default;
};

// `lookup` reads the broker's keys by their full names. `java_options` is the value of KAFKA_OPTS.
absl::StatusOr<ListenerJaas> ListenerJaasOf(std::string_view listener, PropertyLookup lookup,
                                            std::string_view java_options);

// Returns the listener's section of the file, or nothing if there is no file or no such section.
absl::StatusOr<std::optional<JaasSection>> ReadJaasSection(const ListenerJaas& jaas);

// Returns the login module that applies to `mechanism`. `section` is from ReadJaasSection.
std::optional<JaasModule> FindJaasModule(const ListenerJaas& jaas,
                                         const std::optional<JaasSection>& section,
                                         Mechanism mechanism);

// For messages: "the key …, and the sections … and KafkaServer of FILE".
std::string JaasPlaces(const ListenerJaas& jaas, Mechanism mechanism);

struct BrokerLogin {
  std::string username{};
  std::string password{};  // Not empty.
  friend bool operator==(const BrokerLogin&, const BrokerLogin&) = default;
};

// Returns the options `username` and `password` of the listener's JAAS configuration, which are
// the broker's own login, or nothing if no module has a password. The module of `preferred`, such
// as sasl.mechanism.inter.broker.protocol, is tried before those of the other mechanisms.
absl::StatusOr<std::optional<BrokerLogin>> ReadBrokerLogin(const ListenerJaas& jaas,
                                                           Mechanism preferred = Mechanism::kPlain);

}  // namespace garam::sasl
