// A child process. It is killed when this process ends, even by a crash.
//
// Threads: the one that calls Start. It must outlive the child, which is killed when it exits.
#pragma once

#include <sys/types.h>

#include <functional>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "absl/status/statusor.h"

namespace garam::experiment {

class ChildProcess {
 public:
  // `argv[0]` is looked up in PATH. Standard output and error are appended to the file `output`.
  // `before_exec` runs in the child, and must not allocate.
  static absl::StatusOr<std::unique_ptr<ChildProcess>> Start(
      const std::vector<std::string>& argv, const std::string& output,
      const std::function<void()>& before_exec = {});
  // Kills the child if it is still running.
  ~ChildProcess();
  ChildProcess(const ChildProcess&) = delete;
  ChildProcess& operator=(const ChildProcess&) = delete;

  pid_t process_group() const { return pid_; }
  // Signals the child's process group. Does nothing once the child has exited.
  void Signal(int signal);
  // The exit code as a shell reports it (128 + n for signal n), or nothing while the child runs.
  std::optional<int> ExitCode();

 private:
  explicit ChildProcess(pid_t pid) : pid_(pid) {}

  const pid_t pid_;
  std::optional<int> code_;
};

}  // namespace garam::experiment
