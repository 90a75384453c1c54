#include "broker/gateway/login.h"

#include <algorithm>
#include <utility>

#include "absl/strings/str_join.h"
#include "common/check.h"
#include "common/logging.h"

namespace garam {
namespace {

// A client repeats ApiVersions if the broker does not support the version of its first request.
constexpr int kApiVersionsBeforeLoginMax = 3;
// As in Kafka. It limits the password hashing that one connection can cause.
constexpr Duration kReauthenticationIntervalMin = Millis(1000);

}  // namespace

Login::Login(std::shared_ptr<ShardServices> services, const ListenerSecurity& listener,
             BlockingPool& pool, std::string address)
    : services_(std::move(services)),
      listener_(listener),
      pool_(pool),
      address_(std::move(address)) {}

bool Login::Admit(kafka::ApiKey api) {
  using kafka::ApiKey;
  switch (state_) {
    case State::kLoggedIn:
      if (!session_end_ || api == ApiKey::kSaslHandshake || Now() < *session_end_) return true;
      Fail(*user_,
           "its session has expired, and it did not re-authenticate (connections.max.reauth.ms, or "
           "the lifetime of its token)");
      return false;
    case State::kStart:
      if (api == ApiKey::kSaslHandshake) return true;
      if (api == ApiKey::kApiVersions && ++api_versions_requests_ <= kApiVersionsBeforeLoginMax) {
        return true;
      }
      Fail({}, DescribeMissingLogin(api));
      return false;
    case State::kTokens:
    case State::kBareTokens:
      if (api == ApiKey::kSaslAuthenticate && state_ == State::kTokens) return true;
      Fail(user_.value_or(""), "it sent another request before the SASL exchange had ended");
      return false;
    case State::kFailed:
      break;
  }
  return false;
}

std::string Login::DescribeMissingLogin(kafka::ApiKey api) const {
  return fmt::format(
      "it sent a {} request without a SASL login. Set security.protocol={}, sasl.mechanism to one "
      "of {}, and the user's credentials",
      kafka::FindApi(static_cast<int16_t>(api))->name, NameOf(listener_.settings.protocol),
      absl::StrJoin(mechanisms(), ", "));
}

std::vector<std::string> Login::mechanisms() const {
  std::vector<std::string> names;
  for (const sasl::Mechanism enabled : listener_.sasl->mechanisms()) {
    names.emplace_back(sasl::NameOf(enabled));
  }
  return names;
}

bool Login::MayReauthenticate(int16_t version) const {
  return session_end_ && version > 0 &&
         (!reauthenticated_at_ || Now() - *reauthenticated_at_ >= kReauthenticationIntervalMin);
}

kafka::ErrorCode Login::Handshake(std::string_view mechanism, int16_t version) {
  if (logged_in() && !MayReauthenticate(version)) return kafka::ErrorCode::kIllegalSaslState;
  const std::optional<sasl::Mechanism> named = sasl::MechanismNamed(mechanism);
  if (!named || !std::ranges::contains(listener_.sasl->mechanisms(), *named)) {
    constexpr size_t kNameBytesMax = 20;  // RFC 4422
    Fail(user_.value_or(""),
         fmt::format("it asked for the mechanism {}. Set sasl.mechanism to one of {}",
                     mechanism.substr(0, kNameBytesMax), absl::StrJoin(mechanisms(), ", ")));
    return kafka::ErrorCode::kUnsupportedSaslMechanism;
  }
  if (logged_in()) {
    if (*named != mechanism_) {
      Fail(*user_, "it changed its mechanism during re-authentication");
      return kafka::ErrorCode::kUnsupportedSaslMechanism;
    }
    reauthenticated_at_ = Now();
  }
  mechanism_ = *named;
  exchange_ = std::make_shared<Exchange>(Exchange{listener_.sasl->Begin(mechanism_)});
  state_ = version == 0 ? State::kBareTokens : State::kTokens;
  return kafka::ErrorCode::kNone;
}

void Login::Authenticate(Bytes token, Done done) {
  GARAM_CHECK(awaits_token());
  exchange_->token = std::move(token);
  auto finish = lifetime_.Guard([this](sasl::Step step) { Finish(std::move(step)); });
  done_ = std::move(done);
  pool_.Submit([weak = std::weak_ptr(exchange_), &executor = services_->executor(),
                &clock = services_->broker.clock(), finish = std::move(finish)]() mutable {
    const std::shared_ptr<Exchange> exchange = weak.lock();
    if (exchange == nullptr) return;
    sasl::Step step = exchange->server->Next(exchange->token.view(), clock.WallMs());
    exchange->token = Bytes();
    executor.Post([finish = std::move(finish), step = std::move(step)]() mutable {
      finish(std::move(step));
    });
  });
}

void Login::Finish(sasl::Step step) {
  if (step.kind == sasl::Step::Kind::kChallenge) {
    // OAUTHBEARER rejects a token with a challenge, after which some clients only disconnect.
    if (!step.cause.empty()) ReportRejection(step);
    return Respond({.token = std::move(step.response)});
  }
  exchange_.reset();
  if (step.kind == sasl::Step::Kind::kFailure) return Reject(std::move(step));
  if (user_ && *user_ != step.user) {
    step.cause = "the connection belongs to the user " + *user_;
    step.response =
        fmt::format("Cannot change principals during re-authentication from User.{}: User.{}",
                    *user_, step.user);
    return Reject(std::move(step));
  }
  if (!user_) services_->audit.LoggedIn({listener_.name, address_, step.user}, NameOf(mechanism_));
  user_ = std::move(step.user);
  state_ = State::kLoggedIn;
  const int64_t lifetime_ms = StartSession(step.expires_at_ms);
  Respond({.token = std::move(step.response), .session_lifetime_ms = lifetime_ms});
}

void Login::ReportRejection(const sasl::Step& step) {
  if (std::exchange(rejection_reported_, true)) return;
  services_->audit.LoginFailed({listener_.name, address_, step.user},
                               fmt::format("{} ({})", step.cause, NameOf(mechanism_)));
}

// The state changes only with the response, so that the connection does not close before it.
void Login::Reject(sasl::Step step) {
  ReportRejection(step);
  const MonoTime when = Now() + services_->broker.config().security.failed_login_delay;
  services_->executor().PostAt(
      when, lifetime_.Guard([this, message = std::move(step.response)]() mutable {
        state_ = State::kFailed;
        Respond({.failed = true, .token = std::move(message)});
      }));
}

int64_t Login::StartSession(std::optional<int64_t> credential_expires_at_ms) {
  std::optional<Duration> lifetime;
  const auto configured = listener_.settings.session_max.find(mechanism_);
  if (configured != listener_.settings.session_max.end()) lifetime = configured->second;
  if (credential_expires_at_ms) {
    // A token that was accepted only because of the allowed clock skew must still expire.
    const int64_t left_ms = *credential_expires_at_ms - services_->broker.clock().WallMs();
    lifetime = std::min(lifetime.value_or(kForever), BoundedMillis(std::max<int64_t>(left_ms, 1)));
  }
  session_end_.reset();
  if (!lifetime) return 0;
  session_end_ = Now() + *lifetime;
  return std::chrono::duration_cast<Millis>(*lifetime).count();
}

void Login::Fail(std::string_view user, std::string_view cause) {
  state_ = State::kFailed;
  services_->audit.LoginFailed({listener_.name, address_, user}, cause);
}

}  // namespace garam
