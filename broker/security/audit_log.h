// Logs and counts logins, denials and administrative changes, at every log level.
//
// Each kind of event has its own rate limit, so a flood of failed logins does not hide a denial.
// A line states how many events were suppressed before it. Users' text is escaped and shortened.
//
// Threads: any.
#pragma once

#include <array>
#include <cstdint>
#include <map>
#include <string>
#include <string_view>

#include "absl/functional/function_ref.h"
#include "broker/quota/token_bucket.h"
#include "common/clock.h"
#include "common/logging.h"
#include "common/metrics/metrics.h"
#include "common/mutex.h"
#include "security/acl.h"

namespace garam {

class AuditLog {
 public:
  // The origin of an event. `user` is empty if the client has not named one.
  struct Origin {
    std::string_view listener{};
    std::string_view host{};
    std::string_view user{};
  };

  explicit AuditLog(const Clock& clock) : clock_(clock) {}

  // `method` is a SASL mechanism or "certificate".
  void LoggedIn(const Origin& origin, std::string_view method);
  // `cause` includes the remedy.
  void LoginFailed(const Origin& origin, std::string_view cause);
  // `request` names the API or the HTTP route. `denying` is the Deny ACL that decided, or null.
  void Denied(std::string_view request, const Access& access, const Acl* denying);
  // `change` must not contain a secret.
  void Changed(const Origin& origin, std::string_view change);

  // Gives the listener's counters the value 0, so that an alert sees their first increase.
  void AddListener(std::string_view listener);
  void CollectMetrics(MetricSink& sink) const;

 private:
  // The log lines of one kind of event.
  struct Lines {
    TokenBucket::Shape rate;
    TokenBucket bucket{};
    uint64_t suppressed = 0;
  };
  struct Logins {
    uint64_t succeeded = 0;
    uint64_t failed = 0;
  };
  static constexpr size_t kResourceTypes = static_cast<size_t>(AclResourceType::kUser) + 1;

  // Calls `describe` only if the line is written.
  void Write(Lines& lines, LogLevel level, absl::FunctionRef<std::string()> describe);
  void CountLogin(std::string_view listener, uint64_t Logins::* result);

  const Clock& clock_;
  std::array<Counter, kResourceTypes> denials_;
  mutable Mutex mutex_;
  std::map<std::string, Logins, std::less<>> logins_ ABSL_GUARDED_BY(mutex_);
  // Only Write uses these, with mutex_ held.
  Lines login_lines_{{.per_second = 10, .most = 100}};
  Lines failure_lines_{{.per_second = 2, .most = 100}};
  Lines denial_lines_{{.per_second = 2, .most = 100}};
  Lines change_lines_{{.per_second = 100, .most = 1000}};
};

}  // namespace garam
