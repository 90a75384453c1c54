#include "storage/log/write_job.h"

#include <algorithm>

#include "absl/strings/str_cat.h"
#include "common/logging.h"
#include "common/mutation.h"
#include "common/status.h"
#include "storage/files/file_reaper.h"
#include "storage/files/free_space.h"

namespace garam::storage {
namespace {

// For a larger job, writing the blocks twice costs more throughput than it saves latency.
constexpr size_t kZeroedJobBytesMax = 8 << 10;

}  // namespace

void WriteJob::NoteDirty(const std::shared_ptr<SegmentFile>& file) {
  if (std::find(dirty.begin(), dirty.end(), file) == dirty.end()) dirty.push_back(file);
}

absl::Status WriteJob::SyncDirty() {
  for (const std::shared_ptr<SegmentFile>& file : dirty) {
    if (Mutated(Mutation::kSyncSkipped)) continue;
    ASSIGN_OR_RETURN(std::shared_ptr<File> open, file->Get());
    RETURN_IF_ERROR(open->Sync());
  }
  dirty.clear();
  return absl::OkStatus();
}

absl::Status WriteJob::Append(WriteOp& op) {
  ASSIGN_OR_RETURN(std::shared_ptr<File> file, op.file->Get());
  const bool zeroed = sync && op.bytes <= kZeroedJobBytesMax;
  NoteDirty(op.file);
  RETURN_IF_ERROR(op.file->Reserve(op.position + static_cast<int64_t>(op.bytes), zeroed));
  std::vector<std::string_view> pieces;
  pieces.reserve(op.pieces.size());
  for (const Bytes& piece : op.pieces) pieces.push_back(piece.view());
  return file->Write(op.position, pieces);
}

// A large file that loses its only name is kept open until it has been freed piece by piece.
absl::Status WriteJob::TakeName(const std::shared_ptr<SegmentFile>& from,
                                absl::FunctionRef<absl::Status()> take) {
  std::shared_ptr<File> file = from->Get().value_or(nullptr);
  // First, because this gives the file a descriptor, which it cannot get without a name.
  const bool large = file != nullptr && file->Size().value_or(0) > FileReaper::kPieceBytes;
  RETURN_IF_ERROR(take());
  if (large) given_up.push_back({"", std::move(file), from});
  return absl::OkStatus();
}

absl::Status WriteJob::RunOp(FileSystem& fs, KvStore& kv, const std::string& dir, WriteOp& op,
                             bool* names_changed) {
  switch (op.kind) {
    case WriteOp::Kind::kAppend:
      return Append(op);
    case WriteOp::Kind::kClaim:
      return ClaimFolder(fs, dir, *identity);
    case WriteOp::Kind::kCreate:
      *names_changed = true;
      return op.file->Create();
    case WriteOp::Kind::kTruncate:
      NoteDirty(op.file);
      return op.file->Truncate(op.position);
    case WriteOp::Kind::kRemove: {
      *names_changed = true;
      std::erase(dirty, op.file);
      const absl::Status removed = TakeName(op.file, [&] { return fs.Remove(op.file->path()); });
      return absl::IsNotFound(removed) ? absl::OkStatus() : removed;
    }
    case WriteOp::Kind::kGiveUp: {
      *names_changed = true;
      std::erase(dirty, op.file);
      const absl::StatusOr<FileSystem::Space> space = fs.SpaceOf(dir);
      given_up.push_back({GivenUpPath(op.file->path()), nullptr, op.file,
                          space.ok() && LevelOf(*space) != DiskLevel::kAmple});
      absl::Status renamed = fs.Rename(op.file->path(), given_up.back().path);
      return absl::IsNotFound(renamed) ? absl::OkStatus() : renamed;
    }
    case WriteOp::Kind::kReplace:
      RETURN_IF_ERROR(TakeName(op.replaced, [&] { return fs.Rename(op.from, op.file->path()); }));
      op.kind = WriteOp::Kind::kSyncNames;  // All that is left to do, should it be tried again.
      return fs.SyncDirectory(dir);
    case WriteOp::Kind::kSyncNames:
      return fs.SyncDirectory(dir);
    case WriteOp::Kind::kRowsAfterSync:
      if (*names_changed) RETURN_IF_ERROR(fs.SyncDirectory(dir));
      RETURN_IF_ERROR(SyncDirty());
      [[fallthrough]];
    case WriteOp::Kind::kRows:
      return kv.Write(op.rows, /*sync=*/true);
    case WriteOp::Kind::kTermCheck:
      *names_changed = true;
      return ReplaceTermCheck(fs, dir, op.term_check);
  }
  return absl::OkStatus();
}

absl::Status WriteJob::RunOps(FileSystem& fs, KvStore& kv, const std::string& dir,
                              bool* names_changed) {
  while (!ops.empty()) {
    RETURN_IF_ERROR(RunOp(fs, kv, dir, ops.front(), names_changed));
    ops.pop_front();
  }
  return absl::OkStatus();
}

// Also after an error, for a later attempt would not know of the names that this one changed.
absl::Status WriteJob::SyncNames(FileSystem& fs, const std::string& dir, absl::Status before) {
  if (Mutated(Mutation::kNamesNotSynced)) return before;
  absl::Status synced = fs.SyncDirectory(dir);
  if (IsPassing(synced)) {
    WriteOp again;
    again.kind = WriteOp::Kind::kSyncNames;
    ops.push_front(std::move(again));
  }
  const bool says_more = !before.ok() && (synced.ok() || !IsPassing(before));
  return says_more ? before : synced;
}

absl::Status WriteJob::Run(FileSystem& fs, LogRows& rows, KvStore& kv, const std::string& dir) {
  bool names_changed = false;
  absl::Status status = RunOps(fs, kv, dir, &names_changed);
  if (names_changed) status = SyncNames(fs, dir, std::move(status));
  RETURN_IF_ERROR(status);
  if (sync) {
    RETURN_IF_ERROR(SyncDirty());
    if (!mark.empty()) mark_status = kv.Write(mark, /*sync=*/false);
  }
  for (const auto& [base, stamp, index] : sealed) {
    if (absl::Status saved = rows.SaveSealed(base, stamp, *index); !saved.ok()) {
      LogWarn("{}: cannot store a segment index: {}", dir, std::string(saved.message()));
    }
  }
  return absl::OkStatus();
}

}  // namespace garam::storage
