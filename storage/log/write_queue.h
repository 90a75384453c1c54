// The disk operations of one log that no job has taken yet, in order, and the files that the next
// sync must cover. Log fills the queue, and WritePipeline empties it. This class does no I/O.
//
// Threads:   the log's executor.
// Ownership: shares the files and the bytes of its operations.
#pragma once

#include <cstdint>
#include <deque>
#include <memory>
#include <string>
#include <vector>

#include "common/bytes.h"
#include "storage/kv/kv_store.h"
#include "storage/log/segment.h"
#include "storage/log/write_job.h"

namespace garam::storage {

class WriteQueue {
 public:
  using FilePtr = std::shared_ptr<SegmentFile>;

  // Each of these queues the operation of its name; see WriteOp::Kind.
  void Claim();
  void Create(FilePtr file);
  // Extends the last operation instead, if that is an append that ends at `position` of `file`.
  void Append(const FilePtr& file, int64_t position, Bytes bytes);
  void Truncate(FilePtr file, int64_t size);
  void Remove(FilePtr file);
  void GiveUp(FilePtr file);
  void Replace(FilePtr file, std::string from, FilePtr replaced);
  void SetTermCheck(const TermCheck& check);
  // These return the operation's empty batch, which the caller fills at once.
  KvBatch& Rows();
  KvBatch& RowsAfterSync();
  // The next job stores the index of a sealed segment after its operations.
  void SaveIndex(const Segment& segment);

  // Whether no operation is queued.
  bool empty() const { return ops_.empty(); }
  bool has_sealed_segments() const { return !indexes_.empty(); }
  // The queued operation if there is exactly one and it is an append, or else null.
  const WriteOp* SoleAppend() const;
  // Removes that append, which the caller has written and not synced.
  void PopSoleAppend();

  // Moves the whole contents of the queue into a new job.
  std::unique_ptr<WriteJob> TakeJob();
  // Takes back the files that `job` has left unsynced.
  void ReturnDirty(WriteJob& job);
  // Takes back the work that `job` has not done, ahead of the operations queued since it began.
  void ReturnUnfinished(WriteJob& job);

  // Drops the operations, and keeps the unsynced files and the indexes.
  void DropOperations() { ops_.clear(); }
  void Clear();

 private:
  WriteOp& Push(WriteOp::Kind kind, FilePtr file = nullptr);
  void AddDirty(FilePtr file);

  std::deque<WriteOp> ops_;
  std::vector<FilePtr> dirty_;
  std::vector<SealedIndex> indexes_;
};

}  // namespace garam::storage
