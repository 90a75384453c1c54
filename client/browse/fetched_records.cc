#include "client/browse/fetched_records.h"

#include <algorithm>
#include <map>
#include <memory>
#include <string>

#include "client/core/fetched_batches.h"
#include "common/records/decompressor.h"
#include "common/records/record_cursor.h"
#include "common/records/transaction_marker.h"
#include "common/status.h"
#include "common/varint.h"

namespace garam::browse {
namespace {

// A record's length, attributes, timestamp delta and offset delta.
constexpr size_t kRecordHeadBytesMax = 1 + 3 * kVarintBytesMax;
constexpr size_t kDecompressionStepBytes = 64 << 10;

absl::Status MalformedRecord() {
  return MakeError(Errc::kCorruptRecord, "a record in the batch is malformed");
}

// The bytes of a batch's records. A compressed batch is decompressed only as far as it is read.
class PlainBytes {
 public:
  explicit PlainBytes(const RecordBatchView& batch) {
    if (batch.codec_bits() == 0) {
      unread_ = batch.records();
    } else {
      input_ = NewDecompressor(static_cast<Compression>(batch.codec_bits()), batch.records(),
                               kDecompressedBytesMax);
    }
  }

  // The next `count` bytes, or all that remain. They are valid until the next call.
  absl::StatusOr<std::string_view> Peek(size_t count) {
    if (unread_.size() < count && input_ != nullptr) RETURN_IF_ERROR(Decompress(count));
    return unread_.substr(0, count);
  }

  absl::Status Skip(size_t count) {
    while (count > unread_.size()) {
      count -= std::exchange(unread_, {}).size();
      ASSIGN_OR_RETURN(const std::string_view more, Peek(1));
      if (more.empty()) return MalformedRecord();
    }
    unread_.remove_prefix(count);
    return absl::OkStatus();
  }

 private:
  absl::Status Decompress(size_t count) {
    buffer_.erase(0, buffer_.size() - unread_.size());
    while (buffer_.size() < count && input_ != nullptr) {
      const size_t size = buffer_.size();
      buffer_.resize(size + kDecompressionStepBytes);
      ASSIGN_OR_RETURN(const size_t read,
                       input_->Read(buffer_.data() + size, kDecompressionStepBytes));
      buffer_.resize(size + read);
      if (read == 0) input_.reset();
    }
    unread_ = buffer_;
    return absl::OkStatus();
  }

  std::unique_ptr<Decompressor> input_;  // Null once there is nothing more to decompress.
  std::string buffer_;
  std::string_view unread_;  // The end of buffer_, or of an uncompressed batch.
};

// Reads a record up to its key, and returns the number of bytes that follow.
absl::StatusOr<size_t> TakeRecordHead(PlainBytes& bytes, RecordHead& head) {
  ASSIGN_OR_RETURN(const std::string_view start, bytes.Peek(kRecordHeadBytesMax));
  const char* at = start.data();
  const char* const end = at + start.size();
  if (!ReadVarint(at, end, head.body_bytes) || at == end) return MalformedRecord();
  const char* const body = at++;
  if (!ReadVarlong(at, end, head.timestamp_delta_ms) || !ReadVarint(at, end, head.offset_delta) ||
      at - body > head.body_bytes) {
    return MalformedRecord();
  }
  const auto rest = static_cast<size_t>(head.body_bytes - (at - body));
  RETURN_IF_ERROR(bytes.Skip(static_cast<size_t>(at - start.data())));
  return rest;
}

// Reuses the memory of `field`.
bool TakeNullable(const char*& at, const char* end, std::optional<std::string>& field) {
  int32_t length = 0;
  if (!ReadVarint(at, end, length) || length < -1 || length > end - at) return false;
  if (length == -1) {
    field.reset();
    return true;
  }
  if (!field) field.emplace();
  field->assign(at, static_cast<size_t>(length));
  at += length;
  return true;
}

// Reads the `size` bytes of a record's key, value and headers, without consuming them.
absl::Status PeekContents(PlainBytes& bytes, size_t size, RecordLimits limits, Record& record) {
  record.is_too_large = size > limits.bytes_max;
  if (record.is_too_large) return absl::OkStatus();
  ASSIGN_OR_RETURN(const std::string_view rest, bytes.Peek(size));
  const char* at = rest.data();
  const char* const end = at + rest.size();
  Contents& contents = record.contents;
  int32_t count = 0;
  if (!TakeNullable(at, end, contents.key) || !TakeNullable(at, end, contents.value) ||
      !ReadVarint(at, end, count) || count < 0) {
    return MalformedRecord();
  }
  record.is_too_large = static_cast<size_t>(count) > limits.headers_max;
  if (record.is_too_large) return absl::OkStatus();
  contents.headers.clear();
  for (int32_t i = 0; i < count; ++i) {
    std::optional<std::string> name;
    std::optional<std::string> value;
    if (!TakeNullable(at, end, name) || !name || !TakeNullable(at, end, value)) {
      return MalformedRecord();
    }
    contents.headers.push_back({*std::move(name), std::move(value)});
  }
  return absl::OkStatus();
}

Marker MarkerOf(const RecordBatchView& batch) {
  if (!batch.control()) return Marker::kNone;
  const std::optional<TransactionMarker> marker = DecodeMarker(batch.bytes());
  if (!marker || batch.record_count() == 0) return Marker::kOther;
  return marker->result == TransactionResult::kCommit ? Marker::kCommit : Marker::kAbort;
}

absl::StatusOr<std::vector<RecordBatchView>> CompleteBatches(std::string_view bytes) {
  std::vector<RecordBatchView> batches;
  while (true) {
    ASSIGN_OR_RETURN(const std::optional<RecordBatchView> batch, client::TakeBatch(bytes));
    if (!batch) return batches;
    if (batch->codec_bits() > static_cast<uint8_t>(Compression::kZstd)) {
      return MakeError(Errc::kCorruptRecord, "unknown compression codec");
    }
    batches.push_back(*batch);
  }
}

std::vector<TransactionState> StableStates(const std::vector<RecordBatchView>& batches,
                                           const std::vector<client::AbortedStart>& aborted) {
  std::vector<TransactionState> states;
  client::AbortFilter filter(aborted);
  for (const RecordBatchView& batch : batches) {
    states.push_back(filter.HasCommittedRecords(batch) ? TransactionState::kCommitted
                                                       : TransactionState::kAborted);
  }
  return states;
}

// After the last stable offset, only a later marker of the same producer tells the result.
std::vector<TransactionState> UnstableStates(const std::vector<RecordBatchView>& batches) {
  std::vector<TransactionState> states(batches.size(), TransactionState::kOpen);
  std::map<int64_t, TransactionState> results;
  for (size_t i = batches.size(); i-- > 0;) {
    const int64_t producer = batches[i].producer_id();
    const Marker marker = MarkerOf(batches[i]);
    if (marker == Marker::kCommit) results[producer] = TransactionState::kCommitted;
    if (marker == Marker::kAbort) results[producer] = TransactionState::kAborted;
    if (const auto found = results.find(producer); found != results.end()) {
      states[i] = found->second;
    }
  }
  return states;
}

// The last record that compaction has left of a batch may have deltas, which a new batch must not.
bool IsCompressedAlone(const RecordBatchView& batch, const RecordHead& head) {
  return batch.codec_bits() != 0 && batch.record_count() == 1 && head.offset_delta == 0 &&
         head.timestamp_delta_ms == 0;
}

absl::Status VisitBatch(const RecordBatchView& batch, TransactionState state, const Range& range,
                        const Fetched& fetched, Visitor visit, Visited& visited) {
  Record record{.partition = range.partition,
                .is_log_append_time = batch.log_append_time(),
                .codec = batch.codec_bits(),
                .producer_id = batch.producer_id(),
                .leader_epoch = batch.leader_epoch().value(),
                .marker = MarkerOf(batch)};
  if (batch.transactional() && !batch.control()) record.transaction = state;
  PlainBytes bytes(batch);
  for (int32_t i = 0; i < batch.record_count(); ++i) {
    RecordHead head;
    ASSIGN_OR_RETURN(const size_t size, TakeRecordHead(bytes, head));
    visited.plain_bytes += head.body_bytes;
    record.offset = batch.base_offset().value() + head.offset_delta;
    if (record.offset >= range.to) break;
    if (record.offset >= visited.next) {
      record.timestamp_ms = TimestampOf(batch, head);
      record.size_bytes = head.body_bytes;
      if (!batch.control()) RETURN_IF_ERROR(PeekContents(bytes, size, fetched.limits, record));
      if (record.is_too_large) record.contents = {};
      if (fetched.keeps_compressed && !record.is_too_large && IsCompressedAlone(batch, head)) {
        record.compressed = {batch.codec_bits(), std::string(batch.records())};
      }
      visited.next = record.offset + 1;
      visited.is_stopped = !visit(record);
      if (visited.is_stopped) return absl::OkStatus();
    }
    RETURN_IF_ERROR(bytes.Skip(size));
  }
  visited.next = std::clamp(batch.next_offset().value(), visited.next, range.to);
  return absl::OkStatus();
}

}  // namespace

absl::StatusOr<Visited> VisitFetched(const Fetched& fetched, const Range& range,
                                     int64_t plain_bytes_max, Visitor visit) {
  ASSIGN_OR_RETURN(const std::vector<RecordBatchView> batches, CompleteBatches(fetched.batches));
  const std::vector<TransactionState> states =
      fetched.aborted ? StableStates(batches, *fetched.aborted) : UnstableStates(batches);
  Visited visited{.next = range.from};
  for (size_t i = 0; i < batches.size() && visited.next < range.to && !visited.is_stopped; ++i) {
    if (visited.plain_bytes >= plain_bytes_max && visited.next > range.from) break;
    if (batches[i].next_offset() <= Offset(visited.next)) continue;
    RETURN_IF_ERROR(VisitBatch(batches[i], states[i], range, fetched, visit, visited));
  }
  return visited;
}

}  // namespace garam::browse
