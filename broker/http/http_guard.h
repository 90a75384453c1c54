// Decides whether the caller of an HTTP route may use it (docs/design/security.md#http).
//
// Threads:   OnAclsLoaded on any; the rest, and all completions, on the loop.
// Ownership: held by std::shared_ptr, because the check of a password may outlive the server. After
//            Stop, the guard uses nothing but the loop, and drops its completions.
#pragma once

#include <atomic>
#include <cstddef>
#include <map>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "absl/functional/any_invocable.h"
#include "broker/http/http_application.h"
#include "broker/http/http_credentials.h"
#include "broker/http/http_response.h"
#include "broker/http/http_security.h"
#include "common/clock.h"
#include "common/executor.h"
#include "security/acl.h"

namespace garam {

struct HttpCaller {
  std::string host{};
  bool encrypted = false;
  std::optional<std::string> subject{};  // The subject of a verified client certificate.
  std::string authorization{};           // The request's header.
};

class HttpGuard : public std::enable_shared_from_this<HttpGuard> {
 public:
  using Done = absl::AnyInvocable<void(HttpAdmission) &&>;

  // Half of the server's connections, so that logins cannot shut out the health checks.
  static constexpr size_t kPendingLoginsMax = 32;
  // A successful login is not checked again for this long.
  static constexpr Duration kSessionTime = std::chrono::minutes(1);

  HttpGuard(Executor& loop, HttpSecurity security);

  // `operation` is the right on the cluster that the route needs, if any. `request` is for the
  // audit log.
  void Admit(HttpCaller caller, std::optional<AclOperation> operation, std::string request,
             Done done);
  // Audits a connection whose TLS handshake has succeeded.
  void OnHandshake(const HttpCaller& caller);
  void OnAclsLoaded() { acls_loaded_ = true; }
  void Stop() { stopped_ = true; }

  const HttpSecurity& security() const { return security_; }
  AuditLog::Origin OriginOf(const std::string& host, std::string_view user) const {
    return {.listener = security_.listener.name, .host = host, .user = user};
  }

 private:
  struct Attempt {
    HttpCaller caller;
    std::optional<AclOperation> operation;
    std::string request;
    Done done;
  };
  using StoredCredentials = std::vector<std::optional<sasl::ScramCredential>>;
  struct Session {
    std::string user{};
    sasl::Mechanism mechanism = sasl::Mechanism::kPlain;
    MonoTime began{};
    MonoTime ends{};
    std::string scram_user{};   // The name in the header; empty for a token.
    StoredCredentials scram{};  // A change of that user's credentials ends the session.
  };

  void LogIn(Attempt attempt);
  void OnChecked(Attempt attempt, Session session, const HttpLogin& login);
  void Decide(Attempt attempt, const std::string& user, std::string_view login_method);
  void RefuseLogin(Attempt attempt, unsigned status, const std::string& cause);
  std::string SessionKeyOf(const HttpCaller& caller) const;
  StoredCredentials ScramCredentialsOf(const std::string& user) const;

  Executor& loop_;
  const HttpSecurity security_;
  const std::string session_secret_;
  std::map<std::string, Session> sessions_;  // By a keyed hash of the Authorization header.
  size_t pending_logins_ = 0;
  std::atomic<bool> acls_loaded_ = false;
  bool stopped_ = false;
};

}  // namespace garam
