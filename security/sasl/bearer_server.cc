// The broker's side of OAUTHBEARER (RFC 7628).
#include <fmt/format.h>
#include <fmt/ranges.h>

#include <boost/json/serialize.hpp>
#include <boost/json/value.hpp>
#include <utility>

#include "security/sasl/jwt.h"
#include "security/sasl/messages.h"
#include "security/sasl/server_exchanges.h"
#include "security/sasl/text.h"

namespace garam::sasl {
namespace {

// Returns the token in ^Aauth=Bearer TOKEN^A[KEY=VALUE^A…]^A. Extensions have no effect, because
// only a custom authorizer could read them.
std::optional<std::string_view> BearerTokenIn(std::string_view message) {
  if (!SkipPrefix(message, {&kBearerSeparator, 1})) return std::nullopt;
  std::optional<std::string_view> authorization;
  while (message.size() != 1 || message[0] != kBearerSeparator) {
    const size_t end = message.find(kBearerSeparator);
    const size_t equals = message.find('=');
    if (end == std::string_view::npos || equals > end) return std::nullopt;
    const std::string_view name = message.substr(0, equals);
    const std::string_view value = message.substr(equals + 1, end - equals - 1);
    if (!IsBearerField(name, value) || (name == "auth" && authorization)) return std::nullopt;
    if (name == "auth") authorization = value;
    message.remove_prefix(end + 1);
  }
  constexpr std::string_view kScheme = "bearer ";
  if (!authorization || LowerCase(authorization->substr(0, kScheme.size())) != kScheme) {
    return std::nullopt;
  }
  return Trimmed(authorization->substr(kScheme.size()));
}

class BearerServer final : public ServerExchange {
 public:
  BearerServer(std::shared_ptr<const ClaimRules> rules, CheckSignature check_signature)
      : rules_(std::move(rules)), check_signature_(std::move(check_signature)) {}

  Step Next(std::string_view message, int64_t now_ms) override {
    if (failure_) return *failure_;
    const std::optional<std::string> authorization_id = TakeGs2Header(message);
    const std::optional<std::string_view> text = BearerTokenIn(message);
    if (!authorization_id || !text) {
      return {.response = InvalidCredentialsText(Mechanism::kOAuthBearer),
              .cause = "the client's OAUTHBEARER message is malformed"};
    }
    const absl::StatusOr<Jwt> token = ParseJwt(*text);
    if (!token.ok()) return Reject("", token.status());
    const std::string user = SubjectOf(*token, rules_->subject_claim).value_or("");
    if (absl::Status status = check_signature_(*token); !status.ok()) return Reject(user, status);
    const absl::StatusOr<int64_t> expires_at_ms = CheckClaims(*token, *rules_, now_ms);
    if (!expires_at_ms.ok()) return Reject(user, expires_at_ms.status());
    if (!authorization_id->empty() && *authorization_id != user) {
      return {.response =
                  "Authentication failed: Client requested an authorization id that is "
                  "different from the token's principal name",
              .user = user,
              .cause = "the client asked to act as " + Excerpt(*authorization_id)};
    }
    return {.kind = Step::Kind::kSuccess, .user = user, .expires_at_ms = *expires_at_ms};
  }

 private:
  // The error is a challenge, and the exchange fails after the client's acknowledgement.
  Step Reject(std::string user, const absl::Status& reason) {
    boost::json::object error;
    error["status"] = "invalid_token";
    if (absl::IsPermissionDenied(reason)) {
      error["status"] = "insufficient_scope";
      error["scope"] = fmt::format("{}", fmt::join(rules_->scopes, " "));
    }
    failure_ = Step{.response = boost::json::serialize(error),
                    .user = std::move(user),
                    .cause = std::string(reason.message())};
    Step challenge = *failure_;
    challenge.kind = Step::Kind::kChallenge;
    return challenge;
  }

  const std::shared_ptr<const ClaimRules> rules_;
  const CheckSignature check_signature_;
  std::optional<Step> failure_;
};

}  // namespace

std::unique_ptr<ServerExchange> BeginBearerServer(std::shared_ptr<const ClaimRules> rules,
                                                  CheckSignature check_signature) {
  return std::make_unique<BearerServer>(std::move(rules), std::move(check_signature));
}

}  // namespace garam::sasl
