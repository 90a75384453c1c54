#include "security/sasl/setting_reader.h"

#include <fmt/format.h>
#include <fmt/ranges.h>

#include <algorithm>
#include <limits>

#include "common/text/numbers.h"
#include "security/sasl/text.h"

namespace garam::sasl {

std::string SettingReader::Text(std::string_view key, std::string_view fallback) const {
  const std::string value = Find(key).second;
  return value.empty() ? std::string(fallback) : value;
}

absl::StatusOr<bool> SettingReader::Flag(std::string_view key) const {
  const std::string value = LowerCase(Text(key, "false"));
  if (value != "true" && value != "false") return Invalid(key, "expected true or false");
  return value == "true";
}

absl::StatusOr<int64_t> SettingReader::Number(std::string_view key, int64_t fallback,
                                              int64_t least) const {
  constexpr int64_t kLargest = std::numeric_limits<int64_t>::max() / 1'000'000;
  const std::string value = Text(key);
  int64_t number = fallback;
  if (!value.empty() && (!ParseNumber(value, number) || number < least)) {
    return Invalid(key, fmt::format("expected a whole number of at least {}", least));
  }
  return std::min(number, kLargest);
}

absl::StatusOr<std::string> SettingReader::KafkaClass(
    std::string_view key, std::initializer_list<std::string_view> supported) const {
  const std::string value = Text(key);
  if (value.empty()) return value;
  const std::string name = value.substr(value.rfind('.') + 1);
  if (!value.contains("org.apache.kafka.common.security.") ||
      !std::ranges::contains(supported, name)) {
    return Invalid(key, fmt::format("Garam cannot load the Java class {}; remove the key, or name "
                                    "one of Kafka's classes {}",
                                    Excerpt(value), fmt::join(supported, ", ")));
  }
  return name;
}

absl::Status SettingReader::Invalid(std::string_view key, std::string_view reason) const {
  return InvalidSetting(fmt::format("{}: {}", Find(key).first, reason));
}

std::pair<std::string, std::string> SettingReader::Find(std::string_view key) const {
  for (const std::string& prefix : prefixes_) {
    std::string full_key = prefix + std::string(key);
    std::string value(Trimmed(lookup_(full_key).value_or("")));
    if (!value.empty()) return {std::move(full_key), std::move(value)};
  }
  return {std::string(key), ""};
}

}  // namespace garam::sasl
