#include "cli/experiment/child.h"

#include <fcntl.h>
#include <fmt/format.h>
#include <sys/prctl.h>
#include <sys/wait.h>
#include <unistd.h>

#include <cerrno>
#include <csignal>
#include <cstring>

#include "common/status.h"

namespace garam::experiment {
namespace {

int CodeOf(int status) {
  return WIFSIGNALED(status) ? 128 + WTERMSIG(status) : WEXITSTATUS(status);
}

// Runs after fork, and returns only on failure. It must not allocate: another thread may have held
// the allocator's lock during the fork.
void Exec(char* const* argv, int output) {
  prctl(PR_SET_PDEATHSIG, SIGKILL);
  setpgid(0, 0);
  sigset_t none;
  sigemptyset(&none);
  sigprocmask(SIG_SETMASK, &none, nullptr);
  const int input = open("/dev/null", O_RDONLY | O_CLOEXEC);
  dup2(input, STDIN_FILENO);
  dup2(output, STDOUT_FILENO);
  dup2(output, STDERR_FILENO);
  execvp(argv[0], argv);
}

}  // namespace

absl::StatusOr<std::unique_ptr<ChildProcess>> ChildProcess::Start(
    const std::vector<std::string>& argv, const std::string& output,
    const std::function<void()>& before_exec) {
  std::vector<char*> pointers;
  for (const std::string& argument : argv) pointers.push_back(const_cast<char*>(argument.c_str()));
  pointers.push_back(nullptr);
  const int to = open(output.c_str(), O_WRONLY | O_CREAT | O_APPEND | O_CLOEXEC, 0644);
  if (to < 0) {
    return MakeError(Errc::kStorage, fmt::format("cannot write {}: {}", output, strerror(errno)));
  }
  const pid_t pid = fork();
  if (pid == 0) {
    if (before_exec) before_exec();
    Exec(pointers.data(), to);
    _exit(127);
  }
  const int error = errno;
  close(to);
  // Create the child's process group here too, so that it exists before the first Signal. The
  // separate group also keeps Ctrl-C from reaching the child.
  if (pid > 0) setpgid(pid, pid);
  if (pid < 0) {
    return MakeError(Errc::kUnknown, fmt::format("cannot start {}: {}", argv[0], strerror(error)));
  }
  return std::unique_ptr<ChildProcess>(new ChildProcess(pid));
}

ChildProcess::~ChildProcess() {
  if (ExitCode()) return;
  kill(-pid_, SIGKILL);
  waitpid(pid_, nullptr, 0);
}

void ChildProcess::Signal(int signal) {
  if (!ExitCode()) kill(-pid_, signal);
}

std::optional<int> ChildProcess::ExitCode() {
  int status = 0;
  if (!code_ && waitpid(pid_, &status, WNOHANG) == pid_) code_ = CodeOf(status);
  return code_;
}

}  // namespace garam::experiment
