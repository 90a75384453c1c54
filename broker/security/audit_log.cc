#include "broker/security/audit_log.h"

#include <utility>

#include "common/escape.h"
#include "common/text/utf8_prefix.h"

namespace garam {
namespace {

const MetricFamily kLoginsTotal{
    MetricKind::kCounter,
    {"garam_logins_total", "logins", "TLS and SASL logins, by listener and result",
     R"(rate(garam_logins_total{result="failure"}[5m]))"}};

const MetricFamily kAccessDenialsTotal{
    MetricKind::kCounter,
    {"garam_access_denials_total", "denials", "Operations that the authorizer denied",
     "rate(garam_access_denials_total[5m])"}};

constexpr size_t kNameBytesMax = 300;
constexpr size_t kSentenceBytesMax = 2000;

std::string Shortened(std::string_view text, size_t bytes_max) {
  return EscapeControls(Utf8Prefix(text, bytes_max)) + (text.size() > bytes_max ? "..." : "");
}

// The quotes keep a name from imitating the rest of the line.
std::string QuotedName(std::string_view name) {
  std::string quoted = "\"";
  for (const char c : Shortened(name, kNameBytesMax)) {
    quoted += c == '"' ? std::string("\\x22") : std::string(1, c);
  }
  return quoted + '"';
}

std::string DescribeOrigin(const AuditLog::Origin& origin) {
  return fmt::format("{} from {} on listener {}",
                     origin.user.empty() ? "a client" : "user " + QuotedName(origin.user),
                     origin.host, origin.listener);
}

std::string DescribeRemedy(const Access& access, const Acl* denying) {
  if (denying != nullptr) {
    return fmt::format("an ACL denies {} to {} on the {} name {}", NameOf(denying->operation),
                       QuotedName(denying->principal), NameOf(denying->pattern_type),
                       QuotedName(denying->resource_name));
  }
  return "to allow it: kafka-acls --bootstrap-server HOST:PORT --command-config admin.properties " +
         Shortened(AllowingOptions(access), kSentenceBytesMax);
}

}  // namespace

void AuditLog::LoggedIn(const Origin& origin, std::string_view method) {
  CountLogin(origin.listener, &Logins::succeeded);
  Write(login_lines_, LogLevel::kInfo,
        [&] { return fmt::format("{} logged in ({})", DescribeOrigin(origin), method); });
}

void AuditLog::LoginFailed(const Origin& origin, std::string_view cause) {
  CountLogin(origin.listener, &Logins::failed);
  Write(failure_lines_, LogLevel::kWarn, [&] {
    return fmt::format("{} failed to log in: {}", DescribeOrigin(origin),
                       Shortened(cause, kSentenceBytesMax));
  });
}

void AuditLog::Denied(std::string_view request, const Access& access, const Acl* denying) {
  denials_[static_cast<size_t>(access.resource_type) % kResourceTypes].Add();
  Write(denial_lines_, LogLevel::kWarn, [&] {
    return fmt::format("user {} from {} is denied {} on {} {} ({}); {}", QuotedName(access.user),
                       access.host, NameOf(access.operation), NameOf(access.resource_type),
                       QuotedName(access.resource_name), request, DescribeRemedy(access, denying));
  });
}

void AuditLog::Changed(const Origin& origin, std::string_view change) {
  Write(change_lines_, LogLevel::kInfo, [&] {
    return fmt::format("{} {}", DescribeOrigin(origin), Shortened(change, kSentenceBytesMax));
  });
}

void AuditLog::Write(Lines& lines, LogLevel level, absl::FunctionRef<std::string()> describe) {
  uint64_t suppressed = 0;
  {
    const MutexLock lock(mutex_);
    const MonoTime now = clock_.Mono();
    if (lines.bucket.Tokens(lines.rate, now) < 1) {
      ++lines.suppressed;
      return;
    }
    lines.bucket.Take(lines.rate, 1, now);
    suppressed = std::exchange(lines.suppressed, 0);
  }
  if (suppressed > 0) {
    LogAlways(level, fmt::format("audit: {} events like the next one were not logged", suppressed));
  }
  LogAlways(level, "audit: " + describe());
}

void AuditLog::AddListener(std::string_view listener) {
  const MutexLock lock(mutex_);
  logins_.try_emplace(std::string(listener));
}

void AuditLog::CountLogin(std::string_view listener, uint64_t Logins::* result) {
  const MutexLock lock(mutex_);
  ++(logins_[std::string(listener)].*result);
}

void AuditLog::CollectMetrics(MetricSink& sink) const {
  for (const AclResourceType type :
       {AclResourceType::kTopic, AclResourceType::kGroup, AclResourceType::kCluster,
        AclResourceType::kTransactionalId}) {
    sink.Add(kAccessDenialsTotal, {{"resource_type", NameOf(type)}},
             denials_[static_cast<size_t>(type)].value());
  }
  const MutexLock lock(mutex_);
  for (const auto& [listener, logins] : logins_) {
    sink.Add(kLoginsTotal, {{"listener", listener}, {"result", "success"}}, logins.succeeded);
    sink.Add(kLoginsTotal, {{"listener", listener}, {"result", "failure"}}, logins.failed);
  }
}

}  // namespace garam
