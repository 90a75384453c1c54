#include "security/sasl/url.h"

#include <fmt/format.h>

#include <algorithm>

#include "absl/strings/ascii.h"
#include "common/text/numbers.h"
#include "security/sasl/text.h"

namespace garam::sasl {
namespace {

absl::StatusOr<Url> ParseHttpUrl(Url::Scheme scheme, std::string_view text) {
  if (!std::ranges::all_of(text, [](char c) { return c > ' ' && c < 0x7F; })) {
    return InvalidSetting("the URL must be ASCII, without spaces");
  }
  text = text.substr(0, text.find('#'));
  std::string_view host = text.substr(0, text.find_first_of("/?"));
  Url url{.scheme = scheme,
          .authority = std::string(host),
          .port = static_cast<uint16_t>(scheme == Url::Scheme::kHttps ? 443 : 80),
          .target = std::string(text.substr(host.size()))};
  if (!url.target.starts_with('/')) url.target.insert(0, "/");
  if (host.contains('@')) {
    return InvalidSetting("the URL must not contain a user name or a password");
  }
  if (const size_t colon = host.rfind(':'); colon != std::string_view::npos && host.back() != ']') {
    if (!ParseNumber(host.substr(colon + 1), url.port) || url.port == 0) {
      return InvalidSetting("the port of the URL must be from 1 to 65535");
    }
    host = host.substr(0, colon);
  }
  if (host.starts_with('[') && host.ends_with(']')) host = host.substr(1, host.size() - 2);
  if (host.empty()) return InvalidSetting("the URL has no host");
  url.host = host;
  return url;
}

}  // namespace

std::string Url::Describe() const {
  if (scheme == Scheme::kFile) return target;
  return fmt::format("{}://{}{}", scheme == Scheme::kHttps ? "https" : "http", authority,
                     target.substr(0, target.find('?')));
}

absl::StatusOr<Url> ParseUrl(std::string_view text) {
  if (SkipPrefix(text, "https://")) return ParseHttpUrl(Url::Scheme::kHttps, text);
  if (SkipPrefix(text, "http://")) return ParseHttpUrl(Url::Scheme::kHttp, text);
  if (SkipPrefix(text, "file:")) {
    SkipPrefix(text, "//");
    if (!text.empty()) return Url{.target = std::string(text)};
  }
  return InvalidSetting("the URL must begin with https://, http:// or file:/");
}

std::string FormEncoded(std::string_view text) {
  std::string encoded;
  for (const char c : text) {
    const auto byte = static_cast<unsigned char>(c);
    if (absl::ascii_isalnum(byte) || c == '-' || c == '_' || c == '.' || c == '*') {
      encoded += c;
    } else {
      encoded += c == ' ' ? "+" : fmt::format("%{:02X}", byte);
    }
  }
  return encoded;
}

}  // namespace garam::sasl
