#include "broker/http/http_server.h"

#include <algorithm>
#include <boost/asio/as_tuple.hpp>
#include <boost/asio/steady_timer.hpp>
#include <boost/asio/use_awaitable.hpp>
#include <boost/beast/http.hpp>
#include <memory>
#include <sstream>
#include <utility>

#include "absl/cleanup/cleanup.h"
#include "absl/strings/str_cat.h"
#include "broker/http/origin_check.h"
#include "common/escape.h"
#include "common/status.h"

namespace garam {
namespace {

namespace asio = boost::asio;
namespace http = boost::beast::http;

constexpr size_t kConnectionsMax = 2 * HttpGuard::kPendingLoginsMax;
constexpr size_t kLargeBodiesMax = 8;
constexpr size_t kAuditedPathBytesMax = 64;
constexpr std::chrono::seconds kWriteTimeout{10};
constexpr std::chrono::seconds kIdleTimeout{60};

const HttpResponse kNotAllowed{.status = 405, .body = "method not allowed\n"};
const HttpResponse kForeignPage{.status = 403, .body = "cross-site requests are not allowed\n"};

// Where the coroutine that asked finds the answer. The timer ends with it, or without one.
struct PendingAnswer {
  PendingAnswer(asio::io_context& context, Duration most) : timer(context, most) {}

  asio::steady_timer timer;
  HttpResponse response{.status = 504, .body = "the request timed out\n"};
};

std::string_view HeaderOf(const HttpRequest& request, const char* name) {
  const auto value = request[name];
  return {value.data(), value.size()};
}

bool IsFromForeignPage(const HttpRequest& request) {
  return !IsTrustedOrigin(HeaderOf(request, "Host"), HeaderOf(request, "Origin"),
                          HeaderOf(request, "Sec-Fetch-Site"));
}

HttpCaller CallerOf(const HttpConnection& connection, const HttpRequest& request) {
  return {.host = connection.host(),
          .encrypted = connection.encrypted(),
          .subject = connection.subject(),
          .authorization = std::string(HeaderOf(request, "Authorization"))};
}

std::string_view PathOf(std::string_view target) { return target.substr(0, target.find('?')); }

std::string QueryOf(std::string_view target) {
  return std::string(target.substr(std::min(PathOf(target).size() + 1, target.size())));
}

// Takes the body out of `request`.
HttpMessage MessageOf(HttpRequest& request) {
  const std::string target(request.target());
  const std::string_view path = PathOf(target);
  return {
      .method = request.method() == http::verb::head ? "GET" : std::string(request.method_string()),
      .path = std::string(path),
      .query = QueryOf(target),
      .host = std::string(HeaderOf(request, "Host")),
      .origin = std::string(HeaderOf(request, "Origin")),
      .sec_fetch_site = std::string(HeaderOf(request, "Sec-Fetch-Site")),
      .accept_encoding = std::string(HeaderOf(request, "Accept-Encoding")),
      .if_none_match = std::string(HeaderOf(request, "If-None-Match")),
      .body = std::move(request.body())};
}

// The response to a request that could not be read, or nothing. A Kafka client at the wrong port
// learns from it what the port speaks.
std::string RejectionOf(const absl::Status& error) {
  const char* const status = absl::IsInvalidArgument(error)     ? "400 Bad Request"
                             : absl::IsOutOfRange(error)        ? "413 Payload Too Large"
                             : absl::IsResourceExhausted(error) ? "503 Service Unavailable"
                                                                : nullptr;
  if (status == nullptr) return {};
  return absl::StrCat("HTTP/1.1 ", status, "\r\nConnection: close\r\nContent-Length: 0\r\n\r\n");
}

std::string Serialize(const HttpRequest& request, const HttpResponse& answer, bool keep_alive) {
  http::response<http::empty_body> head{static_cast<http::status>(answer.status),
                                        request.version()};
  head.set(http::field::content_type, answer.content_type);
  head.set(http::field::cache_control, "no-store");
  if (!answer.challenge.empty()) head.set(http::field::www_authenticate, answer.challenge);
  for (const auto& [name, value] : answer.headers) head.set(name, value);
  head.keep_alive(keep_alive);
  head.content_length(answer.body.size());
  std::ostringstream text;
  text << head.base();
  return request.method() == http::verb::head ? text.str() : text.str() + answer.body;
}

bool Serves(const HttpRoute& route, const std::string& path) {
  if (!route.is_prefix) return path == route.path;
  return path.size() > route.path.size() && path.starts_with(route.path);
}

}  // namespace

HttpServer::HttpServer(ShardLoop& loop, HostPort address, HttpSecurity security,
                       Duration answer_max)
    : loop_(loop),
      address_(std::move(address)),
      answer_max_(answer_max),
      guard_(std::make_shared<HttpGuard>(loop, std::move(security))),
      tasks_(loop),
      listener_(loop, "http", [this](TcpSocket& socket) {
        if (connections_ < kConnectionsMax || MakeRoom()) {
          ++connections_;
          tasks_.Spawn("http connection", Serve(std::move(socket)));
        }
        return TcpListener::Delay{};
      }) {}

HttpServer::~HttpServer() { Stop(); }

void HttpServer::Route(std::string path, HttpRule rule, Handler handler) {
  routes_.push_back(
      {.path = std::move(path), .is_prefix = false, .rule = rule, .handler = std::move(handler)});
}

void HttpServer::RouteUnder(std::string prefix, HttpRule rule, Handler handler) {
  routes_.push_back(
      {.path = std::move(prefix), .is_prefix = true, .rule = rule, .handler = std::move(handler)});
}

absl::Status HttpServer::Start(const char* name) {
  const absl::Status status = listener_.Listen({.host = address_.host, .port = address_.port});
  if (!status.ok()) {
    return MakeError(
        Errc::kInvalidConfig,
        absl::StrCat("cannot listen on ", name, " ", address_.ToString(), ": ", status.message()));
  }
  started_ = true;
  listener_.Start();
  return absl::OkStatus();
}

void HttpServer::Stop() {
  if (!std::exchange(started_, false)) return;
  listener_.Close();
  loop_.RunAndWait([this] { guard_->Stop(); });
  tasks_.Join();
}

// The one that has been silent for longest goes; its coroutine then ends by itself.
bool HttpServer::MakeRoom() {
  if (silent_.empty()) return false;
  silent_.front()->Close();
  silent_.pop_front();
  return true;
}

asio::awaitable<void> HttpServer::Serve(TcpSocket socket) {
  const auto connection = std::make_shared<HttpConnection>(loop_, std::move(socket));
  const absl::Cleanup gone = [this, open = connection.get()] {
    silent_.remove(open);
    large_bodies_.erase(open);
    open->Close();
    --connections_;
  };
  for (bool first = true; !tasks_.cancelled(); first = false) {
    HttpRequest request;
    const absl::Status read = co_await AwaitRequest(*connection, first, request);
    connection->ExpireAfter(kWriteTimeout);
    if (std::string rejection = RejectionOf(read); !rejection.empty()) {
      const absl::Status written = co_await connection->Write(std::move(rejection));
      written.IgnoreError();  // The connection is closed in any case.
    }
    if (!read.ok()) break;
    HttpCaller caller = CallerOf(*connection, request);
    if (first) guard_->OnHandshake(caller);
    const HttpResponse answer = co_await Ask(request, std::move(caller));
    if (tasks_.cancelled()) break;
    large_bodies_.erase(connection.get());
    const bool keep_alive = request.keep_alive() && answer.status != 401;
    std::string bytes = Serialize(request, answer, keep_alive);
    connection->ExpireAfter(kWriteTimeout);
    const absl::Status written = co_await connection->Write(std::move(bytes));
    if (!written.ok() || !keep_alive) break;
  }
}

// The time limit of the first request includes the TLS handshake.
asio::awaitable<absl::Status> HttpServer::AwaitRequest(HttpConnection& connection, bool first,
                                                       HttpRequest& request) {
  const HttpSecurity& security = guard_->security();
  connection.ExpireAfter(first ? security.settings.login_timeout : Duration(kIdleTimeout));
  silent_.push_back(&connection);
  absl::Status status;
  if (first) status = co_await connection.Open(security);
  HttpConnection::AdmitBody admit_body =
      std::bind_front(&HttpServer::AdmitBody, this, std::ref(connection));
  if (status.ok()) status = co_await connection.Read(request, std::move(admit_body));
  silent_.remove(&connection);
  if (absl::IsUnauthenticated(status)) {
    security.audit.LoginFailed(guard_->OriginOf(connection.host(), ""),
                               std::string(status.message()));
  }
  co_return status;
}

// Only the application takes large bodies. They arrive before the login is checked, so they are
// few, and each must arrive soon.
absl::StatusOr<uint64_t> HttpServer::AdmitBody(HttpConnection& connection,
                                               std::string_view target) {
  if (application_ == nullptr || !application_->Serves(PathOf(target))) {
    return HttpConnection::kSmallBodyBytesMax;
  }
  if (large_bodies_.size() >= kLargeBodiesMax) {
    return absl::ResourceExhaustedError("too many large requests are in progress");
  }
  large_bodies_.insert(&connection);
  connection.ExpireAfter(kWriteTimeout);
  return HttpApplication::kBodyBytesMax;
}

// Every response passes through the loop's queue, so pipelined requests cannot occupy the loop.
asio::awaitable<HttpResponse> HttpServer::Ask(HttpRequest& request, HttpCaller caller) {
  const auto pending = std::make_shared<PendingAnswer>(loop_.context(), answer_max_);
  const std::weak_ptr<PendingAnswer> waiting = pending;
  Answer(request, std::move(caller), [&loop = loop_, waiting](HttpResponse response) {
    loop.Post([waiting, response = std::move(response)]() mutable {
      const std::shared_ptr<PendingAnswer> in_time = waiting.lock();
      if (in_time == nullptr) return;
      in_time->response = std::move(response);
      in_time->timer.cancel();
    });
  });
  co_await pending->timer.async_wait(asio::as_tuple(asio::use_awaitable));
  co_return std::move(pending->response);
}

void HttpServer::CallApplication(HttpMessage message, HttpCaller caller, HttpDone done) {
  if (std::optional<HttpResponse> response = application_->RespondWithoutLogin(message)) {
    return std::move(done)(*std::move(response));
  }
  guard_->Admit(std::move(caller), std::nullopt, /*request=*/{},
                [this, message = std::move(message),
                 done = std::move(done)](HttpAdmission admission) mutable {
                  application_->Handle(std::move(message), std::move(admission), std::move(done));
                });
}

void HttpServer::Answer(HttpRequest& request, HttpCaller caller, HttpDone done) {
  const std::string target(request.target());
  const std::string path(PathOf(target));
  if (application_ != nullptr && application_->Serves(path)) {
    return CallApplication(MessageOf(request), std::move(caller), std::move(done));
  }
  const bool post = request.method() == http::verb::post;
  if (post && IsFromForeignPage(request)) return std::move(done)(kForeignPage);
  if (!post && request.method() != http::verb::get && request.method() != http::verb::head) {
    return std::move(done)(kNotAllowed);
  }
  const auto route =
      std::ranges::find_if(routes_, [&](const HttpRoute& each) { return Serves(each, path); });
  if (route == routes_.end()) return std::move(done)({.status = 404, .body = "not found\n"});
  if (post && !route->is_prefix) return std::move(done)(kNotAllowed);
  HttpCall call{post, path.substr(route->path.size()), QueryOf(target)};
  if (!post && route->rule == HttpRule::kAnybody) return route->handler(call, std::move(done));
  CallIfAdmitted(*route, std::move(call), std::move(caller), std::move(done));
}

// The guard drops its completions when the server stops, so they may refer to the server.
void HttpServer::CallIfAdmitted(const HttpRoute& route, HttpCall call, HttpCaller caller,
                                HttpDone done) {
  const AclOperation operation = call.post ? AclOperation::kAlter : AclOperation::kDescribe;
  const std::string name = absl::StrCat(call.post ? "POST " : "GET ", route.path,
                                        EscapeControls(call.rest.substr(0, kAuditedPathBytesMax)));
  HttpGuard::Done proceed = [this, &route, name, host = caller.host, call = std::move(call),
                             done = std::move(done)](HttpAdmission admission) mutable {
    if (admission.refusal.has_value()) return std::move(done)(*std::move(admission.refusal));
    if (call.post) {
      guard_->security().audit.Changed(guard_->OriginOf(host, admission.user), "requested " + name);
    }
    route.handler(call, std::move(done));
  };
  guard_->Admit(std::move(caller), operation, name, std::move(proceed));
}

}  // namespace garam
