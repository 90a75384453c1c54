// A record as a partition stores it.
#pragma once

#include <cstddef>
#include <cstdint>
#include <optional>
#include <string>
#include <vector>

#include "absl/functional/function_ref.h"

namespace garam::browse {

inline constexpr size_t kRecordBytesMax = size_t{16} << 20;  // After decompression.
inline constexpr size_t kRecordHeadersMax = 10'000;

// The contents of a record that exceeds one of these limits are not read. The defaults suit the
// console, which uses a broker's memory.
struct RecordLimits {
  size_t bytes_max = kRecordBytesMax;
  size_t headers_max = kRecordHeadersMax;
};

struct Header {
  std::string name;
  std::optional<std::string> value{};

  friend bool operator==(const Header&, const Header&) = default;
};

// What a producer sends. A null key or value differs from an empty one. Header names may repeat.
struct Contents {
  std::optional<std::string> key{};
  std::optional<std::string> value{};
  std::vector<Header> headers{};

  friend bool operator==(const Contents&, const Contents&) = default;
};

enum class TransactionState : uint8_t {
  kNone,  // The record is not transactional, or it is a marker.
  // The record is at or after the last stable offset, and its marker has not been read. Either its
  // own transaction or an earlier one is open, so read_committed consumers do not see it yet.
  kOpen,
  kCommitted,
  kAborted,
};

// The kinds of control records. Consumers never see them, but each takes up an offset.
enum class Marker : uint8_t { kNone, kCommit, kAbort, kOther };

// The compressed part of a batch that has one record. It can follow the header of a new batch.
struct CompressedRecord {
  uint8_t codec = 0;  // A value of Compression. 0 if there are no bytes.
  std::string bytes{};
};

struct Record {
  int32_t partition = 0;
  int64_t offset = 0;
  int64_t timestamp_ms = -1;
  bool is_log_append_time = false;
  Contents contents{};        // Empty for a marker, and if is_too_large.
  bool is_too_large = false;  // See RecordLimits.
  int64_t size_bytes = 0;     // Of the whole record, after decompression.
  uint8_t codec = 0;          // Of its batch: a value of Compression.
  int64_t producer_id = -1;
  int32_t leader_epoch = -1;
  TransactionState transaction = TransactionState::kNone;
  Marker marker = Marker::kNone;
  CompressedRecord compressed{};  // Only from ReadBatches.
};

// Returns false to stop after this record. The record is valid only during the call.
using Visitor = absl::FunctionRef<bool(const Record&)>;

// The offsets [from, to) of a partition.
struct Range {
  int32_t partition = 0;
  int64_t from = 0;
  int64_t to = 0;

  friend bool operator==(const Range&, const Range&) = default;
};

}  // namespace garam::browse
