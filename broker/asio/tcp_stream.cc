#include "broker/asio/tcp_stream.h"

#include <poll.h>
#include <sys/socket.h>
#include <unistd.h>

#include <cerrno>
#include <system_error>
#include <utility>

#include "absl/strings/str_cat.h"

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
  if (address.is_v4()) return address.to_string();
  const ip::address_v6 v6 = address.to_v6();
  if (v6.is_v4_mapped()) return ip::make_address_v4(ip::v4_mapped, v6).to_string();
  const ip::address_v6::bytes_type bytes = v6.to_bytes();
  std::string host;
  for (size_t i = 0; i < bytes.size(); i += 2) {
    absl::StrAppend(&host, i == 0 ? "" : ":", absl::Hex(bytes[i] << 8 | bytes[i + 1]));
  }
  return host;
}

TcpStream::TcpStream(TcpSocket socket, int send_buffer_bytes) : socket_(std::move(socket)) {
  // Errors are ignored, because the connection works without these options.
  boost::system::error_code ignored;
  socket_.set_option(boost::asio::ip::tcp::no_delay(true), ignored);
  socket_.set_option(boost::asio::socket_base::keep_alive(true), ignored);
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

bool TcpStream::PeerHasClosed() {
  pollfd socket{socket_.native_handle(), POLLRDHUP, 0};
  return ::poll(&socket, 1, 0) > 0;
}

}  // namespace garam
