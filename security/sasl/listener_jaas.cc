#include "security/sasl/listener_jaas.h"

#include <fmt/format.h>

#include <utility>
#include <vector>

#include "common/status.h"
#include "common/text/text_file.h"
#include "security/sasl/text.h"

namespace garam::sasl {
namespace {

std::string InlineJaasKey(std::string_view listener, Mechanism mechanism) {
  return fmt::format("listener.name.{}.{}.sasl.jaas.config", listener,
                     LowerCase(NameOf(mechanism)));
}

std::optional<BrokerLogin> BrokerLoginIn(const std::optional<JaasModule>& module) {
  if (!module) return std::nullopt;
  BrokerLogin login{module->Option("username").value_or(""),
                    module->Option("password").value_or("")};
  return login.password.empty() ? std::nullopt : std::optional(std::move(login));
}

}  // namespace

absl::StatusOr<ListenerJaas> ListenerJaasOf(std::string_view listener, PropertyLookup lookup,
                                            std::string_view java_options) {
  ListenerJaas jaas{.listener = LowerCase(listener),
                    .system_properties = SystemPropertiesOf(java_options)};
  for (const Mechanism mechanism : kMechanisms) {
    const std::string key = InlineJaasKey(jaas.listener, mechanism);
    const std::string text = lookup(key).value_or("");
    if (Trimmed(text).empty()) continue;
    absl::StatusOr<JaasModule> module = ParseJaasModule(text);
    if (!module.ok()) return ErrorAt(key + ": ", module.status());
    jaas.inline_modules.emplace(mechanism, *std::move(module));
  }
  return jaas;
}

absl::StatusOr<std::optional<JaasSection>> ReadJaasSection(const ListenerJaas& jaas) {
  ASSIGN_OR_RETURN(std::vector<JaasSection> sections, ReadJaasFile(jaas.system_properties));
  for (const std::string& name : {jaas.listener + ".kafkaserver", std::string("kafkaserver")}) {
    for (JaasSection& section : sections) {
      if (LowerCase(section.name) == name) return std::optional(std::move(section));
    }
  }
  return std::optional<JaasSection>();
}

std::optional<JaasModule> FindJaasModule(const ListenerJaas& jaas,
                                         const std::optional<JaasSection>& section,
                                         Mechanism mechanism) {
  if (const auto found = jaas.inline_modules.find(mechanism); found != jaas.inline_modules.end()) {
    return found->second.Serves(mechanism) ? std::optional(found->second) : std::nullopt;
  }
  return section ? section->ModuleFor(mechanism) : std::nullopt;
}

std::string JaasPlaces(const ListenerJaas& jaas, Mechanism mechanism) {
  const std::string path = JaasPathOf(jaas.system_properties);
  return fmt::format(
      "the key {}, and the sections {}.KafkaServer and KafkaServer of {}",
      InlineJaasKey(jaas.listener, mechanism), jaas.listener,
      path.empty() ? "a JAAS file (KAFKA_OPTS has no -Djava.security.auth.login.config)" : path);
}

absl::StatusOr<std::optional<BrokerLogin>> ReadBrokerLogin(const ListenerJaas& jaas,
                                                           Mechanism preferred) {
  // The file need not exist if the key has the login.
  std::optional<BrokerLogin> login = BrokerLoginIn(FindJaasModule(jaas, std::nullopt, preferred));
  if (login) return login;
  ASSIGN_OR_RETURN(const std::optional<JaasSection> section, ReadJaasSection(jaas));
  login = BrokerLoginIn(FindJaasModule(jaas, section, preferred));
  for (const Mechanism mechanism : kMechanisms) {
    if (!login) login = BrokerLoginIn(FindJaasModule(jaas, section, mechanism));
  }
  return login;
}

}  // namespace garam::sasl
