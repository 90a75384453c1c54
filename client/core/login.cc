#include "client/core/login.h"

#include <fmt/format.h>

#include <algorithm>
#include <cstdint>
#include <utility>

#include "client/core/errors.h"
#include "client/core/network.h"
#include "common/clock.h"
#include "common/status.h"
#include "proto/kafka/frame.h"
#include "proto/kafka/sasl_authenticate.h"
#include "security/sasl/token_sources.h"

namespace garam::client {
namespace {

// Every broker since Kafka 2.2 supports this version of both APIs, so a login needs no ApiVersions.
constexpr int16_t kSaslVersion = 1;
constexpr std::string_view kLoginClientId = "garam";
// The rest of a session is a margin for slow requests.
constexpr int64_t kRenewAtPercent = 80;

absl::Status LoginError(std::string_view message) {
  return KafkaError(kafka::ErrorCode::kSaslAuthenticationFailed, message);
}

template <class Response>
absl::StatusOr<Response> DecodeSaslResponse(Bytes frame) {
  kafka::Reader reader(std::move(frame));
  if (kafka::DecodeResponseHeader(reader, Response::kApiKey, kSaslVersion).ok()) {
    absl::StatusOr<Response> response = Response::Decode(reader, kSaslVersion);
    if (response.ok()) return response;
  }
  return LoginError("The broker's response to a SASL request is malformed.");
}

}  // namespace

absl::StatusOr<std::vector<Bytes>> EncodeSaslHandshake(std::string_view mechanism) {
  kafka::SaslHandshakeRequest request;
  request.mechanism = mechanism;
  return kafka::EncodeRequest(request, kSaslVersion, kFirstCorrelationId, kLoginClientId);
}

absl::StatusOr<kafka::SaslHandshakeResponse> DecodeSaslHandshake(Bytes response) {
  return DecodeSaslResponse<kafka::SaslHandshakeResponse>(std::move(response));
}

absl::StatusOr<Login> Login::Begin(const Security& security, std::string peer) {
  auto exchange = sasl::BeginLogin(*security.login, SystemClock().WallMs());
  if (!exchange.ok()) {
    const std::string message(exchange.status().message());
    if (!sasl::IsTokenOutage(exchange.status())) return LoginError(message);
    return sasl::AsTokenOutage(KafkaError(kafka::ErrorCode::kNetworkException, message));
  }
  Login login;
  login.peer_ = std::move(peer);
  login.mechanism_ = security.login->mechanism;
  login.has_tls_ = UsesTls(security.protocol);
  login.exchange_ = *std::move(exchange);
  ASSIGN_OR_RETURN(login.request_, EncodeSaslHandshake(sasl::NameOf(login.mechanism_)));
  return login;
}

absl::Status Login::OnResponse(Bytes response) {
  Bytes received;
  if (std::exchange(awaits_handshake_, false)) {
    RETURN_IF_ERROR(CheckHandshake(std::move(response)));
  } else {
    ASSIGN_OR_RETURN(received, ReadToken(std::move(response)));
  }
  const absl::StatusOr<std::optional<std::string>> token = exchange_->Next(received.view());
  if (!token.ok()) return LoginError(std::string(token.status().message()));
  request_.clear();
  if (!token->has_value()) return absl::OkStatus();
  kafka::SaslAuthenticateRequest next;
  next.auth_bytes = Bytes::Copy(**token);
  ASSIGN_OR_RETURN(request_, kafka::EncodeRequest(next, kSaslVersion, 0, kLoginClientId));
  return absl::OkStatus();
}

absl::Status Login::CheckHandshake(Bytes response) const {
  ASSIGN_OR_RETURN(const auto handshake, DecodeSaslHandshake(std::move(response)));
  const kafka::ErrorCode code = handshake.error_code;
  if (code == kafka::ErrorCode::kNone) return absl::OkStatus();
  if (code == kafka::ErrorCode::kUnsupportedSaslMechanism) {
    return KafkaError(code,
                      fmt::format("Client SASL mechanism '{}' not enabled in the server, enabled "
                                  "mechanisms are [{}]. Set sasl.mechanism to one of them.",
                                  sasl::NameOf(mechanism_), fmt::join(handshake.mechanisms, ", ")));
  }
  if (code == kafka::ErrorCode::kIllegalSaslState) {
    return KafkaError(code,
                      fmt::format("{} does not use SASL. Set security.protocol={}, or use the "
                                  "port of a SASL listener.",
                                  peer_, has_tls_ ? "SSL" : "PLAINTEXT"));
  }
  return LoginError(
      fmt::format("{} rejected the SASL handshake with {}.", peer_, kafka::ErrorCodeName(code)));
}

absl::StatusOr<Bytes> Login::ReadToken(Bytes response) {
  ASSIGN_OR_RETURN(const auto step,
                   DecodeSaslResponse<kafka::SaslAuthenticateResponse>(std::move(response)));
  if (step.error_code != kafka::ErrorCode::kNone) {
    std::string text = step.error_message.value_or("");
    if (text.ends_with('.')) text.pop_back();
    if (text.empty()) text = "Authentication failed";
    const bool has_password = mechanism_ != sasl::Mechanism::kOAuthBearer;
    return LoginError(
        fmt::format("{}. Check the {} in sasl.jaas.config; the log of {} has the cause.", text,
                    has_password ? "username and password" : "settings of the token", peer_));
  }
  if (step.session_lifetime_ms > 0) {
    // A longer time would overflow when it is added to the clock.
    const int64_t lifetime_ms = std::min<int64_t>(step.session_lifetime_ms, INT32_MAX);
    renew_after_ = std::chrono::milliseconds(lifetime_ms * kRenewAtPercent / 100);
  }
  return step.auth_bytes;
}

}  // namespace garam::client
