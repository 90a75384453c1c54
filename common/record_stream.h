// Reads the heads of records that are unpacked piece by piece: no more than a piece is held,
// however large a record is. common/record_cursor.h reads what lies in memory as a whole.
//
// Threads: one at a time.
#pragma once

#include <cstddef>
#include <cstdint>
#include <memory>

#include "absl/functional/function_ref.h"
#include "absl/status/status.h"
#include "common/decompressor.h"
#include "common/record_cursor.h"

namespace garam {

class RecordStream {
 public:
  explicit RecordStream(std::unique_ptr<Decompressor> from);

  // False when the next record does not add up, or cannot be unpacked: status() is not ok then.
  bool Next(RecordHead& record);
  // Nothing comes behind what was read.
  bool at_end();
  const absl::Status& status() const { return status_; }
  // Of what was unpacked so far.
  size_t plain_bytes() const { return plain_bytes_; }

 private:
  // Sees that `count` bytes lie ready, or all that there are.
  void Fill(size_t count);
  size_t ready() const { return end_ - at_; }

  // Within the record that is read piece by piece.
  bool WalkLarge(RecordHead& record);
  bool TakeNumber(int64_t& value);
  bool TakeBlob(bool nullable, int64_t& length);
  bool Skip(int64_t count);

  const std::unique_ptr<Decompressor> from_;
  const std::unique_ptr<char[]> piece_;
  size_t at_ = 0;
  size_t end_ = 0;
  int64_t left_ = 0;  // Of that record.
  size_t plain_bytes_ = 0;
  bool ended_ = false;
  absl::Status status_;
};

// The records of `batch` (a whole batch), as common/record_cursor.h's ForEachRecordFields, but
// without what is in them, and in little memory.
absl::Status ForEachRecordHead(std::string_view batch,
                               absl::FunctionRef<bool(const RecordHead&)> visit);

}  // namespace garam
