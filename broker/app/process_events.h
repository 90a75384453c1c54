// What the main thread waits for: signals, the broker's readiness, and the end of what can go on.
//
// Threads: Ready, CanStop and Fatal from any; Wait from the main thread. Block the signals (by
// constructing this) before any other thread is started.
#pragma once

#include <mutex>
#include <optional>
#include <string>

#include "absl/status/status.h"
#include "common/clock.h"

namespace garam {

class ProcessEvents {
 public:
  enum class Event { kTerminate, kStop, kReady, kFatal, kTimeout };

  ProcessEvents();
  ~ProcessEvents();
  ProcessEvents(const ProcessEvents&) = delete;
  ProcessEvents& operator=(const ProcessEvents&) = delete;

  void Ready();
  void CanStop();
  void Fatal(const absl::Status& reason);

  // SIGTERM is kTerminate, and SIGINT and CanStop are kStop. Fatal comes before anything else that
  // waits. `until` is a time of the system's monotonic clock.
  Event Wait(std::optional<MonoTime> until);
  // Of kFatal: the first one.
  absl::Status reason() const;

 private:
  void Wake();

  int signal_fd_;
  int wake_fd_;
  mutable std::mutex mutex_;
  bool ready_ = false;  // Guarded by mutex_, as are the next two.
  bool can_stop_ = false;
  absl::Status reason_;
};

}  // namespace garam
