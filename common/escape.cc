#include "common/escape.h"

#include <fmt/format.h>

#include <boost/locale/utf.hpp>
#include <cstdint>
#include <optional>

#include <algorithm>
#include "absl/strings/ascii.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_replace.h"

namespace garam {
namespace {

// The bytes of one character; without a code point, one byte that is not UTF-8.
struct Character {
  std::string_view bytes;
  std::optional<uint32_t> point;

  bool is_control() const { return point && (*point < 0x20 || (*point >= 0x7F && *point < 0xA0)); }
};

Character TakeCharacter(std::string_view& text) {
  namespace utf = boost::locale::utf;
  const char* end = text.data();
  const utf::code_point point = utf::utf_traits<char>::decode(end, text.data() + text.size());
  Character character{text.substr(0, 1), std::nullopt};
  if (utf::is_valid_codepoint(point)) character = {std::string_view(text.data(), end), point};
  text.remove_prefix(character.bytes.size());
  return character;
}

std::string EscapesOf(std::string_view bytes) {
  if (bytes == "\n") return "\\n";
  if (bytes == "\r") return "\\r";
  if (bytes == "\t") return "\\t";
  std::string escapes;
  for (const char byte : bytes) escapes += fmt::format("\\x{:02x}", static_cast<uint8_t>(byte));
  return escapes;
}

// `escape` returns the replacement for a control character or an invalid byte.
template <class Escape>
std::string Escaped(std::string_view text, Escape escape) {
  std::string escaped;
  escaped.reserve(text.size());
  while (!text.empty()) {
    const Character character = TakeCharacter(text);
    if (character.point && !character.is_control()) {
      escaped += character.bytes;
    } else {
      escaped += escape(character);
    }
  }
  return escaped;
}

}  // namespace

std::string EscapeInvalidUtf8(std::string_view text) {
  return Escaped(text, [](const Character& character) {
    return character.point ? std::string(character.bytes) : EscapesOf(character.bytes);
  });
}

std::string EscapeControls(std::string_view text, std::string_view kept) {
  return Escaped(text, [kept](const Character& character) {
    const bool is_kept = kept.contains(character.bytes);
    return is_kept ? std::string(character.bytes) : EscapesOf(character.bytes);
  });
}

std::string EscapeSerializedJson(std::string_view json) {
  return Escaped(json, [](const Character& character) {
    return character.point ? fmt::format("\\u{:04x}", *character.point)
                           : "\\" + EscapesOf(character.bytes);
  });
}

std::string ShellWord(std::string_view text) {
  const auto is_plain = [](char c) {
    return absl::ascii_isalnum(static_cast<unsigned char>(c)) ||
           std::string_view("_-.,:/@+=").contains(c);
  };
  const std::string word(text);
  if (!text.empty() && std::ranges::all_of(text, is_plain)) return word;
  if (EscapeControls(text) == text) {
    return absl::StrCat("'", absl::StrReplaceAll(word, {{"'", "'\\''"}}), "'");
  }
  const std::string quoted = absl::StrReplaceAll(word, {{"\\", "\\\\"}, {"'", "\\'"}});
  return absl::StrCat("$'", EscapeControls(quoted), "'");
}

}  // namespace garam
