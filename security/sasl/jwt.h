// Decodes a JSON Web Token (RFC 7519) and checks its claims. key_set.h verifies its signature.
//
// Threads: any. Pure.
// Errors:  kUnauthenticated, or kPermissionDenied for a missing scope. A message may quote a claim,
//          but never the token.
#pragma once

#include <boost/json/object.hpp>
#include <cstddef>
#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "absl/status/statusor.h"

namespace garam::sasl {

inline constexpr size_t kTokenBytesMax = size_t{64} << 10;

struct Jwt {
  std::string text{};
  boost::json::object header{};
  boost::json::object claims{};
  std::string signature{};
};

absl::StatusOr<Jwt> ParseJwt(std::string_view text);
// Returns a token with the algorithm "none".
std::string EncodeUnsignedJwt(const boost::json::object& claims);

std::optional<boost::json::object> ParseJsonObject(std::string_view text);
// Returns an empty string if the member is missing or is not a string.
std::string TextMember(const boost::json::object& object, std::string_view name);

struct ClaimRules {
  std::string subject_claim = "sub";
  int64_t clock_skew_ms = 0;
  bool issue_time_required = false;
  std::string issuer{};                  // Empty: any.
  std::vector<std::string> audiences{};  // The token must have one of them. Empty: any.
  std::string scope_claim = "scope";
  std::vector<std::string> scopes{};  // The token must have all of them.
};

absl::StatusOr<std::string> SubjectOf(const Jwt& token, std::string_view claim);
// Reads a claim such as "exp", in milliseconds.
absl::StatusOr<int64_t> TimeOf(const Jwt& token, std::string_view claim);

// Returns the time until which the token is valid, which is after `now_ms`.
absl::StatusOr<int64_t> CheckClaims(const Jwt& token, const ClaimRules& rules, int64_t now_ms);

}  // namespace garam::sasl
