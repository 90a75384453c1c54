#include "broker/partition/commit_checkpoint.h"

#include <algorithm>
#include <utility>

#include "broker/replica/shard.h"
#include "common/mutation.h"
#include "common/shared_instant.h"

namespace garam {
namespace {

constexpr Duration kCheckpointInterval = Millis(1000);

}  // namespace

CommitCheckpoint::CommitCheckpoint(PartitionContext& context)
    : context_(context), alarm_(context.shard.executor(), [this] {
        if (!context_.open) return;
        Store();
        if (unsynced_) OnCommitted();
      }) {}

bool CommitCheckpoint::Fits(const CommitPoint& point) const {
  const Replica& replica = context_.replica;
  return point.index >= replica.log().first_index() && point.index <= replica.log().last_index() &&
         replica.TermAt(point.index) == point.term;
}

void CommitCheckpoint::Open(const std::optional<CommitPoint>& stored) {
  if (!stored || !Fits(*stored)) return;
  stored_ = *stored;
  context_.offsets.AddBoundary(stored_.index, stored_.high_watermark);
}

// All partitions of a shard use the same instants, so that they share one write.
void CommitCheckpoint::OnCommitted() {
  if (alarm_.set()) return;
  // The copy of an unclean leader's log can end below the stored point.
  if (context_.offsets.high_watermark() < stored_.high_watermark && !Fits(stored_)) stored_ = {};
  if (context_.offsets.high_watermark() <= stored_.high_watermark) return;
  alarm_.ArmNoLaterThan(RoundDown(context_.shard.now() + kCheckpointInterval, kCheckpointInterval));
}

// A point is stored only if its entry survives a power loss. Under constant load the synced end of
// the log may always trail the commit index, so an earlier point waits for it.
void CommitCheckpoint::Store() {
  const Replica& replica = context_.replica;
  const LogIndex index = context_.offsets.high_watermark_index();
  if (replica.failed() || index < replica.log().first_index()) return unsynced_.reset();
  const CommitPoint current{index, replica.TermAt(index), context_.offsets.high_watermark()};
  if (current.high_watermark <= stored_.high_watermark) return unsynced_.reset();
  const LogIndex synced = replica.log().durable_index();
  if (!unsynced_ || current.index <= synced) unsynced_ = current;
  if (unsynced_->index > synced) return;
  stored_ = *unsynced_;
  unsynced_ = stored_ == current ? std::nullopt : std::optional(current);
  context_.shard.commit_points().Save(context_.identity.group, stored_);
}

bool CommitCheckpoint::Restore() {
  const storage::Log& log = context_.replica.log();
  LogIndex commit = log.SealedBefore(log.last_index() + 1) - 1;
  if (Fits(stored_)) commit = std::max(commit, stored_.index);
  if (Mutated(Mutation::kReadOnlyServesTail)) commit = log.last_index();
  return context_.replica.RestoreCommit(commit);
}

void CommitCheckpoint::Close(Task done) {
  alarm_.Cancel();
  Store();
  context_.shard.commit_points().AwaitSaved(context_.identity.group, std::move(done));
}

}  // namespace garam
