#include "client/share/share_delivery.h"

#include <algorithm>
#include <limits>

#include "client/core/fetched_batches.h"
#include "common/endian.h"
#include "common/records/restore.h"
#include "common/status.h"
#include "common/varint.h"

namespace garam::client {
namespace {

// Moves through the acquired offsets of a delivery in ascending order.
class AcquiredCursor {
 public:
  explicit AcquiredCursor(ShareDelivery& delivery) : delivery_(delivery) {}

  bool at_end() const { return index_ == delivery_.acquired.size(); }
  // The lowest acquired offset that has not been passed. Not at the end.
  int64_t next() const { return std::max(passed_ + 1, delivery_.acquired[index_].first_offset); }

  // Passes the offsets up to `last`, which have no records.
  void SkipThrough(int64_t last) {
    while (!at_end() && next() <= last) {
      const int64_t gap_last = std::min(last, delivery_.acquired[index_].last_offset);
      if (next() <= gap_last) delivery_.Add({next(), gap_last, AcknowledgeType::kGap});
      PassThrough(gap_last);
    }
  }

  // Passes the record at `offset`. Returns its delivery count if it was acquired.
  std::optional<int16_t> Take(int64_t offset) {
    SkipThrough(offset - 1);
    if (at_end() || next() != offset) return std::nullopt;
    const int16_t count = delivery_.acquired[index_].delivery_count;
    PassThrough(offset);
    return count;
  }

 private:
  void PassThrough(int64_t last) {
    passed_ = std::max(passed_, last);
    if (passed_ >= delivery_.acquired[index_].last_offset) ++index_;
  }

  ShareDelivery& delivery_;
  size_t index_ = 0;
  int64_t passed_ = -1;
};

// Like TakeBatch, but does not compute the CRC of a batch whose header is valid.
absl::StatusOr<std::optional<RecordBatchView>> TakeBatchIgnoringCrc(std::string_view& fetched) {
  std::string_view rest = fetched;
  const std::optional<RecordBatchView> batch = TakeUncheckedBatch(rest);
  const bool is_well_formed = batch && batch->magic() == RecordBatchView::kMagic &&
                              batch->base_offset() >= Offset(0) &&
                              batch->base_offset() < Offset(kRestoredOffsetMax);
  if (!is_well_formed) return TakeBatch(fetched);
  fetched = rest;
  return batch;
}

}  // namespace

std::vector<std::pair<std::string_view, std::optional<std::string_view>>> ShareRecord::Headers()
    const {
  // RecordCursor has checked all lengths.
  const char* at = fields.bytes.data();
  const char* const end = at + fields.bytes.size();
  const auto number = [&] {
    int64_t value = 0;
    return ReadVarlong(at, end, value) ? value : 0;
  };
  const auto nullable = [&]() -> std::optional<std::string_view> {
    const int64_t length = number();
    if (length < 0) return std::nullopt;
    return std::string_view(std::exchange(at, at + length), static_cast<size_t>(length));
  };
  number();    // The length.
  ++at;        // The attributes.
  number();    // The timestamp delta.
  number();    // The offset delta.
  nullable();  // The key.
  nullable();  // The value.
  std::vector<std::pair<std::string_view, std::optional<std::string_view>>> headers;
  for (int64_t count = number(); count > 0; --count) {
    const std::string_view name = nullable().value_or("");
    headers.emplace_back(name, nullable());
  }
  return headers;
}

void ShareDelivery::Add(const AcknowledgedRange& range) {
  if (!acknowledged.empty() && acknowledged.back().type == range.type &&
      acknowledged.back().last + 1 == range.first) {
    acknowledged.back().last = range.last;
  } else {
    acknowledged.push_back(range);
  }
}

absl::Status ShareDelivery::ForEach(absl::FunctionRef<bool(const ShareRecord&)> visit) {
  AcquiredCursor cursor(*this);
  std::string scratch;
  bool continues = true;
  for (std::string_view rest = batches.view(); continues && !cursor.at_end();) {
    ASSIGN_OR_RETURN(const std::optional<RecordBatchView> batch,
                     checks_crcs ? TakeBatch(rest) : TakeBatchIgnoringCrc(rest));
    if (!batch && rest.size() >= sizeof(int64_t) &&
        LoadBigEndian<int64_t>(rest.data()) <= acquired.back().last_offset) {
      return MakeError(Errc::kCorruptRecord, "a batch with acquired records is truncated");
    }
    if (!batch) break;
    if (batch->control() || batch->next_offset().value() <= cursor.next()) continue;
    const int64_t base = batch->base_offset().value();
    RETURN_IF_ERROR(ForEachRecordFields(batch->bytes(), scratch, [&](const RecordFields& fields) {
      const int64_t offset = base + fields.offset_delta;
      if (const auto count = cursor.Take(offset)) {
        continues = visit({offset, *count, *batch, fields});
      }
      return continues && !cursor.at_end();
    }));
  }
  if (continues) cursor.SkipThrough(std::numeric_limits<int64_t>::max() - 1);
  return absl::OkStatus();
}

}  // namespace garam::client
