#include "broker/http/http_guard.h"

#include <algorithm>
#include <utility>

#include "absl/strings/str_cat.h"
#include "common/escape.h"
#include "coordinator/metadata/image/authorizer.h"
#include "coordinator/metadata/image/metadata_image.h"
#include "security/sasl/scram_keys.h"

namespace garam {
namespace {

constexpr size_t kSessionsMax = 256;
constexpr size_t kSessionSecretBytes = 32;

HttpAdmission Refusal(unsigned status, const std::string& reason, std::string challenge = {}) {
  return {.refusal = HttpResponse{
              .status = status, .body = reason + "\n", .challenge = std::move(challenge)}};
}

}  // namespace

HttpGuard::HttpGuard(Executor& loop, HttpSecurity security)
    : loop_(loop),
      security_(std::move(security)),
      session_secret_(sasl::SecureRandomBytes(kSessionSecretBytes)) {}

void HttpGuard::OnHandshake(const HttpCaller& caller) {
  if (!caller.subject.has_value() || security_.listener.sasl != nullptr) return;
  if (const auto user = security_.listener.settings.principals.Map(*caller.subject)) {
    security_.audit.LoggedIn(OriginOf(caller.host, *user), "certificate");
  }
}

void HttpGuard::Admit(HttpCaller caller, std::optional<AclOperation> operation, std::string request,
                      Done done) {
  if (stopped_) return;
  Attempt attempt{std::move(caller), operation, std::move(request), std::move(done)};
  const ListenerSecurity& listener = security_.listener;
  const std::optional<std::string> subject = attempt.caller.subject;
  if (listener.tls != nullptr && !attempt.caller.encrypted) {
    return RefuseLogin(std::move(attempt), 400, "this route needs TLS: use https://");
  }
  if (security_.settings.http_needs_certificate && !subject.has_value()) {
    return RefuseLogin(std::move(attempt), 403, "this route needs a client certificate");
  }
  if (listener.sasl != nullptr) return LogIn(std::move(attempt));
  if (!subject.has_value()) return Decide(std::move(attempt), std::string(kAnonymousUser), "");
  std::optional<std::string> user = listener.settings.principals.Map(*subject);
  if (user.has_value()) return Decide(std::move(attempt), *user, "certificate");
  RefuseLogin(std::move(attempt), 403,
              absl::StrCat("no rule of ssl.principal.mapping.rules matches the subject ",
                           EscapeControls(*subject)));
}

void HttpGuard::RefuseLogin(Attempt attempt, unsigned status, const std::string& cause) {
  security_.audit.LoginFailed(OriginOf(attempt.caller.host, ""), cause);
  std::move(attempt.done)(
      Refusal(status, cause, status == 401 ? ChallengeOf(*security_.listener.sasl) : ""));
}

void HttpGuard::LogIn(Attempt attempt) {
  std::optional<HttpCredentials> credentials = ParseAuthorization(attempt.caller.authorization);
  if (!credentials.has_value()) {
    return RefuseLogin(std::move(attempt), 401,
                       "this route needs a login: send an Authorization header, as curl --user "
                       "NAME:PASSWORD does");
  }
  const MonoTime now = security_.clock.Mono();
  if (const auto known = sessions_.find(SessionKeyOf(attempt.caller)); known != sessions_.end()) {
    const Session& session = known->second;
    if (now < session.ends && session.scram == ScramCredentialsOf(session.scram_user)) {
      return Decide(std::move(attempt), session.user, sasl::NameOf(session.mechanism));
    }
    sessions_.erase(known);
  }
  if (pending_logins_ >= std::min(kPendingLoginsMax, security_.settings.pending_logins_max)) {
    return RefuseLogin(std::move(attempt), 503, "too many logins are pending: repeat the request");
  }
  ++pending_logins_;
  // The credentials are read before the check, so that a change during the check ends the session.
  Session session{.began = now,
                  .ends = now + kSessionTime,
                  .scram_user = credentials->user,
                  .scram = ScramCredentialsOf(credentials->user)};
  security_.pool.Submit([self = shared_from_this(), authenticator = security_.listener.sasl,
                         credentials = *std::move(credentials), now_ms = security_.clock.WallMs(),
                         attempt = std::move(attempt), session = std::move(session)]() mutable {
    HttpLogin login = CheckCredentials(*authenticator, credentials, now_ms);
    self->loop_.Post([self, attempt = std::move(attempt), session = std::move(session),
                      login = std::move(login)]() mutable {
      if (!self->stopped_) self->OnChecked(std::move(attempt), std::move(session), login);
    });
  });
}

void HttpGuard::OnChecked(Attempt attempt, Session session, const HttpLogin& login) {
  const sasl::Step& result = login.result;
  const std::string host = attempt.caller.host;
  if (result.kind != sasl::Step::Kind::kSuccess) {
    security_.audit.LoginFailed(OriginOf(host, result.user), result.cause);
    // The delay starts with the request, so it hides whether a password was hashed.
    loop_.PostAt(session.began + security_.settings.failed_login_delay,
                 [self = shared_from_this(), done = std::move(attempt.done)]() mutable {
                   if (self->stopped_) return;
                   --self->pending_logins_;
                   std::move(done)(Refusal(401, "authentication failed",
                                           ChallengeOf(*self->security_.listener.sasl)));
                 });
    return;
  }
  --pending_logins_;
  security_.audit.LoggedIn(OriginOf(host, result.user), sasl::NameOf(login.mechanism));
  session.user = result.user;
  session.mechanism = login.mechanism;
  if (result.expires_at_ms.has_value()) {
    const int64_t now_ms = security_.clock.WallMs();
    const Duration left = BoundedMillis(std::max(*result.expires_at_ms, now_ms) - now_ms);
    session.ends = std::min(session.ends, session.began + left);
  }
  if (sessions_.size() >= kSessionsMax) {
    sessions_.erase(std::ranges::min_element(sessions_, {},
                                             [](const auto& entry) { return entry.second.ends; }));
  }
  sessions_[SessionKeyOf(attempt.caller)] = std::move(session);
  Decide(std::move(attempt), result.user, sasl::NameOf(login.mechanism));
}

void HttpGuard::Decide(Attempt attempt, const std::string& user, std::string_view login_method) {
  const AuthorizerSettings& authorizer = security_.settings.authorizer;
  if (authorizer.enabled && !acls_loaded_ && !authorizer.super_users.contains(user)) {
    return std::move(attempt.done)(
        Refusal(503, "this broker has not loaded its ACLs yet, and admits only super users"));
  }
  HttpAdmission admission{.user = user,
                          .address = attempt.caller.host,
                          .protocol = security_.listener.settings.protocol,
                          .login_method = std::string(login_method)};
  if (!attempt.operation.has_value()) return std::move(attempt.done)(std::move(admission));
  const Access access{.user = user,
                      .host = attempt.caller.host,
                      .operation = *attempt.operation,
                      .resource_type = AclResourceType::kCluster,
                      .resource_name = kAclClusterName};
  const std::shared_ptr<const MetadataImage> image = security_.image();
  const AccessDecision decision = Authorize(authorizer, *image, access);
  if (decision.allowed) return std::move(attempt.done)(std::move(admission));
  security_.audit.Denied(attempt.request, access, decision.acl);
  std::move(attempt.done)(
      Refusal(403, absl::StrCat("User:", EscapeControls(user), " lacks the operation ",
                                std::string(NameOf(*attempt.operation)), " on the cluster")));
}

std::string HttpGuard::SessionKeyOf(const HttpCaller& caller) const {
  return sasl::HmacSha256(session_secret_, caller.authorization);
}

HttpGuard::StoredCredentials HttpGuard::ScramCredentialsOf(const std::string& user) const {
  const std::shared_ptr<const MetadataImage> image = security_.image();
  return {image->FindScramCredential(sasl::Mechanism::kScramSha256, user),
          image->FindScramCredential(sasl::Mechanism::kScramSha512, user)};
}

}  // namespace garam
