// A plain TCP connection as a ByteStream: each call is one system call.
#pragma once

#include <boost/asio/io_context.hpp>
#include <boost/asio/ip/tcp.hpp>
#include <string>

#include "broker/asio/asio_executor.h"
#include "broker/asio/byte_stream.h"

namespace garam {

// A socket with a concrete executor type, which avoids the type-erased executor of Asio's default
// socket.
using TcpSocket =
    boost::asio::basic_stream_socket<boost::asio::ip::tcp, boost::asio::io_context::executor_type>;

// Moves the connection to `loop`, or closes it on failure. The socket must have no pending
// operations.
TcpSocket MoveTo(ShardLoop& loop, TcpSocket socket);

// The IP address of the other side, as Java spells it and ACLs compare it: an IPv6 address has all
// eight groups, and a mapped IPv4 address is in IPv4 form. Empty if the connection has ended.
std::string RemoteAddressOf(const TcpSocket& socket);

class TcpStream final : public ByteStream {
 public:
  // `socket` must be connected. A negative `send_buffer_bytes` keeps the system default.
  explicit TcpStream(TcpSocket socket, int send_buffer_bytes = -1);

  absl::StatusOr<size_t> Read(std::span<iovec> space) override;
  absl::StatusOr<size_t> Write(std::span<iovec> pieces) override;
  void WaitToRead(std::shared_ptr<Waiter> waiter) override;
  void WaitToWrite(std::shared_ptr<Waiter> waiter) override;
  bool PeerHasClosed() override;
  std::optional<int> plain_socket() override;
  std::optional<Micros> MinRoundTrip() override;

  // For a protocol that is layered on the connection.
  TcpSocket& socket() { return socket_; }

 private:
  TcpSocket socket_;
};

}  // namespace garam
