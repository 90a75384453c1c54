#include "broker/replica/log_copy.h"

#include <algorithm>
#include <utility>

#include "broker/replica/replica.h"
#include "broker/replica/shard.h"
#include "common/logging.h"
#include "common/status.h"
#include "raft/configuration.h"

namespace garam {
namespace {

constexpr size_t kPieceBytesMax = size_t{1} << 20;

}  // namespace

void LogCopy::Start(NodeId from) {
  if (under_way_ || stopped_) return;
  under_way_ = true;
  from_ = from;
  Ask(std::nullopt, [this](absl::StatusOr<CopyReply> reply) { OnManifest(std::move(reply)); });
}

void LogCopy::Stop(Task quiet) {
  stopped_ = true;
  ReleaseSlot();
  quiet_ = std::move(quiet);
  if (!busy_) NotBusy();
}

void LogCopy::NotBusy() {
  busy_ = false;
  if (quiet_) std::exchange(quiet_, nullptr)();
}

void LogCopy::Ask(std::optional<CopyRequest::Piece> piece, CopyDone then) {
  // The answer comes on executor 0, perhaps when this is long gone.
  shard_.control().CopyLog(
      from_, {replica_.group(), piece, shard_.self()},
      [self = shared_from_this(), &home = shard_.executor(),
       then = std::move(then)](absl::StatusOr<CopyReply> reply) mutable {
        home.Post([self, then = std::move(then), reply = std::move(reply)]() mutable {
          self->is_urgent_ = reply.ok() && reply->is_urgent;
          if (!self->stopped_) std::move(then)(std::move(reply));
        });
      });
}

template <class Result>
void LogCopy::InPool(std::function<Result()> work, absl::AnyInvocable<void(Result) &&> then) {
  busy_ = true;
  shard_.pool().SubmitBulk([self = shared_from_this(), &home = shard_.executor(),
                            work = std::move(work), then = std::move(then)]() mutable {
    auto result = std::make_shared<Result>(work());
    home.Post([self, then = std::move(then), result]() mutable {
      self->NotBusy();
      if (!self->stopped_) std::move(then)(std::move(*result));
    });
  });
}

void LogCopy::OnManifest(absl::StatusOr<CopyReply> reply) {
  if (!reply.ok()) return End(reply.status());
  absl::StatusOr<storage::Manifest> manifest = storage::DecodeManifest(reply->bytes);
  if (!manifest.ok()) return End(manifest.status());
  if (manifest->next.group != replica_.group()) {
    return End(MakeError(Errc::kInvalidRequest, "the manifest belongs to another partition"));
  }
  // Once the log is replaced, the Raft core must be able to follow it.
  if (manifest->configuration) {
    const auto decoded = raft::Configuration::Decode(manifest->configuration->payload);
    if (!decoded.ok()) return End(decoded.status());
  }
  if (!replica_.core().NeedsInstall(manifest->last_index(), manifest->next.term_before)) {
    // Without a controller, nothing else tells this replica that those entries are committed.
    const LogIndex last = manifest->last_index();
    if (replica_.group() == kMetadataGroup && last <= replica_.core().last_index() &&
        replica_.TermAt(last) == manifest->next.term_before) {
      replica_.RestoreCommit(last);
    }
    return End(absl::OkStatus());
  }
  snapshot_ = std::move(reply->snapshot);
  if (MustFreeSpace(*manifest)) {
    *manifest = storage::WithoutSegments(*std::move(manifest));
    LogWarn(
        "{}: the disk is full, and broker {} has deleted all entries of this log; trying to empty "
        "it",
        replica_.name(), from_.value());
  } else {
    LogInfo("{}: copying entries {} to {} from broker {}", replica_.name(),
            replica_.core().last_index().value() + 1, manifest->last_index().value(),
            from_.value());
  }
  InPool<absl::StatusOr<InstallPtr>>(
      [&files = shard_.log_env().fs, dir = replica_.log().dir(), manifest = *std::move(manifest),
       own = replica_.log().MakeManifest().segments] {
        return storage::SegmentInstall::Begin(files, dir, manifest, own);
      },
      [this](absl::StatusOr<InstallPtr> install) { OnBegun(std::move(install)); });
}

// A copy needs space beside the log that it replaces. If the leader has deleted all of that log, an
// empty one replaces it first. That needs the configuration at its start, and the manifest has
// only the latest one.
bool LogCopy::MustFreeSpace(const storage::Manifest& manifest) const {
  if (!lacked_space_ || manifest.segments.empty()) return false;
  const LogIndex first = manifest.segments.front().header.base_index;
  return replica_.core().last_index() + 1 < first &&
         (!manifest.configuration || manifest.configuration->index < first);
}

void LogCopy::OnBegun(absl::StatusOr<InstallPtr> install) {
  if (!install.ok()) return End(install.status());
  install_ = *std::move(install);
  Next();
}

void LogCopy::ReleaseSlot() {
  if (CopySlots* const slots = std::exchange(slots_, nullptr)) slots->Release(from_);
}

void LogCopy::Next() {
  ReleaseSlot();
  if (const MonoTime at = replica_.events().CopyAgainAt(from_, 0); at > shard_.now()) {
    shard_.executor().PostAt(at, [self = shared_from_this()] {
      if (!self->stopped_) self->Next();
    });
    return;
  }
  const std::optional<storage::SegmentInstall::Piece> piece = install_->Next();
  if (!piece) return Install();
  // The other copies hold their slots while the leader delays them.
  CopySlots& slots = is_urgent_ ? shard_.urgent_copy_slots() : shard_.copy_slots();
  slots.Acquire(from_, [self = shared_from_this(), &slots, piece = *piece] {
    self->slots_ = &slots;
    if (self->stopped_) return self->ReleaseSlot();
    self->AskForPiece(piece);
  });
}

void LogCopy::AskForPiece(const storage::SegmentInstall::Piece& piece) {
  const size_t bytes = std::min(piece.bytes, kPieceBytesMax);
  shard_.executor().PostAt(
      shard_.copy_pacer().Reserve(bytes, shard_.now()),
      [self = shared_from_this(), bytes, base_index = piece.base_index, position = piece.position] {
        if (self->stopped_) return;
        self->Ask(
            CopyRequest::Piece{base_index, position, static_cast<uint32_t>(bytes)},
            [&copy = *self](absl::StatusOr<CopyReply> reply) { copy.OnPiece(std::move(reply)); });
      });
}

void LogCopy::OnPiece(absl::StatusOr<CopyReply> reply) {
  if (!reply.ok()) return End(reply.status());
  replica_.events().CopyAgainAt(from_, reply->bytes.size());
  shard_.background_budget().OnCatchUpReceived(reply->bytes.size(), shard_.now());
  InPool<absl::Status>([this, bytes = std::make_shared<std::string>(
                                  std::move(reply->bytes))] { return install_->Add(*bytes); },
                       [this](absl::Status added) {
                         if (!added.ok()) return End(added);
                         Next();
                       });
}

void LogCopy::Install() {
  busy_ = true;
  replica_.Install(std::move(install_), std::move(snapshot_),
                   [self = shared_from_this()](const absl::Status& status) {
                     self->NotBusy();
                     if (!self->stopped_) self->End(status);
                   });
}

void LogCopy::End(const absl::Status& status) {
  ReleaseSlot();
  under_way_ = false;
  lacked_space_ = storage::IsDiskFull(status);
  install_ = nullptr;
  snapshot_.clear();
  if (status.ok()) return;
  LogWarn("{}: copying the log from broker {} failed and will be retried: {}", replica_.name(),
          from_.value(), status.ToString());
}

}  // namespace garam
