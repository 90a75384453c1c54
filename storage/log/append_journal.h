// The append journal of one shard: one fsync for small appends to many logs.
//
// A disk completes only a few thousand fsyncs per second, so a shard with hundreds of active logs
// spends its time waiting for them. While many logs are waiting, each append is written to its
// segment without an fsync, and a copy goes to the journal, which is synced once for all of them.
// The journal is read only after a crash, to write those bytes to the segments again.
//
// Three rules make that safe:
//
// 1. A record is valid only while RocksDB has its *token*: a random number that is stored with the
//    name of one segment, before the first record. A log deletes its token, after a sync,
//    before it truncates, rolls or closes, and the token goes with the log's other rows. Valid
//    records therefore never overlap, and may be replayed in any order and any number of times.
// 2. The journal alternates between two files. It overwrites a file only after every log with
//    records in it has synced its segment, which the journal asks those logs to do (a checkpoint).
// 3. Releases before 0.2.0 cannot read the journal. Before the first record, the owner row gets a
//    format that they refuse to start with. EmptyJournals restores it.
//
// The journal is optional for a log: after an error, or while no file is free, logs sync their own
// segments.
//
// Threads:   AppendJournal runs on `env.home`, with one pool job at a time. The functions block.
// Ownership: what `env` refers to outlives the journal. A log calls Synced or Abandon before it is
//            destroyed, unless nothing will run on the executor any more.
#pragma once

#include <array>
#include <cstddef>
#include <cstdint>
#include <functional>
#include <memory>
#include <string>
#include <vector>

#include "absl/container/btree_map.h"
#include "absl/container/btree_set.h"
#include "absl/functional/any_invocable.h"
#include "absl/status/status.h"
#include "common/lifetime.h"
#include "common/random.h"
#include "storage/log/log_types.h"
#include "storage/log/write_job.h"

namespace garam::storage {

// The subdirectory of the data directory that has the journals of all shards.
inline constexpr char kJournalDirectory[] = "journal";

struct JournalOptions {
  // The journal is used while this many logs of the shard are waiting for an fsync. 0: never.
  size_t logs_min = 0;
  // A file of this size is closed, and its checkpoint begins.
  int64_t file_bytes = 64 << 20;
};

class AppendJournal {
 public:
  // A job whose only operation is an append. All earlier bytes of its segment are durable.
  struct Append {
    RaftGroupId group;
    uint64_t token = 0;
    bool is_token_new = false;
    std::unique_ptr<WriteJob> job;
    // Asks the log to sync its segment and call Synced.
    std::function<void()> request_sync;
    // `status` is the job's. If it is OK and `durable` is false, the journal has failed.
    absl::AnyInvocable<void(std::unique_ptr<WriteJob>, const absl::Status& status, bool durable) &&>
        done;
  };

  AppendJournal(const LogEnv& env, const std::string& data_directory, size_t shard,
                const JournalOptions& options, uint64_t seed);

  // Whether an append of this size should go through the journal now.
  bool Accepts(size_t bytes) const;
  // Never 0.
  uint64_t NewToken() { return random_.Next() | 1; }
  // Only directly after Accepts. A log has one append or sync in progress at a time.
  void Submit(Append append);

  // A log has begun or ended an fsync of its own. Their number decides whether the journal is used.
  void SyncStarted() { ++direct_syncs_; }
  void SyncEnded();
  // The log no longer needs its records.
  void Synced(RaftGroupId group);
  // The log will never sync its segment. Files with its records are kept until the broker stops.
  void Abandon(RaftGroupId group);

 private:
  struct JournalFile {
    std::shared_ptr<SegmentFile> file;
    int64_t size = 0;
    bool closed = false;  // The file takes no records until `logs` is empty.
    bool kept = false;    // The file never takes records again.
    // The logs with records here that their segments may lack, and their `request_sync`.
    absl::btree_map<RaftGroupId, std::function<void()>> logs;
  };
  struct Batch {
    std::shared_ptr<SegmentFile> file;
    int64_t position = 0;
    std::vector<Append> appends;
    std::vector<absl::Status> results;  // Each append's job has one result.
    int64_t bytes = 0;
    absl::Status status;
  };

  JournalFile& current() { return files_[current_]; }
  void StartBatch();
  void FinishBatch(Batch batch);
  void CloseCurrent();
  void ContinueCheckpoint();
  // On the pool.
  absl::Status WriteBatch(Batch& batch) const;
  absl::Status WriteRecords(Batch& batch) const;
  absl::Status CreateFile(SegmentFile& file) const;

  const LogEnv env_;
  const std::string data_directory_;
  const JournalOptions options_;
  SeededRandom random_;
  std::array<JournalFile, 2> files_;
  size_t current_ = 0;
  std::vector<Append> waiting_;
  int64_t waiting_bytes_ = 0;
  bool busy_ = false;  // A batch is scheduled or running.
  size_t last_batch_size_ = 0;
  size_t direct_syncs_ = 0;
  MonoTime paused_until_;
  bool is_current_old_ = false;  // The file is closed when the running batch ends.
  TimerId age_timer_ = kNoTimer;
  absl::btree_set<RaftGroupId> requested_;  // Logs that are syncing for a checkpoint.
  Lifetime lifetime_;
};

// Completes the segment of a log that is not open from the journals, and deletes its token.
absl::Status ReplayJournals(FileSystem& fs, KvStore& kv, const std::string& data_directory,
                            RaftGroupId group);

// Does the same for all logs and deletes the journals. Call it while no log is open: before the
// broker starts, and after it has stopped. After an error it logs a warning and returns false. The
// journals then stay, and Log::Open replays them for each log that still needs them.
bool EmptyJournals(FileSystem& fs, KvStore& kv, const std::string& data_directory);

}  // namespace garam::storage
