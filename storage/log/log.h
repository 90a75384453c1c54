// The log of one replica: Raft entries in segment files, with Kafka offsets inside the batches.
//
// A log has three ends, each at or above the next: the appended end (everything that Write was
// given), the written end (in the files; reads see this much) and the durable end (on stable
// storage).
//
// How a write travels: Write moves the appended end and turns entries into operations (WriteOp).
// - A log with flush_messages = 1 acknowledges after fsync. One pool job writes and syncs all
//   queued operations, while the next ones gather. OnWritten and OnDurable come when it ends.
//   While many logs are waiting, small appends share one fsync (storage/log/append_journal.h).
// - Any other log acknowledges before fsync. Write itself puts plain entries into the file, and
//   says so by its return value. The sync follows within flush_ms or flush_messages records.
// A truncation lowers every end at once. A job that runs meanwhile does not raise them again
// (docs/design/raft-pitfalls.md, 8 and 9).
//
// Log keeps the segments and their entries. It moves the appended end (LogEnds) and queues the
// operations (WriteQueue). WritePipeline executes them, MarkWriter keeps the durable mark, and
// LogInstaller replaces the log with a copy.
//
// Threads:   everything on `env.home`, but for the static functions, which block and may run
//            elsewhere. A read may complete inside the call that asked for it.
// Ownership: owns its files. What `env` refers to and the observer must outlive it. Close before
//            destroying. Without Close, destroy it only when nothing posted or submitted will run
//            any more, as after a crash.
// Errors:    a failed write or sync is final: OnFailed once, then every change is refused with that
//            status and nothing is synced again. Errors that pass are not final: see
//            LogObserver::OnWritesHeld.
#pragma once

#include <algorithm>
#include <cstddef>
#include <cstdint>
#include <deque>
#include <memory>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "absl/functional/any_invocable.h"
#include "absl/functional/function_ref.h"
#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "common/bytes.h"
#include "common/ids.h"
#include "common/types/configuration_rows.h"
#include "common/types/log_entry.h"
#include "common/types/term_rows.h"
#include "storage/files/file_reaper.h"
#include "storage/format/manifest.h"
#include "storage/log/log_context.h"
#include "storage/log/log_ends.h"
#include "storage/log/log_identity.h"
#include "storage/log/log_installer.h"
#include "storage/log/log_reader.h"
#include "storage/log/log_recovery.h"
#include "storage/log/log_rows.h"
#include "storage/log/log_types.h"
#include "storage/log/mark_writer.h"
#include "storage/log/pending_work.h"
#include "storage/log/segment.h"
#include "storage/log/segment_info.h"
#include "storage/log/segment_install.h"
#include "storage/log/term_check.h"
#include "storage/log/write_pipeline.h"
#include "storage/log/write_queue.h"

namespace garam::storage {

class Log {
 public:
  using ReadDone = absl::AnyInvocable<void(absl::StatusOr<std::vector<Bytes>>) &&>;
  using RangeDone = absl::AnyInvocable<void(absl::StatusOr<std::optional<SegmentRange>>) &&>;
  using EntriesDone = absl::AnyInvocable<void(absl::StatusOr<std::vector<LogEntry>>) &&>;
  using BytesDone = absl::AnyInvocable<void(absl::StatusOr<Bytes>) &&>;
  using InstallDone = absl::AnyInvocable<void(const absl::Status&) &&>;
  using CheckDone = absl::AnyInvocable<void(absl::StatusOr<LogCheck>) &&>;
  using BatchDone = absl::AnyInvocable<void(absl::StatusOr<std::optional<Bytes>>) &&>;

  // Opens the log in folder `dir`, and makes it when it is missing; its parent must exist. Checks
  // what lies above the last known durable end, and cuts a torn tail. Everything found is durable
  // on return. IsDamaged if something at or below the durable end is damaged: the files stay as
  // they are. Another kDataLoss if the folder is another group's. A new log is only an empty
  // directory, and costs no fsync until its first write.
  static absl::StatusOr<std::unique_ptr<Log>> Open(const LogEnv& env, const LogIdentity& identity,
                                                   std::string dir, const LogOptions& options,
                                                   LogObserver& observer);
  // Deletes the rows and the folder of a log that is not open, and what SetAside has kept. Ok if
  // there is none.
  static absl::Status Remove(FileSystem& fs, KvStore& kv, RaftGroupId group,
                             const std::string& dir);
  // The same, but the folder stays as GivenUpPath(dir), for a FileReaper.
  static absl::Status GiveUp(FileSystem& fs, KvStore& kv, RaftGroupId group,
                             const std::string& dir);
  // Makes room for a new log in `dir`: deletes the rows, and keeps `dir` as AsideFolder(dir)
  // or, if that exists, inside it. A directory without segments is deleted.
  static absl::Status SetAside(FileSystem& fs, KvStore& kv, RaftGroupId group,
                               const std::string& dir);

  Log(const Log&) = delete;
  Log& operator=(const Log&) = delete;

  const std::string& dir() const { return context_.dir; }
  const LogIdentity& identity() const { return context_.identity; }
  // The first entry still held; last_index() + 1 if there is none.
  LogIndex first_index() const { return segments_.front()->header.base_index; }
  // From here on every entry is there as it was appended. Below, compaction has made gaps.
  LogIndex whole_from() const { return std::max(first_index(), compacted_before_); }
  // Ends of the appended log.
  LogIndex last_index() const { return ends_.appended().at.index - 1; }
  Offset next_offset() const { return ends_.appended().at.offset; }
  // Ends of what reads see.
  LogIndex written_index() const { return ends_.written().at.index - 1; }
  Offset written_offset() const { return ends_.written().at.offset; }
  LogIndex durable_index() const { return ends_.durable().at.index - 1; }
  // The log start offset. In a tiered partition it may be below the local one.
  Offset start_offset() const;
  // The first offset that the reads of this class serve.
  Offset local_start_offset() const { return start_offset_; }
  // The state of the last committed kSetLogStart entry that has one, or null.
  const TierStatePtr& tier() const { return tier_; }
  // The last kSetLogStart entry that is appended, and not known to be committed; or null.
  const LogStartRow* pending_start() const {
    return pending_starts_.empty() ? nullptr : &pending_starts_.back();
  }
  // Of the appended log, down to the term just before first_index().
  const TermRows& terms() const { return *terms_; }
  // The kConfiguration entries of the appended log, without those that were replaced before the end
  // of the sealed segments.
  const ConfigurationRows& configurations() const { return configurations_; }
  // The configuration in force after the committed entry `index`. Where the sealed segments end
  // later, the one at their end: all of it is committed. Nothing: still the founders.
  std::optional<ConfigurationRow> ConfigurationAt(LogIndex index) const;
  // Bytes of frames, headers included; not what is preallocated.
  int64_t size_bytes() const;
  // In order; the last one is what is appended to.
  std::vector<SegmentInfo> Segments() const;
  SegmentInfo last_segment() const { return InfoOf(*segments_.back()); }
  const LogOptions& options() const { return context_.options; }
  // Ok, what holds writes up (IsPassing), or the error that failed the log.
  absl::Status status() const { return pipeline_.status(); }

  // Takes the write in. Returns the highest seq that is in the files when it returns; for every
  // seq above that, OnWritten follows.
  uint64_t Write(LogWrite write);
  // Everything up to `index` is committed. Segments that have ended below it get their footer.
  // Where a kSetLogStart says so, whole sealed segments are dropped: their names change at once,
  // and their files are deleted file_delete_delay_ms later, or at the next start.
  void OnCommitted(LogIndex index);
  // Entries below `index` are in a snapshot on stable storage: drops whole sealed segments of them.
  // For logs whose entries are applied, not served (group 0).
  void DropBefore(LogIndex index);
  // From now on segments that reach to `index` or beyond stay, whatever start_offset() is: the
  // owner still needs their entries. Before they go, everything that was written to the key-value
  // store before this call is made durable. Until the first call only the commit index is a bound.
  void KeepFrom(LogIndex index);
  // May change whether the log acknowledges after fsync. Earlier writes are synced as the old
  // options promised.
  void SetOptions(const LogOptions& options);
  // Syncs all writes that are not durable, without waiting for flush_ms.
  void Flush();

  // The offset at which the segment with that entry ends.
  Offset SegmentEndOf(LogIndex index) const { return segments_[SegmentOfIndex(index)]->end.offset; }
  // All segments that have their footer and lie below the durable end, in order.
  std::vector<SealedSegment> SealedSegments() const;
  // The entry behind the last segment that has its footer and ends at or before `index`; 0: none.
  LogIndex SealedBefore(LogIndex index) const;
  // The last entry that cannot be truncated: it is sealed, or has records below the log start
  // offset. Call it before the first write. It may wait for a short read.
  LogIndex LastPermanentIndex();
  // How far compaction has come. It is stored after the segments that Replace was given before.
  const CleanPoint& clean_point() const { return clean_; }
  void SetCleanPoint(const CleanPoint& clean);
  // Puts `cleaned` in the place of what it replaces. Reads see it at once, and those under way
  // begin anew. After a crash either is there. kAborted, with nothing done, if the log does not
  // have those segments any more, or cannot be changed now.
  absl::Status Replace(CleanedSegment cleaned);

  // What a member needs that lacks the entries before whole_from(): the sealed segments.
  Manifest MakeManifest() const;
  // Up to `bytes_max` of the file of the sealed segment that begins at `base`, from `position` on.
  // kNotFound if it is gone. Completes as Read does.
  void ReadSegment(LogIndex base, int64_t position, size_t bytes_max, BytesDone done);
  // Verifies the sealed segment that begins at `base` on the pool, and notifies the observer if it
  // is damaged. Does nothing while any footer waits to be written.
  void VerifySegment(LogIndex base);
  // Replaces the whole log by `install`, which must be complete. When `done` is called, ends, terms
  // and configurations are the new ones. Earlier writes that are not in it are forgotten, and the
  // observer hears nothing of them. Do not write meanwhile. After an error the log is as it was,
  // unless it has failed.
  void Install(std::unique_ptr<SegmentInstall> install, InstallDone done);

  // Whole batches as served, from the one that holds `from`, up to `end` (exclusive, at most the
  // written end) and `bytes_max`; the first one also above bytes_max. Private frames are skipped.
  // Empty if from == end. May stop early at the end of a segment. kOffsetOutOfRange outside
  // [local_start_offset(), written_offset()]; IsDamaged if the batch at `from` is not what was
  // written. Calls `done` inside if the bytes are few and in memory, else later.
  void Read(Offset from, Offset end, size_t bytes_max, ReadDone done);
  // Whether the next two may be called, and are cheaper than Read for batches that go to a socket.
  bool OffersRange(Offset from, Offset end, size_t bytes_max) const;
  // The result of ReadRange, if it needs no read: the batches were verified, and are still cached.
  std::optional<SegmentRange> FindVerifiedRange(Offset from, Offset end, size_t bytes_max);
  // As Read, for committed batches that stay in their file. It may stop earlier. The result is
  // empty if the log's segments have changed meanwhile.
  void ReadRange(Offset from, Offset end, size_t bytes_max, RangeDone done);
  // Written entries [from, last], at least one and then up to `bytes_max`. Below whole_from() only
  // those that compaction has kept. Completes as Read does.
  void ReadEntries(LogIndex from, LogIndex last, size_t bytes_max, EntriesDone done);
  // Reads durable entries from `from` on, at least one and then up to `bytes_max`, on the pool, to
  // find damage. Errors as Read's.
  void Check(LogIndex from, size_t bytes_max, CheckDone done);
  // Notifies the observer if `status`, the error of a read of SealedSegments(), is damage.
  absl::Status ReadFailed(const absl::Status& status);
  // The first batch with records in [from, end) whose largest timestamp is at or above
  // `timestamp_ms`.
  void FindBatchByTimestamp(int64_t timestamp_ms, Offset from, Offset end, BatchDone done);
  // Among the batches with records in [from, end), the first with the largest timestamp.
  void FindMaxTimestampBatch(Offset from, Offset end, BatchDone done);
  // About how many bytes lie in [from, end), by what is in memory.
  int64_t EstimateBytes(Offset from, Offset end) const;
  // About how many bytes ReadEntries would return.
  size_t EstimateEntryBytes(LogIndex from, size_t bytes_max) const;

  // Syncs and waits for everything that is in flight; then calls `done` once, on the executor.
  // Nothing of the log runs afterwards. No other call is allowed after this one.
  void Close(absl::AnyInvocable<void() &&> done);

 private:
  using SegmentPtr = std::shared_ptr<Segment>;
  using ResultDone = absl::AnyInvocable<void(absl::StatusOr<ReadResult>) &&>;

  Log(const LogEnv& env, const LogIdentity& identity, std::string dir, const LogOptions& options,
      LogObserver& observer);
  // Takes over what recovery found.
  void Adopt(RecoveredLog found);

  // log.cc: appends and truncations.
  Segment& active() { return *segments_.back(); }
  absl::Status Truncate(LogIndex from);
  absl::StatusOr<LogPoint> Locate(LogIndex index);
  // The first point from `at` on that satisfies `reached`.
  absl::StatusOr<SegmentPoint> Walk(const Segment& segment, SegmentPoint at,
                                    absl::FunctionRef<bool(const SegmentPoint&)> reached);
  absl::Status Append(const LogEntry& entry, bool is_verified);
  absl::Status CheckEntry(const LogEntry& entry) const;
  void UpdateTermCheck(const LogEntry& batch);
  void BeginSegment(const SegmentHeader& header);

  // log.cc: the effects of a commit.
  void SealCommitted();
  void QueueSeal(Segment& segment);
  bool ApplyStarts();
  void AdvanceStart(Offset start);
  void AdoptTier(TierStatePtr tier, Offset start);
  bool DropSegments();

  // log_compaction.cc.
  bool AcceptsCompaction() const;
  absl::StatusOr<size_t> FindReplaced(const CleanedSegment& cleaned) const;

  // log_install.cc.
  LogIndex LastSealedIndex() const;
  static absl::StatusOr<Bytes> ReadPiece(SegmentFile& segment, int64_t position, size_t count);
  void TakeInstalled(RecoveredLog found);

  // log_ranges.cc.
  void EndAtIndexRow(const Segment& segment, ReadPlan& plan) const;

  // log_reads.cc.
  SegmentPoint WrittenEndOf(const Segment& segment) const;
  SegmentView ViewOf(const Segment& segment) const;
  void AddView(ReadPlan& plan, const Segment& segment) const;
  size_t SegmentOfOffset(Offset offset) const;
  size_t SegmentOfIndex(LogIndex index) const;
  std::shared_ptr<ReadPlan> PlanBatches(Offset from, Offset end, size_t bytes_max) const;
  std::shared_ptr<ReadPlan> PlanEntries(LogIndex from, LogIndex last, size_t bytes_max) const;
  void Run(std::shared_ptr<ReadPlan> plan, ResultDone done);
  void RunLarge(std::shared_ptr<ReadPlan> plan, ResultDone done);
  void RunOnPool(std::shared_ptr<ReadPlan> plan, ResultDone done);
  void Finish(absl::StatusOr<ReadResult> result, ResultDone done);
  void KeepCursor(const LogPoint& point);
  void KeepIndexes(const ReadResult& result);
  void TrimIndexes();
  enum class Rounding { kDown, kUp };  // To a row of the index.
  int64_t PositionOf(Offset offset, Rounding rounding) const;

  LogContext context_;
  LogRows rows_;
  LogReader reader_;
  PendingWork pending_;

  std::vector<SegmentPtr> segments_;  // Never empty after Adopt.
  std::shared_ptr<const TermRows> terms_ = std::make_shared<TermRows>();
  std::optional<TermCheck> term_check_;  // Once the queued operations have run.
  ConfigurationRows configurations_;
  LogStartRows pending_starts_;
  LogIndex drop_before_;               // See DropBefore.
  std::optional<LogIndex> keep_from_;  // See KeepFrom.
  Offset start_offset_;                // The local one.
  TierStatePtr tier_;
  LogIndex compacted_before_;  // See whole_from.
  CleanPoint clean_;
  LogIndex committed_;

  // These refer to members above them, so the order matters.
  LogEnds ends_;
  WriteQueue queue_;
  MarkWriter mark_;
  WritePipeline pipeline_;
  LogInstaller installer_;

  uint64_t truncations_ = 0;  // Changes after which reads begin anew.
  bool damage_told_ = false;
  std::deque<LogPoint> cursors_;  // Where the last reads stopped; the next ones begin there.
  std::deque<LogIndex> loaded_;   // Sealed segments whose index is in memory, oldest first.
};

// Where SetAside keeps the files of a damaged log.
std::string AsideFolder(const std::string& dir);
// Where the next SetAside puts them: that directory, or one inside it.
std::string NextAsideFolder(FileSystem& fs, const std::string& dir);

}  // namespace garam::storage
