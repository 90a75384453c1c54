#include "client/core/secure_connection.h"

#include <optional>
#include <utility>
#include <vector>

#include "client/core/errors.h"
#include "client/core/listener_probe.h"
#include "client/core/login.h"
#include "common/status.h"

namespace garam::client {
namespace {

bool IsClosedByPeer(const absl::Status& status) {
  return CodeOf(status) == kafka::ErrorCode::kNetworkException;
}

class SecuredConnection final : public Connection {
 public:
  SecuredConnection(std::unique_ptr<Connection> connection, Network& network, Endpoint peer,
                    Security security)
      : connection_(std::move(connection)),
        network_(network),
        peer_(std::move(peer)),
        security_(std::move(security)) {}

  absl::Status Start(Time deadline) {
    if (security_.tls_context != nullptr) {
      RETURN_IF_ERROR(StartTls(security_.tls_context, deadline));
    }
    return security_.login ? LogIn(deadline) : absl::OkStatus();
  }

  absl::Status StartTls(std::shared_ptr<const tls::Context> context, Time deadline) override {
    const absl::Status status = connection_->StartTls(std::move(context), deadline);
    if (IsClosedByPeer(status)) {
      RETURN_IF_ERROR(CheckListenerHasTls(network_, peer_, security_, deadline));
    }
    return status;
  }

  absl::StatusOr<Bytes> Call(const std::vector<Bytes>& frame, Time deadline) override {
    if (renew_at_ && network_.Now() >= *renew_at_) RETURN_IF_ERROR(Renew(deadline));
    return CallAndDiagnose(frame, deadline);
  }

 private:
  absl::Status Renew(Time deadline) {
    if (renewed_at_ && network_.Now() - *renewed_at_ < kReauthenticationIntervalMin) {
      ASSIGN_OR_RETURN(connection_, network_.Connect(peer_, deadline));
      renewed_at_.reset();
      responses_ = 0;
      return Start(deadline);
    }
    RETURN_IF_ERROR(LogIn(deadline));
    renewed_at_ = network_.Now();
    return absl::OkStatus();
  }

  absl::Status LogIn(Time deadline) {
    ASSIGN_OR_RETURN(Login login, Login::Begin(security_, peer_.ToString()));
    const Time begin = network_.Now();
    while (!login.request().empty()) {
      ASSIGN_OR_RETURN(Bytes response, CallAndDiagnose(login.request(), deadline));
      RETURN_IF_ERROR(login.OnResponse(std::move(response)));
    }
    renew_at_.reset();
    if (const auto after = login.renew_after()) renew_at_ = begin + *after;
    return absl::OkStatus();
  }

  absl::StatusOr<Bytes> CallAndDiagnose(const std::vector<Bytes>& frame, Time deadline) {
    absl::StatusOr<Bytes> response = connection_->Call(frame, deadline);
    if (response.ok()) ++responses_;
    if (!IsClosedByPeer(response.status())) return response;
    if (security_.tls_context == nullptr && responses_ == 0) {
      RETURN_IF_ERROR(CheckListenerLacksTls(network_, peer_, deadline));
    }
    // A SASL listener responds to one ApiVersions request before the login.
    if (!security_.login && responses_ <= 1) {
      RETURN_IF_ERROR(CheckListenerLacksSasl(network_, peer_, security_, deadline));
    }
    return response;
  }

  std::unique_ptr<Connection> connection_;
  Network& network_;
  const Endpoint peer_;
  const Security security_;
  std::optional<Time> renew_at_;
  std::optional<Time> renewed_at_;  // On this connection.
  int64_t responses_ = 0;
};

}  // namespace

absl::StatusOr<std::unique_ptr<Connection>> Secure(std::unique_ptr<Connection> connection,
                                                   Network& network, const Endpoint& peer,
                                                   const Security& security, Time deadline) {
  auto secured =
      std::make_unique<SecuredConnection>(std::move(connection), network, peer, security);
  RETURN_IF_ERROR(secured->Start(deadline));
  return std::unique_ptr<Connection>(std::move(secured));
}

absl::StatusOr<std::unique_ptr<Connection>> ConnectSecurely(Network& network, const Endpoint& peer,
                                                            const Security& security,
                                                            Time deadline) {
  ASSIGN_OR_RETURN(std::unique_ptr<Connection> connection, network.Connect(peer, deadline));
  return Secure(std::move(connection), network, peer, security, deadline);
}

}  // namespace garam::client
