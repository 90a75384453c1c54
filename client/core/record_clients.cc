#include "client/core/record_clients.h"

#include <fmt/format.h>
#include <fmt/ranges.h>

#include <algorithm>
#include <utility>
#include <vector>

#include "client/core/errors.h"
#include "client/core/settings.h"

namespace garam::client {
namespace {

constexpr std::chrono::seconds kAuthenticationCheckTimeout{2};

// Some of these are specific to the JVM, and have no effect.
constexpr std::string_view kCommonClientKeys[] = {
    "bootstrap.resolve.timeout.ms",
    "bootstrap.servers",
    "client.dns.lookup",
    "client.id",
    "client.rack",
    "config.providers",
    "connections.max.idle.ms",
    "default.api.timeout.ms",  // For admin clients, which may share the file.
    "enable.metrics.push",
    "garam.ssl.",
    "interceptor.classes",
    "metadata.cluster.check.enable",
    "metadata.max.age.ms",
    "metadata.recovery.",
    "metric.reporters",
    "metrics.",
    "receive.buffer.bytes",
    "reconnect.backoff.max.ms",
    "reconnect.backoff.ms",
    "request.timeout.ms",
    "retry.backoff.max.ms",
    "retry.backoff.ms",
    "sasl.",
    "security.",
    "send.buffer.bytes",
    "socket.connection.setup.timeout.max.ms",
    "socket.connection.setup.timeout.ms",
    "ssl.",
};

bool HasKey(std::span<const std::string_view> names, std::string_view key) {
  return std::ranges::any_of(names, [key](std::string_view name) {
    return name.ends_with('.') ? key.starts_with(name) : key == name;
  });
}

}  // namespace

std::optional<std::string> UnusedKeysWarning(const Properties& properties,
                                             std::span<const std::string_view> own_keys) {
  std::vector<std::string_view> unused;
  for (const auto& [key, value] : properties) {
    if (!HasKey(kCommonClientKeys, key) && !HasKey(own_keys, key)) unused.push_back(key);
  }
  if (unused.empty()) return std::nullopt;
  return fmt::format("These configurations '[{}]' were supplied but are not used.",
                     fmt::join(unused, ", "));
}

absl::Status CheckAuthentication(ClientSettings settings, Network& network) {
  // With a backoff as long as the timeout, the client does not retry.
  settings.api_timeout = settings.retry_backoff = kAuthenticationCheckTimeout;
  Client client(std::move(settings), network, [](std::string_view) {});
  const absl::Status status = client.Cluster().status();
  return IsAuthenticationError(status) ? status : absl::OkStatus();
}

absl::Status CheckAuthentication(const Properties& properties, Network& network) {
  absl::StatusOr<ClientSettings> settings = SettingsOf(properties, network);
  return settings.ok() ? CheckAuthentication(*std::move(settings), network) : absl::OkStatus();
}

}  // namespace garam::client
