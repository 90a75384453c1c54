// A record batch that the producer fills, together with the data for its delivery reports.
//
// Threads: one at a time. Pure.
#pragma once

#include <cstddef>
#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "client/core/record.h"
#include "common/bytes.h"
#include "common/clock.h"
#include "common/records/batch_bytes.h"
#include "common/records/compression.h"

namespace garam::producer {

struct RecordInfo {
  Moment sent;               // The wall time is the record's timestamp.
  int64_t key_bytes = -1;    // -1 for null.
  int64_t value_bytes = -1;  // -1 for null.
};

// A record before it has a position in a batch.
struct EncodedRecord {
  // The result points into `scratch`.
  static EncodedRecord Of(const client::Record& record, Moment now, std::string& scratch);

  std::optional<std::string_view> key() const;

  RecordInfo info;
  std::string_view contents;  // The key, the value and the headers, as a batch stores them.
};

class Batch {
 public:
  static constexpr size_t kHeaderBytes = RecordBatchView::kHeaderBytes;

  Batch() : bytes_(kHeaderBytes, '\0') {}

  // The size of a batch that has only this record.
  static size_t SizeWithOnly(const EncodedRecord& record);

  void Reserve(size_t bytes) { bytes_.reserve(bytes); }
  // The bytes that Append would add.
  size_t BytesOf(const EncodedRecord& record) const;
  void Append(const EncodedRecord& record);

  size_t count() const { return entries_.size(); }
  size_t size_bytes() const { return bytes_.size(); }  // Before compression.
  // Valid until the next Append.
  EncodedRecord record(size_t index) const;
  const RecordInfo& info(size_t index) const { return entries_[index].info; }
  // The total size of the records' encoded keys, values and headers.
  size_t ContentsBytes() const;
  // Frees the encoded records. Afterwards, only count, info and ContentsBytes may be called.
  void FreeBytes() { std::string().swap(bytes_); }

  // The batch as a Produce request carries it. It must have a record. The result is valid until the
  // batch is changed or destroyed.
  Bytes Encode(const ProducerStamp& producer, bool is_transactional, const Packing& compression);

 private:
  struct Entry {
    RecordInfo info;
    uint32_t contents_at;
    uint32_t contents_bytes;
  };

  int64_t TimestampDelta(const EncodedRecord& record) const;
  // The size of a record without its length field.
  size_t BodyBytesOf(const EncodedRecord& record) const;

  std::string bytes_;
  std::vector<Entry> entries_;
  int64_t max_timestamp_ms_ = INT64_MIN;
};

}  // namespace garam::producer
