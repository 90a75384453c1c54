#include "cli/garam/security/client_file.h"

#include <fmt/format.h>

#include <cstdint>

#include "common/text/text_file.h"
#include "security/sasl/jaas.h"

namespace garam::cli {
namespace {

// Removes the first character of `text`, which is valid UTF-8.
uint32_t TakeCodePoint(std::string_view& text) {
  const auto first = static_cast<unsigned char>(text[0]);
  const size_t size = first < 0x80 ? 1 : first < 0xE0 ? 2 : first < 0xF0 ? 3 : 4;
  uint32_t point = size == 1 ? first : first & (0x7FU >> size);
  for (size_t i = 1; i < size; ++i) {
    point = (point << 6) | (static_cast<unsigned char>(text[i]) & 0x3FU);
  }
  text.remove_prefix(size);
  return point;
}

std::string PropertyValueText(std::string_view value) {
  const std::string valid = ReplaceInvalidUtf8(value);
  std::string text;
  for (std::string_view rest = valid; !rest.empty();) {
    const uint32_t point = TakeCodePoint(rest);
    if (point == '\n') {
      text += "\\n";
    } else if (point > 0xFFFF) {
      const uint32_t offset = point - 0x10000;
      text += fmt::format("\\u{:04x}\\u{:04x}", 0xD800 + (offset >> 10), 0xDC00 + (offset & 0x3FF));
    } else if (point < ' ' || point > '~') {
      text += fmt::format("\\u{:04x}", point);
    } else {
      if (point == '\\' || (point == ' ' && text.empty())) text += '\\';
      text += static_cast<char>(point);
    }
  }
  return text;
}

std::string JaasQuoted(std::string_view value) {
  std::string text = "\"";
  for (const char each : value) {
    if (each == '"' || each == '\\' || each == '\n' || each == '\r') text += '\\';
    text += each == '\n' ? 'n' : each == '\r' ? 'r' : each;
  }
  return text + '"';
}

}  // namespace

std::string PropertiesFileText(const client::Properties& properties) {
  std::string text;
  for (const auto& [key, value] : properties) {
    text += fmt::format("{}={}\n", key, PropertyValueText(value));
  }
  return text;
}

std::string JaasLoginText(sasl::Mechanism mechanism, std::string_view user,
                          std::string_view password) {
  return fmt::format("{} required username={} password={};", sasl::LoginModuleOf(mechanism),
                     JaasQuoted(user), JaasQuoted(password));
}

std::string JaasUsersText(std::string_view user, std::string_view password) {
  return fmt::format("{} required user_{}={};", sasl::LoginModuleOf(sasl::Mechanism::kPlain), user,
                     JaasQuoted(password));
}

}  // namespace garam::cli
