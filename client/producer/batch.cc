#include "client/producer/batch.h"

#include <algorithm>
#include <bit>
#include <cstdint>
#include <utility>

#include "common/check.h"

namespace garam::producer {
namespace {

size_t VarintBytes(int64_t value) {
  const uint64_t zigzag = (static_cast<uint64_t>(value) << 1) ^ static_cast<uint64_t>(value >> 63);
  return (static_cast<size_t>(std::bit_width(zigzag | 1)) + 6) / 7;
}

int64_t LengthOf(std::optional<std::string_view> bytes) { return bytes ? std::ssize(*bytes) : -1; }

void AppendField(std::string& out, std::optional<std::string_view> bytes) {
  AppendVarint(out, LengthOf(bytes));
  if (bytes) out += *bytes;
}

}  // namespace

EncodedRecord EncodedRecord::Of(const client::Record& record, Moment now, std::string& scratch) {
  scratch.clear();
  AppendField(scratch, record.key);
  AppendField(scratch, record.value);
  AppendVarint(scratch, std::ssize(record.headers));
  for (const client::Header& header : record.headers) {
    AppendField(scratch, header.key);
    AppendField(scratch, header.value);
  }
  return {{now, LengthOf(record.key), LengthOf(record.value)}, scratch};
}

std::optional<std::string_view> EncodedRecord::key() const {
  if (info.key_bytes < 0) return std::nullopt;
  return contents.substr(VarintBytes(info.key_bytes), static_cast<size_t>(info.key_bytes));
}

int64_t Batch::TimestampDelta(const EncodedRecord& record) const {
  return entries_.empty() ? 0 : record.info.sent.wall_ms - entries_[0].info.sent.wall_ms;
}

size_t Batch::BodyBytesOf(const EncodedRecord& record) const {
  return 1 + VarintBytes(TimestampDelta(record)) + VarintBytes(std::ssize(entries_)) +
         record.contents.size();
}

size_t Batch::BytesOf(const EncodedRecord& record) const {
  const size_t body_bytes = BodyBytesOf(record);
  return VarintBytes(static_cast<int64_t>(body_bytes)) + body_bytes;
}

size_t Batch::SizeWithOnly(const EncodedRecord& record) {
  const size_t body_bytes = 1 + 2 * VarintBytes(0) + record.contents.size();
  return kHeaderBytes + VarintBytes(static_cast<int64_t>(body_bytes)) + body_bytes;
}

void Batch::Append(const EncodedRecord& record) {
  AppendVarint(bytes_, static_cast<int64_t>(BodyBytesOf(record)));
  bytes_ += '\0';  // No attributes are defined.
  AppendVarint(bytes_, TimestampDelta(record));
  AppendVarint(bytes_, std::ssize(entries_));
  entries_.push_back({record.info, static_cast<uint32_t>(bytes_.size()),
                      static_cast<uint32_t>(record.contents.size())});
  bytes_ += record.contents;
  max_timestamp_ms_ = std::max(max_timestamp_ms_, record.info.sent.wall_ms);
}

EncodedRecord Batch::record(size_t index) const {
  const Entry& entry = entries_[index];
  return {entry.info, std::string_view(bytes_).substr(entry.contents_at, entry.contents_bytes)};
}

size_t Batch::ContentsBytes() const {
  size_t bytes = 0;
  for (const Entry& entry : entries_) bytes += entry.contents_bytes;
  return bytes;
}

Bytes Batch::Encode(const ProducerStamp& producer, bool is_transactional,
                    const Packing& compression) {
  std::string header(kHeaderBytes, '\0');
  FinishBatch(header, count(), entries_[0].info.sent.wall_ms, producer);
  StoreBigEndian<int64_t>(header.data() + RecordBatchView::kMaxTimestampAt, max_timestamp_ms_);
  StoreBigEndian<uint16_t>(header.data() + RecordBatchView::kAttributesAt,
                           static_cast<uint16_t>(compression.codec) |
                               (is_transactional ? RecordBatchView::kTransactionalBit : 0));
  if (compression.codec == Compression::kNone) {
    std::ranges::copy(header, bytes_.begin());
    SealBatch(bytes_);
    return {nullptr, bytes_.data(), bytes_.size()};
  }
  std::string compressed = std::move(header);
  const std::string_view plain = std::string_view(bytes_).substr(kHeaderBytes);
  const auto source = NewDecompressor(Compression::kNone, plain, plain.size());
  GARAM_CHECK(Repack(*source, plain.size(), compression, SIZE_MAX, compressed).ok());
  SealBatch(compressed);
  return Bytes::Take(std::move(compressed));
}

}  // namespace garam::producer
