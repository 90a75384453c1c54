#include "console/api/record_scan.h"

#include <fmt/format.h>

#include <algorithm>
#include <utility>

#include "console/api/record_json.h"

namespace garam::console {
namespace {

constexpr int64_t kScanWindowBytes = 1 << 20;
// A backward window that turns out to be larger than this is discarded.
constexpr int64_t kScanWindowBytesMax = 4 * kScanWindowBytes;
constexpr int64_t kScanGuessedRecordBytes = 1 << 10;
constexpr int64_t kScanSpanGrowth = 8;
constexpr int64_t kScanSpanMax = int64_t{1} << 40;

// Counts a record that the filter cannot decide in `unexamined`.
bool IsSelectedByScan(const ScanContext& context, const browse::Record& record,
                      int64_t& unexamined) {
  if (context.filter == nullptr) return true;
  const browse::Match match = context.filter->MatchRecord(record, context.parts);
  if (match == browse::Match::kUnknown) ++unexamined;
  return match == browse::Match::kYes;
}

// A new leader does not serve all committed records at once.
absl::Status NoRecordsYetAt(int64_t offset) {
  return client::KafkaError(kafka::ErrorCode::kOffsetNotAvailable,
                            fmt::format("The leader returns no records at offset {}.", offset));
}

}  // namespace

absl::StatusOr<bool> PartitionScan::ReadWindow(ScanContext& context, size_t count) {
  if (span_ == 0) span_ = static_cast<int64_t>(count);
  if (context.is_backward) return TryBackward(context, count);
  RETURN_IF_ERROR(ReadForward(context, count));
  return true;
}

absl::Status PartitionScan::ReadForward(ScanContext& context, size_t count) {
  std::deque<Found> found;
  int64_t unexamined = 0;
  const auto visit = [&](const browse::Record& record) {
    if (IsSelectedByScan(context, record, unexamined)) {
      found.push_back({record.offset, record.timestamp_ms, RecordJson(record, kListedBytesMax)});
    }
    return found.size() < count && context.network.Now() < context.deadline;
  };
  const int64_t bytes_max = std::min(span_ * kScanGuessedRecordBytes, kScanWindowBytes);
  ASSIGN_OR_RETURN(const browse::Progress progress,
                   browse::ReadRange(context.client, context.topic, unread_, bytes_max, visit));
  if (progress.next == unread_.from) return NoRecordsYetAt(progress.next);
  context.bytes_read += progress.bytes;
  context.unexamined_records += unexamined;
  found_ = std::move(found);
  unread_.from = progress.next;
  span_ = std::min(span_ * kScanSpanGrowth, kScanSpanMax);
  return absl::OkStatus();
}

absl::StatusOr<bool> PartitionScan::TryBackward(ScanContext& context, size_t count) {
  const int64_t span = std::min(span_, unread_.to - unread_.from);
  const browse::Range window{unread_.partition, unread_.to - span, unread_.to};
  std::deque<Found> found;
  int64_t resume_at = window.from;
  int64_t unexamined = 0;
  int64_t record_bytes = 1;
  const auto visit = [&](const browse::Record& record) {
    record_bytes += record.size_bytes;
    if (IsSelectedByScan(context, record, unexamined)) {
      found.push_front({record.offset, record.timestamp_ms, RecordJson(record, kListedBytesMax)});
    }
    if (found.size() > count) {
      resume_at = found.back().offset + 1;
      found.pop_back();
    }
    return context.network.Now() < context.deadline;
  };
  ASSIGN_OR_RETURN(
      const browse::Progress progress,
      browse::ReadRange(context.client, context.topic, window, kScanWindowBytesMax, visit));
  context.bytes_read += progress.bytes;
  if (progress.is_at_end) return NoRecordsYetAt(progress.next);
  if (progress.next < window.to) {
    span_ = std::max<int64_t>(std::min(progress.next - window.from, span / 2), 1);
    return false;
  }
  context.unexamined_records += unexamined;
  // A window that yields enough records need not grow.
  if (found.size() < count) {
    span_ = std::clamp<int64_t>(span * kScanWindowBytes / record_bytes, 1,
                                std::min(span * kScanSpanGrowth, kScanSpanMax));
  }
  found_ = std::move(found);
  unread_.to = resume_at;
  return true;
}

boost::json::object PartitionScan::TakeRecord() {
  boost::json::object json = std::move(found_.front().json);
  found_.pop_front();
  return json;
}

browse::Range PartitionScan::Rest(bool is_backward) const {
  if (found_.empty()) return unread_;
  const int64_t next = found_.front().offset;
  return is_backward ? browse::Range{unread_.partition, unread_.from, next + 1}
                     : browse::Range{unread_.partition, next, unread_.to};
}

}  // namespace garam::console
