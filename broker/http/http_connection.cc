#include "broker/http/http_connection.h"

#include <sys/socket.h>

#include <array>
#include <boost/asio/as_tuple.hpp>
#include <boost/asio/buffer.hpp>
#include <boost/asio/use_awaitable.hpp>
#include <boost/beast/http/error.hpp>
#include <boost/beast/http/parser.hpp>
#include <cerrno>
#include <limits>
#include <utility>

#include "broker/asio/tls_stream.h"

namespace garam {
namespace {

namespace asio = boost::asio;
namespace http = boost::beast::http;

constexpr auto kAwait = asio::as_tuple(asio::use_awaitable);
constexpr uint32_t kHeaderBytesMax = 8192;
constexpr size_t kFramingBytesMax = 60 << 10;  // The headers, and those of a body's chunks.
constexpr size_t kReadBytes = 4096;
constexpr char kTlsHandshakeRecord = 0x16;

// Returns nothing if no byte has arrived.
absl::StatusOr<std::optional<char>> PeekFirstByte(int socket) {
  char first = 0;
  const ssize_t received = ::recv(socket, &first, 1, MSG_PEEK | MSG_DONTWAIT);
  if (received > 0) return std::optional<char>(first);
  if (received < 0 && (errno == EAGAIN || errno == EINTR)) return std::optional<char>();
  return absl::UnavailableError("closed by the peer");
}

absl::StatusOr<uint64_t> BodyLimitOf(const http::request_parser<http::string_body>& parser,
                                     const HttpConnection::AdmitBody& admit_body) {
  const uint64_t length = parser.content_length().value_or(0);
  if (!parser.chunked() && length <= HttpConnection::kSmallBodyBytesMax) return length;
  const auto target = parser.get().target();
  absl::StatusOr<uint64_t> limit = admit_body({target.data(), target.size()});
  if (limit.ok() && length > *limit) return absl::OutOfRangeError("the body is too large");
  return limit;
}

}  // namespace

HttpConnection::HttpConnection(ShardLoop& loop, TcpSocket socket)
    : loop_(loop),
      socket_(std::move(socket)),
      host_(RemoteAddressOf(socket_)),
      timer_(loop.context()) {}

void HttpConnection::ExpireAfter(Duration time) { deadline_ = MonoTime::clock::now() + time; }

asio::awaitable<absl::Status> HttpConnection::Open(const HttpSecurity& security) {
  while (security.listener.tls != nullptr) {
    const absl::StatusOr<std::optional<char>> first = PeekFirstByte(socket_.native_handle());
    if (!first.ok()) co_return first.status();
    if (first->has_value()) {
      encrypted_ = **first == kTlsHandshakeRecord;
      break;
    }
    socket_.async_wait(TcpSocket::wait_read,
                       [self = shared_from_this()](const boost::system::error_code& error) {
                         if (!error) self->Wake();
                       });
    const absl::Status waited = co_await Wait();
    if (!waited.ok()) co_return waited;
  }
  if (encrypted_) {
    stream_ = std::make_unique<TlsStream>(std::move(socket_), security.listener.tls->current(),
                                          security.pool, loop_);
  } else {
    stream_ = std::make_unique<TcpStream>(std::move(socket_));
  }
  co_return absl::OkStatus();
}

asio::awaitable<absl::Status> HttpConnection::Read(HttpRequest& request, AdmitBody admit_body) {
  http::request_parser<http::string_body> parser;
  parser.header_limit(kHeaderBytesMax);
  parser.body_limit(std::numeric_limits<uint64_t>::max());
  std::optional<uint64_t> body_limit;  // Set once the headers are complete.
  size_t parsed_bytes = 0;
  while (!parser.is_done()) {
    boost::beast::error_code error = http::error::need_more;
    if (!input_.empty()) {
      // The parser returns after the headers, before it allocates memory for the body.
      const size_t parsed = parser.put(asio::const_buffer(input_.data(), input_.size()), error);
      input_.erase(0, parsed);
      parsed_bytes += parsed;
    }
    if (!error && !body_limit.has_value()) {
      const absl::StatusOr<uint64_t> limit = BodyLimitOf(parser, admit_body);
      if (!limit.ok()) co_return limit.status();
      body_limit = *limit;
      parser.body_limit(*limit);
    }
    if (error == http::error::bad_method) co_return absl::InvalidArgumentError("not HTTP");
    if ((error && error != http::error::need_more) ||
        parsed_bytes + input_.size() > body_limit.value_or(0) + kFramingBytesMax) {
      co_return absl::UnavailableError("the request is malformed or too large");
    }
    if (!error) continue;
    const absl::Status received = co_await Receive();
    if (!received.ok()) co_return received;
  }
  request = parser.release();
  co_return absl::OkStatus();
}

asio::awaitable<absl::Status> HttpConnection::Receive() {
  std::array<char, kReadBytes> bytes;
  iovec space{bytes.data(), bytes.size()};
  while (true) {
    const absl::StatusOr<size_t> received = stream_->Read(std::span<iovec>(&space, 1));
    if (!received.ok()) co_return received.status();
    input_.append(bytes.data(), *received);
    if (*received > 0) co_return absl::OkStatus();
    stream_->WaitToRead(shared_from_this());
    const absl::Status waited = co_await Wait();
    if (!waited.ok()) co_return waited;
  }
}

asio::awaitable<absl::Status> HttpConnection::Write(std::string bytes) {
  size_t sent_bytes = 0;
  while (true) {
    iovec rest{bytes.data() + sent_bytes, bytes.size() - sent_bytes};
    const absl::StatusOr<size_t> sent = stream_->Write(std::span<iovec>(&rest, 1));
    if (!sent.ok()) co_return sent.status();
    sent_bytes += *sent;
    if (sent_bytes == bytes.size()) co_return absl::OkStatus();
    stream_->WaitToWrite(shared_from_this());
    const absl::Status waited = co_await Wait();
    if (!waited.ok()) co_return waited;
  }
}

void HttpConnection::Close() {
  closed_ = true;
  stream_.reset();
  boost::system::error_code ignored;
  socket_.close(ignored);
  timer_.cancel();
}

asio::awaitable<absl::Status> HttpConnection::Wait() {
  woken_ = false;
  timer_.expires_at(deadline_);
  co_await timer_.async_wait(kAwait);
  if (woken_ && !closed_ && MonoTime::clock::now() < deadline_) co_return absl::OkStatus();
  co_return absl::UnavailableError("the connection was closed or has timed out");
}

void HttpConnection::Wake() {
  woken_ = true;
  timer_.cancel();
}

}  // namespace garam
