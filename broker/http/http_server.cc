#include "broker/http/http_server.h"

#include <boost/asio/as_tuple.hpp>
#include <boost/asio/steady_timer.hpp>
#include <boost/asio/use_awaitable.hpp>
#include <boost/asio/write.hpp>
#include <boost/beast/core/flat_buffer.hpp>
#include <boost/beast/core/tcp_stream.hpp>
#include <boost/beast/http.hpp>
#include <memory>
#include <utility>

#include "absl/cleanup/cleanup.h"
#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "broker/http/origin_check.h"
#include "common/logging.h"
#include "common/status.h"

namespace garam {
namespace {

namespace asio = boost::asio;
namespace beast = boost::beast;
namespace http = boost::beast::http;

constexpr auto kAwait = asio::as_tuple(asio::use_awaitable);
constexpr std::string_view kNotHttp =
    "HTTP/1.1 400 Bad Request\r\nConnection: close\r\nContent-Length: 0\r\n\r\n";
constexpr size_t kConnectionsMax = 64;
constexpr uint32_t kHeaderBytesMax = 8192;
constexpr uint64_t kBodyBytesMax = 4096;
constexpr std::chrono::seconds kRequestTimeout{10};
constexpr std::chrono::seconds kIdleTimeout{60};

const HttpResponse kNotAllowed{.status = 405, .body = "method not allowed\n"};
const HttpResponse kForeignPage{.status = 403, .body = "cross-site requests are not allowed\n"};

// Where the coroutine that asked finds the answer. The timer ends with it, or without one.
struct PendingAnswer {
  PendingAnswer(asio::io_context& context, Duration most) : timer(context, most) {}

  asio::steady_timer timer;
  HttpResponse response{.status = 504, .body = "the request timed out\n"};
};

using Request = http::request<http::string_body>;
using Response = http::response<http::string_body>;

bool IsFromForeignPage(const Request& request) {
  const auto header = [&request](std::string_view name) {
    const auto value = request[{name.data(), name.size()}];
    return std::string_view(value.data(), value.size());
  };
  return !IsTrustedOrigin(header("Host"), header("Origin"), header("Sec-Fetch-Site"));
}

Response MakeResponse(const Request& request, HttpResponse answer) {
  Response response{static_cast<http::status>(answer.status), request.version()};
  response.set(http::field::content_type, answer.content_type);
  response.set(http::field::cache_control, "no-store");
  response.keep_alive(request.keep_alive());
  const size_t size = answer.body.size();
  if (request.method() != http::verb::head) response.body() = std::move(answer.body);
  response.content_length(size);
  return response;
}

}  // namespace

HttpServer::HttpServer(ShardLoop& loop, HostPort address, Duration answer_max)
    : loop_(loop),
      address_(std::move(address)),
      answer_max_(answer_max),
      tasks_(loop),
      listener_(loop, "http", [this](TcpSocket& socket) {
        if (connections_ < kConnectionsMax || MakeRoom()) {
          ++connections_;
          tasks_.Spawn("http connection", Serve(std::move(socket)));
        }
        return TcpListener::Delay{};
      }) {}

HttpServer::~HttpServer() { Stop(); }

void HttpServer::Route(std::string path, Handler handler) {
  handlers_[std::move(path)] = std::move(handler);
}

void HttpServer::RouteUnder(std::string prefix, Handler handler) {
  prefixes_[std::move(prefix)] = std::move(handler);
}

absl::Status HttpServer::Start() {
  const absl::Status status = listener_.Listen({.host = address_.host, .port = address_.port});
  if (!status.ok()) {
    return MakeError(Errc::kInvalidConfig,
                     absl::StrCat("cannot listen on garam.http.listener ", address_.ToString(),
                                  ": ", status.message()));
  }
  started_ = true;
  listener_.Start();
  return absl::OkStatus();
}

void HttpServer::Stop() {
  if (!std::exchange(started_, false)) return;
  listener_.Close();
  tasks_.Join();
}

// The one that has been silent for longest goes; its coroutine then ends by itself.
bool HttpServer::MakeRoom() {
  if (silent_.empty()) return false;
  silent_.front()->close();
  silent_.pop_front();
  return true;
}

asio::awaitable<void> HttpServer::Serve(TcpSocket socket) {
  const absl::Cleanup gone = [this] { --connections_; };
  beast::tcp_stream stream(std::move(socket));
  beast::flat_buffer buffer;
  auto timeout = kRequestTimeout;
  while (!tasks_.cancelled()) {
    http::request_parser<http::string_body> parser;
    parser.header_limit(kHeaderBytesMax);
    parser.body_limit(kBodyBytesMax);
    stream.expires_after(timeout);
    silent_.push_back(&stream);
    auto [read_error, read] = co_await http::async_read(stream, buffer, parser, kAwait);
    silent_.remove(&stream);
    if (read_error == http::error::bad_method) {
      // A Kafka client at the wrong port learns from this what the port speaks.
      co_await asio::async_write(stream, asio::buffer(kNotHttp), kAwait);
    }
    if (read_error) break;
    const Request request = parser.release();
    HttpResponse answer = kNotAllowed;
    const bool post = request.method() == http::verb::post;
    if (post && IsFromForeignPage(request)) {
      answer = kForeignPage;
    } else if (post || request.method() == http::verb::get ||
               request.method() == http::verb::head) {
      answer = co_await Ask(post, std::string(request.target()));
    }
    if (tasks_.cancelled()) break;
    Response response = MakeResponse(request, std::move(answer));
    http::response_serializer<http::string_body> serializer(response);
    stream.expires_after(kRequestTimeout);
    auto [write_error, written] = co_await http::async_write(stream, serializer, kAwait);
    if (write_error || response.need_eof()) break;
    timeout = kIdleTimeout;
  }
  boost::system::error_code ignored;
  stream.socket().shutdown(TcpSocket::shutdown_both, ignored);
}

asio::awaitable<HttpResponse> HttpServer::Ask(bool post, std::string target) {
  const auto pending = std::make_shared<PendingAnswer>(loop_.context(), answer_max_);
  const std::weak_ptr<PendingAnswer> waiting = pending;
  Answer(post, target, [&loop = loop_, waiting](HttpResponse response) {
    loop.Post([waiting, response = std::move(response)]() mutable {
      const std::shared_ptr<PendingAnswer> in_time = waiting.lock();
      if (in_time == nullptr) return;
      in_time->response = std::move(response);
      in_time->timer.cancel();
    });
  });
  co_await pending->timer.async_wait(kAwait);
  co_return std::move(pending->response);
}

void HttpServer::Answer(bool post, const std::string& target, HttpDone done) const {
  const std::string path = target.substr(0, target.find('?'));
  const auto found = handlers_.find(path);
  if (found != handlers_.end()) {
    return post ? std::move(done)(kNotAllowed) : found->second({}, std::move(done));
  }
  for (const auto& [prefix, handler] : prefixes_) {
    if (path.size() <= prefix.size() || !absl::StartsWith(path, prefix)) continue;
    return handler({post, path.substr(prefix.size())}, std::move(done));
  }
  std::move(done)({.status = 404, .body = "not found\n"});
}

}  // namespace garam
