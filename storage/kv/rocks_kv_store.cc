#include "storage/kv/rocks_kv_store.h"

#include <rocksdb/cache.h>
#include <rocksdb/db.h>
#include <rocksdb/env.h>
#include <rocksdb/filter_policy.h>
#include <rocksdb/listener.h>
#include <rocksdb/options.h>
#include <rocksdb/table.h>
#include <rocksdb/write_batch.h>
#include <rocksdb/write_buffer_manager.h>

#include <algorithm>
#include <array>
#include <cerrno>
#include <cstdarg>
#include <cstdio>
#include <mutex>
#include <optional>
#include <shared_mutex>
#include <system_error>
#include <utility>
#include <vector>

#include "absl/base/dynamic_annotations.h"
#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "common/logging.h"
#include "common/status.h"
#include "storage/files/posix_file_system.h"
#include "storage/kv/journal_check.h"

namespace garam::storage {
namespace {

constexpr size_t kBlockCacheBytes = 4 << 20;
constexpr size_t kMemtableBytes = 2 << 20;
constexpr size_t kAllMemtablesBytes = 8 << 20;
// A start after a crash replays the journal, which takes about 50 ms for each MiB.
constexpr size_t kJournalBytesMax = 1 << 20;

// RocksDB is not built for ThreadSanitizer: what its own locks order looks like races between our
// threads, as when one of them writes the batches of several. While one of these lives, the
// sanitizer sees the thread's locks, but not what it reads and writes.
class InRocksDb {
 public:
  InRocksDb() { ABSL_ANNOTATE_IGNORE_READS_AND_WRITES_BEGIN(); }
  ~InRocksDb() { ABSL_ANNOTATE_IGNORE_READS_AND_WRITES_END(); }
  InRocksDb(const InRocksDb&) = delete;
  InRocksDb& operator=(const InRocksDb&) = delete;
};

rocksdb::Slice SliceOf(std::string_view text) { return {text.data(), text.size()}; }

// Errors come as text only. Out of descriptors or memory is what passes (IsPassing).
bool IsShortOfResources(const rocksdb::Status& status) {
  const std::string text = status.ToString();
  return absl::StrContains(text, std::generic_category().message(EMFILE)) ||
         absl::StrContains(text, std::generic_category().message(ENOMEM));
}

// `corrupt`: what damage is called.
absl::Status Translate(const rocksdb::Status& status, Errc corrupt = Errc::kStorage) {
  if (status.ok()) return absl::OkStatus();
  const std::string message = absl::StrCat("key-value store: ", status.ToString());
  if (status.IsCorruption()) return MakeError(corrupt, message);
  absl::StatusCode code = absl::StatusCode::kDataLoss;
  if (IsShortOfResources(status)) code = absl::StatusCode::kUnavailable;
  if (status.IsNoSpace()) code = absl::StatusCode::kResourceExhausted;
  return MakeError(Errc::kStorage, code, message);
}

// An open database; one at a time may have its folder.
class Database {
 public:
  static constexpr size_t kFamilies = 3;

  Database(std::unique_ptr<rocksdb::DB> db,
           std::array<rocksdb::ColumnFamilyHandle*, kFamilies> families)
      : db_(std::move(db)), families_(families) {}
  ~Database() {
    for (rocksdb::ColumnFamilyHandle* family : families_) {
      db_->DestroyColumnFamilyHandle(family).PermitUncheckedError();
    }
  }
  Database(const Database&) = delete;
  Database& operator=(const Database&) = delete;

  rocksdb::DB* operator->() const { return db_.get(); }
  rocksdb::ColumnFamilyHandle* Family(KvFamily family) const {
    return families_[static_cast<size_t>(family)];
  }
  // The index is not journaled: this keeps it over a clean stop. Without it, it is rebuilt.
  void Flush() const {
    const std::vector<rocksdb::ColumnFamilyHandle*> all(families_.begin(), families_.end());
    db_->Flush(rocksdb::FlushOptions(), all).PermitUncheckedError();
  }
  // Reads what every start needs, so that damage shows before anything relies on it.
  absl::Status CheckRows() const {
    RETURN_IF_ERROR(CheckRows(KvFamily::kHardState, "", "\xff"));
    // Not the index rows, which are many and replaceable.
    RETURN_IF_ERROR(CheckRows(KvFamily::kPartition, "", "a"));
    return CheckRows(KvFamily::kPartition, "b", "\xff");
  }

 private:
  absl::Status CheckRows(KvFamily family, std::string_view from, std::string_view to) const {
    rocksdb::ReadOptions options;
    options.fill_cache = false;
    const rocksdb::Slice end = SliceOf(to);
    options.iterate_upper_bound = &end;
    std::unique_ptr<rocksdb::Iterator> row(db_->NewIterator(options, Family(family)));
    for (row->Seek(SliceOf(from)); row->Valid();) row->Next();
    return Translate(row->status(), Errc::kCorruptRecord);
  }

  const std::unique_ptr<rocksdb::DB> db_;
  const std::array<rocksdb::ColumnFamilyHandle*, kFamilies> families_;
};

// What RocksDB has to say goes to the broker's log. Into a file of its own it would write until the
// disk is full, and Debian's build aborts the process at the next line after one that failed.
class BrokerLog final : public rocksdb::Logger {
 public:
  BrokerLog() : Logger(rocksdb::InfoLogLevel::WARN_LEVEL) {}
  using Logger::Logv;
  void Logv(const char* format, va_list arguments) override {
    std::array<char, 512> line{};  // Longer ones are cut.
    std::vsnprintf(line.data(), line.size(), format, arguments);
    LogWarn("key-value store: {}", line.data());
  }
  void LogHeader(const char* /*format*/, va_list /*arguments*/) override {}  // Its options.
};

// After a full disk the database is opened anew (GoOn). Were it to recover by itself meanwhile, the
// next write would go to the journal whose end is unknown.
class NoRecovery final : public rocksdb::EventListener {
 public:
  void OnErrorRecoveryBegin(rocksdb::BackgroundErrorReason /*reason*/, rocksdb::Status /*error*/,
                            bool* auto_recovery) override {
    *auto_recovery = false;
  }
};

rocksdb::DBOptions SmallDatabase(const std::shared_ptr<rocksdb::Cache>& cache) {
  rocksdb::DBOptions options;
  options.create_if_missing = true;
  options.create_missing_column_families = true;
  options.max_background_jobs = 2;
  options.max_total_wal_size = kJournalBytesMax;
  options.max_open_files = 64;
  options.max_file_opening_threads = 1;  // By default, each column family starts 15 threads.
  options.info_log = std::make_shared<BrokerLog>();
  options.listeners = {std::make_shared<NoRecovery>()};
  options.stats_dump_period_sec = 0;  // Each of these would wake a thread for nothing.
  options.stats_persist_period_sec = 0;
  options.enable_pipelined_write = false;
  // It would do so after an error too, and Debian's build aborts the process when a flush that
  // failed is tried again.
  options.avoid_flush_during_shutdown = true;
  // Journal files are not recycled: RocksDB allows that in no mode that stops at a torn end. That
  // this one stops at damage as well, without a word, is why CheckJournals comes first.
  options.recycle_log_file_num = 0;
  options.wal_recovery_mode = rocksdb::WALRecoveryMode::kPointInTimeRecovery;
  options.write_buffer_manager =
      std::make_shared<rocksdb::WriteBufferManager>(kAllMemtablesBytes, cache);
  return options;
}

rocksdb::ColumnFamilyOptions SmallFamily(const std::shared_ptr<rocksdb::Cache>& cache) {
  rocksdb::ColumnFamilyOptions options;
  options.write_buffer_size = kMemtableBytes;
  options.arena_block_size = 64 << 10;
  // A full journal flushes all families. Writes, which include votes, stop if no buffer is free.
  options.max_write_buffer_number = 3;
  options.target_file_size_base = 8 << 20;
  options.compression = rocksdb::kNoCompression;
  rocksdb::BlockBasedTableOptions table;
  table.block_cache = cache;
  table.cache_index_and_filter_blocks = true;
  // A row may have megabytes and not fit in the cache. It gets a block of its own, and the filter
  // keeps the search for a missing row from reading that block.
  table.block_size_deviation = 99;
  table.filter_policy.reset(rocksdb::NewBloomFilterPolicy(/*bits_per_key=*/10));
  options.table_factory.reset(rocksdb::NewBlockBasedTableFactory(table));
  return options;
}

// RocksDB writes when it opens, and does not bear it well when it cannot.
constexpr int64_t kSpaceBytesMin = 4 << 20;
constexpr int64_t kSpacePart = 64;

absl::Status CheckSpace(const std::string& dir) {
  ASSIGN_OR_RETURN(const FileSystem::Space space,
                   PosixFileSystem().SpaceOf(dir.substr(0, dir.rfind('/'))));
  const int64_t needed = std::min(kSpaceBytesMin, space.total_bytes / kSpacePart);
  if (space.usable_bytes >= needed) return absl::OkStatus();
  return MakeError(Errc::kStorage, absl::StatusCode::kResourceExhausted,
                   absl::StrCat("the disk of ", dir, " has ", space.usable_bytes >> 10,
                                " KiB left: free at least ", needed >> 10, " KiB"));
}

absl::Status CheckJournals(const std::string& dir) {
  PosixFileSystem files;
  const absl::StatusOr<std::vector<std::string>> names = files.List(dir);
  if (absl::IsNotFound(names.status())) return absl::OkStatus();
  RETURN_IF_ERROR(names.status());
  for (const std::string& name : *names) {
    if (!name.ends_with(".log")) continue;
    const std::string path = absl::StrCat(dir, "/", name);
    ASSIGN_OR_RETURN(const std::string journal, ReadWholeFile(files, path));
    const std::optional<size_t> damaged = FindJournalDamage(journal);
    if (!damaged) continue;
    return MakeError(Errc::kCorruptRecord, absl::StrCat(path, " is damaged at byte ", *damaged));
  }
  return absl::OkStatus();
}

absl::StatusOr<std::unique_ptr<Database>> OpenDatabase(const std::string& dir) {
  RETURN_IF_ERROR(CheckSpace(dir));
  RETURN_IF_ERROR(CheckJournals(dir));
  // RocksDB would create it too, but only after it has logged an error.
  RETURN_IF_ERROR(PosixFileSystem().MakeDirectory(dir));
  auto cache = rocksdb::NewLRUCache(kBlockCacheBytes, /*num_shard_bits=*/0);
  const rocksdb::DBOptions options = SmallDatabase(cache);
  const rocksdb::ColumnFamilyOptions family = SmallFamily(cache);
  // In the order of KvFamily; RocksDB wants the default one to be among them.
  const std::vector<rocksdb::ColumnFamilyDescriptor> descriptors = {
      {"hard_state", family},
      {"partition", family},
      {"index", family},
      {rocksdb::kDefaultColumnFamilyName, family}};
  std::vector<rocksdb::ColumnFamilyHandle*> handles;
  rocksdb::DB* raw = nullptr;
  RETURN_IF_ERROR(Translate(rocksdb::DB::Open(options, dir, descriptors, &handles, &raw),
                            Errc::kCorruptRecord));
  std::unique_ptr<rocksdb::DB> db(raw);
  db->DestroyColumnFamilyHandle(handles.back()).PermitUncheckedError();
  auto database = std::make_unique<Database>(
      std::move(db), std::array<rocksdb::ColumnFamilyHandle*, Database::kFamilies>{
                         handles[0], handles[1], handles[2]});
  RETURN_IF_ERROR(database->CheckRows());
  return database;
}

class RocksKvStore final : public KvStore {
 public:
  RocksKvStore(std::string dir, std::unique_ptr<Database> database)
      : dir_(std::move(dir)), database_(std::move(database)) {}

  ~RocksKvStore() override {
    InRocksDb inside;
    if (database_ != nullptr && stopped_.ok() && dead_.ok()) database_->Flush();
    database_ = nullptr;
  }

  absl::Status Write(const KvBatch& batch, bool sync) override {
    InRocksDb inside;
    RETURN_IF_ERROR(GoOn());
    absl::Status status;
    {
      std::shared_lock lock(mutex_);
      status = database_ == nullptr ? stopped_ : WriteTo(*database_, batch, sync);
    }
    if (!status.ok()) NoteError(status, sync);
    return status;
  }

  absl::StatusOr<std::optional<std::string>> Get(KvFamily family, std::string_view key) override {
    InRocksDb inside;
    std::shared_lock lock(mutex_);
    if (database_ == nullptr) return stopped_;
    std::string value;
    rocksdb::Status status =
        (*database_)->Get(rocksdb::ReadOptions(), database_->Family(family), SliceOf(key), &value);
    if (status.IsNotFound()) return std::optional<std::string>();
    RETURN_IF_ERROR(Translate(status));
    return std::optional<std::string>(std::move(value));
  }

  absl::StatusOr<std::vector<Row>> Scan(KvFamily family, std::string_view from, std::string_view to,
                                        size_t rows_max) override {
    InRocksDb inside;
    std::shared_lock lock(mutex_);
    if (database_ == nullptr) return stopped_;
    rocksdb::ReadOptions options;
    const rocksdb::Slice end = SliceOf(to);
    options.iterate_upper_bound = &end;
    std::unique_ptr<rocksdb::Iterator> row(
        (*database_)->NewIterator(options, database_->Family(family)));
    std::vector<Row> rows;
    for (row->Seek(SliceOf(from)); row->Valid() && rows.size() < rows_max; row->Next()) {
      rows.emplace_back(row->key().ToString(), row->value().ToString());
    }
    RETURN_IF_ERROR(Translate(row->status()));
    return rows;
  }

 private:
  static absl::Status WriteTo(const Database& database, const KvBatch& batch, bool sync) {
    rocksdb::WriteBatch changes;
    bool journaled = true;
    for (const KvBatch::Change& change : batch.changes()) {
      if (change.family == KvFamily::kIndex) journaled = false;
      RETURN_IF_ERROR(Translate(Add(database, change, changes)));
    }
    rocksdb::WriteOptions options;
    options.sync = sync && journaled;
    options.disableWAL = !journaled;
    return Translate(database->Write(options, &changes));
  }

  static rocksdb::Status Add(const Database& database, const KvBatch::Change& change,
                             rocksdb::WriteBatch& changes) {
    rocksdb::ColumnFamilyHandle* family = database.Family(change.family);
    switch (change.kind) {
      case KvBatch::Change::Kind::kPut:
        return changes.Put(family, change.key, change.value);
      case KvBatch::Change::Kind::kDelete:
        return changes.Delete(family, change.key);
      case KvBatch::Change::Kind::kDeleteRange:
        return changes.DeleteRange(family, change.key, change.value);
    }
    return rocksdb::Status::InvalidArgument("unknown kind of change");
  }

  // A database that met a full disk, or found no descriptor, takes no more writes: some of these
  // errors it recovers from by itself, some when it is told to, and some never. Opened anew it has
  // forgotten them all, and nothing else: what was written is in its journal.
  absl::Status GoOn() {
    {
      std::shared_lock lock(mutex_);
      RETURN_IF_ERROR(dead_);
      if (stopped_.ok()) return absl::OkStatus();
    }
    std::lock_guard lock(mutex_);
    RETURN_IF_ERROR(dead_);
    if (stopped_.ok()) return absl::OkStatus();
    // Until there is space, the old one can still be read.
    RETURN_IF_ERROR(CheckSpace(dir_));
    database_ = nullptr;
    absl::StatusOr<std::unique_ptr<Database>> opened = OpenDatabase(dir_);
    if (opened.ok()) {
      database_ = *std::move(opened);
      stopped_ = absl::OkStatus();
    } else {
      stopped_ = opened.status();
      if (!IsPassing(stopped_)) dead_ = stopped_;
    }
    return stopped_;
  }

  void NoteError(const absl::Status& status, bool sync) {
    std::lock_guard lock(mutex_);
    if (IsPassing(status)) {
      stopped_ = status;
    } else if (sync) {
      // The journal's tail is unknown now; a second sync could lie.
      dead_ = status;
    }
  }

  const std::string dir_;
  std::shared_mutex mutex_;             // Shared while the database is used; guards what follows.
  std::unique_ptr<Database> database_;  // Null while it cannot be opened anew; stopped_ says why.
  absl::Status stopped_;                // What may pass.
  absl::Status dead_;                   // What does not.
};

}  // namespace

absl::StatusOr<std::unique_ptr<KvStore>> OpenRocksKvStore(const std::string& dir) {
  InRocksDb inside;
  ASSIGN_OR_RETURN(std::unique_ptr<Database> database, OpenDatabase(dir));
  return std::make_unique<RocksKvStore>(dir, std::move(database));
}

}  // namespace garam::storage
