#include "cli/experiment/brokers.h"

#include <fmt/format.h>
#include <netinet/in.h>
#include <sys/socket.h>
#include <unistd.h>

#include <algorithm>
#include <cerrno>
#include <csignal>
#include <cstring>
#include <filesystem>
#include <fstream>
#include <random>

#include "absl/strings/str_replace.h"
#include "common/status.h"
#include "common/text/text_file.h"

namespace garam::experiment {
namespace {

constexpr char kHost[] = "127.0.0.1";

bool IsFree(int port) {
  const int probe = socket(AF_INET, SOCK_STREAM | SOCK_CLOEXEC, 0);
  const int on = 1;
  setsockopt(probe, SOL_SOCKET, SO_REUSEADDR, &on, sizeof(on));
  sockaddr_in address = SocketAddress("0.0.0.0", port);
  const bool is_free = bind(probe, reinterpret_cast<sockaddr*>(&address), sizeof(address)) == 0;
  close(probe);
  return is_free;
}

absl::StatusOr<std::string> MakeTempDirectory() {
  std::string name = (std::filesystem::temp_directory_path() / "garam-experiment-XXXXXX").string();
  if (mkdtemp(name.data()) != nullptr) return name;
  return MakeError(Errc::kStorage,
                   fmt::format("cannot create a directory in {}: {}",
                               std::filesystem::temp_directory_path().string(), strerror(errno)));
}

std::string LastLineOf(const std::string& path) {
  const absl::StatusOr<std::string> text = ReadFileBytes(path);
  std::string_view lines = text.ok() ? std::string_view(*text) : std::string_view();
  while (lines.ends_with('\n')) lines.remove_suffix(1);
  return std::string(lines.substr(lines.rfind('\n') + 1));
}

std::string NameOf(int signal) {
  return signal == SIGKILL ? "KILL" : signal == SIGTERM ? "TERM" : "STOP";
}

std::string DirectListeners(int client_port, int controller_port) {
  return fmt::format(
      "listeners=PLAINTEXT://{0}:{1},CONTROLLER://{0}:{2}\n"
      "advertised.listeners=PLAINTEXT://{0}:{1}\n"
      "listener.security.protocol.map=PLAINTEXT:PLAINTEXT,CONTROLLER:PLAINTEXT\n",
      kHost, client_port, controller_port);
}

// Apache Kafka replicates through the inter-broker listener, so that is behind the proxy too.
std::string ProxiedListeners(int client_port, int controller_port, int internal_port) {
  return fmt::format(
      "listeners=PLAINTEXT://{0}:{2},CONTROLLER://{1}:{3},INTERNAL://{1}:{4}\n"
      "advertised.listeners=PLAINTEXT://{0}:{2},CONTROLLER://{0}:{3},INTERNAL://{0}:{4}\n"
      "listener.security.protocol.map=PLAINTEXT:PLAINTEXT,CONTROLLER:PLAINTEXT,INTERNAL:PLAINTEXT\n"
      "inter.broker.listener.name=INTERNAL\n",
      PeerProxy::kFrontHost, PeerProxy::kBackHost, client_port, controller_port, internal_port);
}

}  // namespace

// The ports are below the ephemeral range, so that no outgoing connection takes the port of a
// broker that is down.
std::vector<int> FreePorts(size_t count) {
  constexpr int kLowest = 20'000;
  constexpr int kHighest = 31'999;
  std::mt19937 random{std::random_device()()};
  std::uniform_int_distribution<int> any(kLowest, kHighest);
  std::vector<int> ports;
  while (ports.size() < count) {
    const int port = any(random);
    if (!std::ranges::contains(ports, port) && IsFree(port)) {
      ports.push_back(port);
    }
  }
  return ports;
}

absl::StatusOr<std::unique_ptr<LocalBrokers>> LocalBrokers::Start(const Settings& settings) {
  ASSIGN_OR_RETURN(const std::string directory, MakeTempDirectory());
  std::unique_ptr<LocalBrokers> brokers(new LocalBrokers(settings, directory));
  RETURN_IF_ERROR(brokers->Configure(settings));
  for (int broker = 1; broker <= settings.count; ++broker) {
    RETURN_IF_ERROR(brokers->StartOne(broker));
  }
  return brokers;
}

LocalBrokers::~LocalBrokers() {
  children_.clear();
  std::error_code ignored;
  if (!keeps_directory_) std::filesystem::remove_all(directory_, ignored);
}

absl::Status LocalBrokers::Configure(const Settings& settings) {
  const auto count = static_cast<size_t>(settings.count);
  const std::vector<int> ports = FreePorts(3 * count);
  ports_.assign(ports.begin(), ports.begin() + settings.count);
  std::string voters;
  for (size_t i = 0; i < count; ++i) {
    voters += fmt::format("{}{}@{}:{}", i == 0 ? "" : ",", i + 1, kHost, ports[count + i]);
  }
  for (size_t i = 0; i < count; ++i) {
    std::ofstream file(fmt::format("{}/broker-{}.properties", directory_, i + 1));
    file << fmt::format(
        "process.roles=broker,controller\nnode.id={0}\ncontroller.quorum.voters={1}\n"
        "controller.listener.names=CONTROLLER\nlog.dirs={2}/broker-{0}\n",
        i + 1, voters, directory_);
    file << (fault_ == Fault::kNetwork
                 ? ProxiedListeners(ports[i], ports[count + i], ports[2 * count + i])
                 : DirectListeners(ports[i], ports[count + i]));
    for (const std::string& line : settings.lines) file << line << "\n";
    file.close();
    if (!file) return MakeError(Errc::kStorage, fmt::format("cannot write to {}", directory_));
  }
  if (fault_ != Fault::kNetwork) return absl::OkStatus();
  std::map<int, int32_t> proxied;
  for (size_t i = count; i < ports.size(); ++i)
    proxied[ports[i]] = static_cast<int32_t>(i % count + 1);
  ASSIGN_OR_RETURN(proxy_, PeerProxy::Start(proxied));
  return absl::OkStatus();
}

absl::Status LocalBrokers::StartOne(int32_t broker) {
  const std::string name = fmt::format("{}/broker-{}", directory_, broker);
  const std::string command =
      absl::StrReplaceAll(command_, {{"{config}", fmt::format("{}.properties", name)}});
  std::function<void()> before_exec;
  if (fault_ == Fault::kDisk) {
    ASSIGN_OR_RETURN(disks_[broker], SyncGate::Make());
    before_exec = [gate = disks_[broker].get()] { gate->InstallInChild(); };
  }
  ASSIGN_OR_RETURN(children_[broker],
                   ChildProcess::Start({"/bin/sh", "-c", command}, name + ".log", before_exec));
  return fault_ == Fault::kDisk ? disks_[broker]->Start() : absl::OkStatus();
}

std::string LocalBrokers::bootstrap() const {
  std::string all;
  for (const int port : ports_) all += fmt::format("{}{}:{}", all.empty() ? "" : ",", kHost, port);
  return all;
}

absl::Status LocalBrokers::Kill(int32_t broker, int signal) {
  down_.push_back(broker);
  signal_ = signal;
  switch (fault_) {
    case Fault::kSignal:
      children_.at(broker)->Signal(signal);
      break;
    case Fault::kDisk:
      disks_.at(broker)->Hold();
      break;
    case Fault::kNetwork:
      proxy_->Cut(broker, children_.at(broker)->process_group());
      break;
  }
  return absl::OkStatus();
}

absl::StatusOr<bool> LocalBrokers::HasStopped() {
  if (fault_ == Fault::kDisk) return disks_.at(down_.back())->held() > 0;
  return fault_ == Fault::kNetwork || signal_ == SIGSTOP ||
         children_.at(down_.back())->ExitCode().has_value();
}

absl::Status LocalBrokers::Restart() {
  const int32_t broker = down_.back();
  down_.pop_back();
  switch (fault_) {
    case Fault::kSignal:
      if (signal_ != SIGSTOP) return StartOne(broker);
      children_.at(broker)->Signal(SIGCONT);
      break;
    case Fault::kDisk:
      disks_.at(broker)->Release();
      break;
    case Fault::kNetwork:
      proxy_->Restore();
      break;
  }
  return absl::OkStatus();
}

absl::Status LocalBrokers::Check() {
  for (const auto& [broker, child] : children_) {
    const bool is_killed = fault_ == Fault::kSignal && std::ranges::contains(down_, broker);
    if (is_killed || !child->ExitCode()) continue;
    const std::string log = fmt::format("{}/broker-{}.log", directory_, broker);
    return MakeError(Errc::kUnknown,
                     fmt::format("broker {} exited unexpectedly with code {}; last line of {}: {}",
                                 broker, *child->ExitCode(), log, LastLineOf(log)));
  }
  return absl::OkStatus();
}

absl::Status ExternalBrokers::Run(const std::string& command, int32_t broker) {
  Command started;
  started.text = absl::StrReplaceAll(
      command, {{"{node}", std::to_string(broker)}, {"{signal}", NameOf(signal_)}});
  ASSIGN_OR_RETURN(started.process,
                   ChildProcess::Start({"/bin/sh", "-c", started.text}, "/dev/null"));
  commands_[broker] = std::move(started);
  latest_ = broker;
  return absl::OkStatus();
}

absl::Status ExternalBrokers::Kill(int32_t broker, int signal) {
  signal_ = signal;
  RETURN_IF_ERROR(Run(kill_, broker));
  down_.push_back(broker);
  return absl::OkStatus();
}

absl::StatusOr<bool> ExternalBrokers::HasStopped() {
  const bool has_stopped = commands_.at(latest_).process->ExitCode().has_value();
  RETURN_IF_ERROR(Check());
  return has_stopped;
}

absl::Status ExternalBrokers::Restart() {
  const int32_t broker = down_.back();
  down_.pop_back();
  return start_.empty() ? absl::OkStatus() : Run(start_, broker);
}

absl::Status ExternalBrokers::Check() {
  for (const auto& [broker, command] : commands_) {
    const int code = command.process->ExitCode().value_or(0);
    if (code == 0) continue;
    return MakeError(Errc::kUnknown,
                     fmt::format("the command `{}` exited with code {}", command.text, code));
  }
  return absl::OkStatus();
}

}  // namespace garam::experiment
