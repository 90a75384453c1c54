#include "broker/console/console.h"

#include <sys/resource.h>
#include <unistd.h>

#include <algorithm>
#include <boost/json/serialize.hpp>
#include <boost/json/value_from.hpp>
#include <utility>

#include "absl/strings/ascii.h"
#include "absl/strings/str_cat.h"
#include "broker/console/command_listeners.h"
#include "broker/console/files.h"
#include "client/schemas/registry.h"
#include "common/escape.h"
#include "console/api/errors.h"
#include "coordinator/metadata/image/tiered_topics.h"

namespace garam::console {
namespace {

constexpr std::string_view kPagePrefix = "/console/";
constexpr std::string_view kApiPrefix = "/console/api/v1";

constexpr size_t kWorkerThreads = 4;
// Pending requests and logins together leave some of the server's connections for health checks.
constexpr size_t kPendingMax = 24;
constexpr size_t kPendingOfCallerMax = 16;
// Requests that wait for a slow schema registry leave room for the others.
constexpr size_t kPendingWithRegistryMax = 8;
constexpr size_t kPendingWithRegistryOfCallerMax = 6;  // As many as a browser sends at a time.
// Added to the nice value of the console's threads, so that clients' requests run first.
constexpr int kWorkerNiceness = 5;
constexpr int kScannerNiceness = 10;

HttpResponse JsonResponse(unsigned status, const boost::json::object& body) {
  return {.status = status,
          .content_type = "application/json",
          .body = EscapeSerializedJson(boost::json::serialize(body))};
}

HttpResponse ErrorResponse(unsigned status, std::string_view code, std::string_view message) {
  return JsonResponse(status, {{"error", {{"code", code}, {"message", message}}}});
}

HttpResponse ResponseOf(const Result& result) {
  if (result.ok()) return JsonResponse(200, *result);
  return JsonResponse(StatusOfError(result.status()), {{"error", ErrorJson(result.status())}});
}

// A browser would show its own dialog for the challenge Basic, instead of the page's login form.
HttpResponse LoginRefusal(const HttpResponse& refusal) {
  HttpResponse response =
      ErrorResponse(refusal.status, refusal.status == 503 ? "BUSY" : "UNAUTHENTICATED",
                    std::string(absl::StripAsciiWhitespace(refusal.body)));
  if (!refusal.challenge.empty()) response.challenge = "Bearer realm=\"garam\"";
  return response;
}

// On Linux each thread has its own nice value. A failure only leaves the priority as it was.
void LowerPriority(int niceness) {
  setpriority(PRIO_PROCESS, gettid(), getpriority(PRIO_PROCESS, getpid()) + niceness);
}

}  // namespace

absl::StatusOr<std::unique_ptr<Console>> Console::Open(const Broker& broker, RelayTo relay,
                                                       std::string version) {
  std::shared_ptr<schemas::Registry> registry;
  if (const auto& properties = broker.config().console.schema_registry; !properties.empty()) {
    absl::StatusOr<std::shared_ptr<schemas::Registry>> opened = schemas::Registry::Open(properties);
    if (!opened.ok()) {
      return MakeError(
          Errc::kInvalidConfig,
          absl::StrCat("the schema registry of the console (keys with the prefix garam.console.): ",
                       opened.status().message()));
    }
    registry = *std::move(opened);
  }
  return std::make_unique<Console>(broker, std::move(relay), std::move(version),
                                   std::move(registry));
}

Console::Console(const Broker& broker, RelayTo relay, std::string version,
                 std::shared_ptr<schemas::Registry> registry)
    : broker_(broker),
      relay_(std::move(relay)),
      version_(std::move(version)),
      policy_(broker.config().console.urls),
      registry_(std::move(registry)),
      pending_(kPendingMax, kPendingOfCallerMax),
      pending_with_registry_(kPendingWithRegistryMax, kPendingWithRegistryOfCallerMax),
      registry_workers_("garam-webs", kWorkerThreads),
      registry_scanner_("garam-scans", 1),
      workers_("garam-web", kWorkerThreads),
      scanner_("garam-scan", 1) {}

bool Console::Serves(std::string_view path) const {
  return path == "/" || path == "/console" || path.starts_with(kPagePrefix);
}

std::optional<HttpResponse> Console::RespondWithoutLogin(const HttpMessage& message) const {
  std::optional<HttpResponse> response = PublicResponse(message);
  if (response.has_value()) policy_.AddHeaders(message.origin, *response);
  return response;
}

std::optional<HttpResponse> Console::PublicResponse(const HttpMessage& message) const {
  if (const absl::Status host = policy_.CheckHost(message); !host.ok()) return ResponseOf(host);
  // A link on another site may lead to the page, so the files are served to any page.
  if (!message.path.starts_with(kPagePrefix)) {
    return HttpResponse{.status = 302, .headers = {{"Location", "console/"}}};
  }
  const std::string name = message.path.substr(kPagePrefix.size());
  if (message.method == "GET") {
    if (std::optional<HttpResponse> file = ServeFile(name, message)) return file;
  }
  if (const absl::Status page = policy_.CheckPage(message); !page.ok()) return ResponseOf(page);
  if (message.method == "OPTIONS") return HttpResponse{};
  if (name == "ping") {
    if (stopping_) return ResponseOf(absl::UnavailableError("the broker is stopping"));
    return JsonResponse(200, {});
  }
  if (name == "brokers.json") {
    return JsonResponse(200, {{"urls", boost::json::value_from(broker_.config().console.urls)}});
  }
  if (message.path.starts_with(kApiPrefix)) return std::nullopt;
  return ResponseOf(absl::NotFoundError("there is no such file"));
}

void Console::Handle(HttpMessage message, HttpAdmission admission, HttpDone done) {
  HttpDone respond = [this, origin = message.origin,
                      done = std::move(done)](HttpResponse response) mutable {
    policy_.AddHeaders(origin, response);
    std::move(done)(std::move(response));
  };
  if (admission.refusal.has_value()) return std::move(respond)(LoginRefusal(*admission.refusal));
  message.path.erase(0, kApiPrefix.size());
  if (message.method == "GET" && message.path == "/session") {
    return std::move(respond)(JsonResponse(200, Session(admission)));
  }
  Dispatch(std::move(message), std::move(admission), std::move(respond));
}

boost::json::object Console::Session(const HttpAdmission& admission) const {
  const BrokerConfig& config = broker_.config();
  const auto [listener, outside] = ChooseCommandListeners(config);
  boost::json::object session{
      {"user", admission.user},
      {"mode", kConsoleModeNames[static_cast<int>(config.console.mode)]},
      {"broker", config.node_id.value()},
      {"version", version_},
      {"has_schema_registry", registry_ != nullptr},
      {"bootstrap", listener->address.ToString()},
      {"is_secured",
       config.security.listeners.at(listener->name).protocol != SecurityProtocol::kPlaintext}};
  if (outside != nullptr) session["host_bootstrap"] = outside->address.ToString();
  return session;
}

void Console::Dispatch(HttpMessage message, HttpAdmission admission, HttpDone done) {
  absl::StatusOr<RouteMatch> match =
      FindRoute(routes_, broker_.config().console.mode, message.method, message.path);
  if (!match.ok()) return std::move(done)(ResponseOf(match.status()));
  std::string caller = absl::StrCat(admission.address, " ", admission.user);
  if (!pending_.Take(caller)) {
    return std::move(done)(
        ErrorResponse(503, "BUSY", "too many console requests are pending: repeat the request"));
  }
  Submit({*std::move(match), std::move(message), std::move(admission), std::move(caller),
          std::move(done)},
         /*may_wait_for_registry=*/false);
}

void Console::Submit(Pending request, bool may_wait_for_registry) {
  const bool is_scan = request.match.route->is_scan;
  ThreadPool& pool = may_wait_for_registry ? (is_scan ? registry_scanner_ : registry_workers_)
                                           : (is_scan ? scanner_ : workers_);
  pool.Submit([this, is_scan, may_wait_for_registry, request = std::move(request)]() mutable {
    LowerPriority(is_scan ? kScannerNiceness : kWorkerNiceness);
    RegistryAccess registry(registry_.get(), may_wait_for_registry);
    HttpResponse response = ResponseOf(Run(request, registry));
    if (registry.is_wanted()) {
      if (pending_with_registry_.Take(request.caller)) {
        return Submit(std::move(request), /*may_wait_for_registry=*/true);
      }
      response = ErrorResponse(
          503, "BUSY", "too many console requests need the schema registry: repeat the request");
    }
    if (may_wait_for_registry) pending_with_registry_.Release(request.caller);
    pending_.Release(request.caller);
    std::move(request.done)(std::move(response));
  });
}

Result Console::Run(const Pending& request, RegistryAccess& registry) {
  const RouteMatch& match = request.match;
  const HttpMessage& message = request.message;
  const HttpAdmission& admission = request.admission;
  ASSIGN_OR_RETURN(const boost::json::value input,
                   ReadInput(match.parameters, message.query, message.body));
  RelayNetwork network(broker_, relay_, stopping_,
                       {.user = admission.user,
                        .address = admission.address,
                        .protocol = admission.protocol,
                        .login_method = admission.login_method});
  const client::milliseconds timeout = message.method == "GET" ? kReadTimeout : kChangeTimeout;
  client::Client client({.bootstrap = {RelayNetwork::Self()},
                         .client_id = "garam-console",
                         .request_timeout = timeout,
                         .api_timeout = timeout,
                         .retry_backoff = client::milliseconds(25),
                         .retry_backoff_max = client::milliseconds(200)},
                        network, [](std::string_view /*warning*/) {});
  const auto is_tiered = [this](std::string_view name) {
    const std::shared_ptr<const TopicImage> topic = broker_.image()->FindTopic(name);
    return topic != nullptr && IsTiered(topic->configs);
  };
  return match.route->handler({client, network, Input(input), registry, is_tiered});
}

void Console::Stop() {
  stopping_ = true;
  workers_.Stop();
  scanner_.Stop();
  // The two pools above submit to these.
  registry_workers_.Stop();
  registry_scanner_.Stop();
}

}  // namespace garam::console
