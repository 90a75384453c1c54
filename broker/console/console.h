// The web console: serves the page, and runs the handlers of its API on threads of its own
// (docs/design/console.md).
//
// Threads:   as HttpApplication; Stop on the owner's thread.
// Ownership: `broker` outlives the console.
#pragma once

#include <atomic>
#include <set>
#include <string>
#include <vector>

#include "broker/broker.h"
#include "broker/console/relay_network.h"
#include "broker/console/site_policy.h"
#include "broker/http/http_application.h"
#include "common/mutex.h"
#include "common/thread_pool.h"
#include "console/api/router.h"

namespace garam::console {

class Console final : public HttpApplication {
 public:
  Console(const Broker& broker, RelayTo relay, std::string version);

  bool Serves(std::string_view path) const override;
  std::optional<HttpResponse> RespondWithoutLogin(const HttpMessage& message) const override;
  void Handle(HttpMessage message, HttpAdmission admission, HttpDone done) override;

  // Makes the running handlers fail, and waits for them.
  void Stop();

 private:
  std::optional<HttpResponse> PublicResponse(const HttpMessage& message) const;
  boost::json::object Session(const HttpAdmission& admission) const;
  void Dispatch(HttpMessage message, HttpAdmission admission, HttpDone done);
  Result Run(const RouteMatch& match, const HttpMessage& message, const HttpAdmission& admission);
  bool Enter(const std::string& caller);
  void Leave(const std::string& caller);

  const Broker& broker_;
  const RelayTo relay_;
  const std::string version_;
  const SitePolicy policy_;
  const std::vector<Route> routes_ = AllRoutes();
  std::atomic<bool> stopping_ = false;
  Mutex mutex_;
  // The caller of each queued or running request.
  std::multiset<std::string> pending_ ABSL_GUARDED_BY(mutex_);
  ThreadPool workers_;
  ThreadPool scanner_;
};

}  // namespace garam::console
