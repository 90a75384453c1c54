#include "security/sasl/jwt.h"

#include <fmt/format.h>
#include <fmt/ranges.h>

#include <algorithm>
#include <boost/json/parse.hpp>
#include <boost/json/serialize.hpp>
#include <cmath>
#include <utility>

#include "common/status.h"
#include "security/sasl/text.h"

namespace garam::sasl {
namespace {

// A claim that is a string or an array of strings.
std::vector<std::string> TextsOfClaim(const Jwt& token, std::string_view claim) {
  const boost::json::value* value = token.claims.if_contains(claim);
  if (value == nullptr) return {};
  if (value->is_string()) return {std::string(value->get_string())};
  std::vector<std::string> texts;
  if (!value->is_array()) return texts;
  for (const boost::json::value& item : value->get_array()) {
    if (item.is_string()) texts.emplace_back(item.get_string());
  }
  return texts;
}

absl::Status CheckStartTimes(const Jwt& token, const ClaimRules& rules, int64_t expires_at_ms,
                             int64_t now_ms) {
  for (const std::string_view claim : {"iat", "nbf"}) {
    if (!token.claims.contains(claim) && !(claim == "iat" && rules.issue_time_required)) continue;
    ASSIGN_OR_RETURN(const int64_t start_ms, TimeOf(token, claim));
    if (start_ms > now_ms + rules.clock_skew_ms) {
      return absl::UnauthenticatedError(
          fmt::format("the token's '{}' is {} ms in the future: compare the clocks of the broker "
                      "and the token's issuer",
                      claim, start_ms - now_ms));
    }
    if (start_ms > expires_at_ms) {
      return absl::UnauthenticatedError(fmt::format("the token's '{}' is after its 'exp'", claim));
    }
  }
  return absl::OkStatus();
}

absl::Status CheckIssuerAndAudience(const Jwt& token, const ClaimRules& rules) {
  const std::string issuer = TextMember(token.claims, "iss");
  if (!rules.issuer.empty() && issuer != rules.issuer) {
    return absl::UnauthenticatedError(
        fmt::format("the token's issuer is {}, but sasl.oauthbearer.expected.issuer is {}",
                    Excerpt(issuer), Excerpt(rules.issuer)));
  }
  const std::vector<std::string> audiences = TextsOfClaim(token, "aud");
  if (!rules.audiences.empty() &&
      std::ranges::find_first_of(audiences, rules.audiences) == audiences.end()) {
    return absl::UnauthenticatedError(
        fmt::format("the token's audience is {}, but sasl.oauthbearer.expected.audience is {}",
                    Excerpt(fmt::format("{}", fmt::join(audiences, ","))),
                    Excerpt(fmt::format("{}", fmt::join(rules.audiences, ",")))));
  }
  return absl::OkStatus();
}

absl::Status CheckScopes(const Jwt& token, const ClaimRules& rules) {
  if (rules.scopes.empty()) return absl::OkStatus();
  const std::vector<std::string> granted =
      SplitList(fmt::format("{}", fmt::join(TextsOfClaim(token, rules.scope_claim), " ")), ' ');
  for (const std::string& scope : rules.scopes) {
    if (!std::ranges::contains(granted, scope)) {
      return absl::PermissionDeniedError("the token lacks the scope " + Excerpt(scope));
    }
  }
  return absl::OkStatus();
}

}  // namespace

absl::StatusOr<Jwt> ParseJwt(std::string_view text) {
  if (text.size() > kTokenBytesMax) {
    return absl::UnauthenticatedError(
        fmt::format("the token has more than {} bytes", kTokenBytesMax));
  }
  if (std::ranges::count(text, '.') != 2) {
    return absl::UnauthenticatedError("the token is not a JWT of three parts");
  }
  const std::vector<std::string_view> parts = SplitAt(text, '.');
  std::optional<boost::json::object> header =
      ParseJsonObject(DecodeBase64Url(parts[0]).value_or(""));
  std::optional<boost::json::object> claims =
      ParseJsonObject(DecodeBase64Url(parts[1]).value_or(""));
  std::optional<std::string> signature = DecodeBase64Url(parts[2]);
  if (!header || !claims || !signature) {
    return absl::UnauthenticatedError("the token is not a JWT: it has invalid Base64 or JSON");
  }
  Jwt token{.text = std::string(text), .signature = *std::move(signature)};
  token.header = *std::move(header);
  token.claims = *std::move(claims);
  return token;
}

std::string EncodeUnsignedJwt(const boost::json::object& claims) {
  return fmt::format("{}.{}.", EncodeBase64Url(R"({"alg":"none"})"),
                     EncodeBase64Url(boost::json::serialize(claims)));
}

std::optional<boost::json::object> ParseJsonObject(std::string_view text) {
  boost::system::error_code error;
  boost::json::value value = boost::json::parse(text, error);
  if (error || !value.is_object()) return std::nullopt;
  return std::move(value.get_object());
}

std::string TextMember(const boost::json::object& object, std::string_view name) {
  const boost::json::value* value = object.if_contains(name);
  return value != nullptr && value->is_string() ? std::string(value->get_string()) : "";
}

absl::StatusOr<std::string> SubjectOf(const Jwt& token, std::string_view claim) {
  constexpr size_t kSubjectBytesMax = 1024;
  std::string subject = TextMember(token.claims, claim);
  if (Trimmed(subject).empty() || subject.size() > kSubjectBytesMax) {
    return absl::UnauthenticatedError(
        fmt::format("the token has no claim {} with a name of at most {} bytes", Excerpt(claim),
                    kSubjectBytesMax));
  }
  return subject;
}

absl::StatusOr<int64_t> TimeOf(const Jwt& token, std::string_view claim) {
  constexpr double kSecondsMax = 1e12;
  const boost::json::value* value = token.claims.if_contains(claim);
  const double seconds = value != nullptr && value->is_number() ? value->to_number<double>() : -1;
  if (std::isnan(seconds) || seconds < 0) {
    return absl::UnauthenticatedError(
        fmt::format("the token has no time in the claim '{}'", claim));
  }
  return static_cast<int64_t>(std::llround(std::min(seconds, kSecondsMax) * 1000));
}

absl::StatusOr<int64_t> CheckClaims(const Jwt& token, const ClaimRules& rules, int64_t now_ms) {
  RETURN_IF_ERROR(SubjectOf(token, rules.subject_claim).status());
  ASSIGN_OR_RETURN(const int64_t expires_at_ms, TimeOf(token, "exp"));
  if (now_ms >= expires_at_ms + rules.clock_skew_ms) {
    return absl::UnauthenticatedError(
        fmt::format("the token expired {} s ago", (now_ms - expires_at_ms) / 1000));
  }
  RETURN_IF_ERROR(CheckStartTimes(token, rules, expires_at_ms, now_ms));
  RETURN_IF_ERROR(CheckIssuerAndAudience(token, rules));
  RETURN_IF_ERROR(CheckScopes(token, rules));
  return expires_at_ms > now_ms ? expires_at_ms : expires_at_ms + rules.clock_skew_ms;
}

}  // namespace garam::sasl
