#include "broker/http/http_credentials.h"

#include <algorithm>
#include <memory>
#include <utility>

#include "absl/strings/ascii.h"
#include "absl/strings/escaping.h"
#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "security/sasl/client.h"

namespace garam {
namespace {

using sasl::Mechanism;
using sasl::Step;

bool Offers(const sasl::Authenticator& authenticator, Mechanism mechanism) {
  return std::ranges::contains(authenticator.mechanisms(), mechanism);
}

Step FailedStep(const std::string& user, std::string cause) {
  return {.kind = Step::Kind::kFailure, .user = user, .cause = std::move(cause)};
}

Step CheckToken(const sasl::Authenticator& authenticator, const std::string& token,
                int64_t now_ms) {
  if (!Offers(authenticator, Mechanism::kOAuthBearer)) {
    return FailedStep("", "the listener does not accept tokens: send a user name and a password");
  }
  const auto server = authenticator.Begin(Mechanism::kOAuthBearer);
  Step step = server->Next(absl::StrCat("n,,\001auth=Bearer ", token, "\001\001"), now_ms);
  // OAUTHBEARER rejects a token with a challenge, which already has the cause.
  if (step.kind == Step::Kind::kChallenge) step.kind = Step::Kind::kFailure;
  return step;
}

// Runs both sides of the exchange.
Step CheckPassword(const sasl::Authenticator& authenticator, Mechanism mechanism,
                   const HttpCredentials& credentials, int64_t now_ms) {
  sasl::ClientSettings settings;
  settings.mechanism = mechanism;
  settings.username = credentials.user;
  settings.password = credentials.secret;
  const auto client = sasl::BeginLogin(settings, now_ms);
  if (!client.ok()) return FailedStep(credentials.user, std::string(client.status().message()));
  const auto server = authenticator.Begin(mechanism);
  Step step{.kind = Step::Kind::kChallenge};
  while (step.kind == Step::Kind::kChallenge) {
    const absl::StatusOr<std::optional<std::string>> token = (*client)->Next(step.response);
    if (!token.ok() || !token->has_value()) {
      return FailedStep(credentials.user, "the password cannot be checked with this mechanism");
    }
    step = server->Next(**token, now_ms);
  }
  return step;
}

}  // namespace

std::optional<HttpCredentials> ParseAuthorization(std::string_view header) {
  const size_t space = header.find(' ');
  if (space == std::string_view::npos) return std::nullopt;
  const std::string scheme(header.substr(0, space));
  std::string value(header.substr(space));
  absl::StripAsciiWhitespace(&value);
  if (absl::EqualsIgnoreCase(scheme, "Bearer")) {
    const auto is_visible = [](unsigned char c) { return absl::ascii_isgraph(c); };
    if (value.empty() || !std::ranges::all_of(value, is_visible)) return std::nullopt;
    return HttpCredentials{.bearer = true, .secret = std::move(value)};
  }
  std::string decoded;
  if (!absl::EqualsIgnoreCase(scheme, "Basic") || !absl::Base64Unescape(value, &decoded)) {
    return std::nullopt;
  }
  const size_t colon = decoded.find(':');
  // PLAIN separates its fields with NUL.
  if (colon == std::string::npos || decoded.contains('\0')) return std::nullopt;
  return HttpCredentials{.user = decoded.substr(0, colon), .secret = decoded.substr(colon + 1)};
}

HttpLogin CheckCredentials(const sasl::Authenticator& authenticator,
                           const HttpCredentials& credentials, int64_t now_ms) {
  if (credentials.bearer) {
    return {Mechanism::kOAuthBearer, CheckToken(authenticator, credentials.secret, now_ms)};
  }
  HttpLogin login{.result = FailedStep(credentials.user,
                                       "the listener does not accept passwords: send a token")};
  for (const Mechanism mechanism :
       {Mechanism::kPlain, Mechanism::kScramSha512, Mechanism::kScramSha256}) {
    if (!Offers(authenticator, mechanism)) continue;
    login = {mechanism, CheckPassword(authenticator, mechanism, credentials, now_ms)};
    // PLAIN also checks the passwords of SCRAM users.
    if (login.result.kind == Step::Kind::kSuccess || mechanism == Mechanism::kPlain) break;
  }
  return login;
}

std::string ChallengeOf(const sasl::Authenticator& authenticator) {
  const bool tokens_only =
      authenticator.mechanisms().size() == 1 && Offers(authenticator, Mechanism::kOAuthBearer);
  return tokens_only ? R"(Bearer realm="Garam")" : R"(Basic realm="Garam", charset="UTF-8")";
}

}  // namespace garam
