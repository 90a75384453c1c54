#include "common/text/properties.h"

#include <algorithm>
#include <boost/locale/utf.hpp>
#include <charconv>
#include <iterator>

#include "absl/strings/ascii.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_split.h"
#include "common/status.h"
#include "common/text/text_file.h"

namespace garam {
namespace {

namespace utf = boost::locale::utf;

bool IsBlank(char c) { return c == ' ' || c == '\t' || c == '\f'; }

std::string_view WithoutLeadingBlanks(std::string_view text) {
  while (!text.empty() && IsBlank(text.front())) text.remove_prefix(1);
  return text;
}

// Whether an odd number of backslashes ends the line, so that the next one continues it.
bool Continues(std::string_view line) {
  size_t slashes = 0;
  while (slashes < line.size() && line[line.size() - 1 - slashes] == '\\') ++slashes;
  return slashes % 2 == 1;
}

std::string_view TakeLine(std::string_view& text) {
  const std::string_view line = text.substr(0, text.find('\n'));
  text.remove_prefix(std::min(text.size(), line.size() + 1));
  return line;
}

// Reads the four digits of a \u escape at `at`, and moves `at` behind them.
bool TakeUnit(std::string_view text, size_t& at, std::u16string& to) {
  uint16_t unit = 0;
  const std::string_view digits = text.substr(at, 4);
  const auto [end, error] = std::from_chars(digits.data(), digits.data() + digits.size(), unit, 16);
  if (error != std::errc() || end != digits.data() + 4) return false;
  to += static_cast<char16_t>(unit);
  at += 4;
  return true;
}

// Reads a character behind its \u. One beyond 16 bits is two escapes in a row.
bool UnescapeUnicode(std::string_view text, size_t& at, std::string& to) {
  std::u16string units;
  if (!TakeUnit(text, at, units)) return false;
  if (utf::utf_traits<char16_t>::is_first_surrogate(units[0]) && text.substr(at, 2) == "\\u") {
    at += 2;
    if (!TakeUnit(text, at, units)) return false;
  }
  auto unit = units.cbegin();
  const utf::code_point point = utf::utf_traits<char16_t>::decode(unit, units.cend());
  if (!utf::is_valid_codepoint(point)) return false;
  utf::utf_traits<char>::encode(point, std::back_inserter(to));
  return true;
}

// Reads what follows a backslash at `at`, and moves `at` behind it.
bool Unescape(std::string_view text, size_t& at, std::string& to) {
  const char c = text[at++];
  switch (c) {
    case 't':
      to += '\t';
      return true;
    case 'n':
      to += '\n';
      return true;
    case 'r':
      to += '\r';
      return true;
    case 'f':
      to += '\f';
      return true;
    case 'u':
      return UnescapeUnicode(text, at, to);
    default:
      to += c;
      return true;
  }
}

// Splits one logical line at the first separator that is not escaped. False for a broken escape.
bool Split(std::string_view line, Property& property) {
  std::string* to = &property.key;
  size_t at = 0;
  while (at < line.size()) {
    const char c = line[at];
    if (c == '\\' && at + 1 < line.size()) {
      if (!Unescape(line, ++at, *to)) return false;
      continue;
    }
    if (to == &property.key && (IsBlank(c) || c == '=' || c == ':')) {
      while (at < line.size() && IsBlank(line[at])) ++at;
      if (at < line.size() && (line[at] == '=' || line[at] == ':')) ++at;
      while (at < line.size() && IsBlank(line[at])) ++at;
      to = &property.value;
      continue;
    }
    *to += c;
    ++at;
  }
  return true;
}

absl::Status Take(std::string_view line, Property& property) {
  const std::string place = absl::StrCat("line ", property.line, ": ");
  if (!Split(line, property)) {
    return MakeError(Errc::kInvalidConfig,
                     absl::StrCat(place, "\\u needs the four hexadecimal digits of a character"));
  }
  if (absl::Status status = CheckUtf8(property.key); !status.ok()) return ErrorAt(place, status);
  return absl::OkStatus();
}

std::string Latin1ToUtf8(std::string_view bytes) {
  std::string text;
  for (const char byte : bytes) {
    utf::utf_traits<char>::encode(static_cast<uint8_t>(byte), std::back_inserter(text));
  }
  return text;
}

enum class OtherEncoding { kKeepBytes, kLatin1 };

absl::StatusOr<std::vector<Property>> ParsePropertyLines(std::string_view bytes,
                                                         OtherEncoding other) {
  ASSIGN_OR_RETURN(const std::string lines, DecodeLines(bytes));
  std::string_view text = lines;
  std::vector<Property> properties;
  int number = 0;
  while (!text.empty()) {
    ++number;
    const int first = number;
    std::string line(WithoutLeadingBlanks(TakeLine(text)));
    if (line.empty() || line.front() == '#' || line.front() == '!') continue;
    while (Continues(line)) {
      line.pop_back();
      if (text.empty()) break;
      ++number;
      line += WithoutLeadingBlanks(TakeLine(text));
    }
    if (other == OtherEncoding::kLatin1 && !CheckUtf8(line).ok()) line = Latin1ToUtf8(line);
    properties.push_back({.line = first});
    RETURN_IF_ERROR(Take(line, properties.back()));
  }
  return properties;
}

}  // namespace

absl::StatusOr<std::vector<Property>> ParseProperties(std::string_view bytes) {
  return ParsePropertyLines(bytes, OtherEncoding::kKeepBytes);
}

absl::StatusOr<std::vector<Property>> ReadProperties(const std::string& path) {
  ASSIGN_OR_RETURN(const std::string bytes, ReadFileBytes(path));
  absl::StatusOr<std::vector<Property>> properties =
      ParsePropertyLines(bytes, OtherEncoding::kLatin1);
  if (!properties.ok()) return ErrorAt(path + " ", properties.status());
  return properties;
}

std::optional<std::string> UnescapePropertyValue(std::string_view text) {
  std::string value;
  for (size_t at = 0; at < text.size();) {
    const char c = text[at++];
    if (c != '\\') {
      value += c;
    } else if (at == text.size() || text[at] == '\n' || text[at] == '\r') {
      at = text.find_first_not_of("\r\n \t\f", at);
    } else if (!Unescape(text, at, value)) {
      return std::nullopt;
    }
  }
  return value;
}

std::vector<std::string> ConfigList(std::string_view value) {
  std::vector<std::string> items = absl::StrSplit(std::string(value), ',', absl::SkipWhitespace());
  for (std::string& item : items) absl::StripAsciiWhitespace(&item);
  return items;
}

}  // namespace garam
