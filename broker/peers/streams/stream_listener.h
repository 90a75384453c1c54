// Takes the entry streams of peers: accepts, reads the hello, refuses or hands the socket on.
//
// Threads:   the loop; the constructor, Listen, Start and Stop on the owner's thread.
// Ownership: what `accepted` refers to outlives Stop.
#pragma once

#include <boost/asio/awaitable.hpp>
#include <functional>
#include <string>

#include "absl/functional/any_invocable.h"
#include "absl/status/status.h"
#include "broker/asio/asio_executor.h"
#include "broker/asio/shared_port.h"
#include "broker/asio/task_group.h"
#include "broker/peers/auth/peer_authenticator.h"
#include "broker/peers/peers.h"
#include "broker/peers/wire/refusal_log.h"
#include "broker/peers/wire/stream_codec.h"

namespace garam {

class StreamListener {
 public:
  struct Options {
    std::string host;  // Empty: every address of the machine.
    uint16_t port = 0;
    Duration hello_timeout;
    std::function<NodeIdentity()> self;
    // PeerEvents::Admit.
    std::function<absl::Status(const NodeIdentity&)> admit;
    PeerAuthenticator* authenticator = nullptr;  // Screens the connections of this port.
  };
  // Takes over the socket, which is of `loop`. `welcome` is to be sent on it first.
  using AcceptedFn = absl::AnyInvocable<void(TcpSocket socket, const StreamHello& hello,
                                             const StreamHello& welcome)>;

  StreamListener(ShardLoop& loop, Options options, AcceptedFn accepted);

  // kInvalidConfig, in one line, when the address cannot be taken.
  absl::Status Listen();
  uint16_t port() const { return listener_.port(); }
  void Start() { listener_.Start(); }
  // Takes an open connection that another listener has accepted. On the loop, before Stop.
  void Adopt(TcpSocket socket);
  // The response to a hello: a welcome, or a refusal, which is logged. Any thread.
  StreamHello ResponseTo(const StreamHello& hello);
  // Accepts no more, ends what is under way and waits for it.
  void Stop();

 private:
  boost::asio::awaitable<void> Greet(TcpSocket socket);
  absl::Status Check(const StreamHello& hello) const;

  ShardLoop& loop_;
  const Options options_;
  AcceptedFn accepted_;
  TaskGroup tasks_;
  SharedPort listener_;
  RefusalLog refusals_;
};

}  // namespace garam
