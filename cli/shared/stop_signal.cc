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
  pthread_sigmask(SIG_BLOCK, &signals, nullptr);
  waiting_ = std::thread([this, signals, stop = std::move(stop)] {
    int signal = 0;
    sigwait(&signals, &signal);
    if (is_over_) return;
    const sigset_t next = SetOf({SIGINT, SIGTERM, SIGHUP});
    pthread_sigmask(SIG_UNBLOCK, &next, nullptr);
    stop(128 + signal);
  });
}

StopSignal::~StopSignal() {
  is_over_ = true;
  pthread_kill(waiting_.native_handle(), kWake);
  waiting_.join();
}

}  // namespace garam::cli
