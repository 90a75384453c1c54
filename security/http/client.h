// The project's blocking HTTP/1.1 client, for one server. Every request is bounded in time and in
// size. Redirects are not followed, and proxies are not used.
//
// Threads: any; each running request has a connection of its own.
// Errors:  kDeadlineExceeded, kCancelled, an error of the request's `write_body`, or a failure of
//          the connection. A message has no part of the request or the response.
#pragma once

#include <cstddef>
#include <cstdint>
#include <functional>
#include <map>
#include <memory>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "absl/status/statusor.h"
#include "common/bytes.h"
#include "common/clock.h"
#include "common/mutex.h"
#include "security/http/cancellation.h"
#include "security/tls/context.h"
#include "security/tls/socket_stream.h"

namespace garam::http_client {

struct Options {
  std::string host{};
  uint16_t port = 0;
  std::string authority{};                     // The value of the Host header.
  std::shared_ptr<const tls::Context> tls{};   // Null: no TLS.
  Duration connect_timeout = kForever;         // It includes the lookup of the host.
  Duration inactivity_timeout = kForever;      // For each wait for the server.
  const Cancellation* cancellation = nullptr;  // It outlives the client.
  // A request that fails on a kept connection before its response begins is sent again on a new
  // one. With a value above 0, all requests must therefore be idempotent.
  size_t idle_connections_max = 0;
};

using BodySink = std::function<absl::Status(std::string_view bytes)>;

struct Request {
  std::string method = "GET";
  std::string target = "/";
  // The client adds Host, User-Agent, Connection and Content-Length.
  std::vector<std::pair<std::string, std::string>> headers{};
  // Passes exactly `body_bytes` to the sink, and returns its errors. Null: there is no body.
  std::function<absl::Status(const BodySink& sink)> write_body{};
  int64_t body_bytes = 0;
  size_t response_bytes_max = size_t{1} << 20;
  Duration timeout{};  // For all steps, except the time that `write_body` spends outside the sink.
};

struct Response {
  // The value of the header with this lower-case name; empty if there is none.
  std::string_view Header(const std::string& name) const {
    const auto found = headers.find(name);
    return found == headers.end() ? std::string_view() : found->second;
  }

  unsigned status = 0;
  std::map<std::string, std::string> headers{};
  Bytes body{};
};

class Client {
 public:
  explicit Client(Options options) : options_(std::move(options)) {}

  absl::StatusOr<Response> Send(const Request& request);

 private:
  struct IdleConnection {
    std::unique_ptr<tls::SocketStream> stream;
    MonoTime since;
  };

  // Null if no connection is idle.
  std::unique_ptr<tls::SocketStream> TakeIdle();
  void KeepIdle(std::unique_ptr<tls::SocketStream> stream);

  const Options options_;
  Mutex mutex_;
  std::vector<IdleConnection> idle_ ABSL_GUARDED_BY(mutex_);  // The oldest is first.
};

}  // namespace garam::http_client
