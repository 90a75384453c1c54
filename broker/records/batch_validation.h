// What a client's bytes must satisfy before a partition appends them: exactly one well-formed v2
// batch that the topic's settings and the request's version allow, compressed as the topic wants
// it.
//
// Threads: any; no state.
#pragma once

#include <cstddef>
#include <cstdint>
#include <optional>
#include <string>
#include <vector>

#include "absl/status/status.h"
#include "broker/config/topic_config.h"
#include "common/bytes.h"

namespace garam {

struct BatchRules {
  const TopicConfig& topic;
  int16_t produce_version = 0;
  int64_t now_wall_ms = 0;
};

// One record that was refused, by its position in the batch.
struct RecordError {
  int32_t index = 0;
  std::string message;
};

struct BatchVerdict {
  absl::Status status;
  std::vector<RecordError> record_errors;  // Only where single records are to blame; bounded.
  // Where the topic has another compression than the batch: what is to be appended in its place.
  std::optional<Bytes> repacked{};
};

// kCorruptRecord (sizes, CRC, codec), kInvalidRecord, kInvalidTimestamp, kRecordTooLarge,
// kBatchOverSegment or kUnsupportedCompression; nothing may then be appended.
//
// On success the batch's time fields say what the topic wants: LogAppendTime sets bit 3 and the
// maximum timestamp to now, CreateTime sets the true maximum; the CRC is recomputed in place where
// that changed something. So nobody else may read `batch` meanwhile.
//
// A compressed batch may take long, whatever its size: not for event loops. Memory is bounded by
// the batch's size, a codec's window and max.message.bytes.
BatchVerdict ValidateBatch(const Bytes& batch, const BatchRules& rules);

// The same for event loops: nothing, with the batch as it was, when ValidateBatch is to judge it
// elsewhere. That is when it is to be compressed anew, or when more than `unpack_bytes_left` come
// out of it; what did come out is taken from that.
std::optional<BatchVerdict> ValidateSmallBatch(const Bytes& batch, const BatchRules& rules,
                                               size_t& unpack_bytes_left);

}  // namespace garam
