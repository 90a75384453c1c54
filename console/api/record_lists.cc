#include "console/api/record_lists.h"

#include <fmt/format.h>

#include <algorithm>
#include <map>
#include <memory>
#include <span>
#include <utility>
#include <vector>

#include "console/api/record_ranges.h"
#include "console/api/record_scan.h"

namespace garam::console {
namespace {

constexpr int32_t kListedRecordsDefault = 50;
constexpr int32_t kListedRecordsMax = 200;

// A page takes one Fetch request from each partition whose records it merges.
constexpr size_t kMergedPartitionsMax = 200;
// After this time or these bytes, a request that has made progress begins no further window.
constexpr client::milliseconds kRecordPageTime{700};
constexpr client::milliseconds kSearchStepTime{250};
constexpr int64_t kRecordListBytesMax = 64 << 20;
// After this time, a request also ends the current window.
constexpr client::milliseconds kRecordListTimeMax{1'500};
// Searches share one thread, or a second one if they need the schema registry. So this limits their
// total load on the leaders.
constexpr int64_t kSearchBytesPerMs = 100'000;
// A live tail with a filter begins with the matches among about this many of the newest offsets.
constexpr int64_t kTailSearchOffsets = 5'000;
// While a live tail waits for schemas, it reads at most about this many offsets again.
constexpr int64_t kTailRetryOffsets = 50'000;

absl::StatusOr<size_t> ListedRecordsIn(const Input& input) {
  ASSIGN_OR_RETURN(const int32_t limit, input.Or("limit", kListedRecordsDefault));
  if (limit >= 1 && limit <= kListedRecordsMax) return static_cast<size_t>(limit);
  return input.Invalid("limit", fmt::format("between 1 and {}", kListedRecordsMax));
}

// Collects the records of one response from the scans of several partitions.
class RecordCollector {
 public:
  RecordCollector(const Call& call, const browse::Topic& topic, schemas::RecordFormats formats,
                  const RecordRanges& ranges, PartitionFailures& failures)
      : network_(call.network),
        renderer_(call, topic.name, formats),
        start_(renderer_.WorkingTime()),
        context_{call.client, renderer_, topic, ranges.is_backward, start_ + kRecordListTimeMax},
        failures_(failures) {
    for (const browse::Range& range : ranges.ranges) {
      if (range.from < range.to) scans_.emplace_back(range);
    }
  }

  void SetFilter(browse::Filter* filter, const browse::Parts& parts) {
    context_.filter = filter;
    context_.parts = parts;
  }

  // Takes records in the order of their timestamps, but each partition's in the order of offsets.
  absl::Status Merge(size_t limit) {
    const size_t wanted = std::min(scans_.size(), kMergedPartitionsMax);
    const size_t count = std::min(limit, 2 * limit / std::max<size_t>(wanted, 1) + 1);
    size_t merged = 0;
    for (; merged < wanted && !IsOver(kRecordPageTime); ++merged) {
      RETURN_IF_ERROR(FindRecord(scans_[merged], count));
      if (IsUndecided(scans_[merged])) break;
    }
    unmerged_partitions_ = scans_.size() - merged;
    while (records_.size() < limit) {
      PartitionScan* const next = NextInTime(std::span(scans_).first(merged));
      if (next == nullptr) break;
      records_.push_back(next->TakeRecord());
      if (records_.size() == limit) break;
      RETURN_IF_ERROR(FindRecord(*next, limit - records_.size()));
      if (IsUndecided(*next)) break;
    }
    return absl::OkStatus();
  }

  // Takes a share of the matches from one partition after the other. The partitions that it has
  // read go to the end of the cursor, so that all partitions advance.
  absl::Status Search(size_t limit) {
    const auto continues = [&] { return records_.size() < limit && !IsOver(kSearchStepTime); };
    const size_t share = limit / std::max<size_t>(scans_.size(), 1) + 1;
    auto scan = scans_.begin();
    for (; scan != scans_.end() && continues(); ++scan) {
      const size_t goal = std::min(limit, records_.size() + share);
      while (records_.size() < goal && IsReadable(*scan) && continues()) {
        RETURN_IF_ERROR(ReadWindow(*scan, goal - records_.size()));
        while (scan->has_record()) records_.push_back(scan->TakeRecord());
      }
    }
    std::rotate(scans_.begin(), scan, scans_.end());
    return absl::OkStatus();
  }

  RecordRanges Rest() const {
    RecordRanges rest{.is_backward = context_.is_backward};
    for (const PartitionScan& scan : scans_) {
      const browse::Range range = scan.Rest(context_.is_backward);
      if (range.from < range.to) rest.ranges.push_back(range);
    }
    return rest;
  }

  bool awaits_schemas() const { return renderer_.awaits_schemas(); }

  // The members of the schema RecordList.
  boost::json::object TakeJson() {
    const RecordRanges rest = Rest();
    boost::json::object json;
    json["records"] = std::move(records_);
    json["cursor"] = RecordCursorJson(context_.topic, rest);
    json["partitions"] = context_.topic.partitions;
    json["offsets_left"] = Exact(OffsetsIn(rest.ranges));
    json["bytes_read"] = Exact(context_.bytes_read);
    json["unmerged_partitions"] = unmerged_partitions_;
    json["unexamined_records"] = context_.unexamined_records;
    json["undecoded_records"] = context_.undecoded_records;
    json["failures"] = failures_.Json();
    return json;
  }

 private:
  bool IsOver(client::milliseconds time) const {
    return has_progress_ &&
           (renderer_.WorkingTime() - start_ >= time || context_.bytes_read >= kRecordListBytesMax);
  }

  // Whether the partition may have a record that belongs before those of the others.
  bool IsUndecided(const PartitionScan& scan) const {
    return scan.NeedsWindow() && !failures_.Has(scan.partition());
  }

  bool IsReadable(const PartitionScan& scan) {
    return scan.NeedsWindow() && failures_.IsWorthReading(scan.partition());
  }

  absl::Status ReadWindow(PartitionScan& scan, size_t count) {
    const absl::StatusOr<bool> has_advanced = scan.ReadWindow(context_, count);
    if (renderer_.is_abandoned())
      return absl::AbortedError("the request needs the schema registry");
    if (context_.filter != nullptr) PaceSearch();
    const absl::Status& status = has_advanced.status();
    if (status.ok()) {
      has_progress_ = has_progress_ || *has_advanced;
      return status;
    }
    // The other partitions get the full time, although this one may have waited for its leader.
    // That happens once for each leader.
    if (client::CodeOf(status) == kafka::ErrorCode::kRequestTimedOut) {
      start_ = renderer_.WorkingTime();
      context_.deadline = start_ + kRecordListTimeMax;
    } else {
      has_progress_ = true;
    }
    return failures_.Add(scan.partition(), status);
  }

  absl::Status FindRecord(PartitionScan& scan, size_t count) {
    while (IsReadable(scan) && !IsOver(kRecordPageTime)) RETURN_IF_ERROR(ReadWindow(scan, count));
    return absl::OkStatus();
  }

  PartitionScan* NextInTime(std::span<PartitionScan> scans) const {
    PartitionScan* next = nullptr;
    for (PartitionScan& scan : scans) {
      if (!scan.has_record()) continue;
      const bool is_first =
          next == nullptr ||
          (context_.is_backward ? scan.next_timestamp_ms() > next->next_timestamp_ms()
                                : scan.next_timestamp_ms() < next->next_timestamp_ms());
      if (is_first) next = &scan;
    }
    return next;
  }

  void PaceSearch() {
    const client::milliseconds due(context_.bytes_read / kSearchBytesPerMs);
    const auto ahead = std::min(due, kSearchStepTime) - (renderer_.WorkingTime() - start_);
    const auto pause = std::chrono::duration_cast<client::milliseconds>(ahead);
    if (pause.count() > 0) network_.Pause(pause);
  }

  client::Network& network_;
  RecordRenderer renderer_;
  client::Time start_;
  ScanContext context_;
  PartitionFailures& failures_;
  std::vector<PartitionScan> scans_;
  boost::json::array records_;
  size_t unmerged_partitions_ = 0;
  bool has_progress_ = false;  // There is something to report.
};

absl::StatusOr<browse::Parts> SearchedPartsIn(const Input& input) {
  ASSIGN_OR_RETURN(const std::string in, input.Or<std::string>("in", "all"));
  const browse::Parts parts{.key = in == "all" || in == "key",
                            .value = in == "all" || in == "value",
                            .headers = in == "all" || in == "headers"};
  if (parts.key || parts.value || parts.headers) return parts;
  return input.Invalid("in", "all, key, value or headers");
}

absl::StatusOr<browse::Comparison> FieldComparisonIn(const Input& input) {
  using enum browse::Comparison;
  constexpr std::pair<std::string_view, browse::Comparison> kComparisons[] = {
      {"equal", kEqual}, {"not_equal", kNotEqual}, {"contains", kContains},
      {"less", kLess},   {"greater", kGreater},    {"exists", kExists}};
  ASSIGN_OR_RETURN(const std::string wanted, input.Or<std::string>("comparison", "equal"));
  for (const auto& [name, comparison] : kComparisons) {
    if (name == wanted) return comparison;
  }
  return input.Invalid("comparison", "equal, not_equal, contains, less, greater or exists");
}

absl::StatusOr<std::unique_ptr<browse::Filter>> SearchFilterIn(const Input& input) {
  ASSIGN_OR_RETURN(const std::string kind, input.Or<std::string>("kind", "text"));
  ASSIGN_OR_RETURN(const std::string query, input.Required<std::string>("query"));
  if (kind == "field") {
    ASSIGN_OR_RETURN(const std::string field, input.Required<std::string>("field"));
    ASSIGN_OR_RETURN(const browse::Comparison comparison, FieldComparisonIn(input));
    return browse::NewFieldFilter(field, comparison, query);
  }
  if (kind != "text" && kind != "regex") return input.Invalid("kind", "text, regex or field");
  ASSIGN_OR_RETURN(const bool is_case_sensitive, input.Or("is_case_sensitive", false));
  return browse::NewTextFilter(query, kind == "text" ? browse::Syntax::kText : browse::Syntax::kRe2,
                               is_case_sensitive);
}

// The cursor of a live tail has an empty range at the end of each partition that it has read.
absl::StatusOr<std::map<int32_t, int64_t>> TailPositionsIn(const Call& call,
                                                           const browse::Topic& topic,
                                                           PartitionFailures& failures) {
  std::map<int32_t, int64_t> positions;
  if (!call.input.Has("cursor")) return positions;
  ASSIGN_OR_RETURN(const RecordRanges cursor, RangesToRead(call, topic, failures));
  for (const browse::Range& range : cursor.ranges) positions[range.partition] = range.to;
  return positions;
}

boost::json::value TailCursorJson(const browse::Topic& topic,
                                  const std::map<int32_t, int64_t>& positions) {
  RecordRanges cursor{.is_backward = true};
  for (const auto& [partition, end] : positions) cursor.ranges.push_back({partition, end, end});
  return RecordCursorJson(topic, cursor);
}

// A null filter selects every record.
Result TailOf(const Call& call, browse::Filter* filter, const browse::Parts& parts) {
  ASSIGN_OR_RETURN(const size_t limit, ListedRecordsIn(call.input));
  ASSIGN_OR_RETURN(const browse::Topic topic, TopicToRead(call));
  PartitionFailures failures(topic);
  ASSIGN_OR_RETURN(auto positions, TailPositionsIn(call, topic, failures));
  RecordRanges added{.is_backward = true};
  ASSIGN_OR_RETURN(added.ranges, CurrentRanges(call, topic, failures));
  for (browse::Range& range : added.ranges) {
    const auto known = positions.find(range.partition);
    if (known != positions.end()) {
      range.from = std::clamp(known->second, range.from, range.to);
    } else if (filter != nullptr && !call.input.Has("cursor")) {
      range.from = std::max(range.from, range.to - kTailSearchOffsets / std::ssize(added.ranges));
    }
  }
  ASSIGN_OR_RETURN(const schemas::RecordFormats formats, FormatsIn(call.input));
  RecordCollector collector(call, topic, formats, added, failures);
  collector.SetFilter(filter, parts);
  RETURN_IF_ERROR(collector.Merge(limit));

  std::map<int32_t, int64_t> read_from;
  for (const browse::Range& rest : collector.Rest().ranges) read_from[rest.partition] = rest.to;
  std::map<int32_t, int64_t> retry_positions = positions;
  std::vector<browse::Range> skipped;
  for (const auto& [partition, from, to] : added.ranges) {
    int64_t start = read_from.try_emplace(partition, from).first->second;
    // A partition is read again if it failed before any of its records was taken.
    if (failures.Has(partition) && start == to) {
      positions[partition] = retry_positions[partition] = from;
      continue;
    }
    if (collector.awaits_schemas()) {
      start = std::max(start, to - kTailRetryOffsets / std::ssize(added.ranges));
    }
    skipped.push_back({partition, from, start});
    positions[partition] = to;
    retry_positions[partition] = start;
  }
  boost::json::object json = collector.TakeJson();
  json["cursor"] = TailCursorJson(topic, positions);
  if (collector.awaits_schemas()) json["retry_cursor"] = TailCursorJson(topic, retry_positions);
  json["offsets_left"] = Exact(OffsetsIn(skipped));
  return json;
}

}  // namespace

Result ReadRecordPage(const Call& call) {
  ASSIGN_OR_RETURN(const size_t limit, ListedRecordsIn(call.input));
  ASSIGN_OR_RETURN(const browse::Topic topic, TopicToRead(call));
  PartitionFailures failures(topic);
  ASSIGN_OR_RETURN(const RecordRanges ranges, RangesToRead(call, topic, failures));
  ASSIGN_OR_RETURN(const schemas::RecordFormats formats, FormatsIn(call.input));
  RecordCollector collector(call, topic, formats, ranges, failures);
  RETURN_IF_ERROR(collector.Merge(limit));
  return collector.TakeJson();
}

Result TailRecords(const Call& call) { return TailOf(call, nullptr, {}); }

Result TailMatchingRecords(const Call& call) {
  ASSIGN_OR_RETURN(const browse::Parts parts, SearchedPartsIn(call.input));
  ASSIGN_OR_RETURN(const std::unique_ptr<browse::Filter> filter, SearchFilterIn(call.input));
  return TailOf(call, filter.get(), parts);
}

Result SearchRecords(const Call& call) {
  ASSIGN_OR_RETURN(const size_t limit, ListedRecordsIn(call.input));
  ASSIGN_OR_RETURN(const browse::Parts parts, SearchedPartsIn(call.input));
  ASSIGN_OR_RETURN(const std::unique_ptr<browse::Filter> filter, SearchFilterIn(call.input));
  ASSIGN_OR_RETURN(const browse::Topic topic, TopicToRead(call));
  PartitionFailures failures(topic);
  ASSIGN_OR_RETURN(const RecordRanges ranges, RangesToRead(call, topic, failures));
  ASSIGN_OR_RETURN(const schemas::RecordFormats formats, FormatsIn(call.input));
  RecordCollector collector(call, topic, formats, ranges, failures);
  collector.SetFilter(filter.get(), parts);
  RETURN_IF_ERROR(collector.Search(limit));
  boost::json::object json = collector.TakeJson();
  json["offsets_read"] = Exact(OffsetsIn(ranges.ranges) - OffsetsIn(collector.Rest().ranges));
  return json;
}

}  // namespace garam::console
