#include "broker/peers/auth/peer_socket.h"

#include <netinet/in.h>
#include <netinet/tcp.h>
#include <sys/socket.h>

namespace garam {
namespace {

// Probes on an idle connection, and the time that sent bytes may stay unacknowledged. Heartbeats
// detect a vanished peer sooner; these options only free the socket.
constexpr int kKeepaliveIdleSeconds = 2;
constexpr int kKeepaliveProbeSeconds = 1;
constexpr int kKeepaliveProbes = 3;
constexpr int kUnacknowledgedMs = 5000;

}  // namespace

void SetPeerSocketOptions(TcpSocket& socket) {
  // Errors are ignored, because the connection works without these options.
  const auto set = [descriptor = socket.native_handle()](int level, int name, int value) {
    (void)setsockopt(descriptor, level, name, &value, sizeof(value));
  };
  set(IPPROTO_TCP, TCP_NODELAY, 1);
  set(SOL_SOCKET, SO_KEEPALIVE, 1);
  set(IPPROTO_TCP, TCP_KEEPIDLE, kKeepaliveIdleSeconds);
  set(IPPROTO_TCP, TCP_KEEPINTVL, kKeepaliveProbeSeconds);
  set(IPPROTO_TCP, TCP_KEEPCNT, kKeepaliveProbes);
  set(IPPROTO_TCP, TCP_USER_TIMEOUT, kUnacknowledgedMs);
}

}  // namespace garam
