#include "storage/files/file_reaper.h"

#include <algorithm>
#include <utility>

#include "absl/strings/str_cat.h"
#include "common/logging.h"
#include "common/status.h"

namespace garam::storage {
namespace {

// Freeing a piece costs the disk about as much as writing this many bytes.
constexpr size_t kPieceCostBytes = FileReaper::kPieceBytes / 8;
constexpr Duration kUsersAgain = Millis(1000);

// A file at or in `path` that takes more than one piece, and its path; null: there is none. It
// removes the smaller files that it passes. RemoveTree reports the errors of those removals.
std::pair<std::string, std::shared_ptr<File>> FindLarge(FileSystem& fs, const std::string& path) {
  std::vector<std::string> files{path};
  if (const auto names = fs.List(path); names.ok()) {
    // This succeeds only for a symbolic link, whose target is not the broker's to delete.
    if (fs.Remove(path).ok()) return {};
    files.clear();
    for (const std::string& name : *names) files.push_back(absl::StrCat(path, "/", name));
  }
  for (std::string& name : files) {
    absl::StatusOr<std::unique_ptr<File>> file = fs.Open(name, FileSystem::Mode::kReadWrite);
    if (!file.ok()) continue;
    const absl::StatusOr<int64_t> size = (*file)->Size();
    if (size.ok() && *size > FileReaper::kPieceBytes) return {std::move(name), *std::move(file)};
    if (name != path) fs.Remove(name).IgnoreError();
  }
  return {};
}

}  // namespace

void FileReaper::Reap(std::string path, Duration delay, std::weak_ptr<const void> users) {
  Add(env_.clock.Mono() + delay, {std::move(path), nullptr, std::move(users)});
}

void FileReaper::Free(std::shared_ptr<File> file, std::weak_ptr<const void> users) {
  Add(env_.clock.Mono(), {"", std::move(file), std::move(users)});
}

void FileReaper::Add(MonoTime due, Victim victim) {
  if (lifetime_.ended()) return;
  waiting_.emplace(due, std::move(victim));
  Arm();
}

void FileReaper::Arm() {
  env_.home.Cancel(std::exchange(timer_, kNoTimer));
  if (freeing_ || pausing_ || lifetime_.ended() || waiting_.empty()) return;
  timer_ = env_.home.PostAt(std::max(waiting_.begin()->first, env_.clock.Mono()), [this] {
    timer_ = kNoTimer;
    FreeNext();
  });
}

// One at a time: others wait for the pool as well.
void FileReaper::FreeNext() {
  Victim victim = std::move(waiting_.extract(waiting_.begin()).mapped());
  if (!victim.users.expired()) {
    return Add(env_.clock.Mono() + kUsersAgain, std::move(victim));
  }
  freeing_ = true;
  env_.pool.SubmitBulk([this, victim = std::move(victim)]() mutable {
    Progress progress = FreePiece(env_.fs, victim);
    progress.needs_space = !progress.is_gone && IsNearlyFull(env_.fs, env_.directory);
    env_.home.Post([this, victim = std::move(victim), progress = std::move(progress)]() mutable {
      OnPiece(std::move(victim), std::move(progress));
    });
  });
}

// On the pool.
FileReaper::Progress FileReaper::FreePiece(FileSystem& fs, Victim& victim) {
  if (victim.file == nullptr) {
    auto [name, file] = FindLarge(fs, victim.path);
    absl::Status removed = file == nullptr ? fs.RemoveTree(victim.path) : fs.Remove(name);
    if (!removed.ok())
      LogWarn("cannot delete {}; retrying at the next start: {}", victim.path, removed.ToString());
    if (file == nullptr || !removed.ok()) return {.is_gone = true};
    victim.file = std::move(file);
  }
  const int64_t size = victim.file->Size().value_or(0);
  Progress progress{.is_gone = victim.path.empty()};
  if (size > kPieceBytes) {
    const File::References others = victim.file->OtherReferences();
    if (others == File::References::kDescriptor) progress.open_elsewhere = victim.file;
    // The kernel zeroes the rest of a page, or of a folio of up to 2 MiB, that a truncation splits.
    // A socket may still be sending those bytes (File::TrySend), so the new size is aligned.
    if (others == File::References::kNone &&
        victim.file->Truncate((size - 1) / kPieceBytes * kPieceBytes).ok()) {
      return {};
    }
  }
  victim.file = nullptr;  // The rest goes with it.
  return progress;
}

void FileReaper::OnPiece(Victim victim, Progress progress) {
  freeing_ = false;
  if (progress.open_elsewhere != nullptr) {
    waiting_.emplace(env_.clock.Mono() + kUsersAgain,
                     Victim{"", std::move(progress.open_elsewhere), {}});
  }
  // It goes on before others.
  if (!progress.is_gone) waiting_.emplace(MonoTime::min(), std::move(victim));
  if (stopped_) return CloseFiles(std::exchange(stopped_, nullptr));
  pausing_ = !progress.is_gone && env_.background != nullptr && !progress.needs_space;
  if (!pausing_) return Arm();
  env_.background->Run({BackgroundWork::kDeletion, kPieceCostBytes, lifetime_.token(), [this] {
                          pausing_ = false;
                          Arm();
                        }});
}

void FileReaper::Stop(Task stopped) {
  lifetime_.End();
  env_.home.Cancel(std::exchange(timer_, kNoTimer));
  if (freeing_) {
    stopped_ = std::move(stopped);
  } else {
    CloseFiles(std::move(stopped));
  }
}

// Closing a file without a name frees all of it, which would block the event loop.
void FileReaper::CloseFiles(Task closed) {
  std::erase_if(waiting_, [](const auto& each) { return each.second.file == nullptr; });
  if (waiting_.empty()) return env_.home.Post(std::move(closed));
  env_.pool.SubmitBulk([&home = env_.home, victims = std::exchange(waiting_, {}),
                        closed = std::move(closed)]() mutable {
    victims.clear();
    home.Post(std::move(closed));
  });
}

absl::StatusOr<std::vector<std::string>> GivenUpIn(FileSystem& fs, const std::string& dir) {
  ASSIGN_OR_RETURN(const std::vector<std::string> names, fs.List(dir));
  std::vector<std::string> paths;
  for (const std::string& name : names) {
    if (name.ends_with(kGivenUpSuffix)) paths.push_back(absl::StrCat(dir, "/", name));
  }
  return paths;
}

}  // namespace garam::storage
