#include "storage/log/write_queue.h"

#include <algorithm>
#include <iterator>
#include <utility>

#include "common/check.h"

namespace garam::storage {

WriteOp& WriteQueue::Push(WriteOp::Kind kind, FilePtr file) {
  WriteOp& op = ops_.emplace_back();
  op.kind = kind;
  op.file = std::move(file);
  return op;
}

void WriteQueue::Claim() { Push(WriteOp::Kind::kClaim); }

void WriteQueue::Create(FilePtr file) { Push(WriteOp::Kind::kCreate, std::move(file)); }

void WriteQueue::Append(const FilePtr& file, int64_t position, Bytes bytes) {
  if (ops_.empty() || ops_.back().kind != WriteOp::Kind::kAppend || ops_.back().file != file ||
      ops_.back().position + static_cast<int64_t>(ops_.back().bytes) != position) {
    Push(WriteOp::Kind::kAppend, file).position = position;
  }
  ops_.back().bytes += bytes.size();
  ops_.back().pieces.push_back(std::move(bytes));
}

void WriteQueue::Truncate(FilePtr file, int64_t size) {
  Push(WriteOp::Kind::kTruncate, std::move(file)).position = size;
}

void WriteQueue::Remove(FilePtr file) { Push(WriteOp::Kind::kRemove, std::move(file)); }

void WriteQueue::GiveUp(FilePtr file) { Push(WriteOp::Kind::kGiveUp, std::move(file)); }

void WriteQueue::Replace(FilePtr file, std::string from, FilePtr replaced) {
  WriteOp& op = Push(WriteOp::Kind::kReplace, std::move(file));
  op.from = std::move(from);
  op.replaced = std::move(replaced);
}

void WriteQueue::SetTermCheck(const TermCheck& check) {
  Push(WriteOp::Kind::kTermCheck).term_check = check;
}

KvBatch& WriteQueue::Rows() { return Push(WriteOp::Kind::kRows).rows; }

KvBatch& WriteQueue::RowsAfterSync() { return Push(WriteOp::Kind::kRowsAfterSync).rows; }

void WriteQueue::SaveIndex(const Segment& segment) {
  // The pool reads the index, which is safe only because a sealed segment's index never changes.
  GARAM_CHECK(segment.sealed && segment.index != nullptr, "{}", segment.file->path());
  indexes_.push_back({segment.header.base_index, segment.index_stamp(), segment.index});
}

const WriteOp* WriteQueue::SoleAppend() const {
  return ops_.size() == 1 && ops_.front().kind == WriteOp::Kind::kAppend ? &ops_.front() : nullptr;
}

void WriteQueue::PopSoleAppend() {
  AddDirty(std::move(ops_.front().file));
  ops_.clear();
}

void WriteQueue::AddDirty(FilePtr file) {
  if (std::ranges::find(dirty_, file) == dirty_.end()) dirty_.push_back(std::move(file));
}

std::unique_ptr<WriteJob> WriteQueue::TakeJob() {
  auto job = std::make_unique<WriteJob>();
  job->ops.swap(ops_);
  job->dirty.swap(dirty_);
  job->sealed.swap(indexes_);
  return job;
}

void WriteQueue::ReturnDirty(WriteJob& job) {
  for (FilePtr& file : job.dirty) AddDirty(std::move(file));
}

void WriteQueue::ReturnUnfinished(WriteJob& job) {
  std::move(job.ops.rbegin(), job.ops.rend(), std::front_inserter(ops_));
  std::move(job.sealed.begin(), job.sealed.end(), std::back_inserter(indexes_));
}

void WriteQueue::Clear() {
  ops_.clear();
  dirty_.clear();
  indexes_.clear();
}

}  // namespace garam::storage
