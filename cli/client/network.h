// Connections and time as the client sees them: the seam for tests.
//
// Threads: one. Errors: KafkaError, kNetworkException where a connection fails or ends,
// kRequestTimedOut where the deadline passes first, kUnsupportedVersion where the peer's first
// response is of another protocol.
#pragma once

#include <chrono>
#include <cstdint>
#include <memory>
#include <string>
#include <vector>

#include "absl/status/statusor.h"
#include "common/bytes.h"

namespace garam::client {

using Time = std::chrono::steady_clock::time_point;

struct Endpoint {
  std::string host;
  uint16_t port = 0;

  std::string ToString() const;
  friend auto operator<=>(const Endpoint&, const Endpoint&) = default;
};

class Connection {
 public:
  virtual ~Connection() = default;
  // Sends one frame and returns the next that comes, without its length. After an error the
  // connection is of no use.
  virtual absl::StatusOr<Bytes> Call(const std::vector<Bytes>& frame, Time deadline) = 0;
};

class Network {
 public:
  virtual ~Network() = default;
  virtual bool CanResolve(const std::string& host) = 0;
  virtual absl::StatusOr<std::unique_ptr<Connection>> Connect(const Endpoint& to,
                                                              Time deadline) = 0;
  virtual Time Now() = 0;
  virtual void Pause(std::chrono::milliseconds duration) = 0;
};

// The machine's own.
Network& TcpNetwork();

}  // namespace garam::client
