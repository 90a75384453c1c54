#include "client/core/settings.h"

#include <fmt/format.h>

#include <algorithm>

#include "absl/strings/ascii.h"
#include "absl/strings/str_split.h"
#include "common/status.h"
#include "common/text/config_providers.h"
#include "common/text/numbers.h"
#include "common/text/properties.h"
#include "common/text/text_file.h"

namespace garam::client {
namespace {

struct Duration {
  std::string_view key;
  milliseconds ClientSettings::* field;
  bool is_long = false;  // Whether its type in Kafka's clients is LONG rather than INT.
};
constexpr Duration kDurations[] = {
    {"request.timeout.ms", &ClientSettings::request_timeout},
    {"default.api.timeout.ms", &ClientSettings::api_timeout},
    {"retry.backoff.ms", &ClientSettings::retry_backoff, true},
    {"retry.backoff.max.ms", &ClientSettings::retry_backoff_max, true},
    {"socket.connection.setup.timeout.ms", &ClientSettings::connection_timeout, true},
};

// Parses host:port or [IPv6 address]:port, with an optional scheme.
absl::StatusOr<Endpoint> ParseEndpoint(const std::string& text) {
  std::string address = text;
  if (const size_t scheme = text.find("://"); scheme != std::string::npos) {
    address = text.substr(scheme + 3);
  }
  const size_t colon = address.rfind(':');
  Endpoint endpoint;
  if (colon == std::string::npos || colon == 0 ||
      !ParseNumber(std::string_view(address).substr(colon + 1), endpoint.port)) {
    return absl::InvalidArgumentError(fmt::format("Invalid url in bootstrap.servers: {}", text));
  }
  endpoint.host = address.substr(0, colon);
  if (endpoint.host.starts_with('[') && endpoint.host.ends_with(']')) {
    endpoint.host = endpoint.host.substr(1, endpoint.host.size() - 2);
  }
  return endpoint;
}

absl::StatusOr<std::vector<Endpoint>> ParseBootstrap(const std::string& list, Network& network) {
  std::vector<Endpoint> endpoints;
  std::string unresolved;
  const std::vector<std::string> parts = absl::StrSplit(list, ',', absl::SkipWhitespace());
  for (const std::string& part : parts) {
    ASSIGN_OR_RETURN(Endpoint endpoint,
                     ParseEndpoint(std::string(absl::StripAsciiWhitespace(part))));
    if (network.CanResolve(endpoint.host)) {
      endpoints.push_back(std::move(endpoint));
    } else {
      unresolved = endpoint.host;
    }
  }
  if (!endpoints.empty()) return endpoints;
  if (unresolved.empty()) {
    return absl::InvalidArgumentError(
        "You must set either bootstrap.servers or bootstrap.controllers");
  }
  return absl::InvalidArgumentError(fmt::format(
      "No resolvable bootstrap urls given in bootstrap.servers: cannot resolve {}", unresolved));
}

}  // namespace

absl::StatusOr<Properties> ReadPropertyMap(const std::string& path) {
  ASSIGN_OR_RETURN(const std::vector<Property> read, ReadProperties(path));
  Properties properties;
  for (const Property& property : read) properties[property.key] = property.value;
  return properties;
}

absl::StatusOr<Properties> ResolveReferences(Properties properties) {
  const ConfigProviders providers({properties.begin(), properties.end()}, ProcessVariables(),
                                  JavaProgram::kCommand);
  std::erase_if(properties, [](const auto& entry) { return IsConfigProviderKey(entry.first); });
  for (auto& [key, value] : properties) {
    absl::StatusOr<std::string> resolved = providers.Resolve(value);
    if (!resolved.ok()) return ErrorAt(key + ": ", resolved.status());
    value = *std::move(resolved);
  }
  return properties;
}

absl::StatusOr<Properties> ReadClientProperties(const std::string& path) {
  ASSIGN_OR_RETURN(Properties properties, ReadPropertyMap(path));
  return ResolveReferences(std::move(properties));
}

absl::StatusOr<ClientSettings> SettingsOf(const Properties& properties, Network& network) {
  Properties values;
  for (const auto& [key, value] : properties) {
    values[key] = std::string(absl::StripAsciiWhitespace(value));
  }
  ClientSettings settings;
  for (const Duration& duration : kDurations) {
    const auto given = values.find(duration.key);
    if (given == values.end()) continue;
    int64_t ms = 0;
    if (!ParseNumber(given->second, ms) || ms < 0 || (!duration.is_long && ms > INT32_MAX)) {
      return absl::InvalidArgumentError(
          fmt::format("Invalid value {} for configuration {}: Not a number of type {}",
                      given->second, duration.key, duration.is_long ? "LONG" : "INT"));
    }
    // A longer time would overflow when it is added to the clock.
    settings.*duration.field = milliseconds(std::min<int64_t>(ms, INT32_MAX));
  }
  if (values.contains("client.id")) settings.client_id = values["client.id"];
  ASSIGN_OR_RETURN(settings.security, SecurityOf(properties));
  ASSIGN_OR_RETURN(settings.bootstrap, ParseBootstrap(values["bootstrap.servers"], network));
  return settings;
}

std::string TextProperty(const Properties& properties, std::string_view key,
                         std::string_view otherwise) {
  const auto found = properties.find(key);
  if (found == properties.end()) return std::string(otherwise);
  return std::string(absl::StripAsciiWhitespace(found->second));
}

absl::StatusOr<int32_t> CountProperty(const Properties& properties, std::string_view key,
                                      int32_t otherwise) {
  const std::string text = TextProperty(properties, key, std::to_string(otherwise));
  int32_t count = 0;
  if (ParseNumber(text, count) && count >= 0) return count;
  return absl::InvalidArgumentError(fmt::format(
      "Invalid value {} for configuration {}: Not a number from 0 to {}", text, key, INT32_MAX));
}

}  // namespace garam::client
