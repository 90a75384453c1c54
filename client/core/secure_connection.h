// Secures a connection as the client's settings say: a TLS handshake, then a SASL login.
//
// Threads: one.
// Errors:  those of network.h. A rejected certificate or login is not retriable, and its message
//          includes the remedy (IsAuthenticationError in errors.h).
#pragma once

#include <chrono>
#include <memory>

#include "absl/status/statusor.h"
#include "client/core/network.h"
#include "client/core/security.h"

namespace garam::client {

// Brokers reject more frequent re-authentications on one connection.
inline constexpr std::chrono::seconds kReauthenticationIntervalMin{1};

// `connection` is new and leads to `peer`. `network` must outlive the result.
//
// The result logs in again before its SASL session expires, on a new connection if necessary. If
// the broker closes it early, it finds out whether the listener has another security protocol, and
// reports that instead.
absl::StatusOr<std::unique_ptr<Connection>> Secure(std::unique_ptr<Connection> connection,
                                                   Network& network, const Endpoint& peer,
                                                   const Security& security, Time deadline);

// Network::Connect, then Secure.
absl::StatusOr<std::unique_ptr<Connection>> ConnectSecurely(Network& network, const Endpoint& peer,
                                                            const Security& security,
                                                            Time deadline);

}  // namespace garam::client
