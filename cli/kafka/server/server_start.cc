// kafka-server-start: replaces this process with garamd, or starts garamd in the background.
#include "cli/kafka/server/server_start.h"

#include <fcntl.h>
#include <fmt/format.h>
#include <poll.h>
#include <sys/stat.h>
#include <sys/syscall.h>
#include <sys/wait.h>
#include <unistd.h>

#include <cerrno>
#include <climits>
#include <cstdlib>
#include <cstring>
#include <fstream>
#include <ostream>

#include "cli/kafka/commands.h"
#include "cli/shared/broker_program.h"

namespace garam::cli {
namespace {

constexpr char kOutput[] = "kafkaServer.out";
constexpr int kEarlyExitMs = 1000;  // An invalid configuration fails within this time.

// Returns only if exec fails.
void ExecBroker(const std::vector<std::string>& arguments) {
  const std::string path = BrokerProgram();
  std::vector<char*> words{const_cast<char*>(path.c_str())};
  for (const std::string& each : arguments) words.push_back(const_cast<char*>(each.c_str()));
  words.push_back(nullptr);
  execvp(path.c_str(), words.data());
}

int ReportExecFailure(std::ostream& err) {
  err << fmt::format("cannot run {} from this command's directory or from PATH: {}\n",
                     kBrokerProgram, std::strerror(errno));
  return 1;
}

// Detaches from the terminal, redirects the output and executes garamd. Returns only on failure.
void ExecBrokerAsDaemon(const std::vector<std::string>& arguments, const std::string& output) {
  setsid();
  const int from = open("/dev/null", O_RDONLY | O_CLOEXEC);
  const int to = open(output.c_str(), O_WRONLY | O_APPEND | O_CLOEXEC);
  if (from < 0 || to < 0) return;
  dup2(from, STDIN_FILENO);
  dup2(to, STDOUT_FILENO);
  dup2(to, STDERR_FILENO);
  ExecBroker(arguments);
  std::perror(kBrokerProgram);
}

// Waits up to kEarlyExitMs. If the broker exits in that time, prints its output and returns 1.
int ReportEarlyExit(pid_t child, const std::string& output, std::streamoff from,
                    std::ostream& err) {
  const int handle = static_cast<int>(syscall(SYS_pidfd_open, child, 0));
  pollfd end{handle, POLLIN, 0};
  const bool has_exited = handle >= 0 && poll(&end, 1, kEarlyExitMs) > 0;
  if (handle >= 0) close(handle);
  if (!has_exited) return 0;
  int status = 0;
  waitpid(child, &status, 0);
  std::ifstream log(output);
  log.seekg(from);
  err << log.rdbuf();
  err << fmt::format("{} has exited; its output is in {}\n", kBrokerProgram, output);
  return 1;
}

int StartDaemon(const std::vector<std::string>& arguments, std::ostream& err) {
  const char* const given = std::getenv("LOG_DIR");
  const std::string directory = given == nullptr ? "logs" : given;
  const std::string output = directory + "/" + kOutput;
  mkdir(directory.c_str(), 0755);
  // The output includes the audit log. The stream below reports a failure.
  const int created = open(output.c_str(), O_WRONLY | O_CREAT | O_EXCL | O_CLOEXEC, 0640);
  if (created >= 0) close(created);
  std::ofstream writable(output, std::ios::app | std::ios::ate);
  if (!writable) {
    err << fmt::format("cannot write {}: {}; set LOG_DIR to another directory\n", output,
                       std::strerror(errno));
    return 1;
  }
  const std::streamoff size = writable.tellp();  // The output of earlier runs.
  writable.close();
  // Kafka tutorials refer to server.log.
  if (symlink(kOutput, (directory + "/server.log").c_str()) != 0 && errno != EEXIST) {
    err << fmt::format("cannot write {}/server.log: {}\n", directory, std::strerror(errno));
  }
  const pid_t child = fork();
  if (child == 0) {
    ExecBrokerAsDaemon(arguments, output);
    _exit(127);
  }
  if (child > 0) return ReportEarlyExit(child, output, size, err);
  err << fmt::format("cannot start {}: {}\n", kBrokerProgram, std::strerror(errno));
  return 1;
}

}  // namespace

std::optional<ServerStart> ParseServerStart(const std::vector<std::string>& words) {
  ServerStart start;
  size_t at = 0;
  if (at < words.size() && (words[at] == "-daemon" || words[at] == "--daemon")) {
    start.is_daemon = true;
    ++at;
  }
  if (at == words.size() || words[at].starts_with('-')) return std::nullopt;
  start.arguments = {"--config", words[at++]};
  for (; at < words.size(); ++at) {
    constexpr std::string_view kOverride = "--override";
    std::string word = words[at];
    if (word == kOverride && at + 1 < words.size()) {
      word = words[++at];
    } else if (word.starts_with("--override=")) {
      word = word.substr(kOverride.size() + 1);
    } else {
      return std::nullopt;
    }
    start.arguments.insert(start.arguments.end(), {"--set", word});
  }
  return start;
}

int RunKafkaServerStart(Invocation& invocation) {
  const std::optional<ServerStart> start = ParseServerStart(invocation.arguments);
  if (!start) {
    invocation.err << fmt::format(
        "USAGE: {} [-daemon] server.properties [--override property=value]*\n", invocation.name);
    return 1;
  }
  if (start->is_daemon) return StartDaemon(start->arguments, invocation.err);
  ExecBroker(start->arguments);
  return ReportExecFailure(invocation.err);
}

}  // namespace garam::cli
