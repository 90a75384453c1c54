// Kafka's file, directory and environment config providers (KIP-421, KIP-887 and KIP-993). They
// replace ${PROVIDER:[PATH:]KEY} in a value.
//
// Threads: any. Resolve reads files.
// Errors:  kInvalidConfig, with the reference. A message never contains the text that was read.
#pragma once

#include <map>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "absl/status/statusor.h"
#include "common/text/java_options.h"
#include "common/text/variables.h"

namespace garam {

// Whether `key` is config.providers or one of the keys below it.
bool IsConfigProviderKey(std::string_view key);

// A ${…} in a value. Without a colon, it has no provider.
struct ConfigReference {
  size_t offset = 0;
  std::string text{};
  std::string provider{};
  std::string path{};
  std::string key{};
};
std::vector<ConfigReference> ConfigReferencesIn(std::string_view value);

class ConfigProviders {
 public:
  // A value from the network can use only the providers that have an allow list.
  enum class Origin { kLocal, kNetwork };
  // Whether a reference may stand for nothing, or for white space.
  enum class EmptyText { kAllowed, kRefused };

  // `settings` declare the providers. A declaration is checked when a value refers to it.
  ConfigProviders(std::map<std::string, std::string> settings, Variables variables,
                  JavaProgram program);

  bool IsDeclared(const std::string& provider) const;
  // Leaves a reference to an undeclared provider as it is. The inserted text is not resolved again.
  absl::StatusOr<std::string> Resolve(std::string_view value, Origin origin = Origin::kLocal,
                                      EmptyText empty = EmptyText::kAllowed) const;

 private:
  absl::StatusOr<std::string> Read(const ConfigReference& reference, Origin origin) const;
  std::optional<std::string> Setting(const std::string& key) const;

  std::map<std::string, std::string> settings_;
  Variables variables_;
  std::optional<std::string> allowed_classes_;
};

}  // namespace garam
