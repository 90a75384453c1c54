// The web console: serves the page, and runs the handlers of its API on threads of its own
// (docs/design/console.md).
//
// Threads:   as HttpApplication; Stop on the owner's thread.
// Ownership: `broker` outlives the console.
#pragma once

#include <atomic>
#include <memory>
#include <string>
#include <vector>

#include "broker/broker.h"
#include "broker/console/caller_slots.h"
#include "broker/console/relay_network.h"
#include "broker/console/site_policy.h"
#include "broker/http/http_application.h"
#include "common/thread_pool.h"
#include "console/api/router.h"

namespace garam::console {

class Console final : public HttpApplication {
 public:
  // kInvalidConfig if the settings of the schema registry are wrong. It does not connect to it.
  static absl::StatusOr<std::unique_ptr<Console>> Open(const Broker& broker, RelayTo relay,
                                                       std::string version);

  // `registry` may be null.
  Console(const Broker& broker, RelayTo relay, std::string version,
          std::shared_ptr<schemas::Registry> registry);

  bool Serves(std::string_view path) const override;
  std::optional<HttpResponse> RespondWithoutLogin(const HttpMessage& message) const override;
  void Handle(HttpMessage message, HttpAdmission admission, HttpDone done) override;

  // Makes the running handlers fail, and waits for them.
  void Stop();

 private:
  struct Pending {
    RouteMatch match;
    HttpMessage message;
    HttpAdmission admission;
    std::string caller;
    HttpDone done;
  };

  std::optional<HttpResponse> PublicResponse(const HttpMessage& message) const;
  boost::json::object Session(const HttpAdmission& admission) const;
  void Dispatch(HttpMessage message, HttpAdmission admission, HttpDone done);
  void Submit(Pending request, bool may_wait_for_registry);
  Result Run(const Pending& request, RegistryAccess& registry);

  const Broker& broker_;
  const RelayTo relay_;
  const std::string version_;
  const SitePolicy policy_;
  const std::shared_ptr<schemas::Registry> registry_;
  const std::vector<Route> routes_ = AllRoutes();
  std::atomic<bool> stopping_ = false;
  CallerSlots pending_;  // For the queued and the running requests.
  CallerSlots pending_with_registry_;
  // For the requests that need the schema registry, so that no other request waits for it.
  ThreadPool registry_workers_;
  ThreadPool registry_scanner_;
  ThreadPool workers_;
  ThreadPool scanner_;
};

}  // namespace garam::console
