// Builds a record batch of dead letters, with Kafka's headers (KIP-1191). A copied key or value
// keeps the header that has its schema ID.
//
// Threads: any. Pure. It may decompress and compress, so do not call it on an event loop.
#pragma once

#include <cstddef>
#include <cstdint>
#include <optional>
#include <string>
#include <vector>

#include "absl/status/statusor.h"
#include "broker/config/topic_config.h"
#include "common/bytes.h"
#include "common/types/share_state.h"

namespace garam {

// A batch ends at these limits, but it has at least one letter.
inline constexpr size_t kLettersPerBatchMax = 1000;
inline constexpr size_t kLetterBatchBytes = 512 << 10;

// The part of the source partition that was read.
struct SourceRecords {
  std::vector<Bytes> batches{};  // Whole batches, in order.
  // An offset below `end` that no batch contains has no readable record. Later offsets are unknown,
  // and get no letter. It is above the first offset that needs a letter.
  Offset end;
};

struct LetterRequest {
  std::string group{};
  std::string topic{};  // The source.
  int32_t partition = 0;
  std::vector<DeliveryRange> ranges{};     // Ascending, and not empty.
  std::optional<SourceRecords> records{};  // Nothing: the letters have headers only.
  int64_t timestamp_ms = 0;
  bool may_use_placeholders = false;  // See DeadLetterTopics::MayUsePlaceholders.
};

struct LetterBatch {
  Bytes bytes{};
  Offset last;  // The batch has a letter for each offset of the ranges up to this one.
  size_t letters = 0;
  // The letters that lack their record, although it was to be copied.
  size_t unreadable = 0;  // The record is deleted or damaged.
  size_t too_large = 0;   // The record does not fit in the destination.
};

// kRecordTooLarge if the first letter does not fit in the destination even without its record.
// kInvalidRecord if the destination is compacted, the first letter has no key, and placeholders
// are not allowed.
absl::StatusOr<LetterBatch> BuildLetterBatch(const LetterRequest& request,
                                             const TopicConfig& destination);

}  // namespace garam
