// Reads the requests and writes the responses of one HTTP connection, with or without TLS.
//
// Threads:   the loop. One operation at a time.
// Ownership: held by std::shared_ptr. A pending wait keeps the connection alive, so call Close.
// Errors:    kInvalidArgument if the peer does not speak HTTP; kUnauthenticated if its TLS
//            handshake has failed; kOutOfRange if a body is too large; otherwise kUnavailable. Each
//            error ends the connection.
#pragma once

#include <boost/asio/awaitable.hpp>
#include <boost/asio/steady_timer.hpp>
#include <boost/beast/http/message.hpp>
#include <boost/beast/http/string_body.hpp>
#include <functional>
#include <memory>
#include <optional>
#include <string>

#include "absl/status/status.h"
#include "broker/asio/asio_executor.h"
#include "broker/asio/byte_stream.h"
#include "broker/asio/tcp_stream.h"
#include "broker/http/http_security.h"
#include "common/clock.h"

namespace garam {

using HttpRequest = boost::beast::http::request<boost::beast::http::string_body>;

class HttpConnection final : public ByteStream::Waiter,
                             public std::enable_shared_from_this<HttpConnection> {
 public:
  HttpConnection(ShardLoop& loop, TcpSocket socket);

  // The following operations fail once this time has passed.
  void ExpireAfter(Duration time);

  // Call it first. On a TLS listener, the first byte decides whether the connection uses TLS, so
  // that health checks work without it.
  boost::asio::awaitable<absl::Status> Open(const HttpSecurity& security);
  // A body of more than kSmallBodyBytesMax, or of unknown length, needs the consent of
  // `admit_body`, which receives the request's target and returns the largest size that it accepts.
  static constexpr uint64_t kSmallBodyBytesMax = 4096;
  using AdmitBody = std::function<absl::StatusOr<uint64_t>(std::string_view target)>;
  boost::asio::awaitable<absl::Status> Read(HttpRequest& request, AdmitBody admit_body);
  boost::asio::awaitable<absl::Status> Write(std::string bytes);
  // A pending operation fails. Idempotent.
  void Close();

  const std::string& host() const { return host_; }
  bool encrypted() const { return encrypted_; }
  // After a successful Read: the subject of the client's verified certificate.
  std::optional<std::string> subject() const { return stream_->PeerSubject(); }

  void OnReadable() override { Wake(); }
  void OnWritable() override { Wake(); }

 private:
  // Appends at least one byte to `input_`.
  boost::asio::awaitable<absl::Status> Receive();
  boost::asio::awaitable<absl::Status> Wait();
  void Wake();

  ShardLoop& loop_;
  TcpSocket socket_;  // Until Open moves it into the stream.
  const std::string host_;
  std::unique_ptr<ByteStream> stream_;
  boost::asio::steady_timer timer_;
  MonoTime deadline_{};
  std::string input_;
  bool encrypted_ = false;
  bool woken_ = false;
  bool closed_ = false;
};

}  // namespace garam
