// A record as a partition stores it.
#pragma once

#include <cstddef>
#include <cstdint>
#include <optional>
#include <string>
#include <vector>

#include "absl/functional/function_ref.h"

namespace garam::browse {

// The contents of a record that exceeds one of these limits are not read.
inline constexpr size_t kRecordBytesMax = size_t{16} << 20;  // After decompression.
inline constexpr size_t kRecordHeadersMax = 10'000;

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

struct Record {
  int32_t partition = 0;
  int64_t offset = 0;
  int64_t timestamp_ms = -1;
  bool is_log_append_time = false;
  Contents contents{};        // Empty for a marker, and if is_too_large.
  bool is_too_large = false;  // See kRecordBytesMax.
  int64_t size_bytes = 0;     // Of the whole record, after decompression.
  uint8_t codec = 0;          // Of its batch: a value of Compression.
  int64_t producer_id = -1;
  TransactionState transaction = TransactionState::kNone;
  Marker marker = Marker::kNone;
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
