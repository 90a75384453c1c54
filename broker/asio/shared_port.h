// A listening port for several protocols. It looks at the first bytes of each connection, without
// consuming them, and lets its owner choose the protocol.
//
// It always accepts, so that a limit of one protocol does not lock out the others. At most
// kWaitingMax connections wait for their first bytes or for their owner; one more displaces the
// oldest, which is offered a last time.
//
// Threads:   Listen and Start on the owner's thread; Close on any. `route` runs on the loop.
// Ownership: `loop` outlives it, and must run from Start to Close.
#pragma once

#include <cstddef>
#include <cstdint>
#include <functional>
#include <map>
#include <string>
#include <string_view>

#include "absl/status/status.h"
#include "broker/asio/asio_executor.h"
#include "broker/asio/tcp_listener.h"
#include "common/lifetime.h"

namespace garam {

class SharedPort {
 public:
  static constexpr size_t kWaitingMax = 128;

  // Like TcpListener::AcceptFn. `first_bytes` has up to four bytes, and is empty if the peer has
  // sent nothing for `silence_max`.
  using RouteFn =
      std::function<TcpListener::Delay(std::string_view first_bytes, TcpSocket& socket)>;

  // `name` is for the log.
  SharedPort(ShardLoop& loop, std::string name, RouteFn route,
             Duration silence_max = std::chrono::seconds(1));
  ~SharedPort();

  absl::Status Listen(const ListenOptions& options) { return listener_.Listen(options); }
  uint16_t port() const { return listener_.port(); }
  void Start() { listener_.Start(); }
  // After this returns, `route` is never called. Idempotent.
  void Close();

 private:
  struct Waiting {
    TcpSocket socket;
    TimerId timer = kNoTimer;
  };

  void Add(TcpSocket socket);
  // Unless `last`, a connection that the owner delays is offered again.
  void Offer(uint64_t number, bool last);
  void OfferAfter(uint64_t number, Duration delay);

  ShardLoop& loop_;
  const std::string name_;
  const RouteFn route_;
  const Duration silence_max_;
  // Accessed only on the loop.
  std::map<uint64_t, Waiting> waiting_;  // In the order of arrival.
  uint64_t next_number_ = 0;
  MonoTime warn_again_;
  Lifetime lifetime_;    // Ended by Close.
  bool closed_ = false;  // Accessed only by the owner.
  TcpListener listener_;
};

}  // namespace garam
