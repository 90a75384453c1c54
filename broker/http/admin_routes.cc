#include "broker/http/admin_routes.h"

#include <boost/json/array.hpp>
#include <boost/json/object.hpp>
#include <boost/json/serialize.hpp>
#include <string>

#include "absl/strings/match.h"
#include "absl/strings/numbers.h"
#include "absl/strings/str_cat.h"
#include "broker/broker_status.h"
#include "broker/http/metric_aliases.h"
#include "common/logging.h"
#include "common/random.h"
#include "common/status.h"
#include "coordinator/metadata/controller/drain.h"

namespace garam {
namespace {

constexpr Duration kMovesTimeLimit = Millis(10'000);
const std::string kDrain = "/drain";
const std::string kCanStop = "/can-stop";

int64_t LedBy(const Broker& broker, const MetadataImage& image, NodeId node) {
  int64_t led = 0;
  image.ForEachTopic([&](const std::shared_ptr<const TopicImage>& topic) {
    for (size_t i = 0; i < topic->partitions.size(); ++i) {
      if (broker.StateOf(*topic, static_cast<int32_t>(i)).leader == node) ++led;
    }
  });
  return led;
}

HttpResponse DescribeBroker(const Broker& broker, NodeId node) {
  const auto image = broker.image();
  const bool registered = image->FindBroker(node) != nullptr;
  const BrokerLoad load = LoadOf(*image, node);
  if (!registered && load.partitions == 0) return {.status = 404, .body = "no such broker\n"};
  const boost::json::object description{{"broker", node.value()},
                                        {"registered", registered},
                                        {"alive", broker.live_brokers().contains(node)},
                                        {"partitions", load.partitions},
                                        {"leaving", load.leaving},
                                        {"leading", LedBy(broker, *image, node)}};
  return {.content_type = "application/json", .body = boost::json::serialize(description) + "\n"};
}

// Once the controller has said of each move whether it takes it. Asked again, a drain goes on with
// what is left.
HttpResponse AnswerOfDrain(const std::vector<absl::Status>& results) {
  size_t refused = 0;
  std::string_view why;
  for (const absl::Status& status : results) {
    if (status.ok()) continue;
    ++refused;
    why = {status.message().data(), status.message().size()};
  }
  if (refused == 0) {
    return {.status = 202, .body = absl::StrCat(results.size(), " partitions will be moved\n")};
  }
  return {
      .status = 503,
      .body = fmt::format("{} of {} partitions could not be reassigned: {}; repeat the request\n",
                          refused, results.size(), why)};
}

// The way kafka-reassign-partitions does it: planned here, and each move is the controller's to
// take.
void Drain(Broker& broker, NodeId node, HttpDone done) {
  SeededRandom random(static_cast<uint64_t>(node.value()));
  absl::StatusOr<std::vector<MoveSpec>> moves =
      PlanDrain(*broker.image(), broker.live_brokers(), node, random);
  if (!moves.ok()) {
    const bool unknown = ErrcOf(moves.status()) == Errc::kBrokerIdNotRegistered;
    const unsigned refusal = absl::IsUnavailable(moves.status()) ? 503 : 409;
    return std::move(done)(
        {.status = unknown ? 404U : refusal, .body = absl::StrCat(moves.status().message(), "\n")});
  }
  LogInfo("broker {} is being drained: {} partitions will be moved", node.value(), moves->size());
  if (moves->empty()) return std::move(done)(AnswerOfDrain({}));
  broker.AskController(MoveReplicas{*std::move(moves)}, broker.clock().Mono() + kMovesTimeLimit, 0,
                       [done = std::move(done)](const std::vector<absl::Status>& results) mutable {
                         std::move(done)(AnswerOfDrain(results));
                       });
}

boost::json::object DescribeObstacles(const StopObstacles& obstacles) {
  boost::json::array examples;
  for (const StopObstacle& example : obstacles.examples) examples.emplace_back(example.Text());
  return {{"count", obstacles.count}, {"examples", std::move(examples)}};
}

HttpResponse DescribeVerdict(NodeId node, const StopVerdict& verdict, bool allows_unprotected) {
  const StopAnswer answer = verdict.Answer(allows_unprotected);
  boost::json::value unknown;
  if (!verdict.unknown.empty()) unknown = verdict.unknown;
  boost::json::array waiting;
  for (const NodeId each : verdict.waiting) waiting.emplace_back(each.value());
  const boost::json::object description{{"broker", node.value()},
                                        {"can_stop", answer == StopAnswer::kYes},
                                        {"unknown", unknown},
                                        {"blocking", DescribeObstacles(verdict.blocking)},
                                        {"unprotected", DescribeObstacles(verdict.unprotected)},
                                        {"waiting_brokers", waiting}};
  const unsigned refusal = answer == StopAnswer::kNo ? 409 : 503;
  return {.status = answer == StopAnswer::kYes ? 200 : refusal,
          .content_type = "application/json",
          .body = boost::json::serialize(description) + "\n"};
}

void AnswerCanStop(Broker& broker, NodeId node, const std::string& query, HttpDone done) {
  const bool allows_unprotected = query == "allow_unprotected=true";
  if (!allows_unprotected && !query.empty() && query != "allow_unprotected=false") {
    return std::move(done)(
        {.status = 400, .body = "the only parameter is allow_unprotected=true or false\n"});
  }
  broker.CheckStop(node, 0,
                   [node, allows_unprotected,
                    done = std::move(done)](const absl::StatusOr<StopVerdict>& verdict) mutable {
                     if (!verdict.ok()) {
                       return std::move(done)({.status = 404, .body = "no such broker\n"});
                     }
                     std::move(done)(DescribeVerdict(node, *verdict, allows_unprotected));
                   });
}

void AnswerBroker(Broker& broker, const HttpCall& call, HttpDone done) {
  std::string rest = call.rest;
  const bool drain = absl::EndsWith(rest, kDrain);
  const bool can_stop = absl::EndsWith(rest, kCanStop);
  if (drain) rest.resize(rest.size() - kDrain.size());
  if (can_stop) rest.resize(rest.size() - kCanStop.size());
  int32_t node = 0;
  if (!absl::SimpleAtoi(rest, &node) || node < 0) {
    return std::move(done)({.status = 404, .body = "not found\n"});
  }
  if (drain != call.post) {
    return std::move(done)(
        {.status = 405, .body = "use POST to drain a broker and GET to describe it\n"});
  }
  if (drain) return Drain(broker, NodeId(node), std::move(done));
  if (can_stop) return AnswerCanStop(broker, NodeId(node), call.query, std::move(done));
  std::move(done)(DescribeBroker(broker, NodeId(node)));
}

HttpResponse AnswerOfProbe(const absl::Status& status, const char* success) {
  if (status.ok()) return {.body = success};
  return {.status = 503, .body = absl::StrCat(status.message(), "\n")};
}

void AddMetricsRoute(HttpServer& server, const char* path, Broker& broker, const Metrics& metrics) {
  server.Route(
      path, HttpRule::kDescribeCluster, [&broker, &metrics](const HttpCall&, HttpDone done) {
        metrics.Scrape(broker.heavy_pool(0), [done = std::move(done)](std::string page) mutable {
          page += MetricAliasesOf(page);
          std::move(done)({.content_type = Metrics::kContentType, .body = std::move(page)});
        });
      });
}

}  // namespace

HttpSecurity HttpSecurityOf(Security& security, const Broker& broker) {
  return {.settings = broker.config().security,
          .listener = security.listener(kHttpListenerName),
          .pool = security.pool(kHttpListenerName),
          .audit = security.audit(),
          .clock = broker.clock(),
          .image = [&broker] { return broker.image(); }};
}

void AddAdminRoutes(HttpServer& server, Broker& broker, const Metrics& own,
                    const Metrics& cluster) {
  server.Route("/health", HttpRule::kAnybody,
               [](const HttpCall&, HttpDone done) { std::move(done)({.body = "alive\n"}); });
  server.Route("/ready", HttpRule::kAnybody, [&broker](const HttpCall&, HttpDone done) {
    std::move(done)(AnswerOfProbe(BrokerIsReady(broker), "ready\n"));
  });
  server.Route("/serving", HttpRule::kAnybody, [&broker](const HttpCall&, HttpDone done) {
    std::move(done)(AnswerOfProbe(BrokerIsServing(broker), "serving\n"));
  });
  server.RouteUnder("/admin/brokers/", HttpRule::kDescribeCluster,
                    [&broker](const HttpCall& call, HttpDone done) {
                      AnswerBroker(broker, call, std::move(done));
                    });
  AddMetricsRoute(server, "/metrics", broker, own);
  AddMetricsRoute(server, "/metrics/cluster", broker, cluster);
}

void AddExporterRoutes(HttpServer& server, Broker& broker, const Metrics& own,
                       const Metrics& cluster) {
  AddMetricsRoute(server, "/", broker, own);  // As the exporter did before its version 1.0.
  AddMetricsRoute(server, "/metrics", broker, own);
  AddMetricsRoute(server, "/metrics/cluster", broker, cluster);
}

void AddConsoleHint(HttpServer& server, const BrokerConfig& config) {
  const char* const hint =
      config.controller_only
          ? "A dedicated controller has no console. Open the HTTP listener of a broker.\n"
          : "The console is off. To turn it on, set garam.console.mode to metadata, read-only or "
            "read-write, and restart the broker. In a container, set KAFKA_GARAM_CONSOLE_MODE.\n";
  for (const char* const path : {"/", "/console", "/console/"}) {
    server.Route(path, HttpRule::kAnybody, [hint](const HttpCall&, HttpDone done) {
      std::move(done)({.status = 404, .body = hint});
    });
  }
}

}  // namespace garam
