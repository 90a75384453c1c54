// Handles Ctrl-C in a command that produces: flushes the producer for up to 5 s, and then exits
// the process, even if the main thread is blocked.
//
// Threads: one.
#pragma once

#include <atomic>
#include <functional>

#include "cli/shared/stop_signal.h"
#include "client/producer/producer.h"

namespace garam::cli {

class FlushOnSignal {
 public:
  // Construct it before any thread starts, like StopSignal. `end` is called with the result of
  // the flush just before the process exits, which waits up to 1 s for it.
  explicit FlushOnSignal(std::function<void(producer::Totals)> end);

  // The producer must outlive this object.
  void Watch(producer::Producer& producer) { producer_ = &producer; }

  // Sends through the watched producer. After a signal, blocks until the process exits.
  void Send(const client::Record& record);

 private:
  std::atomic<producer::Producer*> producer_ = nullptr;
  std::atomic<bool> is_ending_ = false;
  const StopSignal signal_;
};

}  // namespace garam::cli
