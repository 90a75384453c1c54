// The client's interface to the network and the clock. Tests replace it.
//
// Threads: one.
// Errors:  KafkaError: kNetworkException if a connection fails or closes, kRequestTimedOut if the
//          deadline passes, and kUnsupportedVersion if the peer's first response is in another
//          protocol. TlsError if a TLS handshake fails, or if that protocol is TLS.
#pragma once

#include <chrono>
#include <cstdint>
#include <memory>
#include <string>
#include <vector>

#include "absl/status/statusor.h"
#include "common/bytes.h"
#include "security/tls/context.h"

namespace garam::client {

using Time = std::chrono::steady_clock::time_point;

// The correlation id of a connection's first request is "\r\n\r\n". An HTTP server then responds at
// once, where it would otherwise wait for the end of a line.
inline constexpr int32_t kFirstCorrelationId = 0x0D0A0D0A;

struct Endpoint {
  std::string host;
  uint16_t port = 0;

  std::string ToString() const;
  friend auto operator<=>(const Endpoint&, const Endpoint&) = default;
};

class Connection {
 public:
  virtual ~Connection() = default;
  // Makes a TLS handshake, before the first Call. The peer's certificate must cover its host.
  virtual absl::Status StartTls(std::shared_ptr<const tls::Context> context, Time deadline) = 0;
  // Sends a request frame and returns the response without its length prefix. After an error, the
  // connection cannot be used again.
  virtual absl::StatusOr<Bytes> Call(const std::vector<Bytes>& frame, Time deadline) = 0;
};

class Network {
 public:
  virtual ~Network() = default;
  virtual bool CanResolve(const std::string& host) = 0;
  // The connection is plaintext. See secure_connection.h.
  virtual absl::StatusOr<std::unique_ptr<Connection>> Connect(const Endpoint& to,
                                                              Time deadline) = 0;
  virtual Time Now() = 0;
  virtual void Pause(std::chrono::milliseconds duration) = 0;
};

// The real network and clock.
Network& TcpNetwork();

}  // namespace garam::client
