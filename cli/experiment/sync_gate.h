// Simulates a hung disk: holds the fsync calls of a child process and its descendants. It uses a
// seccomp filter, which needs Linux 5.5 but neither privileges nor the program's cooperation.
//
// Threads:   one. The calls are passed on by a thread of its own.
// Ownership: end the child first. Without the gate, its syncs fail.
#pragma once

#include <atomic>
#include <memory>
#include <thread>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "cli/experiment/owned_fd.h"

namespace garam::experiment {

class SyncGate {
 public:
  static absl::StatusOr<std::unique_ptr<SyncGate>> Make();
  ~SyncGate();

  // Call it in one child, between fork and exec. It does not allocate.
  void InstallInChild() const;
  // Call it in the parent after the fork. Fails if the system does not permit the filter.
  absl::Status Start();

  // Syncs that begin after Hold do not return until Release.
  void Hold() { is_holding_ = true; }
  void Release();
  // The number of syncs that are waiting.
  size_t held() const { return held_; }

 private:
  SyncGate() = default;

  void Serve();

  OwnedFd parent_end_;  // Of the socket pair over which the child sends the listener.
  OwnedFd child_end_;
  OwnedFd listener_;
  OwnedFd wakeup_;
  std::atomic<bool> is_holding_ = false;
  std::atomic<bool> is_stopping_ = false;
  std::atomic<size_t> held_ = 0;
  std::thread thread_;
};

}  // namespace garam::experiment
