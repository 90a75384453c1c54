// Accepts the connections of one configured address, and retries after errors.
//
// The listener holds a connection that the owner delays. Later connections wait in the kernel's
// backlog.
//
// Threads:   Listen and Start on the owner's thread; Retry on the loop; Close on any. `accept` runs
//            on the loop.
// Ownership: `loop` outlives it, and must run from Start to Close.
#pragma once

#include <cstdint>
#include <functional>
#include <memory>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "absl/status/status.h"
#include "broker/asio/asio_executor.h"
#include "broker/asio/listen.h"
#include "broker/asio/tcp_stream.h"
#include "common/clock.h"

namespace garam {

class TcpListener {
 public:
  // How long and why the owner delays a connection.
  struct Delay {
    Duration time{};  // If positive, the connection is offered again after this time, or by Retry.
    std::string_view reason{};  // Logged at a limited rate, unless it is empty.
  };
  // Takes the connection by moving from `socket`, or returns a delay. Otherwise it is closed.
  using AcceptFn = std::function<Delay(TcpSocket& socket)>;

  // Lets other connections pass those of a flood, which wait until the kernel's backlog is empty.
  struct Deferral {
    std::function<bool(TcpSocket& socket)> applies{};
    size_t connections_max = 0;  // One more closes the oldest deferred connection.
    std::function<void(const TcpSocket& socket)> on_close{};
  };

  // `name` is for the log.
  TcpListener(ShardLoop& loop, std::string name, AcceptFn accept);
  ~TcpListener();
  TcpListener(const TcpListener&) = delete;
  TcpListener& operator=(const TcpListener&) = delete;

  // Binds the address. kUnavailable with the reason on failure.
  absl::Status Listen(const ListenOptions& options);
  // After Listen: the bound port, which the system chooses if 0 was configured.
  uint16_t port() const { return port_; }

  // Optional, before Start. The functions run on the loop.
  void SetDeferral(Deferral deferral) { deferral_ = std::move(deferral); }
  void Start();
  // Offers the delayed connections again immediately.
  void Retry();
  // After this returns, `accept` is never called. Idempotent.
  void Close();

 private:
  class Acceptor;

  ShardLoop& loop_;
  const std::string name_;
  const AcceptFn accept_;
  Deferral deferral_;
  uint16_t port_ = 0;
  // One per address. After Start, accessed only on the loop.
  std::vector<std::shared_ptr<Acceptor>> acceptors_;
};

}  // namespace garam
