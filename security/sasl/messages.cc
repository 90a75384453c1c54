#include "security/sasl/messages.h"

#include <algorithm>

#include "absl/strings/ascii.h"
#include "absl/strings/str_replace.h"
#include "common/check.h"
#include "security/sasl/text.h"

namespace garam::sasl {

bool IsBearerField(std::string_view name, std::string_view value) {
  const auto is_letter = [](unsigned char c) { return absl::ascii_isalpha(c); };
  const auto is_text = [](unsigned char c) {
    return absl::ascii_isprint(c) || c == '\t' || c == '\r' || c == '\n';
  };
  return !name.empty() && std::ranges::all_of(name, is_letter) && !value.empty() &&
         std::ranges::all_of(value, is_text);
}

std::string EncodeSaslName(std::string_view name) {
  return absl::StrReplaceAll(std::string(name), {{",", "=2C"}, {"=", "=3D"}});
}

std::optional<std::string> DecodeSaslName(std::string_view text) {
  std::string name = absl::StrReplaceAll(std::string(text), {{"=2C", ","}, {"=3D", "="}});
  if (name.empty() || name.contains('\0') || EncodeSaslName(name) != text) {
    return std::nullopt;
  }
  return name;
}

std::optional<std::string> TakeGs2Header(std::string_view& message) {
  if (!SkipPrefix(message, "n,") && !SkipPrefix(message, "y,")) return std::nullopt;
  if (SkipPrefix(message, ",")) return "";
  if (!SkipPrefix(message, "a=")) return std::nullopt;
  const size_t end = message.find(',');
  if (end == std::string_view::npos) return std::nullopt;
  const std::string_view name = message.substr(0, end);
  message.remove_prefix(end + 1);
  return DecodeSaslName(name);
}

std::string XorBytes(std::string_view left, std::string_view right) {
  GARAM_CHECK(left.size() == right.size());
  std::string result(left);
  for (size_t i = 0; i < result.size(); ++i) result[i] = static_cast<char>(result[i] ^ right[i]);
  return result;
}

}  // namespace garam::sasl
