#include "security/http/exchange.h"

#include <poll.h>

#include <algorithm>
#include <array>
#include <boost/beast/http/parser.hpp>
#include <boost/beast/http/string_body.hpp>
#include <cerrno>

#include "absl/strings/ascii.h"
#include "common/status.h"
#include "security/http/run_on_thread.h"
#include "security/tls/host_connection.h"
#include "security/tls/socket_error.h"

namespace garam::http_client {
namespace {

namespace beast_http = boost::beast::http;
using StreamOrError = absl::StatusOr<std::unique_ptr<tls::SocketStream>>;

constexpr size_t kHeaderBytesMax = 64 << 10;
constexpr size_t kInputBytes = 16 << 10;

absl::Status RequestTimedOut() { return absl::DeadlineExceededError("Connection timed out"); }
absl::Status ConnectionClosed() { return absl::UnavailableError("the connection was closed"); }

absl::Status InvalidHttp(const boost::system::error_code& error) {
  return absl::UnavailableError("invalid HTTP response: " + error.message());
}

// A cancelled request leaves the thread behind, which ends by the deadline.
StreamOrError ConnectOnThread(const Options& options, MonoTime deadline) {
  return RunOnThread([host = options.host, port = options.port,
                      deadline] { return tls::ConnectToHost(host, port, deadline); },
                     [&options] { return options.cancellation->Check(); });
}

int EventsAwaitedBy(const tls::SocketStream& stream) {
  return stream.waits_to_write() ? POLLOUT : POLLIN;
}

}  // namespace

absl::StatusOr<Response> Exchange::Run(std::string_view header, const Request& request) {
  RETURN_IF_ERROR(CheckInTime());
  if (stream_ == nullptr) RETURN_IF_ERROR(Connect());
  absl::Status sent = Write(header);
  if (sent.ok() && request.write_body) sent = WriteBody(request);
  if (sent.ok()) return ReadResponse(request.response_bytes_max);
  if (!is_closed_ && !has_received_) return sent;
  // A server can reject a request without reading its body.
  absl::StatusOr<Response> response = ReadResponse(request.response_bytes_max);
  is_reusable_ = false;
  if (response.ok() && response->status >= 300) return response;
  return sent;
}

absl::Status Exchange::Connect() {
  const MonoTime begin = SystemClock().Mono();
  const MonoTime deadline = std::min(deadline_, begin + options_.connect_timeout);
  ASSIGN_OR_RETURN(stream_, options_.cancellation != nullptr
                                ? ConnectOnThread(options_, deadline)
                                : tls::ConnectToHost(options_.host, options_.port, deadline));
  if (options_.tls == nullptr) return absl::OkStatus();
  stream_->StartTls(options_.tls, options_.host);
  while (true) {
    ASSIGN_OR_RETURN(const bool is_done, stream_->Handshake());
    if (is_done) return absl::OkStatus();
    RETURN_IF_ERROR(Await(EventsAwaitedBy(*stream_), begin));
  }
}

absl::Status Exchange::CheckInTime() const {
  if (options_.cancellation != nullptr) RETURN_IF_ERROR(options_.cancellation->Check());
  return SystemClock().Mono() < deadline_ ? absl::OkStatus() : RequestTimedOut();
}

// `active_at` is the time of the last progress.
absl::Status Exchange::Await(int events, MonoTime active_at) const {
  const MonoTime end = std::min(deadline_, active_at + options_.inactivity_timeout);
  const Duration step =
      options_.cancellation != nullptr ? Cancellation::kCheckInterval : Duration(Millis(60'000));
  while (true) {
    RETURN_IF_ERROR(CheckInTime());
    const Duration left = end - SystemClock().Mono();
    if (left <= Duration::zero()) return RequestTimedOut();
    pollfd wanted{stream_->descriptor(), static_cast<int16_t>(events), 0};
    const auto wait_ms = static_cast<int>(std::chrono::ceil<Millis>(std::min(left, step)).count());
    const int ready = poll(&wanted, 1, wait_ms);
    if (ready > 0) return absl::OkStatus();
    if (ready < 0 && errno != EINTR) return tls::SocketError(errno);
  }
}

absl::Status Exchange::Write(std::string_view bytes) {
  for (MonoTime active_at = SystemClock().Mono(); !bytes.empty();) {
    RETURN_IF_ERROR(CheckInTime());
    iovec piece{const_cast<char*>(bytes.data()), bytes.size()};
    const absl::StatusOr<size_t> count = stream_->Write({&piece, 1});
    is_closed_ = absl::IsUnavailable(count.status());
    RETURN_IF_ERROR(count.status());
    if (*count > 0) {
      bytes.remove_prefix(*count);
      active_at = SystemClock().Mono();
      continue;
    }
    RETURN_IF_ERROR(CheckForEarlyResponse());
    RETURN_IF_ERROR(Await(POLLOUT | POLLIN, active_at));
  }
  return absl::OkStatus();
}

absl::Status Exchange::CheckForEarlyResponse() {
  char byte = 0;
  const absl::StatusOr<size_t> count = stream_->Read({&byte, 1});
  is_closed_ = absl::IsUnavailable(count.status());
  if (is_closed_) return ConnectionClosed();
  if (!count.ok() || *count == 0) return count.status();
  has_received_ = true;
  input_ += byte;
  return absl::UnavailableError("the server responded before the request was complete");
}

absl::Status Exchange::WriteBody(const Request& request) {
  const auto wrong_size = [] { return absl::InternalError("the body has the wrong size"); };
  int64_t left = request.body_bytes;
  MonoTime returned_at = SystemClock().Mono();
  RETURN_IF_ERROR(request.write_body([&](std::string_view bytes) {
    deadline_ += SystemClock().Mono() - returned_at;
    left -= static_cast<int64_t>(bytes.size());
    absl::Status status = left < 0 ? wrong_size() : Write(bytes);
    returned_at = SystemClock().Mono();
    return status;
  }));
  return left == 0 ? absl::OkStatus() : wrong_size();
}

absl::StatusOr<size_t> Exchange::ReadSome(std::span<char> space) {
  const MonoTime active_at = SystemClock().Mono();
  while (true) {
    RETURN_IF_ERROR(CheckInTime());
    const absl::StatusOr<size_t> count = stream_->Read(space);
    if (absl::IsUnavailable(count.status())) {
      is_closed_ = true;
      return size_t{0};
    }
    RETURN_IF_ERROR(count.status());
    has_received_ |= *count > 0;
    if (*count > 0) return *count;
    if (!stream_->has_buffered_input())
      RETURN_IF_ERROR(Await(EventsAwaitedBy(*stream_), active_at));
  }
}

absl::StatusOr<bool> Exchange::ReadMore() {
  std::array<char, kInputBytes> buffer;
  ASSIGN_OR_RETURN(const size_t count, ReadSome(buffer));
  input_.append(buffer.data(), count);
  return count > 0;
}

// Receives directly into the result.
absl::StatusOr<Bytes> Exchange::ReadBody(size_t size) {
  MutableBuffer body(size);
  size_t filled = input_.copy(body.data(), size);
  input_.erase(0, filled);
  while (filled < size) {
    ASSIGN_OR_RETURN(const size_t count, ReadSome({body.data() + filled, size - filled}));
    if (count == 0) return InvalidHttp(beast_http::error::partial_message);
    filled += count;
  }
  return body.View(0, size);
}

absl::StatusOr<Response> Exchange::ReadResponse(size_t body_bytes_max) {
  beast_http::response_parser<beast_http::string_body> parser;
  parser.header_limit(kHeaderBytesMax);
  parser.body_limit(body_bytes_max);
  while (!parser.is_done() && !(parser.is_header_done() && parser.content_length())) {
    boost::system::error_code error = beast_http::error::need_more;
    if (!input_.empty()) input_.erase(0, parser.put(boost::asio::buffer(input_), error));
    // The parser's limits do not cover the line that begins a chunk.
    if (error == beast_http::error::need_more &&
        input_.size() <= std::max(body_bytes_max, kHeaderBytesMax)) {
      ASSIGN_OR_RETURN(const bool is_open, ReadMore());
      if (is_open) continue;
      if (!parser.is_header_done()) return ConnectionClosed();
      parser.put_eof(error);
    }
    if (error) return InvalidHttp(error);
  }
  Response response{.status = parser.get().result_int()};
  for (const auto& field : parser.get()) {
    response.headers.emplace(absl::AsciiStrToLower(std::string(field.name_string())),
                             std::string(field.value()));
  }
  if (parser.is_done()) {
    response.body = Bytes::Take(std::move(parser.get().body()));
  } else if (*parser.content_length() > body_bytes_max) {
    return InvalidHttp(beast_http::error::body_limit);
  } else {
    ASSIGN_OR_RETURN(response.body, ReadBody(*parser.content_length()));
  }
  // After an interim status, the final response is still to come.
  is_reusable_ = parser.keep_alive() && response.status >= 200 && input_.empty() && !is_closed_;
  return response;
}

}  // namespace garam::http_client
