// Connects gRPC to authenticated streams: gRPC gets one end of a socket pair, and a StreamPump
// copies between the other end and the stream.
//
// Threads:   Dial on any; Open on `loop`; Stop on the owner's thread.
// Ownership: `loop` runs until Stop has returned, and stops before this object is destroyed.
#pragma once

#include <cstdint>
#include <memory>
#include <string>
#include <vector>

#include "absl/status/statusor.h"
#include "broker/asio/asio_executor.h"
#include "broker/asio/byte_stream.h"
#include "broker/peers/auth/host_resolver.h"
#include "broker/peers/auth/peer_authenticator.h"
#include "broker/peers/auth/peer_dial.h"
#include "broker/peers/auth/stream_pump.h"
#include "broker/peers/tunnel_dialer.h"
#include "common/mutex.h"

namespace garam {

class ControlTunnels final : public TunnelDialer {
 public:
  // `loop` is the control loop of `authenticator`.
  ControlTunnels(ShardLoop& loop, PeerAuthenticator& authenticator);

  void Dial(NodeId node, std::string host, uint16_t port, DoneFn done) override;
  // kResourceExhausted if the process has no file descriptor left.
  absl::StatusOr<Tunnel> Open(std::unique_ptr<ByteStream> stream);
  // Closes all tunnels, and fails the current and later dials.
  void Stop();

 private:
  void BeginDial(NodeId node, const std::string& host, uint16_t port, DoneFn done);

  ShardLoop& loop_;
  PeerAuthenticator& authenticator_;
  Mutex mutex_;
  bool stopped_ ABSL_GUARDED_BY(mutex_) = false;
  // Accessed only on the loop.
  HostResolver resolver_;
  std::vector<std::weak_ptr<PeerDial>> dials_;
  std::vector<std::weak_ptr<StreamPump>> pumps_;
};

}  // namespace garam
