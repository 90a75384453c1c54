// A replica that acknowledges before fsync can lose acknowledged entries when the power fails. So
// it first stores a flag that says that its log is unflushed, and deletes it after a clean close. A
// replica that finds the flag of an earlier boot is in doubt, and does not vote until it has caught
// up with the leader.
//
// This class keeps that order: until the flag is durable, it holds back the writes and the settings
// that would let the Raft core acknowledge an unflushed entry.
//
// Threads:   the shard's executor only.
// Ownership: a member of Replica. The shard, the core and the log outlive it.
#pragma once

#include <cstdint>
#include <functional>
#include <optional>

#include "common/executor.h"
#include "common/lifetime.h"
#include "raft/core.h"
#include "storage/log/log.h"

namespace garam {

class Shard;

class UnflushedFlag {
 public:
  // `is_stored`: the flag was stored during this boot. `on_core_changed` asks for a Replica::Drain.
  UnflushedFlag(Shard& shard, raft::Core& core, storage::Log& log, bool is_stored,
                std::function<void()> on_core_changed);

  // Calls raft::Core::OnWritten, now or once the flag is durable.
  void OnWritten(uint64_t seq);
  // Applies both settings, now or once the flag is durable.
  void SetOptions(const storage::LogOptions& log, raft::Stage stage);
  // Call it whenever the core may have ceased to be in doubt.
  void CheckDoubt() {
    if (was_in_doubt_ && !core_.in_doubt()) OnDoubtEnded();
  }

  // Afterwards nothing that was held back reaches the core.
  void Stop() { lifetime_.End(); }
  // Closes the log, and deletes the flag if that has made all entries durable.
  void CloseLog(Task closed);

 private:
  enum class State { kAbsent, kStoring, kDurable };

  void Store();
  void ApplyOptions();
  void OnDoubtEnded();

  Shard& shard_;
  raft::Core& core_;
  storage::Log& log_;
  const std::function<void()> on_core_changed_;
  State state_;
  bool was_in_doubt_;
  uint64_t held_seq_ = 0;  // The last write that was held back, or 0.
  std::optional<raft::Stage> held_stage_;
  storage::LogOptions held_log_options_;  // Valid with held_stage_.
  Lifetime lifetime_;
};

}  // namespace garam
