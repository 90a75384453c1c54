#include "common/records/record_stream.h"

#include <algorithm>
#include <cstring>
#include <limits>
#include <utility>

#include "common/status.h"
#include "common/varint.h"

namespace garam {
namespace {

constexpr size_t kBufferBytes = 64 * 1024;
// Records up to this size are buffered and parsed as a whole.
constexpr size_t kWholeBytesMax = kBufferBytes / 2;

}  // namespace

RecordStream::RecordStream(std::unique_ptr<Decompressor> input)
    : input_(std::move(input)), buffer_(std::make_unique_for_overwrite<char[]>(kBufferBytes)) {}

void RecordStream::Fill(size_t count) {
  if (buffered() >= count || ended_) return;
  std::memmove(buffer_.get(), buffer_.get() + at_, buffered());
  end_ -= std::exchange(at_, 0);
  while (buffered() < count && !ended_) {
    const absl::StatusOr<size_t> got = input_->Read(buffer_.get() + end_, kBufferBytes - end_);
    if (!got.ok()) status_ = got.status();
    ended_ = !got.ok() || *got == 0;
    if (ended_) return;
    end_ += *got;
    plain_bytes_ += *got;
  }
}

bool RecordStream::at_end() {
  Fill(1);
  return buffered() == 0 && status_.ok();
}

bool RecordStream::Next(RecordHead& record) {
  Fill(kVarintBytesMax);
  const char* at = buffer_.get() + at_;
  int32_t length = 0;
  if (!ReadVarint(at, buffer_.get() + end_, length) || length < 1) return false;
  const size_t whole = static_cast<size_t>(at - buffer_.get()) - at_ + static_cast<size_t>(length);
  if (whole > kWholeBytesMax) {
    at_ = static_cast<size_t>(at - buffer_.get());
    left_ = record.body_bytes = length;
    return ParseLargeRecord(record);
  }
  Fill(whole);
  RecordCursor cursor({buffer_.get() + at_, buffered()});
  RecordFields fields;
  if (!cursor.Next(fields)) return false;
  record = fields;
  at_ += whole;
  return true;
}

bool RecordStream::ParseLargeRecord(RecordHead& record) {
  int64_t offset_delta = 0;
  int64_t length = 0;
  int64_t headers = 0;
  // The first byte holds the record's attributes, which are unused.
  if (!Skip(1) || !TakeVarlong(record.timestamp_delta_ms) || !TakeVarlong(offset_delta))
    return false;
  if (offset_delta != static_cast<int32_t>(offset_delta)) return false;
  record.offset_delta = static_cast<int32_t>(offset_delta);
  if (!SkipField(/*nullable=*/true, length)) return false;
  record.has_key = length >= 0;
  if (!SkipField(/*nullable=*/true, length) || !TakeVarlong(headers) || headers < 0) return false;
  for (; headers > 0; --headers) {
    if (!SkipField(/*nullable=*/false, length) || !SkipField(/*nullable=*/true, length))
      return false;
  }
  return left_ == 0;
}

bool RecordStream::TakeVarlong(int64_t& value) {
  Fill(kVarintBytesMax);
  const char* const begin = buffer_.get() + at_;
  const char* at = begin;
  const size_t bytes = std::min(buffered(), static_cast<size_t>(left_));
  if (!ReadVarlong(at, begin + bytes, value)) return false;
  at_ += static_cast<size_t>(at - begin);
  left_ -= at - begin;
  return true;
}

bool RecordStream::SkipField(bool nullable, int64_t& length) {
  if (!TakeVarlong(length)) return false;
  if (length < 0) return nullable && length == -1;
  return Skip(length);
}

bool RecordStream::Skip(int64_t count) {
  if (count > left_) return false;
  left_ -= count;
  while (count > 0) {
    Fill(1);
    const auto step = std::min(count, static_cast<int64_t>(buffered()));
    if (step == 0) return false;
    at_ += static_cast<size_t>(step);
    count -= step;
  }
  return true;
}

absl::Status ForEachRecordHead(std::string_view batch,
                               absl::FunctionRef<bool(const RecordHead&)> visit) {
  const RecordBatchView header(batch.data());
  if (header.codec_bits() > static_cast<uint8_t>(Compression::kZstd))
    return MakeError(Errc::kCorruptRecord, "unknown compression codec");
  RecordStream records(NewDecompressor(static_cast<Compression>(header.codec_bits()),
                                       header.records(),
                                       std::max(kDecompressedBytesMax, header.records().size())));
  RecordHead record;
  for (int32_t i = header.record_count(); i > 0; --i) {
    if (!records.Next(record)) {
      RETURN_IF_ERROR(records.status());
      return MakeError(Errc::kCorruptRecord, "a record in the batch is malformed");
    }
    if (!visit(record)) break;
  }
  return absl::OkStatus();
}

}  // namespace garam
