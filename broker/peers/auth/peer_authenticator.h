// Authenticates the incoming and outgoing connections of both planes
// (docs/design/security.md#between-brokers).
//
// A bounded number of incoming connections may be in the handshake. One more displaces the oldest
// one of the address that has the most. The handshakes have threads of their own, so clients that
// log in do not delay them.
//
// Threads:   Screen on shard 0; Connect on the socket's loop; Stop on the owner's thread.
// Ownership: the loops run until Stop has returned, and stop before this object is destroyed.
#pragma once

#include <cstddef>
#include <cstdint>
#include <functional>
#include <memory>
#include <string>
#include <string_view>
#include <vector>

#include "broker/asio/asio_executor.h"
#include "broker/asio/byte_stream.h"
#include "broker/asio/pending_connections.h"
#include "broker/asio/tcp_stream.h"
#include "broker/peers/auth/peer_credentials.h"
#include "broker/peers/auth/peer_handshake.h"
#include "broker/peers/auth/peer_login.h"
#include "common/clock.h"
#include "common/thread_pool.h"

namespace garam {

class PeerAuthenticator {
 public:
  struct Options {
    std::vector<ShardLoop*> shards{};
    ShardLoop* control_loop = nullptr;
    // Runs on the stream's loop: `control_loop`, or shards[route.shard % shards.size()].
    std::function<void(PeerRoute route, std::unique_ptr<ByteStream> stream)> on_accepted{};
    // Runs on any of the loops, for both directions. `cause` may contain a stranger's text.
    std::function<void(const std::string& host, const std::string& cause)> on_refused{};
    // Runs on any of the loops. Only such a node may receive this node's token.
    std::function<bool(NodeId node)> may_be_controller = [](NodeId) { return false; };
    Duration timeout = Millis(3000);
    size_t pending_max = 256;
  };

  PeerAuthenticator(std::shared_ptr<PeerCredentials> credentials, Options options);

  // Whether outgoing connections must go through Connect.
  bool initiates() const { return credentials_->policy().initiates; }
  // Begins the handshake on a connected socket. The caller may abort the result.
  std::shared_ptr<PeerLogin> Connect(ShardLoop& loop, TcpSocket socket, PeerRoute route,
                                     NodeId node, PeerLogin::DoneFn done);
  // Waives the token until `connection` expires, because the controller `node` cannot use one.
  void AdmitOldController(NodeId node, std::weak_ptr<const void> connection);

  // Returns true if the caller may serve the connection as an open one. Otherwise this object has
  // taken the socket, or the caller must close it. `first_bytes` are those of SharedPort.
  [[nodiscard]] bool Screen(std::string_view first_bytes, TcpSocket& socket);

  // Ends the incoming handshakes; on_accepted is not called afterwards. Close the ports first.
  void Stop();

 private:
  struct Pending {
    std::string address;
    ShardLoop* loop;
    std::shared_ptr<PeerLogin> login;
  };

  void Accept(PeerRoute route, std::string preamble, TcpSocket socket);
  void Displace();
  static void Abort(const Pending& pending, absl::Status error);

  const std::shared_ptr<PeerCredentials> credentials_;
  const Options options_;
  ThreadPool pool_;
  PendingConnections<Pending> pending_;  // Accessed only on shard 0.
};

}  // namespace garam
