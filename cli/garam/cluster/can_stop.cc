#include "cli/garam/cluster/can_stop.h"

#include <fmt/format.h>
#include <fmt/ranges.h>

#include <boost/json/array.hpp>
#include <boost/json/object.hpp>
#include <string>
#include <vector>

#include "absl/strings/numbers.h"
#include "common/escape.h"
#include "common/status.h"
#include "proto/kafka/check_broker_stop.h"

namespace garam::cli {
namespace {

using kafka::CheckBrokerStopRequest;
using kafka::CheckBrokerStopResponse;

constexpr client::milliseconds kCanStopPollInterval{500};
// A broker needs at most two checks of 2 s each.
constexpr client::milliseconds kCanStopTimeout{10'000};

// During an upgrade, only some brokers know the request.
absl::StatusOr<CheckBrokerStopResponse> AskWhetherBrokerCanStop(
    client::Client& client, const CheckBrokerStopRequest& request) {
  auto response = client.Send<CheckBrokerStopResponse>(client::Target::Any(), request);
  if (client::CodeOf(response.status()) != kafka::ErrorCode::kUnsupportedVersion) return response;
  const std::vector<std::string> no_topics;
  ASSIGN_OR_RETURN(const kafka::MetadataResponse cluster, client.Metadata(&no_topics));
  for (const auto& broker : cluster.brokers) {
    response = client.Send<CheckBrokerStopResponse>(client::Target::Node(broker.node_id), request);
    if (client::CodeOf(response.status()) != kafka::ErrorCode::kUnsupportedVersion) break;
  }
  return response;
}

absl::StatusOr<CheckBrokerStopResponse> CheckStopOnce(Session& session,
                                                      const CheckBrokerStopRequest& request) {
  ASSIGN_OR_RETURN(client::Client* const client, session.Connect());
  client->SetApiTimeout(kCanStopTimeout);
  return AskWhetherBrokerCanStop(*client, request);
}

bool WaitingMayHelp(const CheckBrokerStopRequest& request,
                    const absl::StatusOr<CheckBrokerStopResponse>& response) {
  if (response.ok()) {
    return !response->can_stop && (response->unprotected_count == 0 || request.allow_unprotected);
  }
  // An error without a Kafka code may mean that no broker accepts connections yet.
  const kafka::ErrorCode code = client::CodeOf(response.status());
  return kafka::IsRetriable(code) || code == kafka::ErrorCode::kUnknownServerError;
}

std::string StopExamplesText(std::string_view heading, int32_t count,
                             const std::vector<std::string>& examples) {
  if (count == 0) return "";
  std::string text =
      fmt::format("{} {}:\n", Counted(static_cast<size_t>(count), "partition"), heading);
  for (const std::string& example : examples) text += "  " + EscapeControls(example) + "\n";
  if (count > std::ssize(examples)) {
    text += fmt::format("  and {} more\n", count - std::ssize(examples));
  }
  return text;
}

std::string StopVerdictText(const Terminal& terminal, const CheckBrokerStopRequest& request,
                            const CheckBrokerStopResponse& response) {
  const bool is_unprotected = response.unprotected_count > 0 && !request.allow_unprotected;
  std::string text;
  if (response.can_stop) {
    text = fmt::format("{}: broker {} can stop now\n", terminal.Paint("yes", Colour::kGood),
                       request.broker_id);
  } else if (response.blocking_count > 0 || is_unprotected) {
    text = fmt::format("{}: broker {} cannot stop now\n", terminal.Paint("no", Colour::kBad),
                       request.broker_id);
  } else {
    text = fmt::format("{}: {}\n", terminal.Paint("unknown", Colour::kWarning),
                       EscapeControls(response.unknown.value_or("")));
  }
  text += StopExamplesText("would not accept writes", response.blocking_count,
                           response.blocking_examples);
  text += StopExamplesText("can never accept writes without this broker",
                           response.unprotected_count, response.unprotected_examples);
  if (is_unprotected) text += "Add replicas, or accept that with --allow-unprotected.\n";
  if (!response.waiting_brokers.empty()) {
    text +=
        fmt::format("Brokers that wait to stop: {}\n", fmt::join(response.waiting_brokers, ", "));
  }
  return text;
}

// The same object as GET /admin/brokers/ID/can-stop returns.
boost::json::object StopVerdictJson(int32_t broker, const CheckBrokerStopResponse& response) {
  const auto obstacles = [](int32_t count, const std::vector<std::string>& examples) {
    return boost::json::object{{"count", count},
                               {"examples", boost::json::array(examples.begin(), examples.end())}};
  };
  return {{"broker", broker},
          {"can_stop", response.can_stop},
          {"unknown", OrNull(response.unknown)},
          {"blocking", obstacles(response.blocking_count, response.blocking_examples)},
          {"unprotected", obstacles(response.unprotected_count, response.unprotected_examples)},
          {"waiting_brokers", ListOf(response.waiting_brokers)}};
}

std::string FirstStopReason(const absl::StatusOr<CheckBrokerStopResponse>& response) {
  if (!response.ok()) return std::string(response.status().message());
  if (response->blocking_examples.empty()) return response->unknown.value_or("");
  return response->blocking_examples.front();
}

}  // namespace

absl::StatusOr<int> CanStopBroker(Session& session) {
  CheckBrokerStopRequest request;
  request.allow_unprotected = session.options().Has("allow-unprotected");
  const std::string& word = session.words().front();
  if (!absl::SimpleAtoi(word, &request.broker_id) || request.broker_id < 0) {
    return absl::InvalidArgumentError(fmt::format("'{}' is not a broker ID", EscapeControls(word)));
  }
  client::Network& network = session.invocation().network;
  const client::Time end =
      network.Now() + std::chrono::seconds(session.options().Number("wait").value_or(0));
  while (true) {
    const absl::StatusOr<CheckBrokerStopResponse> response = CheckStopOnce(session, request);
    if (!WaitingMayHelp(request, response) || network.Now() + kCanStopPollInterval > end) {
      session.EndProgress();
      RETURN_IF_ERROR(response.status());
      session.Print(StopVerdictText(session.terminal(), request, *response),
                    StopVerdictJson(request.broker_id, *response));
      return response->can_stop ? 0 : 1;
    }
    session.ShowProgress("waiting: " + EscapeControls(FirstStopReason(response)));
    network.Pause(kCanStopPollInterval);
  }
}

}  // namespace garam::cli
