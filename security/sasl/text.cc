#include "security/sasl/text.h"

#include <fmt/format.h>

#include <algorithm>

#include "absl/strings/ascii.h"
#include "absl/strings/escaping.h"
#include "common/escape.h"
#include "common/status.h"
#include "common/text/utf8_prefix.h"

namespace garam::sasl {
namespace {

absl::string_view AbslView(std::string_view text) { return {text.data(), text.size()}; }

// Abseil's decoders also accept white space, and dots as padding.
bool HasOnlyBase64(std::string_view text, std::string_view symbols) {
  return std::ranges::all_of(text, [symbols](char c) {
    return absl::ascii_isalnum(static_cast<unsigned char>(c)) || symbols.contains(c);
  });
}

}  // namespace

std::vector<std::string_view> SplitAt(std::string_view text, char separator) {
  std::vector<std::string_view> parts;
  while (true) {
    const size_t end = text.find(separator);
    parts.push_back(text.substr(0, end));
    if (end == std::string_view::npos) return parts;
    text.remove_prefix(end + 1);
  }
}

std::vector<std::string> SplitList(std::string_view text, char separator) {
  std::vector<std::string> items;
  for (const std::string_view part : SplitAt(text, separator)) {
    if (const std::string_view item = Trimmed(part); !item.empty()) items.emplace_back(item);
  }
  return items;
}

std::string_view Trimmed(std::string_view text) {
  const absl::string_view trimmed = absl::StripAsciiWhitespace(AbslView(text));
  return {trimmed.data(), trimmed.size()};
}

std::string LowerCase(std::string_view text) { return absl::AsciiStrToLower(AbslView(text)); }

bool SkipPrefix(std::string_view& text, std::string_view prefix) {
  if (!text.starts_with(prefix)) return false;
  text.remove_prefix(prefix.size());
  return true;
}

std::string EncodeBase64(std::string_view bytes) { return absl::Base64Escape(AbslView(bytes)); }

std::optional<std::string> DecodeBase64(std::string_view text) {
  std::string bytes;
  if (!HasOnlyBase64(text, "+/=") || !absl::Base64Unescape(AbslView(text), &bytes)) {
    return std::nullopt;
  }
  return bytes;
}

std::string EncodeBase64Url(std::string_view bytes) {
  return absl::WebSafeBase64Escape(AbslView(bytes));
}

std::optional<std::string> DecodeBase64Url(std::string_view text) {
  std::string bytes;
  if (!HasOnlyBase64(text, "-_=") || !absl::WebSafeBase64Unescape(AbslView(text), &bytes)) {
    return std::nullopt;
  }
  return bytes;
}

std::string Excerpt(std::string_view text) {
  constexpr size_t kBytesMax = 160;
  const std::string_view kept = Utf8Prefix(text, kBytesMax);
  return fmt::format("'{}{}'", EscapeControls(kept), kept.size() < text.size() ? "..." : "");
}

absl::Status InvalidSetting(std::string_view message) {
  return MakeError(Errc::kInvalidConfig, message);
}

}  // namespace garam::sasl
