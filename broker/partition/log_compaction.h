// Compacts one replica's log (docs/design/compaction.md): says what is due, and carries out one
// pass at a time. A pass works on the shard's pool in small, paced steps; each cleaned segment
// takes its place in the log here. Reads, writes and the pass do not wait for one another.
//
// Threads:   the partition's shard.
// Ownership: a part of DataPartition, shared with the pass's jobs. Stop it before the replica
// closes.
#pragma once

#include <cstdint>
#include <memory>
#include <optional>

#include "absl/functional/any_invocable.h"
#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "broker/partition/leadership.h"
#include "broker/partition/partition_context.h"
#include "broker/partition/producer_keeper.h"
#include "broker/replica/copy_pacer.h"
#include "common/executor.h"
#include "common/lifetime.h"
#include "storage/compaction/cleaning_choice.h"
#include "storage/compaction/compaction_run.h"

namespace garam {

// What a pass has done.
struct CompactionDone {
  int64_t bytes_read = 0;
  int64_t bytes_written = 0;
  uint64_t records_dropped = 0;
};

class LogCompaction final : public std::enable_shared_from_this<LogCompaction> {
 public:
  using DoneFn = absl::AnyInvocable<void(absl::StatusOr<CompactionDone>) &&>;

  struct Limits {
    size_t map_bytes = 0;
    int64_t bytes_per_second = 0;  // Read and written; 0: no limit while nobody writes here.
    storage::HashSecret secret;
  };

  LogCompaction(PartitionContext& context, const Leadership& leadership, ProducerKeeper& producers);

  // How dirty the log is; nothing if it is not to be compacted, or not now.
  std::optional<storage::CleaningChoice> Offer();
  // One pass over what is due by then. `done` once, on the shard: kAborted if nothing is due, if
  // another pass is under way, if the log changes under it, and after Stop.
  void Start(const Limits& limits, DoneFn done);
  // As leader: tells the group how far every member has the log durably. Nothing above is
  // compacted.
  void RaiseBound();
  // Somebody copies the log's segments, and would have to begin anew if they were replaced.
  void OnCopied();
  // `quiet` runs when nothing touches the log's folder any more.
  void Stop(Task quiet);
  // The replica goes without that, as in a crash: late steps find nothing to do.
  void Abandon() {
    abandoned_ = true;
    quiet_ = nullptr;
  }

 private:
  using Step = absl::StatusOr<storage::CompactionRun::Did>;

  void Run(storage::CompactionInput input, int64_t bytes_per_second);
  void Next();
  void Submit(Task job);
  void ScheduleNext();
  bool IsRunning() const { return run_ != nullptr && !stopped_ && !abandoned_; }
  void OnStep(const Step& did);
  void End(absl::Status status);
  void Ended(const absl::Status& status, const CompactionDone& did);

  PartitionContext& context_;
  const Leadership& leadership_;
  ProducerKeeper& producers_;
  std::optional<MonoTime> copied_at_;
  std::shared_ptr<storage::CompactionRun> run_;  // The pool's while it is busy.
  std::optional<CopyPacer> pacer_;               // For log.cleaner.io.max.bytes.per.second.
  int64_t paced_bytes_ = 0;
  bool is_urgent_ = false;  // The pass does not wait for the broker's budget.
  bool busy_ = false;
  bool stopped_ = false;
  bool abandoned_ = false;
  TimerId timer_ = kNoTimer;
  DoneFn done_;
  Task quiet_;
  Lifetime lifetime_;
};

}  // namespace garam
