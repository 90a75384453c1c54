// A small HTTP/1.1 server for what people and monitors ask: GET and HEAD of a few fixed paths, and
// POST where something is to be done.
// It takes connections up to a limit, closes those that are slow or silent, and where there is no
// room for another, the one that has been silent for longest. POSTs of other sites' pages are
// refused. Each route has a rule, which HttpGuard enforces before the handler runs. An
// HttpApplication may serve further paths.
//
// Threads:   Route, Start and Stop on the owner's thread. Handlers run on the loop, so they must be
//            quick and must not block; they may answer later, from any thread. The loop must be
//            running from Start to Stop.
// Ownership: `loop` outlives the server; what handlers refer to outlives Stop.
// Errors:    Start: kInvalidConfig in one line when the address cannot be had.
#pragma once

#include <boost/asio/awaitable.hpp>
#include <cstdint>
#include <functional>
#include <list>
#include <memory>
#include <set>
#include <string>
#include <vector>

#include "absl/functional/any_invocable.h"
#include "absl/status/status.h"
#include "broker/asio/asio_executor.h"
#include "broker/asio/task_group.h"
#include "broker/asio/tcp_listener.h"
#include "broker/config/broker_config.h"
#include "broker/http/http_application.h"
#include "broker/http/http_connection.h"
#include "broker/http/http_guard.h"
#include "broker/http/http_response.h"
#include "broker/http/http_security.h"
#include "common/clock.h"

namespace garam {

struct HttpCall {
  bool post = false;    // Else it changes nothing: GET or HEAD.
  std::string rest{};   // Of the path, behind the route's prefix; without the query.
  std::string query{};  // Without the question mark.
};

// The callers who may GET a route. A POST always needs the operation Alter on the cluster.
enum class HttpRule { kAnybody, kDescribeCluster };

struct HttpRoute {
  using Handler = std::function<void(const HttpCall& call, HttpDone done)>;

  std::string path;
  bool is_prefix;
  HttpRule rule;
  Handler handler;
};

class HttpServer {
 public:
  using Handler = HttpRoute::Handler;

  // A handler has `answer_max` to answer, or the client is told that it has not.
  HttpServer(ShardLoop& loop, HostPort address, HttpSecurity security,
             Duration answer_max = std::chrono::seconds(30));
  ~HttpServer();
  HttpServer(const HttpServer&) = delete;
  HttpServer& operator=(const HttpServer&) = delete;

  // Before Start. `path` without a query.
  void Route(std::string path, HttpRule rule, Handler handler);
  // The same for every longer path that begins with `prefix`, and for POST too.
  void RouteUnder(std::string prefix, HttpRule rule, Handler handler);
  // Before Start. `application` outlives Stop.
  void Mount(HttpApplication& application) { application_ = &application; }
  const std::vector<HttpRoute>& routes() const { return routes_; }

  // An error calls the address `name`.
  absl::Status Start(const char* name = "garam.http.listener");
  // Call it, from any thread, once the broker is ready to serve clients. Until then its ACLs may be
  // incomplete, so an authorizer admits only super users.
  void OnAclsLoaded() { guard_->OnAclsLoaded(); }
  // Closes everything and waits for it. Idempotent.
  void Stop();

  // The configured port, or what 0 became.
  uint16_t port() const { return listener_.port(); }

 private:
  bool MakeRoom();
  boost::asio::awaitable<void> Serve(TcpSocket socket);
  boost::asio::awaitable<absl::Status> AwaitRequest(HttpConnection& connection, bool first,
                                                    HttpRequest& request);
  absl::StatusOr<uint64_t> AdmitBody(HttpConnection& connection, std::string_view target);
  boost::asio::awaitable<HttpResponse> Ask(HttpRequest& request, HttpCaller caller);
  void CallApplication(HttpMessage message, HttpCaller caller, HttpDone done);
  void Answer(HttpRequest& request, HttpCaller caller, HttpDone done);
  void CallIfAdmitted(const HttpRoute& route, HttpCall call, HttpCaller caller, HttpDone done);

  ShardLoop& loop_;
  const HostPort address_;
  const Duration answer_max_;
  const std::shared_ptr<HttpGuard> guard_;
  std::vector<HttpRoute> routes_;
  HttpApplication* application_ = nullptr;
  TaskGroup tasks_;
  TcpListener listener_;
  // Of the loop.
  size_t connections_ = 0;
  std::list<HttpConnection*> silent_;       // Waiting for a request, the longest first.
  std::set<HttpConnection*> large_bodies_;  // Receiving or handling a large request.
  bool started_ = false;
};

}  // namespace garam
