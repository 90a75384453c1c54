// The SASL state of one connection: its login, and re-authentication (KIP-368). Failures and
// successes go to the audit log.
//
// Threads:   one shard. The mechanism's steps run on `pool`.
// Ownership: the listener outlives it. If it is destroyed, a pending callback is not called.
#pragma once

#include <cstdint>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "absl/functional/any_invocable.h"
#include "broker/gateway/shard_services.h"
#include "broker/security/security.h"
#include "common/bytes.h"
#include "common/lifetime.h"
#include "proto/kafka/api_key.h"
#include "proto/kafka/error_code.h"

namespace garam {

class Login {
 public:
  struct Reply {
    bool failed = false;
    std::string token{};              // After a failure, the error message.
    int64_t session_lifetime_ms = 0;  // 0: the session does not expire.
  };
  using Done = absl::AnyInvocable<void(Reply) &&>;

  Login(std::shared_ptr<ShardServices> services, const ListenerSecurity& listener,
        BlockingPool& pool, std::string address);

  // Whether a request of this API may start now. If not, the caller closes the connection.
  bool Admit(kafka::ApiKey api);

  kafka::ErrorCode Handshake(std::string_view mechanism, int16_t version);
  std::vector<std::string> mechanisms() const;

  // Takes the client's next token. The caller waits for `done` before it calls anything else. A
  // failure is reported after connection.failed.authentication.delay.ms.
  void Authenticate(Bytes token, Done done);

  bool awaits_token() const { return state_ == State::kTokens || awaits_bare_token(); }
  // After version 0 of the handshake, tokens are frames without a header.
  bool awaits_bare_token() const { return state_ == State::kBareTokens; }
  bool logged_in() const { return state_ == State::kLoggedIn; }
  // The connection must close once the last response has been sent.
  bool failed() const { return state_ == State::kFailed; }

  // These two are set by the first successful login, and never change.
  const std::string& user() const { return *user_; }
  sasl::Mechanism mechanism() const { return mechanism_; }

 private:
  enum class State { kStart, kTokens, kBareTokens, kLoggedIn, kFailed };
  // The pool has only a weak reference, so a closed connection leaves no work and no token behind.
  struct Exchange {
    std::unique_ptr<sasl::ServerExchange> server;
    Bytes token{};
  };

  MonoTime Now() const { return services_->broker.clock().Mono(); }
  bool MayReauthenticate(int16_t version) const;
  std::string DescribeMissingLogin(kafka::ApiKey api) const;
  void Finish(sasl::Step step);
  void ReportRejection(const sasl::Step& step);
  void Reject(sasl::Step step);
  // The callback may destroy this object.
  void Respond(Reply reply) { std::exchange(done_, nullptr)(std::move(reply)); }
  int64_t StartSession(std::optional<int64_t> credential_expires_at_ms);
  void Fail(std::string_view user, std::string_view cause);

  const std::shared_ptr<ShardServices> services_;
  const ListenerSecurity& listener_;
  BlockingPool& pool_;
  const std::string address_;
  State state_ = State::kStart;
  int api_versions_requests_ = 0;
  bool rejection_reported_ = false;
  sasl::Mechanism mechanism_ = sasl::Mechanism::kPlain;
  std::shared_ptr<Exchange> exchange_;
  Done done_;
  std::optional<std::string> user_;
  std::optional<MonoTime> session_end_;
  std::optional<MonoTime> reauthenticated_at_;
  Lifetime lifetime_;
};

}  // namespace garam
