#include "cli/shared/stop_signal.h"

#include <csignal>
#include <utility>

namespace garam::cli {
namespace {

// Wakes the thread in sigwait. The default action of SIGURG is to ignore it.
constexpr int kWake = SIGURG;

sigset_t SetOf(std::initializer_list<int> signals) {
  sigset_t set;
  sigemptyset(&set);
  for (const int signal : signals) sigaddset(&set, signal);
  return set;
}

}  // namespace

StopSignal::StopSignal(std::function<void(int exit_code)> stop) {
  const sigset_t signals = SetOf({SIGINT, SIGTERM, SIGHUP, kWake});
  pthread_sigmask(SIG_BLOCK, &signals, &blocked_before_);
  waiting_ = std::thread([this, signals, stop = std::move(stop)] {
    int signal = 0;
    sigwait(&signals, &signal);
    if (is_over_.exchange(true)) return;
    const sigset_t next = SetOf({SIGINT, SIGTERM, SIGHUP});
    pthread_sigmask(SIG_UNBLOCK, &next, nullptr);
    stop(128 + signal);
  });
}

StopSignal::~StopSignal() {
  const bool is_stopping = is_over_.exchange(true);
  pthread_kill(waiting_.native_handle(), kWake);
  waiting_.join();
  // A signal must still be able to end the rest of the command.
  if (!is_stopping) pthread_sigmask(SIG_SETMASK, &blocked_before_, nullptr);
}

}  // namespace garam::cli
