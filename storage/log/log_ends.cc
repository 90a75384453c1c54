#include "storage/log/log_ends.h"

#include <algorithm>

#include "common/check.h"

namespace garam::storage {
namespace {

void LowerPoint(LogPoint& point, const LogPoint& limit) {
  if (limit.at.index < point.at.index) point = limit;
}

}  // namespace

void LogEnds::Target::LowerTo(const LogPoint& limit) { LowerPoint(end, limit); }

std::optional<LogPoint> LogEnds::FindUnwritten(LogIndex index) const {
  if (unwritten_.empty() || index < unwritten_.front().at.index) return std::nullopt;
  return unwritten_[static_cast<size_t>(index - unwritten_.front().at.index)];
}

void LogEnds::Reset(const LogPoint& end) {
  appended_ = written_ = durable_ = end;
  written_seq_ = durable_seq_ = appended_seq_;
  unwritten_.clear();
  unsynced_bytes_ = 0;
  unsynced_records_ = 0;
}

void LogEnds::BeginWrite(uint64_t seq) {
  GARAM_CHECK(seq > appended_seq_, "{}: write {} after {}", dir_, seq, appended_seq_);
  appended_seq_ = seq;
}

void LogEnds::Append(const Frame& frame) {
  unwritten_.push_back(appended_);
  const SegmentPoint after = appended_.at.After(frame);
  unsynced_bytes_ += frame.size;
  unsynced_records_ += after.offset - appended_.at.offset;
  appended_.at = after;
}

void LogEnds::Truncate(LogIndex from, const LogPoint& end) {
  appended_ = end;
  LowerPoint(written_, end);
  LowerPoint(durable_, end);
  while (!unwritten_.empty() && unwritten_.back().at.index >= from) unwritten_.pop_back();
}

void LogEnds::RaiseWritten(const LogPoint& end, uint64_t seq) {
  GARAM_CHECK(written_.at.index <= end.at.index && end.at.index <= appended_.at.index,
              "{}: written end {} would become {}; appended end {}", dir_,
              written_.at.index.value(), end.at.index.value(), appended_.at.index.value());
  GARAM_CHECK(written_seq_ <= seq && seq <= appended_seq_,
              "{}: written seq {} would become {}; appended seq {}", dir_, written_seq_, seq,
              appended_seq_);
  written_ = end;
  written_seq_ = seq;
  while (!unwritten_.empty() && unwritten_.front().at.index < end.at.index) unwritten_.pop_front();
}

void LogEnds::RaiseDurable(const Target& target) {
  if (target.end.at.index > durable_.at.index) durable_ = target.end;
  GARAM_CHECK(durable_.at.index <= written_.at.index, "{}: durable end {}, written end {}", dir_,
              durable_.at.index.value(), written_.at.index.value());
  GARAM_CHECK(durable_seq_ <= target.seq && target.seq <= written_seq_,
              "{}: durable seq {} would become {}; written seq {}", dir_, durable_seq_, target.seq,
              written_seq_);
  durable_seq_ = target.seq;
  unsynced_bytes_ -= std::min(unsynced_bytes_, target.unsynced_bytes);
  unsynced_records_ -= std::min(unsynced_records_, target.unsynced_records);
}

}  // namespace garam::storage
