// kafka-server-stop: stops the brokers on this machine, and waits for them to exit.
#include <fmt/format.h>
#include <poll.h>
#include <sys/syscall.h>
#include <unistd.h>

#include <cerrno>
#include <csignal>
#include <cstring>
#include <ostream>
#include <utility>
#include <vector>

#include "cli/kafka/commands.h"
#include "cli/kafka/server/server_processes.h"

namespace garam::cli {
namespace {

constexpr std::string_view kNode = "node-id";
constexpr std::string_view kRole = "process-role";
constexpr Option kServerStopOptions[] = {
    {kNode, "Stop only the broker with this node.id.", Option::Type::kText, "id"},
    {kRole, "Stop only brokers with these process.roles.", Option::Type::kText, "roles"},
};
constexpr Syntax kServerStopSyntax{"Stops the brokers that run on this machine.",
                                   kServerStopOptions};
constexpr int kServerStopTimeoutMs = 60'000;

// Sends SIGTERM to a process on construction. Await waits for the process to exit.
class StoppingProcess {
 public:
  StoppingProcess(int pid, std::ostream& err)
      : pid_(pid), handle_(static_cast<int>(syscall(SYS_pidfd_open, pid, 0))) {
    if (syscall(SYS_pidfd_send_signal, handle_, SIGTERM, nullptr, 0) == 0 || errno == ESRCH) return;
    err << fmt::format("cannot stop process {}: {}\n", pid, std::strerror(errno));
    signal_failed_ = true;
  }
  ~StoppingProcess() {
    if (handle_ >= 0) close(handle_);
  }
  StoppingProcess(StoppingProcess&& other) noexcept
      : pid_(other.pid_),
        handle_(std::exchange(other.handle_, -1)),
        signal_failed_(other.signal_failed_) {}

  bool Await(std::ostream& err) const {
    if (signal_failed_ || handle_ < 0) return !signal_failed_;
    pollfd end{handle_, POLLIN, 0};
    if (poll(&end, 1, kServerStopTimeoutMs) > 0) return true;
    err << fmt::format("process {} has not exited yet\n", pid_);
    return false;
  }

 private:
  int pid_;
  int handle_;
  bool signal_failed_ = false;
};

int Stop(Invocation& invocation, const Options& options) {
  const std::optional<std::string> node = options.Text(kNode);
  const std::optional<std::string> role = options.Text(kRole);
  if (node && role) {
    invocation.out << "When both node-id and process-role are provided, the value for node-id "
                      "will take precedence\n";
  }
  std::vector<StoppingProcess> processes;
  for (const ServerProcess& server : FindServers("/proc")) {
    if (node ? server.node_id != *node : role && server.roles != *role) continue;
    processes.emplace_back(server.pid, invocation.err);
  }
  if (processes.empty()) {
    invocation.out << "No kafka server to stop\n";
    return 1;
  }
  int code = 0;
  for (const StoppingProcess& process : processes) {
    if (!process.Await(invocation.err)) code = 1;
  }
  return code;
}

}  // namespace

int RunKafkaServerStop(Invocation& invocation) {
  // Unlike other commands, this one runs without arguments instead of printing its usage.
  if (invocation.arguments.empty()) return Stop(invocation, {});
  return RunWithOptions(
      invocation, kServerStopSyntax,
      [&](const Options& options) -> absl::StatusOr<int> { return Stop(invocation, options); });
}

}  // namespace garam::cli
