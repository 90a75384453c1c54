#include "broker/cluster/metadata/snapshot_keeper.h"

#include <utility>

#include "common/logging.h"

namespace garam {
namespace {

// Writing a partition takes a few microseconds.
constexpr size_t kPartitionsPerPauseMs = 10;
constexpr size_t kAclsPerPauseMs = 50;  // A SCRAM user counts as an ACL.

Duration PauseAfterSnapshot(const MetadataImage& image) {
  const size_t ms = image.partition_count() / kPartitionsPerPauseMs +
                    (image.acls().size() + image.scram_users().size()) / kAclsPerPauseMs;
  return Millis(static_cast<int64_t>(ms));
}

}  // namespace

void SnapshotKeeper::Note(const MetadataSnapshot& snapshot) {
  if (newest_ && snapshot.image->applied_index() < newest_->image->applied_index()) return;
  newest_ = snapshot;
  unwritten_ = true;
}

void SnapshotKeeper::Save(const MetadataSnapshot& snapshot) {
  Note(snapshot);
  MaybeWrite();
}

void SnapshotKeeper::Keep(const MetadataSnapshot& snapshot, Done done) {
  Note(snapshot);
  unwritten_ = true;  // What was written before may not have been synced.
  waiting_.push_back(std::move(done));
  MaybeWrite();
}

void SnapshotKeeper::StopPausing() {
  pauses_ = false;
  MaybeWrite();
}

void SnapshotKeeper::MaybeWrite() {
  if (writing_ || !unwritten_) return;
  if (pauses_ && waiting_.empty() && clock_.Mono() < paused_until_) {
    return pause_end_.ArmNoLaterThan(paused_until_);
  }
  pause_end_.Cancel();
  unwritten_ = false;
  writing_ = true;
  // A broker that restarts without a controller serves only if its snapshot has its registration.
  const LogIndex members = newest_->image->members_index();
  const bool sync = members != synced_members_ || !waiting_.empty();
  pool_.Submit([this, sync, members, owner = lifetime_.token(), &kv = kv_, &home = home_,
                snapshot = *newest_, waiting = std::exchange(waiting_, {})]() mutable {
    absl::Status saved = SaveMetadataSnapshot(kv, snapshot, sync);
    if (!saved.ok()) LogWarn("cannot save the metadata snapshot: {}", saved.ToString());
    home.Post([this, owner, saved, members, waiting = std::move(waiting)]() mutable {
      if (owner.ended()) return;
      writing_ = false;
      if (saved.ok()) synced_members_ = members;
      paused_until_ = clock_.Mono() + PauseAfterSnapshot(*newest_->image);
      for (Done& done : waiting) std::move(done)(saved);
      MaybeWrite();
    });
  });
}

}  // namespace garam
