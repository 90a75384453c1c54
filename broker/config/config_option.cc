#include "broker/config/config_option.h"

#include <algorithm>
#include <charconv>

#include "absl/strings/ascii.h"
#include "absl/strings/match.h"
#include "absl/strings/numbers.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "absl/strings/str_split.h"
#include "common/status.h"

namespace garam {
namespace {

absl::string_view View(std::string_view text) { return {text.data(), text.size()}; }

absl::Status Invalid(const ConfigOption& option, std::string_view value, std::string_view why) {
  return MakeError(Errc::kInvalidConfig,
                   absl::StrCat("Invalid value ", View(value), " for configuration ",
                                View(option.name), ": ", View(why)));
}

std::string Plain(double bound) {
  return bound == static_cast<double>(static_cast<int64_t>(bound))
             ? absl::StrCat(static_cast<int64_t>(bound))
             : absl::StrCat(bound);
}

absl::Status CheckRange(const ConfigOption& option, std::string_view value, double number) {
  if (number < option.min) {
    return Invalid(option, value, "Value must be at least " + Plain(option.min));
  }
  if (number > option.max) {
    return Invalid(option, value, "Value must be no more than " + Plain(option.max));
  }
  return absl::OkStatus();
}

// Java's parsers take a plus sign before digits, C++'s do not.
std::string_view WithoutPlus(std::string_view number) {
  if (number.size() > 1 && number[0] == '+' && number[1] != '-') number.remove_prefix(1);
  return number;
}

// Java takes the letter of a floating-point type behind the digits.
std::string_view WithoutTypeLetter(std::string_view number) {
  constexpr std::string_view kLetters = "fFdD";
  const bool typed = number.size() > 1 && kLetters.find(number.back()) != std::string_view::npos &&
                     (absl::ascii_isdigit(static_cast<unsigned char>(number[number.size() - 2])) ||
                      number[number.size() - 2] == '.');
  if (typed) number.remove_suffix(1);
  return number;
}

std::string_view PlainNumber(ConfigType type, std::string_view value) {
  value = WithoutPlus(ConfigTrim(value));
  return type == ConfigType::kDouble ? WithoutTypeLetter(value) : value;
}

template <class Integer>
absl::Status CheckInteger(const ConfigOption& option, std::string_view value) {
  Integer number = 0;
  const std::string_view digits = PlainNumber(option.type, value);
  const auto [end, error] = std::from_chars(digits.data(), digits.data() + digits.size(), number);
  if (error != std::errc() || end != digits.data() + digits.size()) {
    return Invalid(option, value,
                   absl::StrCat("Not a number of type ", View(ConfigTypeName(option.type))));
  }
  return CheckRange(option, value, static_cast<double>(number));
}

absl::Status CheckAccepted(const ConfigOption& option, std::string_view value,
                           std::string_view item) {
  if (option.accepted.empty()) return absl::OkStatus();
  for (absl::string_view accepted : absl::StrSplit(View(option.accepted), ", ")) {
    if (accepted == View(item)) return absl::OkStatus();
  }
  return Invalid(option, value, absl::StrCat("String must be one of: ", View(option.accepted)));
}

absl::Status CheckDouble(const ConfigOption& option, std::string_view value) {
  double number = 0;
  const std::string_view digits = PlainNumber(option.type, value);
  // "inf" and "nan" are none for Java; what it has as NaN is of no use in a setting.
  const bool named = digits.find_first_of("nN") != std::string_view::npos && digits != "Infinity" &&
                     digits != "-Infinity";
  if (named || !absl::SimpleAtod(View(digits), &number)) {
    return Invalid(option, value, "Not a number of type DOUBLE");
  }
  return CheckRange(option, value, number);
}

}  // namespace

std::string_view ConfigTypeName(ConfigType type) {
  switch (type) {
    case ConfigType::kBoolean:
      return "BOOLEAN";
    case ConfigType::kString:
      return "STRING";
    case ConfigType::kInt:
      return "INT";
    case ConfigType::kShort:
      return "SHORT";
    case ConfigType::kLong:
      return "LONG";
    case ConfigType::kDouble:
      return "DOUBLE";
    case ConfigType::kList:
      return "LIST";
    case ConfigType::kClass:
      return "CLASS";
    case ConfigType::kPassword:
      return "PASSWORD";
  }
  return "STRING";
}

absl::Status CheckConfigValue(const ConfigOption& option, std::string_view raw) {
  const std::string_view value = ConfigTrim(raw);
  switch (option.type) {
    case ConfigType::kBoolean:
      if (absl::EqualsIgnoreCase(View(value), "true") ||
          absl::EqualsIgnoreCase(View(value), "false")) {
        return absl::OkStatus();
      }
      return Invalid(option, value, "Expected value to be either true or false");
    case ConfigType::kString:
    case ConfigType::kClass:
    case ConfigType::kPassword:
      return CheckAccepted(option, value, value);
    case ConfigType::kInt:
      return CheckInteger<int32_t>(option, value);
    case ConfigType::kShort:
      return CheckInteger<int16_t>(option, value);
    case ConfigType::kLong:
      return CheckInteger<int64_t>(option, value);
    case ConfigType::kDouble:
      return CheckDouble(option, value);
    case ConfigType::kList:
      for (const std::string& item : ConfigList(value)) {
        RETURN_IF_ERROR(CheckAccepted(option, value, item));
      }
      return absl::OkStatus();
  }
  return absl::OkStatus();
}

std::string PlainConfigValue(const ConfigOption& option, std::string_view raw) {
  const std::string_view value = ConfigTrim(raw);
  switch (option.type) {
    case ConfigType::kBoolean:
      return ConfigBool(value) ? "true" : "false";
    case ConfigType::kInt:
    case ConfigType::kShort:
    case ConfigType::kLong:
      return absl::StrCat(ConfigInt(value));
    case ConfigType::kDouble:
      return std::string(PlainNumber(option.type, value));
    case ConfigType::kList:
      return absl::StrJoin(ConfigList(value), ",");
    case ConfigType::kString:
    case ConfigType::kClass:
    case ConfigType::kPassword:
      return std::string(value);
  }
  return std::string(value);
}

bool ConfigBool(std::string_view value) {
  return absl::EqualsIgnoreCase(View(ConfigTrim(value)), "true");
}

int64_t ConfigInt(std::string_view raw) {
  const std::string_view value = PlainNumber(ConfigType::kLong, raw);
  int64_t number = 0;
  std::from_chars(value.data(), value.data() + value.size(), number);
  return number;
}

double ConfigDouble(std::string_view raw) {
  double number = 0;
  const std::string_view digits = PlainNumber(ConfigType::kDouble, raw);
  return absl::SimpleAtod(View(digits), &number) ? number : 0;
}

std::string_view ConfigTrim(std::string_view value) {
  const absl::string_view trimmed = absl::StripAsciiWhitespace(View(value));
  return {trimmed.data(), trimmed.size()};
}

}  // namespace garam
