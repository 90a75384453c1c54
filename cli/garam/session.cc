#include "cli/garam/session.h"

#include <fmt/format.h>

#include <boost/json/array.hpp>
#include <ostream>

#include "absl/strings/str_join.h"
#include "absl/strings/str_split.h"
#include "cli/garam/advice.h"
#include "cli/json.h"
#include "common/status.h"

namespace garam::cli {
namespace {

using std::chrono::seconds;

constexpr std::string_view kDefaultBrokers = "127.0.0.1:9092";
constexpr std::string_view kDefaultPort = ":9092";
constexpr seconds kConnectTimeout{3};
constexpr seconds kBetweenPlainProgress{10};
constexpr std::string_view kWhereBrokersAre =
    "Start the cluster, or say where it is: --brokers HOST:PORT, or GARAM_BROKERS in the "
    "environment.";

// With Kafka's usual port where one has none.
std::string WithPorts(const std::string& brokers) {
  std::vector<std::string> addresses = absl::StrSplit(brokers, ',', absl::SkipWhitespace());
  for (std::string& address : addresses) {
    const size_t colon = address.rfind(':');
    const bool has_port = colon != std::string::npos && !absl::EndsWith(address, "]");
    if (!has_port) address += kDefaultPort;
  }
  return absl::StrJoin(addresses, ",");
}

// Node -1 is an address that the user gave. That another one answers is known by then.
bool IsOfGivenAddress(std::string_view warning) {
  return warning.find("node -1 ") != std::string_view::npos;
}

}  // namespace

Session::Session(Invocation& invocation, const Surroundings& surroundings, const Options& options)
    : invocation_(invocation), surroundings_(surroundings), options_(options) {}

absl::StatusOr<client::Properties> Session::ClientProperties() const {
  ASSIGN_OR_RETURN(client::Properties properties, FileProperties(options_, "command-config"));
  // A person waits: shorter than Kafka's minute.
  properties.emplace("default.api.timeout.ms", "20000");
  properties.emplace("request.timeout.ms", "15000");
  std::string& servers = properties["bootstrap.servers"];
  if (!surroundings_.brokers.empty()) servers = surroundings_.brokers;
  servers = options_.Text("brokers").value_or(servers);
  servers = WithPorts(servers.empty() ? std::string(kDefaultBrokers) : servers);
  return properties;
}

absl::Status Session::CheckReachable(const client::ClientSettings& settings) {
  client::Network& network = invocation_.network;
  std::vector<std::string> failures;
  for (const client::Endpoint& endpoint : settings.bootstrap) {
    const auto connection = network.Connect(endpoint, network.Now() + kConnectTimeout);
    if (connection.ok()) return absl::OkStatus();
    failures.push_back(
        fmt::format("{} ({})", endpoint.ToString(), std::string(connection.status().message())));
  }
  return Refuse(fmt::format("no broker answers at {}", absl::StrJoin(failures, ", ")),
                kWhereBrokersAre);
}

absl::StatusOr<client::Client*> Session::Connect() {
  if (client_ != nullptr) return client_.get();
  ASSIGN_OR_RETURN(const client::Properties properties, ClientProperties());
  absl::StatusOr<client::ClientSettings> settings =
      client::SettingsOf(properties, invocation_.network);
  if (!settings.ok()) return Advise(settings.status(), kWhereBrokersAre);
  RETURN_IF_ERROR(CheckReachable(*settings));
  const auto warn = [this](std::string_view line) {
    if (!IsOfGivenAddress(line)) unreachable_ = line;
  };
  client_ = std::make_unique<client::Client>(*std::move(settings), invocation_.network, warn);
  return client_.get();
}

void Session::ShowWarning(std::string_view line) {
  if (!IsOfGivenAddress(line)) invocation_.err << surroundings_.err.Escape(line) << "\n";
}

void Session::Print(const Table& table, std::string_view if_empty) {
  if (wants_json()) {
    invocation_.out << JsonLine(table.Json());
  } else if (table.is_empty() && !if_empty.empty()) {
    invocation_.err << if_empty << "\n";
  } else {
    invocation_.out << table.Text(terminal());
  }
}

void Session::Print(std::string_view text, const boost::json::value& value) {
  if (wants_json()) {
    invocation_.out << JsonLine(value);
  } else {
    invocation_.out << text << (text.ends_with('\n') ? "" : "\n");
  }
}

void Session::PrintParagraph(std::string_view text, const boost::json::value& value) {
  if (std::exchange(has_paragraph_, true) && !wants_json()) invocation_.out << "\n";
  Print(text, value);
}

void Session::ShowProgress(std::string_view text) {
  const Terminal& terminal = surroundings_.err;
  if (terminal.columns > 0) {
    invocation_.err << "\r\x1b[K" << Shorten(terminal.Escape(text), terminal.columns - 1)
                    << std::flush;
    has_progress_ = true;
  } else if (const client::Time now = invocation_.network.Now(); now >= next_progress_) {
    invocation_.err << text << std::endl;
    next_progress_ = now + kBetweenPlainProgress;
  }
}

void Session::EndProgress() {
  if (std::exchange(has_progress_, false)) invocation_.err << "\r\x1b[K" << std::flush;
}

void Session::PrintError(const absl::Status& status, std::string_view about) {
  EndProgress();
  std::string text(status.message());
  if (!about.empty() && text.find(fmt::format("'{}'", about)) == std::string::npos) {
    text = fmt::format("{}: {}", about, text);
  }
  std::string advice = AdviceFor(status);
  if (!unreachable_.empty() && client::CodeOf(status) == kafka::ErrorCode::kRequestTimedOut) {
    advice = fmt::format(
        "{} That is the address that the broker gives to clients: correct its "
        "advertised.listeners.",
        unreachable_);
  }
  const Terminal& terminal = surroundings_.err;
  invocation_.err << terminal.Paint("error:", Colour::kBad) << " " << terminal.Escape(text) << "\n"
                  << terminal.Paint("hint:", Colour::kWarning) << " " << terminal.Escape(advice)
                  << "\n";
}

int Session::ForEach(const std::vector<std::string>& names,
                     absl::FunctionRef<absl::Status(const std::string& name)> act) {
  int code = 0;
  for (const std::string& name : names) {
    const absl::Status status = act(name);
    if (status.ok()) continue;
    PrintError(status, name);
    code = 1;
  }
  return code;
}

}  // namespace garam::cli
