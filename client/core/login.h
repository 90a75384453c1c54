// One SASL login as a sequence of Kafka requests: SaslHandshake, then a SaslAuthenticate for each
// token. It does no I/O on the connection, so blocking and non-blocking clients share it.
//
// Threads: one.
// Errors:  KafkaError, with the remedy. Only an outage of the token source is retriable.
#pragma once

#include <chrono>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "absl/status/statusor.h"
#include "client/core/security.h"
#include "common/bytes.h"
#include "proto/kafka/sasl_handshake.h"
#include "security/sasl/client.h"

namespace garam::client {

// The frame of a SaslHandshake request.
absl::StatusOr<std::vector<Bytes>> EncodeSaslHandshake(std::string_view mechanism);
// `response` has no length prefix.
absl::StatusOr<kafka::SaslHandshakeResponse> DecodeSaslHandshake(Bytes response);

class Login {
 public:
  // `security` has a login. `peer` names the broker in errors. With OAUTHBEARER, this call may wait
  // for the token endpoint.
  static absl::StatusOr<Login> Begin(const Security& security, std::string peer);

  // The frame to send next. Empty once the login has succeeded.
  const std::vector<Bytes>& request() const { return request_; }
  // `response` has no length prefix.
  absl::Status OnResponse(Bytes response);

  // Once the login has succeeded: how long after its beginning the client must log in again.
  // Nothing if the session does not expire.
  std::optional<std::chrono::milliseconds> renew_after() const { return renew_after_; }

 private:
  Login() = default;
  absl::Status CheckHandshake(Bytes response) const;
  // Returns the broker's token.
  absl::StatusOr<Bytes> ReadToken(Bytes response);

  std::string peer_;
  sasl::Mechanism mechanism_ = sasl::Mechanism::kPlain;
  bool has_tls_ = false;
  std::unique_ptr<sasl::ClientExchange> exchange_;
  std::vector<Bytes> request_;
  bool awaits_handshake_ = true;
  std::optional<std::chrono::milliseconds> renew_after_;
};

}  // namespace garam::client
