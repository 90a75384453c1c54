#include "client/browse/json_scanner.h"

#include <charconv>
#include <cstdint>

namespace garam::browse {
namespace {

constexpr size_t kUnicodeEscapeBytes = 6;

// The UTF-16 code unit of the \uXXXX at the start of `text`.
std::optional<uint32_t> EscapedCodeUnit(std::string_view text) {
  if (text.size() < kUnicodeEscapeBytes || !text.starts_with("\\u")) return std::nullopt;
  const char* const end = text.data() + kUnicodeEscapeBytes;
  uint32_t unit = 0;
  if (std::from_chars(text.data() + 2, end, unit, 16).ptr != end) return std::nullopt;
  return unit;
}

void AppendCodePoint(std::string& out, uint32_t code) {
  constexpr uint32_t kLeadBits[] = {0x00, 0xc0, 0xe0, 0xf0};
  const int continuations = (code >= 0x80) + (code >= 0x800) + (code >= 0x10000);
  out += static_cast<char>(kLeadBits[continuations] | (code >> (6 * continuations)));
  for (int i = continuations - 1; i >= 0; --i) {
    out += static_cast<char>(0x80 | ((code >> (6 * i)) & 0x3f));
  }
}

// Decodes the escape at the start of `text`, and returns its length. An invalid one is kept.
size_t AppendEscaped(std::string& out, std::string_view text) {
  constexpr std::string_view kLetters = "\"\\/bfnrt";
  constexpr std::string_view kMeanings = "\"\\/\b\f\n\r\t";
  if (const std::optional<uint32_t> unit = EscapedCodeUnit(text)) {
    const uint32_t low = EscapedCodeUnit(text.substr(kUnicodeEscapeBytes)).value_or(0);
    const bool is_pair = (*unit & 0xfc00) == 0xd800 && (low & 0xfc00) == 0xdc00;
    AppendCodePoint(out, is_pair ? 0x10000 + ((*unit & 0x3ff) << 10) + (low & 0x3ff) : *unit);
    return is_pair ? 2 * kUnicodeEscapeBytes : kUnicodeEscapeBytes;
  }
  const size_t letter = text.size() > 1 ? kLetters.find(text[1]) : std::string_view::npos;
  out += letter == std::string_view::npos ? '\\' : kMeanings[letter];
  return letter == std::string_view::npos ? 1 : 2;
}

}  // namespace

void DecodeJsonEscapes(std::string_view text, std::string& out) {
  out.clear();
  for (size_t at = text.find('\\'); at != std::string_view::npos; at = text.find('\\')) {
    out += text.substr(0, at);
    text.remove_prefix(at + AppendEscaped(out, text.substr(at)));
  }
  out += text;
}

bool JsonScanner::SkipRestOfContainer() {
  size_t depth = 1;
  unsigned quotes = 0;  // Its lowest bit is set inside a string.
  for (const char* at = at_; at != end_;) {
    const uint8_t kind = kKinds[static_cast<uint8_t>(*at++)];
    quotes ^= kind;
    if ((kind & (kBackslash | kOpening | kClosing)) == 0) [[likely]]
      continue;
    if ((quotes & kQuote) != 0) {
      if (kind == kBackslash && at != end_) ++at;
    } else if (kind == kOpening) {
      ++depth;
    } else if (kind == kClosing && --depth == 0) {
      at_ = at;
      return true;
    }
  }
  return false;
}

}  // namespace garam::browse
