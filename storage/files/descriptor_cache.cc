#include "storage/files/descriptor_cache.h"

#include <algorithm>
#include <condition_variable>
#include <cstdint>
#include <list>
#include <map>
#include <optional>
#include <string_view>
#include <type_traits>
#include <utility>

#include "absl/functional/function_ref.h"
#include "absl/strings/str_cat.h"
#include "common/mutex.h"
#include "common/status.h"

namespace garam::storage {
namespace {

// One more than an open adds, so that the cache shrinks after its limit has fallen.
constexpr int kClosedPerOpenMax = 2;

// Whether `path` is `tree`, or inside that directory.
bool IsWithin(std::string_view path, std::string_view tree) {
  return path.starts_with(tree) && (path.size() == tree.size() || path[tree.size()] == '/');
}

}  // namespace

// Tracks which files have descriptors. The mutex is never held during disk I/O.
class DescriptorCache::Table {
 public:
  struct Slot;
  using SlotPtr = std::shared_ptr<Slot>;
  using Names = std::multimap<std::string, SlotPtr>;

  // One CachedFile. Guarded by the table's mutex.
  struct Slot {
    std::optional<Names::iterator> name;  // Unset: removed or replaced.
    Mode mode = Mode::kRead;
    std::unique_ptr<File> file;              // Null: it has no descriptor.
    std::list<SlotPtr>::iterator recent_at;  // Valid while `file` is set.
    bool opening_or_closing = false;         // Its descriptor is being opened or closed.
    int users = 0;
    uint64_t writes = 0;  // Completed writes.
    uint64_t synced = 0;  // How many of them are synced.
    absl::Status sync_error;
  };

  // A file operation in progress. The descriptor stays open until End.
  struct Use {
    File* file;
    uint64_t writes;  // Writes that had completed when it began.
    absl::Status sync_error;
  };
  enum class Effect { kNone, kWrote, kSynced };

  Table(FileSystem& files, std::function<size_t()> descriptors_max)
      : files_(files), descriptors_max_(std::move(descriptors_max)) {}

  absl::StatusOr<SlotPtr> Add(const std::string& path, Mode mode);
  void Drop(Slot& slot);

  absl::StatusOr<Use> Begin(const SlotPtr& slot);
  // Returns nullopt if the slot has no descriptor.
  std::optional<Use> BeginIfOpen(Slot& slot);
  void End(Slot& slot, const Use& use, Effect effect);
  bool IsOpen(const Slot& slot);

  // Runs `change`, which removes the file or directory `to` and, unless `from` is empty, renames
  // `from` to `to`.
  absl::Status ChangeName(const std::string& from, const std::string& to,
                          absl::FunctionRef<absl::Status()> change);

 private:
  Use BeginOpen(Slot& slot) ABSL_EXCLUSIVE_LOCKS_REQUIRED(mutex_);
  absl::Status OpenDescriptor(const SlotPtr& slot) ABSL_EXCLUSIVE_LOCKS_REQUIRED(mutex_);
  bool CloseOldest() ABSL_EXCLUSIVE_LOCKS_REQUIRED(mutex_);
  bool IsChanging(std::string_view path) const ABSL_EXCLUSIVE_LOCKS_REQUIRED(mutex_);
  std::vector<SlotPtr> SlotsWithin(const std::string& tree) const
      ABSL_EXCLUSIVE_LOCKS_REQUIRED(mutex_);
  void ClearName(Slot& slot) ABSL_EXCLUSIVE_LOCKS_REQUIRED(mutex_);

  FileSystem& files_;
  const std::function<size_t()> descriptors_max_;
  Mutex mutex_;
  std::condition_variable state_changed_;  // Signals the end of an open, a close or a name change.
  Names names_ ABSL_GUARDED_BY(mutex_);
  // Slots with descriptors, least recently used first.
  std::list<SlotPtr> recent_ ABSL_GUARDED_BY(mutex_);
  size_t opening_ ABSL_GUARDED_BY(mutex_) = 0;
  // Paths being renamed or removed; opens there wait.
  std::vector<std::string> changing_ ABSL_GUARDED_BY(mutex_);
};

absl::StatusOr<DescriptorCache::Table::SlotPtr> DescriptorCache::Table::Add(const std::string& path,
                                                                            Mode mode) {
  auto slot = std::make_shared<Slot>();
  slot->mode = mode;
  MutexLock lock(mutex_);
  state_changed_.wait(lock.native(),
                      [&]() ABSL_EXCLUSIVE_LOCKS_REQUIRED(mutex_) { return !IsChanging(path); });
  slot->name = names_.emplace(path, slot);
  if (absl::Status opened = OpenDescriptor(slot); !opened.ok()) {
    ClearName(*slot);
    return opened;
  }
  if (mode == Mode::kCreate) slot->mode = Mode::kReadWrite;
  return slot;
}

void DescriptorCache::Table::Drop(Slot& slot) {
  std::unique_ptr<File> closed;  // Destroyed after the mutex is released.
  const MutexLock lock(mutex_);
  ClearName(slot);
  if (slot.file == nullptr) return;
  closed = std::move(slot.file);
  recent_.erase(slot.recent_at);
}

absl::StatusOr<DescriptorCache::Table::Use> DescriptorCache::Table::Begin(const SlotPtr& slot) {
  MutexLock lock(mutex_);
  // Also wait while the descriptor is being closed. Of two concurrent syncs only one would see an
  // error, so a Sync must not overlap the sync in CloseOldest.
  state_changed_.wait(lock.native(), [&]() ABSL_EXCLUSIVE_LOCKS_REQUIRED(mutex_) {
    if (slot->opening_or_closing) return false;
    return slot->file != nullptr || !slot->name || !IsChanging((*slot->name)->first);
  });
  if (slot->file == nullptr) RETURN_IF_ERROR(OpenDescriptor(slot));
  return BeginOpen(*slot);
}

std::optional<DescriptorCache::Table::Use> DescriptorCache::Table::BeginIfOpen(Slot& slot) {
  const MutexLock lock(mutex_);
  if (slot.file == nullptr) return std::nullopt;
  return BeginOpen(slot);
}

DescriptorCache::Table::Use DescriptorCache::Table::BeginOpen(Slot& slot) {
  ++slot.users;
  recent_.splice(recent_.end(), recent_, slot.recent_at);
  return {slot.file.get(), slot.writes, slot.sync_error};
}

void DescriptorCache::Table::End(Slot& slot, const Use& use, Effect effect) {
  const MutexLock lock(mutex_);
  --slot.users;
  if (effect == Effect::kWrote) ++slot.writes;
  if (effect == Effect::kSynced) slot.synced = std::max(slot.synced, use.writes);
}

bool DescriptorCache::Table::IsOpen(const Slot& slot) {
  const MutexLock lock(mutex_);
  return slot.file != nullptr;
}

absl::Status DescriptorCache::Table::OpenDescriptor(const SlotPtr& slot) {
  if (!slot->name) {
    return MakeError(Errc::kStorage, absl::StatusCode::kUnavailable,
                     "the file has been removed or replaced");
  }
  const std::string path = (*slot->name)->first;
  slot->opening_or_closing = true;
  ++opening_;
  const size_t descriptors_max = descriptors_max_();
  for (int i = 0; i < kClosedPerOpenMax && recent_.size() + opening_ > descriptors_max; ++i) {
    CloseOldest();
  }
  absl::StatusOr<std::unique_ptr<File>> file;
  int attempts = 0;
  do {
    mutex_.Unlock();
    file = files_.Open(path, slot->mode);
    mutex_.Lock();
    // The process may be out of descriptors although the cache is within its bound.
  } while (absl::IsUnavailable(file.status()) && ++attempts <= kClosedPerOpenMax && CloseOldest());
  --opening_;
  slot->opening_or_closing = false;
  state_changed_.notify_all();
  RETURN_IF_ERROR(file.status());
  slot->file = *std::move(file);
  slot->recent_at = recent_.insert(recent_.end(), slot);
  return absl::OkStatus();
}

// Closes the least recently used idle descriptor. Returns false if all are in use.
bool DescriptorCache::Table::CloseOldest() {
  const auto oldest = std::find_if(recent_.begin(), recent_.end(),
                                   [](const SlotPtr& slot) { return slot->users == 0; });
  if (oldest == recent_.end()) return false;
  const SlotPtr slot = std::move(*oldest);
  recent_.erase(oldest);
  std::unique_ptr<File> file = std::move(slot->file);
  const bool unsynced = slot->name && slot->synced < slot->writes;
  slot->opening_or_closing = true;
  mutex_.Unlock();
  const absl::Status synced = unsynced ? file->Sync() : absl::OkStatus();
  file = nullptr;
  mutex_.Lock();
  slot->sync_error.Update(synced);
  slot->synced = slot->writes;
  slot->opening_or_closing = false;
  state_changed_.notify_all();
  return true;
}

absl::Status DescriptorCache::Table::ChangeName(const std::string& from, const std::string& to,
                                                absl::FunctionRef<absl::Status()> change) {
  std::vector<std::string> trees{to};
  if (!from.empty()) trees.push_back(from);
  MutexLock lock(mutex_);
  state_changed_.wait(lock.native(), [&]() ABSL_EXCLUSIVE_LOCKS_REQUIRED(mutex_) {
    return !IsChanging(to) && (from.empty() || !IsChanging(from));
  });
  changing_.insert(changing_.end(), trees.begin(), trees.end());
  // Wait for opens in progress, which must still find their files under the old names.
  for (const std::string& tree : trees) {
    for (const SlotPtr& slot : SlotsWithin(tree)) {
      state_changed_.wait(lock.native(), [&slot] { return !slot->opening_or_closing; });
    }
  }
  lock.Unlock();
  absl::Status changed = change();
  lock.Lock();
  if (changed.ok()) {
    for (const SlotPtr& slot : SlotsWithin(to)) ClearName(*slot);
  }
  if (changed.ok() && !from.empty()) {
    for (const SlotPtr& slot : SlotsWithin(from)) {
      std::string path = absl::StrCat(to, (*slot->name)->first.substr(from.size()));
      ClearName(*slot);
      slot->name = names_.emplace(std::move(path), slot);
    }
  }
  for (const std::string& tree : trees) std::erase(changing_, tree);
  state_changed_.notify_all();
  return changed;
}

bool DescriptorCache::Table::IsChanging(std::string_view path) const {
  return std::any_of(changing_.begin(), changing_.end(), [path](const std::string& tree) {
    return IsWithin(path, tree) || IsWithin(tree, path);
  });
}

std::vector<DescriptorCache::Table::SlotPtr> DescriptorCache::Table::SlotsWithin(
    const std::string& tree) const {
  std::vector<SlotPtr> slots;
  for (auto at = names_.lower_bound(tree); at != names_.end() && at->first.starts_with(tree);
       ++at) {
    if (IsWithin(at->first, tree)) slots.push_back(at->second);
  }
  return slots;
}

void DescriptorCache::Table::ClearName(Slot& slot) {
  if (slot.name) names_.erase(*std::exchange(slot.name, std::nullopt));
}

class DescriptorCache::CachedFile final : public File {
 public:
  CachedFile(std::shared_ptr<Table> table, Table::SlotPtr slot)
      : table_(std::move(table)), slot_(std::move(slot)) {}
  ~CachedFile() override { table_->Drop(*slot_); }
  CachedFile(const CachedFile&) = delete;
  CachedFile& operator=(const CachedFile&) = delete;

  absl::StatusOr<size_t> Read(int64_t position, char* to, size_t count) override {
    return With(Effect::kNone, [&](File& file) { return file.Read(position, to, count); });
  }
  absl::StatusOr<std::optional<size_t>> TryRead(int64_t position, char* to, size_t count) override {
    return IfOpen([&](File& file) { return file.TryRead(position, to, count); },
                  std::optional<size_t>());
  }
  absl::Status Write(int64_t position, std::span<const std::string_view> pieces) override {
    return With(Effect::kWrote, [&](File& file) { return file.Write(position, pieces); });
  }
  absl::Status WriteBack(int64_t begin, int64_t end) override {
    return With(Effect::kNone, [&](File& file) { return file.WriteBack(begin, end); });
  }
  void StartWriteBack(int64_t position, int64_t count) override {
    Advise([&](File& file) { file.StartWriteBack(position, count); });
  }
  absl::Status Sync() override {
    ASSIGN_OR_RETURN(const Table::Use use, table_->Begin(slot_));
    absl::Status synced = use.sync_error.ok() ? use.file->Sync() : use.sync_error;
    table_->End(*slot_, use, Effect::kSynced);
    return synced;
  }
  absl::Status Allocate(int64_t position, int64_t count) override {
    return With(Effect::kNone, [&](File& file) { return file.Allocate(position, count); });
  }
  absl::Status Truncate(int64_t size) override {
    return With(Effect::kWrote, [&](File& file) { return file.Truncate(size); });
  }
  absl::StatusOr<int64_t> Size() override {
    return With(Effect::kNone, [](File& file) { return file.Size(); });
  }
  absl::StatusOr<int64_t> ModifiedMs() override {
    return With(Effect::kNone, [](File& file) { return file.ModifiedMs(); });
  }
  bool IsOpen() override { return table_->IsOpen(*slot_); }
  References OtherReferences() override {
    return IfOpen([](File& file) { return file.OtherReferences(); }, References::kLinkOrUnknown);
  }
  void Prefetch(int64_t position, size_t count) override {
    Advise([&](File& file) { file.Prefetch(position, count); });
  }
  bool IsCached(int64_t position, size_t count) override {
    return IfOpen([&](File& file) { return file.IsCached(position, count); }, false);
  }
  std::optional<uint64_t> CacheVersion() override {
    return IfOpen([](File& file) { return file.CacheVersion(); }, std::nullopt);
  }
  int64_t ChangedFrom(uint64_t version) override {
    return IfOpen([version](File& file) { return file.ChangedFrom(version); }, 0);
  }
  absl::StatusOr<std::optional<size_t>> TrySend(int socket, int64_t position,
                                                size_t count) override {
    return IfOpen([&](File& file) { return file.TrySend(socket, position, count); },
                  std::optional<size_t>());
  }

 private:
  using Effect = Table::Effect;

  template <class Call>
  std::invoke_result_t<Call, File&> With(Effect effect, Call call) {
    ASSIGN_OR_RETURN(const Table::Use use, table_->Begin(slot_));
    auto result = call(*use.file);
    table_->End(*slot_, use, effect);
    return result;
  }

  // Skips the call if the file cannot be opened.
  template <class Call>
  void Advise(Call call) {
    const absl::StatusOr<Table::Use> use = table_->Begin(slot_);
    if (!use.ok()) return;
    call(*use->file);
    table_->End(*slot_, *use, Effect::kNone);
  }

  // Never opens a descriptor, so it does not block.
  template <class Call>
  std::invoke_result_t<Call, File&> IfOpen(Call call, std::invoke_result_t<Call, File&> otherwise) {
    const std::optional<Table::Use> use = table_->BeginIfOpen(*slot_);
    if (!use) return otherwise;
    auto result = call(*use->file);
    table_->End(*slot_, *use, Effect::kNone);
    return result;
  }

  const std::shared_ptr<Table> table_;
  const Table::SlotPtr slot_;
};

DescriptorCache::DescriptorCache(FileSystem& files, std::function<size_t()> descriptors_max)
    : files_(files), table_(std::make_shared<Table>(files, std::move(descriptors_max))) {}

absl::StatusOr<std::unique_ptr<File>> DescriptorCache::Open(const std::string& path, Mode mode) {
  ASSIGN_OR_RETURN(Table::SlotPtr slot, table_->Add(path, mode));
  return std::make_unique<CachedFile>(table_, std::move(slot));
}

absl::Status DescriptorCache::Rename(const std::string& from, const std::string& to) {
  return table_->ChangeName(from, to, [&] { return files_.Rename(from, to); });
}

absl::Status DescriptorCache::Remove(const std::string& path) {
  return table_->ChangeName("", path, [&] { return files_.Remove(path); });
}

absl::Status DescriptorCache::RemoveTree(const std::string& path) {
  return table_->ChangeName("", path, [&] { return files_.RemoveTree(path); });
}

absl::Status DescriptorCache::MakeDirectory(const std::string& path) {
  return files_.MakeDirectory(path);
}

absl::Status DescriptorCache::SyncDirectory(const std::string& path) {
  return files_.SyncDirectory(path);
}

absl::StatusOr<std::vector<std::string>> DescriptorCache::List(const std::string& path) {
  return files_.List(path);
}

absl::StatusOr<std::unique_ptr<FileLock>> DescriptorCache::Lock(const std::string& path) {
  return files_.Lock(path);
}

absl::StatusOr<FileSystem::Space> DescriptorCache::SpaceOf(const std::string& path) {
  return files_.SpaceOf(path);
}

}  // namespace garam::storage
