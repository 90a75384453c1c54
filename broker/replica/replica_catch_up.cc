// Replica: how a follower that is behind gets the leader's entries or segments.
#include <bit>
#include <utility>

#include "broker/replica/initial_state.h"
#include "broker/replica/replica.h"
#include "broker/replica/shard.h"
#include "common/status.h"

namespace garam {

void Replica::PaceRead(const raft::ReadRequest& request) {
  pacer_.Run(BackgroundWork::kCopy, request.peer,
             log_->EstimateEntryBytes(request.from, request.bytes_max), [this, request] {
               if (closed_) return;
               QueueRead(request);
               shard_.ScheduleTurnEnd();
             });
}

// A commit that takes this long may be waiting for the follower, whatever the ISR says.
bool Replica::MayDelayCatchUp(NodeId follower) const {
  constexpr Duration kStalledAfter = Millis(500);
  if (closed_ || !leads() || !core_->progress().contains(follower)) return false;
  return !until_committed_.BeganBefore(shard_.now() - kStalledAfter) &&
         events_.CommitsWithout(follower);
}

void Replica::QueueRead(const raft::ReadRequest& request) {
  using enum CatchUpWindows::Priority;
  const bool urgent = group_ == kMetadataGroup || request.from > core_->commit_index();
  shard_.catch_up_windows().Enqueue({group_, request}, urgent ? kUrgent : kNormal);
}

bool Replica::ServeRead(const raft::ReadRequest& request) {
  const auto follower = core_->progress().find(request.peer);
  if (follower == core_->progress().end() || follower->second.reading != request.from) return false;
  log_->ReadEntries(
      request.from, log_->written_index(), request.bytes_max,
      [this, &shard = shard_, owner = lifetime_.token(),
       estimate = log_->EstimateEntryBytes(request.from, request.bytes_max),
       read =
           CatchUpWindows::Read{group_, request}](absl::StatusOr<std::vector<LogEntry>> entries) {
        CatchUpWindows& windows = shard.catch_up_windows();
        windows.EndRead(read);
        if (owner.ended()) return shard.ScheduleTurnEnd();
        if (entries.ok() && !entries->empty()) {
          const size_t bytes = PayloadBytes(*entries) + entries->size() * kTailEntryBytes;
          windows.OnSent(read, entries->back().index, bytes, shard.now());
          if (bytes < estimate) pacer_.Refund(read.request.peer, estimate - bytes);
        }
        core_->OnEntriesRead(read.request.peer, read.request.from, std::move(entries), shard.now());
        MarkDirty();
      });
  return true;
}

void Replica::GiveCopy(const CopyRequest& request, CopyDone done) {
  if (!request.piece) return ReadCopy(request, std::move(done));
  pacer_.Run(
      BackgroundWork::kSegmentCopy, request.requester, request.piece->bytes_max,
      [this, request, done = std::move(done)]() mutable { ReadCopy(request, std::move(done)); });
}

void Replica::ReadCopy(const CopyRequest& request, CopyDone done) {
  if (closed_ || !core_->is_leader()) {
    return std::move(done)(
        MakeError(Errc::kNotLeader, "this broker is not the partition's leader"));
  }
  const bool is_urgent = !pacer_.MayDelay(request.requester);
  const std::optional<CopyRequest::Piece>& piece = request.piece;
  if (!piece) {
    absl::StatusOr<std::string> snapshot = events_.SnapshotForCopy();
    if (!snapshot.ok()) return std::move(done)(snapshot.status());
    return std::move(done)(
        CopyReply{storage::EncodeManifest(log_->MakeManifest()), *std::move(snapshot), is_urgent});
  }
  OnPieceRequested(request.requester, *piece);
  log_->ReadSegment(piece->base_index, piece->position, piece->bytes_max,
                    [this, owner = lifetime_.token(), follower = request.requester, is_urgent,
                     done = std::move(done)](absl::StatusOr<Bytes> bytes) mutable {
                      if (absl::IsNotFound(bytes.status()) && !owner.ended())
                        pacer_.OnOvertaken(follower);
                      if (!bytes.ok()) return std::move(done)(bytes.status());
                      std::move(done)(CopyReply{std::string(bytes->view()), "", is_urgent});
                    });
}

// Only the follower verifies a copy, and it requests damaged bytes again. Other failures cause
// repetitions too, so the leader verifies its segment at doubling intervals.
void Replica::OnPieceRequested(NodeId follower, const CopyRequest::Piece& piece) {
  CopyProgress& progress = copy_progress_[follower];
  if (progress.segment != piece.base_index) progress = {piece.base_index};
  const bool repeats = piece.position <= std::exchange(progress.position, piece.position);
  if (repeats && std::has_single_bit(++progress.repetitions)) log_->VerifySegment(piece.base_index);
}

void Replica::Install(std::unique_ptr<storage::SegmentInstall> install, std::string snapshot,
                      storage::Log::InstallDone done) {
  // The snapshot first: a log without it would begin nowhere.
  events_.KeepSnapshot(
      std::move(snapshot), [this, owner = lifetime_.token(), install = std::move(install),
                            done = std::move(done)](const absl::Status& kept) mutable {
        if (!kept.ok() || owner.ended()) {
          return std::move(done)(kept.ok() ? absl::AbortedError("the replica is closed") : kept);
        }
        ReplaceLog(std::move(install), std::move(done));
      });
}

void Replica::ReplaceLog(std::unique_ptr<storage::SegmentInstall> install,
                         storage::Log::InstallDone done) {
  const storage::Manifest& manifest = install->manifest();
  if (failed_ || !core_->NeedsInstall(manifest.last_index(), manifest.next.term_before)) {
    return std::move(done)(
        absl::AbortedError("the log has caught up in the meantime, or has failed"));
  }
  installing_ = true;
  core_->SetStanding(raft::Standing::kVoteOnly, shard_.now());
  log_->Install(std::move(install), [this, owner = lifetime_.token(), done = std::move(done)](
                                        const absl::Status& installed) mutable {
    absl::Status status = installed;
    if (!owner.ended()) {
      installing_ = false;
      if (status.ok()) status = TakeInstalled();
      if (!failed_ && !held_) core_->SetStanding(raft::Standing::kFull, shard_.now());
      MarkDirty();
    }
    std::move(done)(status);
  });
}

absl::Status Replica::TakeInstalled() {
  ASSIGN_OR_RETURN(raft::InitialState state, StateOfLog(*log_));
  core_->Install(std::move(state), shard_.now());
  events_.OnInstalled();
  return absl::OkStatus();
}

}  // namespace garam
