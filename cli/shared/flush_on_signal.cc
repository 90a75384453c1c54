#include "cli/shared/flush_on_signal.h"

#include <unistd.h>

#include <cstdlib>
#include <thread>
#include <utility>

namespace garam::cli {
namespace {

// Shorter than the grace period that container runtimes allow before SIGKILL.
constexpr std::chrono::seconds kFinalFlushTimeout{5};
// The last output blocks if its reader has stopped.
constexpr std::chrono::seconds kFinalOutputTimeout{1};

}  // namespace

FlushOnSignal::FlushOnSignal(std::function<void(producer::Totals)> end)
    : signal_([this, end = std::move(end)](int exit_code) {
        is_ending_ = true;
        producer::Producer* const producer = producer_;
        const producer::Totals totals =
            producer == nullptr ? producer::Totals() : producer->Flush(kFinalFlushTimeout);
        std::thread([exit_code] {
          std::this_thread::sleep_for(kFinalOutputTimeout);
          std::_Exit(exit_code);
        }).detach();
        end(totals);
        std::_Exit(exit_code);
      }) {}

void FlushOnSignal::Send(const client::Record& record) {
  while (is_ending_) pause();
  producer_.load()->Send(record);
}

}  // namespace garam::cli
