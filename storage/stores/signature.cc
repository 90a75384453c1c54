#include "storage/stores/signature.h"

#include <fmt/format.h>

#include <array>

#include "absl/strings/ascii.h"
#include "absl/strings/escaping.h"
#include "absl/time/time.h"
#include "security/http/digests.h"
#include "security/sasl/scram_keys.h"

namespace garam::storage {
namespace {

std::string Sha256Hex(std::string_view text) {
  return absl::BytesToHexString(http_client::Sha256(text));
}

// The names need no encoding, so the map has the order that the signature requires.
std::string CanonicalQuery(const std::map<std::string, std::string>& query) {
  std::string text;
  for (const auto& [name, value] : query) {
    text += fmt::format("{}{}={}", text.empty() ? "" : "&", name, UriEncoded(value));
  }
  return text;
}

}  // namespace

std::string S3Request::Target() const {
  return query.empty() ? path : fmt::format("{}?{}", path, CanonicalQuery(query));
}

void SignS3Request(S3Request& request, const AwsKeys& keys, std::string_view region,
                   int64_t wall_ms) {
  const std::string time =
      absl::FormatTime("%Y%m%dT%H%M%SZ", absl::FromUnixMillis(wall_ms), absl::UTCTimeZone());
  request.headers["x-amz-date"] = time;
  if (!keys.session_token.empty()) request.headers["x-amz-security-token"] = keys.session_token;
  const std::string body_hash =
      request.headers.try_emplace("x-amz-content-sha256", Sha256Hex("")).first->second;
  std::string lines;
  std::string names;
  for (const auto& [name, value] : request.headers) {
    lines += fmt::format("{}:{}\n", name, value);
    names += (names.empty() ? "" : ";") + name;
  }
  const std::string canonical = fmt::format("{}\n{}\n{}\n{}\n{}\n{}", request.method, request.path,
                                            CanonicalQuery(request.query), lines, names, body_hash);
  const std::string day = time.substr(0, time.find('T'));
  std::string key = "AWS4" + keys.secret;
  for (const std::string_view part :
       std::array<std::string_view, 4>{day, region, "s3", "aws4_request"}) {
    key = sasl::HmacSha256(key, part);
  }
  const std::string scope = fmt::format("{}/{}/s3/aws4_request", day, region);
  const std::string signature = sasl::HmacSha256(
      key, fmt::format("AWS4-HMAC-SHA256\n{}\n{}\n{}", time, scope, Sha256Hex(canonical)));
  request.headers["authorization"] =
      fmt::format("AWS4-HMAC-SHA256 Credential={}/{}, SignedHeaders={}, Signature={}", keys.id,
                  scope, names, absl::BytesToHexString(signature));
}

std::string UriEncoded(std::string_view text, std::string_view kept) {
  std::string encoded;
  for (const char c : text) {
    const auto byte = static_cast<unsigned char>(c);
    const bool is_plain = absl::ascii_isalnum(byte) || c == '-' || c == '_' || c == '.' ||
                          c == '~' || kept.contains(c);
    encoded += is_plain ? std::string(1, c) : fmt::format("%{:02X}", byte);
  }
  return encoded;
}

}  // namespace garam::storage
