#include "console/api/record_scan.h"

#include <algorithm>
#include <optional>
#include <utility>
#include <vector>

#include "client/dead_letters/identity.h"
#include "client/requests/fetch.h"
#include "console/api/record_json.h"

namespace garam::console {
namespace {

constexpr int64_t kScanWindowBytes = 1 << 20;
// A backward window that turns out to be larger than this is discarded.
constexpr int64_t kScanWindowBytesMax = 4 * kScanWindowBytes;
constexpr int64_t kScanGuessedRecordBytes = 1 << 10;
constexpr int64_t kScanSpanGrowth = 8;
constexpr int64_t kScanSpanMax = int64_t{1} << 40;

// The offsets of the records that a window's filter could not judge completely.
struct ScanDoubts {
  std::vector<int64_t> unexamined;
  std::vector<int64_t> undecoded;

  // Leaves out the offsets below `from`, which a later window reads again.
  void AddTo(ScanContext& context, int64_t from) const {
    context.unexamined_records += unexamined.end() - std::ranges::lower_bound(unexamined, from);
    context.undecoded_records += undecoded.end() - std::ranges::lower_bound(undecoded, from);
  }
};

bool IsLetterWithoutValue(const browse::Contents& contents) {
  if (contents.headers.empty() || (contents.value && !contents.value->empty())) return false;
  return dead_letters::IsSentFromOriginal({.record = {.contents = contents},
                                           .failure = dead_letters::FailureOf(contents.headers),
                                           .cause = {}});
}

// Nothing if the scan does not select the record.
std::optional<boost::json::object> SelectedJson(const ScanContext& context,
                                                const browse::Record& record, ScanDoubts& doubts) {
  using enum browse::Match;
  RecordRenderer& renderer = context.renderer;
  if (context.filter == nullptr) return renderer.Json(record, kListedBytesMax);
  schemas::DecodedRecord decoded = renderer.Decode(record.contents, context.parts);
  const browse::Match match = context.filter->MatchRecord(record, context.parts, decoded.texts());
  if (decoded.has_failed() || match == kBinary) doubts.undecoded.push_back(record.offset);
  if (match != kYes) {
    if (match == kUnknown || (context.parts.value && IsLetterWithoutValue(record.contents))) {
      doubts.unexamined.push_back(record.offset);
    }
    return std::nullopt;
  }
  boost::json::object json = RecordJson(record, kListedBytesMax);
  AddDecodedJson(renderer.DecodeRest(record.contents, context.parts, std::move(decoded)),
                 kListedBytesMax, json);
  return json;
}

bool WindowContinues(const ScanContext& context) {
  return !context.renderer.is_abandoned() && context.renderer.WorkingTime() < context.deadline;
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
  ScanDoubts doubts;
  const auto visit = [&](const browse::Record& record) {
    if (auto json = SelectedJson(context, record, doubts)) {
      found.push_back({record.offset, record.timestamp_ms, *std::move(json)});
    }
    return found.size() < count && WindowContinues(context);
  };
  const int64_t bytes_max = std::min(span_ * kScanGuessedRecordBytes, kScanWindowBytes);
  ASSIGN_OR_RETURN(const browse::Progress progress,
                   browse::ReadRange(context.client, context.topic, unread_, bytes_max, visit));
  if (progress.next == unread_.from) return client::NoRecordsAt(progress.next);
  context.bytes_read += progress.bytes;
  doubts.AddTo(context, unread_.from);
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
  ScanDoubts doubts;
  int64_t record_bytes = 1;
  const auto visit = [&](const browse::Record& record) {
    record_bytes += record.size_bytes;
    if (auto json = SelectedJson(context, record, doubts)) {
      found.push_front({record.offset, record.timestamp_ms, *std::move(json)});
    }
    if (found.size() > count) {
      resume_at = found.back().offset + 1;
      found.pop_back();
    }
    return WindowContinues(context);
  };
  ASSIGN_OR_RETURN(
      const browse::Progress progress,
      browse::ReadRange(context.client, context.topic, window, kScanWindowBytesMax, visit));
  context.bytes_read += progress.bytes;
  if (progress.is_at_end) return client::NoRecordsAt(progress.next);
  if (progress.next < window.to) {
    span_ = std::max<int64_t>(std::min(progress.next - window.from, span / 2), 1);
    return false;
  }
  doubts.AddTo(context, resume_at);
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
