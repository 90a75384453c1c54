#include "storage/log/append_journal.h"

#include <algorithm>
#include <optional>
#include <string_view>
#include <utility>

#include "absl/container/flat_hash_map.h"
#include "absl/strings/str_cat.h"
#include "common/check.h"
#include "common/crc32c.h"
#include "common/endian.h"
#include "common/logging.h"
#include "common/mutation.h"
#include "common/status.h"
#include "storage/log/hard_state_store.h"
#include "storage/log/log_rows.h"

namespace garam::storage {
namespace {

// For a larger append, writing the bytes twice costs more than the fsync. A Java producer with the
// default settings has up to five batches of 16 KiB in flight.
constexpr size_t kAppendBytesMax = 80 << 10;
// Bounds a batch, and so the amount by which a file exceeds JournalOptions::file_bytes.
constexpr int64_t kBatchBytesMax = 16 << 20;
// Bounds the part of each log that a start after a crash has to scan.
constexpr Millis kFileAgeMax{10'000};
// A checkpoint leaves most of the disk to appends. But it must end before the other file is full,
// and concurrent fsyncs share the file system's commits.
constexpr size_t kCheckpointSyncsMax = 4;
constexpr size_t kUrgentCheckpointSyncsMax = 24;

// A record: checksum of the rest (4), token (8), position in the segment (8), size (4), bytes.
constexpr size_t kRecordHeaderBytes = 24;

struct Record {
  uint64_t token;
  int64_t position;
  std::string_view bytes;
};

// Adds the record's pieces to `to`. They share the bytes of `op`.
void EncodeRecord(uint64_t token, const WriteOp& op, std::vector<Bytes>& to) {
  MutableBuffer header(kRecordHeaderBytes);
  StoreBigEndian<uint64_t>(header.data() + 4, token);
  StoreBigEndian<int64_t>(header.data() + 12, op.position);
  StoreBigEndian<uint32_t>(header.data() + 20, static_cast<uint32_t>(op.bytes));
  uint32_t checksum = Crc32c({header.data() + 4, kRecordHeaderBytes - 4});
  for (const Bytes& piece : op.pieces) checksum = Crc32c(piece.view(), checksum);
  StoreBigEndian<uint32_t>(header.data(), checksum);
  to.push_back(header.View(0, kRecordHeaderBytes));
  to.insert(to.end(), op.pieces.begin(), op.pieces.end());
}

// Takes the next record from `rest`. Nothing: an incomplete write or older contents follow.
std::optional<Record> DecodeRecord(std::string_view& rest) {
  if (rest.size() < kRecordHeaderBytes) return std::nullopt;
  const size_t size = kRecordHeaderBytes + LoadBigEndian<uint32_t>(&rest[20]);
  if (size > rest.size() || LoadBigEndian<uint32_t>(&rest[0]) != Crc32c(rest.substr(4, size - 4))) {
    return std::nullopt;
  }
  const Record record{LoadBigEndian<uint64_t>(&rest[4]), LoadBigEndian<int64_t>(&rest[12]),
                      rest.substr(kRecordHeaderBytes, size - kRecordHeaderBytes)};
  rest.remove_prefix(size);
  return record;
}

std::string JournalsIn(const std::string& data_directory) {
  return absl::StrCat(data_directory, "/", kJournalDirectory);
}

// Writes records to the segments that their tokens name. An error affects only its own segment.
class Replay {
 public:
  Replay(FileSystem& fs, const std::string& data_directory, const std::vector<JournalToken>& tokens)
      : fs_(fs), data_directory_(data_directory) {
    for (const JournalToken& token : tokens) {
      place_of_token_[token.value] = targets_.size();
      targets_.push_back({token, absl::OkStatus()});
    }
  }

  // Deletes the tokens of the segments that are complete and durable. Returns the first error.
  absl::Status Run(KvStore& kv) {
    if (targets_.empty()) return absl::OkStatus();
    const std::string directory = JournalsIn(data_directory_);
    const absl::StatusOr<std::vector<std::string>> names = fs_.List(directory);
    if (!names.ok() && !absl::IsNotFound(names.status())) return names.status();
    for (const std::string& name : names.value_or(std::vector<std::string>())) {
      RETURN_IF_ERROR(ReplayFile(absl::StrCat(directory, "/", name)));
    }
    KvBatch rows;
    absl::Status status;
    for (const Target& target : targets_) {
      // A segment that is missing was deleted or set aside, or Log::Open reports it as damaged.
      if (target.status.ok() || absl::IsNotFound(target.status)) {
        LogRows(kv, target.token.group).StageDropJournalToken(rows);
      } else {
        status.Update(target.status);
      }
    }
    status.Update(kv.Write(rows, /*sync=*/true));
    return status;
  }

 private:
  struct Target {
    JournalToken token;
    absl::Status status;
  };

  absl::Status ReplayFile(const std::string& path) {
    ASSIGN_OR_RETURN(const std::string content, ReadWholeFile(fs_, path));
    std::vector<std::vector<Record>> records(targets_.size());
    std::string_view rest = content;
    while (const std::optional<Record> record = DecodeRecord(rest)) {
      const auto place = place_of_token_.find(record->token);
      if (place != place_of_token_.end()) records[place->second].push_back(*record);
    }
    for (size_t i = 0; i < targets_.size(); ++i) {
      if (!records[i].empty()) targets_[i].status.Update(Rewrite(targets_[i].token, records[i]));
    }
    return absl::OkStatus();
  }

  absl::Status Rewrite(const JournalToken& token, const std::vector<Record>& records) {
    const std::string path = absl::StrCat(data_directory_, "/", token.segment);
    ASSIGN_OR_RETURN(const std::unique_ptr<File> file,
                     fs_.Open(path, FileSystem::Mode::kReadWrite));
    for (const Record& record : records) {
      RETURN_IF_ERROR(file->Write(record.position, {&record.bytes, 1}));
    }
    return file->Sync();
  }

  FileSystem& fs_;
  const std::string& data_directory_;
  std::vector<Target> targets_;
  absl::flat_hash_map<uint64_t, size_t> place_of_token_;
};

absl::Status ReplayAndRemove(FileSystem& fs, KvStore& kv, const std::string& data_directory) {
  ASSIGN_OR_RETURN(const std::vector<JournalToken> tokens, LoadJournalTokens(kv));
  if (!tokens.empty()) LogInfo("replaying the append journal for {} logs", tokens.size());
  RETURN_IF_ERROR(Replay(fs, data_directory, tokens).Run(kv));
  // Files that a power loss restores have no valid records.
  RETURN_IF_ERROR(fs.RemoveTree(JournalsIn(data_directory)));
  return HardStateStore(kv).SetUsesJournal(false);
}

}  // namespace

AppendJournal::AppendJournal(const LogEnv& env, const std::string& data_directory, size_t shard,
                             const JournalOptions& options, uint64_t seed)
    : env_(env), data_directory_(data_directory), options_(options), random_(seed) {
  for (size_t i = 0; i < files_.size(); ++i) {
    files_[i].file = std::make_shared<SegmentFile>(
        env_.fs, absl::StrCat(JournalsIn(data_directory_), "/", shard, ".", i));
  }
}

bool AppendJournal::Accepts(size_t bytes) const {
  if (options_.logs_min == 0 || bytes > kAppendBytesMax || waiting_bytes_ >= kBatchBytesMax) {
    return false;
  }
  // The last batch counts, or every burst would begin with fsyncs of its own.
  if (direct_syncs_ + waiting_.size() + last_batch_size_ + 1 < options_.logs_min) return false;
  const JournalFile& file = files_[current_];
  return !file.closed && !file.kept && env_.clock.Mono() >= paused_until_;
}

void AppendJournal::Submit(Append append) {
  // A record describes one append, and the job must leave the fsync to the journal.
  const WriteJob& job = *append.job;
  GARAM_CHECK(append.token != 0 && !job.sync && job.ops.size() == 1);
  const WriteOp& op = job.ops.front();
  GARAM_CHECK(op.kind == WriteOp::Kind::kAppend && op.bytes <= kAppendBytesMax);
  waiting_bytes_ += static_cast<int64_t>(op.bytes);
  waiting_.push_back(std::move(append));
  if (std::exchange(busy_, true)) return;
  env_.home.Post(lifetime_.Guard([this] { StartBatch(); }));
}

void AppendJournal::StartBatch() {
  GARAM_CHECK(busy_ && !waiting_.empty());
  Batch batch;
  batch.appends.swap(waiting_);
  waiting_bytes_ = 0;
  last_batch_size_ = batch.appends.size();
  // The file may have been closed since these appends were accepted.
  if (JournalFile& file = current(); !file.closed && !file.kept) {
    // Rule 2: a file is overwritten only when no log needs its records.
    GARAM_CHECK(file.size > 0 || file.logs.empty() || Mutated(Mutation::kJournalReusedEarly), "{}",
                file.file->path());
    batch.file = file.file;
    batch.position = file.size;
    for (Append& append : batch.appends) {
      file.logs.try_emplace(append.group, std::move(append.request_sync));
    }
  }
  env_.pool.Submit([this, batch = std::move(batch)]() mutable {
    batch.status = WriteBatch(batch);
    env_.home.Post([this, batch = std::move(batch)]() mutable { FinishBatch(std::move(batch)); });
  });
}

// The disk writes the records while this thread writes the same bytes to the segments.
absl::Status AppendJournal::WriteBatch(Batch& batch) const {
  absl::Status status = batch.file != nullptr ? WriteRecords(batch) : absl::OkStatus();
  for (Append& append : batch.appends) {
    LogRows rows(env_.kv, append.group);
    batch.results.push_back(append.job->Run(env_.fs, rows, env_.kv, /*dir=*/""));
  }
  if (batch.file == nullptr || !status.ok() || Mutated(Mutation::kJournalNotSynced)) return status;
  ASSIGN_OR_RETURN(const std::shared_ptr<File> file, batch.file->Get());
  return file->Sync();
}

absl::Status AppendJournal::WriteRecords(Batch& batch) const {
  std::vector<Bytes> records;
  KvBatch tokens;
  for (const Append& append : batch.appends) {
    const WriteOp& op = append.job->ops.front();
    if (append.is_token_new) {
      const std::string segment = op.file->path().substr(data_directory_.size() + 1);
      LogRows(env_.kv, append.group).StageJournalToken(append.token, segment, tokens);
    }
    EncodeRecord(append.token, op, records);
  }
  if (batch.position == 0) RETURN_IF_ERROR(CreateFile(*batch.file));
  if (!tokens.empty()) RETURN_IF_ERROR(env_.kv.Write(tokens, /*sync=*/true));
  std::vector<std::string_view> pieces;
  pieces.reserve(records.size());
  for (const Bytes& piece : records) {
    pieces.push_back(piece.view());
    batch.bytes += std::ssize(piece);
  }
  RETURN_IF_ERROR(batch.file->Reserve(batch.position + batch.bytes, /*zeroed=*/false));
  ASSIGN_OR_RETURN(const std::shared_ptr<File> file, batch.file->Get());
  RETURN_IF_ERROR(file->Write(batch.position, pieces));
  file->StartWriteBack(batch.position, batch.bytes);
  return absl::OkStatus();
}

// Also runs when a file is reused, and then changes nothing.
absl::Status AppendJournal::CreateFile(SegmentFile& file) const {
  RETURN_IF_ERROR(HardStateStore(env_.kv).SetUsesJournal(true));
  RETURN_IF_ERROR(env_.fs.MakeDirectory(JournalsIn(data_directory_)));
  RETURN_IF_ERROR(env_.fs.SyncDirectory(data_directory_));
  // This fails for a file that EmptyJournals could not delete, and whose records are still needed.
  RETURN_IF_ERROR(file.Create());
  return env_.fs.SyncDirectory(JournalsIn(data_directory_));
}

void AppendJournal::FinishBatch(Batch batch) {
  GARAM_CHECK(busy_ && batch.results.size() == batch.appends.size());
  if (batch.file != nullptr) {
    // The current file is neither closed nor reused while a batch is written to it.
    GARAM_CHECK(
        batch.file == current().file && !current().closed && batch.position == current().size,
        "{}: batch at byte {}", batch.file->path(), batch.position);
    if (batch.position == 0) {
      GARAM_CHECK(age_timer_ == kNoTimer);
      age_timer_ = env_.home.PostAt(env_.clock.Mono() + kFileAgeMax, lifetime_.Guard([this] {
        age_timer_ = kNoTimer;
        is_current_old_ = true;
        if (!busy_) CloseCurrent();
      }));
    }
    current().size += batch.bytes;
  }
  if (!batch.status.ok()) {
    LogWarn("cannot use the append journal, so each log syncs its own segment: {}",
            std::string(batch.status.message()));
    paused_until_ = env_.clock.Mono() + kFileAgeMax;
    current().kept |= !IsPassing(batch.status);
  }
  if (!batch.status.ok() || is_current_old_ || current().size >= options_.file_bytes) {
    CloseCurrent();
  }
  const bool durable = batch.file != nullptr && batch.status.ok();
  for (size_t i = 0; i < batch.appends.size(); ++i) {
    Append& append = batch.appends[i];
    std::move(append.done)(std::move(append.job), batch.results[i], durable);
  }
  busy_ = !waiting_.empty();
  if (busy_) StartBatch();
}

void AppendJournal::CloseCurrent() {
  env_.home.Cancel(std::exchange(age_timer_, kNoTimer));
  is_current_old_ = false;
  current().closed = true;
  ContinueCheckpoint();
}

// Frees the closed files that no log needs, and asks the next logs of the others to sync.
void AppendJournal::ContinueCheckpoint() {
  std::vector<std::function<void()>> requests;
  const bool is_urgent = current().size > options_.file_bytes / 16;
  const size_t syncs_max = is_urgent ? kUrgentCheckpointSyncsMax : kCheckpointSyncsMax;
  for (JournalFile& file : files_) {
    if (!file.closed) continue;
    if (!file.kept && (file.logs.empty() || Mutated(Mutation::kJournalReusedEarly))) {
      file.closed = false;
      file.size = 0;
    }
    for (auto& [group, request_sync] : file.logs) {
      if (requested_.size() >= syncs_max) break;
      if (requested_.insert(group).second) requests.push_back(request_sync);
    }
  }
  const JournalFile& other = files_[1 - current_];
  if (current().closed && !other.closed && !other.kept) {
    GARAM_CHECK(other.size == 0, "{}", other.file->path());
    current_ = 1 - current_;
  }
  for (const std::function<void()>& request : requests) request();
}

void AppendJournal::SyncEnded() {
  GARAM_CHECK(direct_syncs_ > 0);
  --direct_syncs_;
}

void AppendJournal::Synced(RaftGroupId group) {
  size_t erased = requested_.erase(group);
  for (JournalFile& file : files_) erased += file.logs.erase(group);
  if (erased > 0) ContinueCheckpoint();
}

void AppendJournal::Abandon(RaftGroupId group) {
  for (JournalFile& file : files_) file.kept |= file.logs.contains(group);
  Synced(group);
}

absl::Status ReplayJournals(FileSystem& fs, KvStore& kv, const std::string& data_directory,
                            RaftGroupId group) {
  ASSIGN_OR_RETURN(std::optional<JournalToken> token, LogRows(kv, group).LoadJournalToken());
  if (!token) return absl::OkStatus();
  return Replay(fs, data_directory, {*std::move(token)}).Run(kv);
}

bool EmptyJournals(FileSystem& fs, KvStore& kv, const std::string& data_directory) {
  const absl::Status status = ReplayAndRemove(fs, kv, data_directory);
  if (!status.ok()) LogWarn("cannot empty the append journal: {}", std::string(status.message()));
  return status.ok();
}

}  // namespace garam::storage
