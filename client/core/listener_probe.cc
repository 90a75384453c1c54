#include "client/core/listener_probe.h"

#include <fmt/format.h>

#include <algorithm>
#include <chrono>
#include <memory>
#include <string_view>
#include <vector>

#include "client/core/errors.h"
#include "client/core/login.h"
#include "common/status.h"

namespace garam::client {
namespace {

constexpr std::chrono::seconds kListenerProbeTimeout{2};
// A TLS record with an empty ClientHello. A TLS server responds to it with an alert.
constexpr std::string_view kEmptyClientHello{"\x16\x03\x01\x00\x04\x01\x00\x00\x00", 9};

// Sends `frame` on a new connection, which uses TLS if `context` is not null.
absl::StatusOr<Bytes> CallOnNewConnection(Network& network, const Endpoint& peer,
                                          const std::shared_ptr<const tls::Context>& context,
                                          const std::vector<Bytes>& frame, Time deadline) {
  deadline = std::min(deadline, network.Now() + kListenerProbeTimeout);
  ASSIGN_OR_RETURN(const std::unique_ptr<Connection> connection, network.Connect(peer, deadline));
  if (context != nullptr) RETURN_IF_ERROR(connection->StartTls(context, deadline));
  return connection->Call(frame, deadline);
}

// Asks for a mechanism that does not exist. A SASL listener responds with its own mechanisms.
absl::StatusOr<kafka::SaslHandshakeResponse> AskForMechanisms(
    Network& network, const Endpoint& peer, const std::shared_ptr<const tls::Context>& context,
    Time deadline) {
  ASSIGN_OR_RETURN(const std::vector<Bytes> frame, EncodeSaslHandshake("NONE"));
  ASSIGN_OR_RETURN(const Bytes response,
                   CallOnNewConnection(network, peer, context, frame, deadline));
  return DecodeSaslHandshake(response);
}

bool NeedsLogin(const kafka::SaslHandshakeResponse& response) {
  return response.error_code == kafka::ErrorCode::kUnsupportedSaslMechanism &&
         !response.mechanisms.empty();
}

}  // namespace

absl::Status CheckListenerLacksTls(Network& network, const Endpoint& peer, Time deadline) {
  const absl::Status status =
      CallOnNewConnection(network, peer, nullptr, {Bytes::Copy(kEmptyClientHello)}, deadline)
          .status();
  return IsAuthenticationError(status) ? status : absl::OkStatus();
}

absl::Status CheckListenerHasTls(Network& network, const Endpoint& peer, const Security& security,
                                 Time deadline) {
  const auto response = AskForMechanisms(network, peer, nullptr, deadline);
  if (!response.ok()) return absl::OkStatus();
  return TlsError(fmt::format(
      "{} does not use TLS, but security.protocol is {}. Use the port of a TLS listener, or set "
      "security.protocol={}.",
      peer.ToString(), NameOf(security.protocol),
      NeedsLogin(*response) ? "SASL_PLAINTEXT" : "PLAINTEXT"));
}

absl::Status CheckListenerLacksSasl(Network& network, const Endpoint& peer,
                                    const Security& security, Time deadline) {
  const auto response = AskForMechanisms(network, peer, security.tls_context, deadline);
  if (!response.ok() || !NeedsLogin(*response)) return absl::OkStatus();
  return KafkaError(
      kafka::ErrorCode::kSaslAuthenticationFailed,
      fmt::format("{} requires a login. Set security.protocol={}, sasl.mechanism={} and "
                  "sasl.jaas.config in the client's properties.",
                  peer.ToString(), UsesTls(security.protocol) ? "SASL_SSL" : "SASL_PLAINTEXT",
                  fmt::join(response->mechanisms, " or ")));
}

}  // namespace garam::client
