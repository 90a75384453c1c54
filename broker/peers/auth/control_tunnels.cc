#include "broker/peers/auth/control_tunnels.h"

#include <sys/socket.h>
#include <unistd.h>

#include <array>
#include <cerrno>
#include <system_error>
#include <utility>

#include "broker/asio/tcp_stream.h"

namespace garam {
namespace {

absl::Status TunnelsStopped() { return absl::CancelledError("the broker is stopping"); }

template <class T>
void Remember(std::vector<std::weak_ptr<T>>& all, const std::shared_ptr<T>& added) {
  std::erase_if(all, [](const std::weak_ptr<T>& each) { return each.expired(); });
  all.push_back(added);
}

}  // namespace

ControlTunnels::ControlTunnels(ShardLoop& loop, PeerAuthenticator& authenticator)
    : loop_(loop), authenticator_(authenticator), resolver_(loop) {}

void ControlTunnels::Dial(NodeId node, std::string host, uint16_t port, DoneFn done) {
  MutexLock lock(mutex_);
  if (stopped_) {
    lock.Unlock();
    return std::move(done)(TunnelsStopped());
  }
  loop_.Post([this, node, host = std::move(host), port, done = std::move(done)]() mutable {
    BeginDial(node, host, port, std::move(done));
  });
}

void ControlTunnels::BeginDial(NodeId node, const std::string& host, uint16_t port, DoneFn done) {
  auto open = [this, node,
               done = std::move(done)](absl::StatusOr<PeerDial::Connection> connection) mutable {
    if (!connection.ok()) return std::move(done)(connection.status());
    absl::StatusOr<Tunnel> tunnel = Open(std::move(connection->stream));
    if (!tunnel.ok()) return std::move(done)(tunnel.status());
    tunnel->ip_address = connection->ip_address;
    if (connection->to_old_controller && node != kNoNode) {
      authenticator_.AdmitOldController(node, tunnel->lifetime);
    }
    std::move(done)(std::move(tunnel));
  };
  const auto dial = std::make_shared<PeerDial>(loop_, authenticator_, node, port, std::move(open));
  Remember(dials_, dial);
  dial->Start(resolver_, host);
}

absl::StatusOr<Tunnel> ControlTunnels::Open(std::unique_ptr<ByteStream> stream) {
  std::array<int, 2> ends{};
  if (::socketpair(AF_UNIX, SOCK_STREAM | SOCK_NONBLOCK | SOCK_CLOEXEC, 0, ends.data()) != 0) {
    return absl::ResourceExhaustedError(std::generic_category().message(errno));
  }
  // TcpStream works on any stream socket, because it ignores the errors of TCP options.
  TcpSocket local(loop_.context());
  boost::system::error_code error;
  local.assign(boost::asio::ip::tcp::v4(), ends[0], error);
  if (error) {
    for (const int end : ends) ::close(end);
    return absl::ResourceExhaustedError(error.message());
  }
  const auto pump = std::make_shared<StreamPump>(std::move(stream),
                                                 std::make_unique<TcpStream>(std::move(local)));
  Remember(pumps_, pump);
  pump->Start();
  return Tunnel{.descriptor = ends[1], .lifetime = pump->lifetime()};
}

void ControlTunnels::Stop() {
  {
    MutexLock lock(mutex_);
    stopped_ = true;
  }
  loop_.RunAndWait([this] {
    resolver_.Stop();
    for (const std::weak_ptr<PeerDial>& each : dials_) {
      if (const auto dial = each.lock()) dial->Abort(TunnelsStopped());
    }
    for (const std::weak_ptr<StreamPump>& each : pumps_) {
      if (const auto pump = each.lock()) pump->Close();
    }
  });
}

}  // namespace garam
