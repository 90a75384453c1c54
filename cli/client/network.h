// The client's interface to the network and the clock. Tests replace it.
//
// Threads: one.
// Errors:  KafkaError: kNetworkException if a connection fails or closes, kRequestTimedOut if the
//          deadline passes, and kUnsupportedVersion if the peer's first response is in another
//          protocol.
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
  // Sends a request frame and returns the response without its length prefix. After an error, the
  // connection cannot be used again.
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

// The real network and clock.
Network& TcpNetwork();

}  // namespace garam::client
