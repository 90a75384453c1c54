// Reads the fixed fields of records (RecordHead) while decompressing them. It holds one fixed-size
// buffer, however large a record is. For records that are completely in memory, see
// common/records/record_cursor.h.
//
// Threads: one at a time.
#pragma once

#include <cstddef>
#include <cstdint>
#include <memory>

#include "absl/functional/function_ref.h"
#include "absl/status/status.h"
#include "common/records/decompressor.h"
#include "common/records/record_cursor.h"

namespace garam {

class RecordStream {
 public:
  explicit RecordStream(std::unique_ptr<Decompressor> input);

  // Returns false if the next record is malformed or cannot be decompressed. In the latter case
  // status() is the error.
  bool Next(RecordHead& record);
  // Whether the whole input has been read without an error.
  bool at_end();
  const absl::Status& status() const { return status_; }
  // The number of bytes decompressed so far.
  size_t plain_bytes() const { return plain_bytes_; }

 private:
  // Buffers `count` bytes, or all remaining bytes if there are fewer.
  void Fill(size_t count);
  size_t buffered() const { return end_ - at_; }

  // These parse a record that is too large to buffer as a whole.
  bool ParseLargeRecord(RecordHead& record);
  bool TakeVarlong(int64_t& value);
  bool SkipField(bool nullable, int64_t& length);
  bool Skip(int64_t count);

  const std::unique_ptr<Decompressor> input_;
  const std::unique_ptr<char[]> buffer_;
  size_t at_ = 0;
  size_t end_ = 0;
  int64_t left_ = 0;  // Unread bytes of the large record.
  size_t plain_bytes_ = 0;
  bool ended_ = false;
  absl::Status status_;
};

// Visits the records of `batch`, a whole batch. Unlike ForEachRecordFields
// (common/records/record_cursor.h), it skips keys, values and headers, and needs little memory.
absl::Status ForEachRecordHead(std::string_view batch,
                               absl::FunctionRef<bool(const RecordHead&)> visit);

}  // namespace garam
