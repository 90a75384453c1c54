// Handles SIGINT, SIGTERM and SIGHUP for commands that must finish some work before they exit.
#pragma once

#include <atomic>
#include <csignal>
#include <functional>
#include <thread>

namespace garam::cli {

class StopSignal {
 public:
  // Construct it before any thread starts: an existing thread does not block the signals, so they
  // would terminate the process. `stop` runs once, on a separate thread, with the conventional exit
  // code (128 + the signal). A second signal terminates the process if `stop` is still running.
  explicit StopSignal(std::function<void(int exit_code)> stop);
  ~StopSignal();
  StopSignal(const StopSignal&) = delete;
  StopSignal& operator=(const StopSignal&) = delete;

 private:
  std::atomic<bool> is_over_ = false;
  sigset_t blocked_before_{};
  std::thread waiting_;
};

}  // namespace garam::cli
