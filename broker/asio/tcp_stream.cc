#include "broker/asio/tcp_stream.h"

#include <netinet/tcp.h>
#include <poll.h>
#include <sys/socket.h>
#include <unistd.h>

#include <array>
#include <cerrno>
#include <string_view>
#include <system_error>
#include <utility>

#include "common/text/ip_address.h"

namespace garam {
namespace {

msghdr MessageOf(std::span<iovec> pieces) {
  msghdr message{};
  message.msg_iov = pieces.data();
  message.msg_iovlen = pieces.size();
  return message;
}

// The result of a failed system call: 0 bytes if it would have blocked, and otherwise the error.
absl::StatusOr<size_t> ResultFromErrno() {
  if (errno == EAGAIN || errno == EWOULDBLOCK) return size_t{0};
  return absl::UnavailableError(std::generic_category().message(errno));
}

// BBR sizes its window from the smallest round-trip time, which is a few microseconds within one
// host, and paces packets with timers. That halves the rate where no congestion can occur.
void AvoidBbrWithinHost(TcpSocket& socket) {
  std::array<char, 16> name{};
  socklen_t size = name.size();
  const int descriptor = socket.native_handle();
  if (::getsockopt(descriptor, IPPROTO_TCP, TCP_CONGESTION, name.data(), &size) != 0) return;
  if (!std::string_view(name.data(), size).starts_with("bbr")) return;
  boost::system::error_code error;
  const boost::asio::ip::address remote = socket.remote_endpoint(error).address();
  if (error || (!remote.is_loopback() && remote != socket.local_endpoint(error).address())) return;
  constexpr std::string_view kAlwaysAvailable = "reno";
  ::setsockopt(descriptor, IPPROTO_TCP, TCP_CONGESTION, kAlwaysAvailable.data(),
               kAlwaysAvailable.size());
}

}  // namespace

TcpSocket MoveTo(ShardLoop& loop, TcpSocket socket) {
  boost::system::error_code error;
  const boost::asio::ip::tcp protocol = socket.local_endpoint(error).protocol();
  const int descriptor = socket.release(error);
  TcpSocket moved(loop.context());
  moved.assign(protocol, descriptor, error);
  if (error) ::close(descriptor);
  return moved;
}

std::string RemoteAddressOf(const TcpSocket& socket) {
  namespace ip = boost::asio::ip;
  boost::system::error_code error;
  const ip::address address = socket.remote_endpoint(error).address();
  if (error) return "";
  return address.is_v4() ? address.to_string() : JavaTextOfIpv6(address.to_v6().to_bytes());
}

TcpStream::TcpStream(TcpSocket socket, int send_buffer_bytes) : socket_(std::move(socket)) {
  // Errors are ignored, because the connection works without these options.
  boost::system::error_code ignored;
  socket_.set_option(boost::asio::ip::tcp::no_delay(true), ignored);
  socket_.set_option(boost::asio::socket_base::keep_alive(true), ignored);
  AvoidBbrWithinHost(socket_);
  if (send_buffer_bytes < 0) return;
  socket_.set_option(boost::asio::socket_base::send_buffer_size(send_buffer_bytes), ignored);
}

absl::StatusOr<size_t> TcpStream::Read(std::span<iovec> space) {
  msghdr message = MessageOf(space);
  ssize_t received;
  do {
    received = ::recvmsg(socket_.native_handle(), &message, MSG_DONTWAIT);
  } while (received < 0 && errno == EINTR);
  if (received == 0) return absl::UnavailableError("closed by the peer");
  return received < 0 ? ResultFromErrno() : static_cast<size_t>(received);
}

absl::StatusOr<size_t> TcpStream::Write(std::span<iovec> pieces) {
  const msghdr message = MessageOf(pieces);
  ssize_t sent;
  do {
    sent = ::sendmsg(socket_.native_handle(), &message, MSG_DONTWAIT | MSG_NOSIGNAL);
  } while (sent < 0 && errno == EINTR);
  return sent < 0 ? ResultFromErrno() : static_cast<size_t>(sent);
}

void TcpStream::WaitToRead(std::shared_ptr<Waiter> waiter) {
  socket_.async_wait(TcpSocket::wait_read,
                     [waiter = std::move(waiter)](const boost::system::error_code& error) {
                       if (!error) waiter->OnReadable();
                     });
}

void TcpStream::WaitToWrite(std::shared_ptr<Waiter> waiter) {
  socket_.async_wait(TcpSocket::wait_write,
                     [waiter = std::move(waiter)](const boost::system::error_code& error) {
                       if (!error) waiter->OnWritable();
                     });
}

std::optional<Micros> TcpStream::MinRoundTrip() {
  // The kernel's tcp_info up to tcpi_min_rtt, which glibc does not declare.
  constexpr size_t kFields = 38;
  std::array<uint32_t, kFields> info{};
  socklen_t size = sizeof(info);
  const int failed =
      ::getsockopt(socket_.native_handle(), IPPROTO_TCP, TCP_INFO, info.data(), &size);
  if (failed != 0 || size != sizeof(info)) return std::nullopt;
  return Micros(info.back());
}

std::optional<int> TcpStream::plain_socket() {
  boost::system::error_code error;
  if (!socket_.native_non_blocking()) socket_.native_non_blocking(true, error);
  if (error) return std::nullopt;
  return socket_.native_handle();
}

bool TcpStream::PeerHasClosed() {
  pollfd socket{socket_.native_handle(), POLLRDHUP, 0};
  return ::poll(&socket, 1, 0) > 0;
}

}  // namespace garam
