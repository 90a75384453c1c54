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
#include <memory>
#include <string>
#include <string_view>

#include "absl/status/status.h"
#include "broker/asio/asio_executor.h"
#include "broker/asio/tcp_listener.h"

namespace garam {

class SharedPort {
 public:
  static constexpr size_t kWaitingMax = 128;

  // As TcpListener::AcceptFn. `first_bytes` has up to four bytes, and none if the other side has
  // been silent for `silence_max`.
  using RouteFn =
      std::function<TcpListener::Delay(std::string_view first_bytes, TcpSocket& socket)>;

  // `name` is for the log.
  SharedPort(ShardLoop& loop, std::string name, RouteFn route,
             Duration silence_max = std::chrono::seconds(1));
  ~SharedPort();

  absl::Status Listen(const ListenAt& where) { return listener_.Listen(where); }
  uint16_t port() const { return listener_.port(); }
  void Start() { listener_.Start(); }
  // Returns when `route` is not called any more. Idempotent.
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
  // The loop's.
  std::map<uint64_t, Waiting> waiting_;  // In the order of arrival.
  uint64_t next_number_ = 0;
  MonoTime warn_again_;
  std::shared_ptr<bool> alive_ = std::make_shared<bool>(true);  // Null after Close.
  bool closed_ = false;                                         // The owner's.
  TcpListener listener_;
};

}  // namespace garam
