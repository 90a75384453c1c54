// Puts the sources of a broker's configuration together: which value of each key counts, and
// whether it is one. A flag wins over the environment, the environment over the file.
//
// Threads: any.
#pragma once

#include <map>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "absl/status/statusor.h"
#include "broker/config/broker_config.h"

namespace garam {

// The key that an environment variable KAFKA_… stands for, or KAFKA_CFG_… as Bitnami's images have
// it: '___' is '-', '__' is '_', '_' is '.'.
// Nothing when it does not begin with KAFKA_.
std::optional<std::string> ConfigKeyOfVariable(std::string_view variable);

struct ConfigSetting {
  std::string value{};
  std::string where{};       // For messages: "server.properties line 3".
  bool is_provided = false;  // A config provider gave the value, so it may be secret.
};

// Valid settings of known keys, and the defaults of the others.
class ConfigSettings {
 public:
  // What was set, also to nothing.
  const ConfigSetting* Find(std::string_view key) const;
  // The trimmed value, without a default. An empty value is unset, except for kHostNameCheckKey,
  // kDeadLetterPrefixKey and the pattern of a config provider.
  std::optional<std::string> Lookup(std::string_view key) const;
  // What was set to something, by key.
  std::map<std::string, std::string> Given() const;
  // What was set to something, or the default; empty when there is neither.
  std::string Text(std::string_view key) const;
  // Empty when neither set nor defaulted.
  std::optional<int64_t> Int(std::string_view key) const;
  bool Bool(std::string_view key) const;
  std::vector<std::string> List(std::string_view key) const;
  // A line about `key` that says where it was set, and the same as an error.
  std::string Message(std::string_view key, std::string_view what) const;
  absl::Status Error(std::string_view key, std::string_view what) const;

  void Set(std::string key, ConfigSetting setting);
  // The key has its default again.
  void Unset(const std::string& key) { settings_.erase(key); }

 private:
  std::map<std::string, ConfigSetting, std::less<>> settings_;
};

struct MergedConfig {
  ConfigSettings settings{};
  std::vector<std::string> notes{};     // One for each key that is ignored.
  std::vector<std::string> warnings{};  // One for each invalid value that is no error.
  // Security settings that were dropped as invalid or misspelled. Releases ignored them, so they
  // are errors only on a secured broker.
  std::vector<std::string> security_problems{};
  // By key, the dropped settings without which tiered storage must stay disabled.
  std::map<std::string, std::string> tiering_problems{};
};

// kInvalidConfig naming an unknown key's nearest, or what is wrong with a value.
absl::StatusOr<MergedConfig> MergeConfig(const ConfigSources& sources);

}  // namespace garam
