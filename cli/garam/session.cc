#include "cli/garam/session.h"

#include <fmt/format.h>

#include <boost/json/array.hpp>
#include <ostream>

#include "absl/strings/str_join.h"
#include "absl/strings/str_split.h"
#include "cli/garam/hints.h"
#include "cli/shared/json.h"
#include "common/status.h"

namespace garam::cli {
namespace {

using std::chrono::seconds;

constexpr std::string_view kDefaultBrokers = "127.0.0.1:9092";
constexpr std::string_view kDefaultPort = ":9092";
constexpr seconds kConnectTimeout{3};
constexpr seconds kProgressLineInterval{10};
constexpr std::string_view kBrokerAddressHint =
    "Start the cluster, or specify its address with --brokers HOST:PORT or the environment "
    "variable GARAM_BROKERS.";

constexpr std::string_view kClientFileHint =
    "Check the client settings in the file that --command-config or the environment variable "
    "GARAM_COMMAND_CONFIG names.";

// Appends the default port to each address that has no port.
std::string WithPorts(const std::string& brokers) {
  std::vector<std::string> addresses = absl::StrSplit(brokers, ',', absl::SkipWhitespace());
  for (std::string& address : addresses) {
    const size_t colon = address.rfind(':');
    const bool has_port = colon != std::string::npos && !absl::EndsWith(address, "]");
    if (!has_port) address += kDefaultPort;
  }
  return absl::StrJoin(addresses, ",");
}

// Node -1 is a bootstrap address. Warnings about it are noise once any bootstrap broker is
// reachable.
bool IsAboutBootstrapAddress(std::string_view warning) { return warning.contains("node -1 "); }

}  // namespace

Session::Session(Invocation& invocation, const Environment& environment, const Options& options)
    : invocation_(invocation), environment_(environment), options_(options) {}

std::string Session::ClientFile() const {
  return options_.Text("command-config").value_or(environment_.command_config);
}

absl::StatusOr<client::Properties> Session::ClientProperties() const {
  client::Properties properties;
  if (const std::string file = ClientFile(); !file.empty()) {
    absl::StatusOr<client::Properties> read = client::ReadClientProperties(file);
    if (!read.ok()) return WithHint(read.status(), kClientFileHint);
    properties = *std::move(read);
  }
  // Shorter than Kafka's defaults, because these commands are interactive.
  properties.emplace("default.api.timeout.ms", "20000");
  properties.emplace("request.timeout.ms", "15000");
  std::string& servers = properties["bootstrap.servers"];
  if (!environment_.brokers.empty()) servers = environment_.brokers;
  servers = options_.Text("brokers").value_or(servers);
  servers = WithPorts(servers.empty() ? std::string(kDefaultBrokers) : servers);
  return properties;
}

absl::Status Session::CheckReachable(const client::ClientSettings& settings) {
  client::Network& network = invocation_.network;
  const auto accepts_soon = [&network](const client::Endpoint& endpoint) {
    return network.Connect(endpoint, network.Now() + client::kBootstrapSilence).ok();
  };
  if (settings.bootstrap.size() > 1 && std::ranges::any_of(settings.bootstrap, accepts_soon)) {
    return absl::OkStatus();
  }
  std::vector<std::string> failures;
  for (const client::Endpoint& endpoint : settings.bootstrap) {
    const auto connection = network.Connect(endpoint, network.Now() + kConnectTimeout);
    if (connection.ok()) return absl::OkStatus();
    failures.push_back(
        fmt::format("{} ({})", endpoint.ToString(), std::string(connection.status().message())));
  }
  return ErrorWithHint(
      fmt::format("cannot connect to a broker at {}", absl::StrJoin(failures, ", ")),
      kBrokerAddressHint);
}

absl::StatusOr<client::Client*> Session::Connect() {
  if (client_ != nullptr) return client_.get();
  ASSIGN_OR_RETURN(const client::Properties properties, ClientProperties());
  ASSIGN_OR_RETURN(client_, ConnectTo(properties.at("bootstrap.servers"), properties));
  return client_.get();
}

absl::StatusOr<std::unique_ptr<client::Client>> Session::ConnectTo(const std::string& brokers,
                                                                   client::Properties properties) {
  properties["bootstrap.servers"] = WithPorts(brokers);
  absl::StatusOr<client::ClientSettings> settings =
      client::SettingsOf(properties, invocation_.network);
  if (!settings.ok()) {
    const bool is_security_valid = client::SecurityOf(properties).ok();
    return WithHint(settings.status(), is_security_valid ? kBrokerAddressHint : kClientFileHint);
  }
  RETURN_IF_ERROR(CheckReachable(*settings));
  const auto warn = [this](std::string_view line) {
    if (!IsAboutBootstrapAddress(line)) unreachable_ = line;
  };
  return std::make_unique<client::Client>(*std::move(settings), invocation_.network, warn);
}

void Session::ShowWarning(std::string_view line) {
  if (!IsAboutBootstrapAddress(line)) invocation_.err << environment_.err.Escape(line) << "\n";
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
  const Terminal& terminal = environment_.err;
  if (terminal.columns > 0) {
    invocation_.err << "\r\x1b[K" << Shorten(terminal.Escape(text), terminal.columns - 1)
                    << std::flush;
    has_progress_ = true;
  } else if (const client::Time now = invocation_.network.Now(); now >= next_progress_) {
    invocation_.err << text << std::endl;
    next_progress_ = now + kProgressLineInterval;
  }
}

void Session::EndProgress() {
  if (std::exchange(has_progress_, false)) invocation_.err << "\r\x1b[K" << std::flush;
}

void Session::PrintNote(std::string_view text) {
  const Terminal& terminal = environment_.err;
  invocation_.err << terminal.Paint("note:", Colour::kWarning) << " " << terminal.Escape(text)
                  << "\n";
}

void Session::PrintError(const absl::Status& status, std::string_view about) {
  EndProgress();
  std::string text(status.message());
  if (!about.empty() && !text.contains(fmt::format("'{}'", about))) {
    text = fmt::format("{}: {}", about, text);
  }
  std::string hint = HintFor(status);
  if (!unreachable_.empty() && client::CodeOf(status) == kafka::ErrorCode::kRequestTimedOut) {
    hint = fmt::format(
        "{} The broker advertises this address to clients: correct its advertised.listeners.",
        unreachable_);
  }
  const Terminal& terminal = environment_.err;
  invocation_.err << terminal.Paint("error:", Colour::kBad) << " " << terminal.Escape(text) << "\n"
                  << terminal.Paint("hint:", Colour::kWarning) << " " << terminal.Escape(hint)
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
