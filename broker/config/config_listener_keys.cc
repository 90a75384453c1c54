#include "broker/config/config_listener_keys.h"

#include <algorithm>
#include <tuple>

#include "absl/strings/ascii.h"
#include "broker/config/config_registry.h"

namespace garam {
namespace {

constexpr std::string_view kMechanismPrefixes[] = {"plain.", "scram-sha-256.", "scram-sha-512.",
                                                   "oauthbearer.", "gssapi."};

std::string WithDots(std::string_view name) {
  std::string folded = absl::AsciiStrToLower(std::string(name));
  std::ranges::replace_if(folded, [](char c) { return c == '_' || c == '-'; }, '.');
  return folded;
}

// `rest` is the part of a key after `prefix`.
ListenerKeyParts SplitMechanism(const std::string& prefix, const std::string& rest) {
  for (const std::string_view mechanism : kMechanismPrefixes) {
    if (!WithDots(rest).starts_with(WithDots(mechanism))) continue;
    const std::string name = rest.substr(mechanism.size());
    // TLS does not depend on the mechanism, so such a key would have no effect.
    if (!IsTlsKey(name)) return {prefix + std::string(mechanism), name};
  }
  return {prefix, rest};
}

}  // namespace

std::optional<ListenerKeyParts> SplitListenerKey(std::string_view key,
                                                 const std::set<std::string>& listeners) {
  const std::string lower = absl::AsciiStrToLower(std::string(key));
  std::optional<ListenerKeyParts> best;
  std::tuple<bool, size_t, bool> best_rank;
  for (const std::string& listener : listeners) {
    const std::string prefix = ListenerKey(listener, "");
    if (!WithDots(lower).starts_with(WithDots(prefix))) continue;
    ListenerKeyParts parts = SplitMechanism(prefix, lower.substr(prefix.size()));
    const std::tuple<bool, size_t, bool> rank(IsListenerSecurityKey(parts.name), prefix.size(),
                                              lower.starts_with(prefix));
    if (best.has_value() && rank <= best_rank) continue;
    best = std::move(parts);
    best_rank = rank;
  }
  return best;
}

bool IsTlsKey(std::string_view name) {
  return name.starts_with("ssl.") || name.starts_with("garam.ssl.");
}

bool IsSaslKey(std::string_view name) {
  return name.starts_with("sasl.") || name.starts_with("garam.sasl.");
}

bool IsListenerSecurityKey(std::string_view name) {
  if (name == "connections.max.reauth.ms" || name == "principal.builder.class") return true;
  if (name == "sasl.server.max.receive.size") return false;
  return (IsTlsKey(name) || IsSaslKey(name)) &&
         (FindBrokerOption(name) != nullptr || IsForeignKafkaKey(name));
}

const ConfigOption* FindListenerSecurityOption(std::string_view key) {
  if (!key.starts_with(kListenerKeyPrefix)) return nullptr;
  for (const ConfigOption& option : SecurityOptions()) {
    if (key.ends_with("." + std::string(option.name))) return &option;
  }
  return nullptr;
}

}  // namespace garam
