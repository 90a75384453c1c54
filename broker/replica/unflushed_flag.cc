#include "broker/replica/unflushed_flag.h"

#include <algorithm>
#include <string>
#include <utility>

#include "broker/replica/shard.h"
#include "common/logging.h"
#include "common/mutation.h"

namespace garam {

UnflushedFlag::UnflushedFlag(Shard& shard, raft::Core& core, storage::Log& log, bool is_stored,
                             std::function<void()> on_core_changed)
    : shard_(shard),
      core_(core),
      log_(log),
      on_core_changed_(std::move(on_core_changed)),
      state_(is_stored ? State::kDurable : State::kAbsent),
      was_in_doubt_(core.in_doubt()) {}

void UnflushedFlag::OnWritten(uint64_t seq) {
  // A replica that is in doubt still has the flag of an earlier boot.
  const bool needs_flag = core_.stage() == raft::Stage::kWritten && !core_.in_doubt();
  if (!needs_flag || state_ == State::kDurable || Mutated(Mutation::kDoubtNotNoted)) {
    core_.OnWritten(seq, shard_.now());
    return;
  }
  held_seq_ = std::max(held_seq_, seq);
  Store();
}

void UnflushedFlag::Store() {
  if (std::exchange(state_, State::kStoring) == State::kStoring) return;
  shard_.SaveUnflushed(core_.group(), lifetime_.Guard([this] {
    state_ = State::kDurable;
    ApplyOptions();
    if (held_seq_ == 0) return;
    core_.OnWritten(std::exchange(held_seq_, 0), shard_.now());
    on_core_changed_();
  }));
}

void UnflushedFlag::SetOptions(const storage::LogOptions& log, raft::Stage stage) {
  held_log_options_ = log;
  held_stage_ = stage;
  ApplyOptions();
}

// The log may already have unflushed entries, which the core would acknowledge at the lower stage.
void UnflushedFlag::ApplyOptions() {
  if (!held_stage_) return;
  const bool lowers =
      *held_stage_ == raft::Stage::kWritten && core_.stage() == raft::Stage::kDurable;
  if (lowers && state_ != State::kDurable && !core_.in_doubt()) return Store();
  log_.SetOptions(held_log_options_);
  core_.SetStage(*std::exchange(held_stage_, std::nullopt), shard_.now());
  on_core_changed_();
}

// After a crash before the old flag is replaced or deleted, the replica is in doubt again.
void UnflushedFlag::OnDoubtEnded() {
  was_in_doubt_ = false;
  std::string name = storage::PartitionName(log_.identity());
  LogInfo("{}: this replica has recovered any records that it had lost, and votes again", name);
  if (core_.stage() == raft::Stage::kWritten) return Store();
  // The group may soon depend on this vote, and a damaged replica has none.
  shard_.ClearUnflushed(core_.group(), std::move(name), /*sync=*/true, [] {});
}

void UnflushedFlag::CloseLog(Task closed) {
  if (state_ == State::kAbsent || core_.in_doubt()) return log_.Close(std::move(closed));
  log_.Close([this, closed = std::move(closed)]() mutable {
    if (!log_.status().ok()) return std::move(closed)();
    shard_.ClearUnflushed(core_.group(), storage::PartitionName(log_.identity()), /*sync=*/false,
                          std::move(closed));
  });
}

}  // namespace garam
