// One key of the configuration: its type, the values it may have, its default and what it does.
//
// Threads: any.
#pragma once

#include <cstdint>
#include <limits>
#include <string>
#include <string_view>
#include <vector>

#include "absl/status/status.h"
#include "common/text/properties.h"

namespace garam {

enum class ConfigType {
  kBoolean,
  kString,
  kInt,
  kShort,
  kLong,
  kDouble,
  kList,
  kClass,
  kPassword,  // Never shown.
};

std::string_view ConfigTypeName(ConfigType type);

// A `max` that lets every value through.
inline constexpr double kUnlimited = std::numeric_limits<double>::max();

struct ConfigOption {
  std::string_view name;
  ConfigType type = ConfigType::kString;
  const char* fallback = nullptr;  // The default as text; null: unset.
  std::string_view doc{};
  double min = std::numeric_limits<double>::lowest();  // Numbers only.
  double max = kUnlimited;
  std::string_view accepted{};  // Strings and lists: the possible values, joined by ", ".
  bool has_effect = true;       // False if the value is only stored and shown.
};

// kInvalidConfig in Kafka's words when `value` is not of the option's type or range. Numbers may be
// written as for Java: "+10", "1.5f".
absl::Status CheckConfigValue(const ConfigOption& option, std::string_view value);

// A valid value in the plainest form there is: "10", "true", "compact,delete". So it is stored, for
// the first release reads no other.
std::string PlainConfigValue(const ConfigOption& option, std::string_view value);

// Of values that CheckConfigValue lets through.
bool ConfigBool(std::string_view value);
int64_t ConfigInt(std::string_view value);
double ConfigDouble(std::string_view value);

// `value` without the white space around it.
std::string_view ConfigTrim(std::string_view value);

}  // namespace garam
