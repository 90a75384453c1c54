#include "broker/config/config_references.h"

#include <algorithm>

#include "broker/config/config_initial_users.h"
#include "broker/config/config_listener_keys.h"
#include "common/status.h"

namespace garam {
namespace {

constexpr std::string_view kUsualProviderNames[] = {"dir", "directory", "env", "file"};

// A random password may contain "${" and "}" among other characters.
bool IsWholePassword(const ConfigReference& reference, std::string_view value) {
  constexpr std::string_view kDelimiters = "\"'=,;] \t\n";
  const size_t end = reference.offset + reference.text.size();
  const auto is_delimiter = [&](size_t at) { return kDelimiters.contains(value[at]); };
  return (reference.offset == 0 || is_delimiter(reference.offset - 1)) &&
         (end == value.size() || is_delimiter(end));
}

}  // namespace

bool HoldsLoginPasswords(std::string_view key) {
  return key.ends_with(".sasl.jaas.config") || key == kInitialUsersKey ||
         (key.starts_with("garam.peer.") && key.ends_with(".secret"));
}

absl::Status CheckProvidersAreDeclared(std::string_view value, const ConfigProviders& providers) {
  const auto is_placeholder = [&](const ConfigReference& reference) {
    return !reference.provider.empty() && !providers.IsDeclared(reference.provider) &&
           IsWholePassword(reference, value);
  };
  const auto is_used_undeclared = [&](std::string_view name) {
    const std::string provider(name);
    return !providers.IsDeclared(provider) && value.contains("${" + provider + ":");
  };
  if (std::ranges::none_of(ConfigReferencesIn(value), is_placeholder) &&
      std::ranges::none_of(kUsualProviderNames, is_used_undeclared)) {
    return absl::OkStatus();
  }
  return MakeError(Errc::kInvalidConfig,
                   "a placeholder ${PROVIDER:...} cannot be a password: declare its provider "
                   "in config.providers");
}

bool HasUnexpandedPassword(std::string_view value) {
  return std::ranges::any_of(ConfigReferencesIn(value), [value](const ConfigReference& reference) {
    return reference.provider.empty() && IsWholePassword(reference, value);
  });
}

absl::StatusOr<std::string> ResolveDynamicValue(const BrokerConfig& config, std::string_view key,
                                                std::string_view value) {
  const ConfigOption* const option = FindListenerSecurityOption(key);
  if (option == nullptr || option->type != ConfigType::kPassword) return std::string(value);
  return ConfigProviders(config.given, ProcessVariables(), JavaProgram::kBroker)
      .Resolve(value, ConfigProviders::Origin::kNetwork);
}

}  // namespace garam
