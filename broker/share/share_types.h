// The requests and results of the delivery of records to share groups.
//
// Threads: plain values.
#pragma once

#include <algorithm>
#include <array>
#include <cstddef>
#include <cstdint>
#include <optional>
#include <string>
#include <vector>

#include "absl/status/status.h"
#include "common/bytes.h"
#include "common/clock.h"
#include "common/types/share_state.h"

namespace garam {

struct ShareMember {
  std::string group{};
  std::string id{};
};

// The numbers are those of the protocol.
enum class AcknowledgeType : int8_t {
  kGap = 0,  // The offset has no record.
  kAccept = 1,
  kRelease = 2,
  kReject = 3,
  kRenew = 4,
};

struct Acknowledgement {
  Offset first;
  Offset last;
  std::vector<AcknowledgeType> types{};  // One for all offsets, or one per offset.

  bool has_renewal() const { return std::ranges::contains(types, AcknowledgeType::kRenew); }
};

// KIP-1206. The numbers are those of the protocol.
enum class AcquireMode : int8_t {
  kBatchOptimized = 0,  // `records_max` is rounded up to the end of a batch.
  kRecordLimit = 1,     // `records_max` is exact.
};

struct AcquireLimits {
  AcquireMode mode = AcquireMode::kBatchOptimized;
  int64_t records_max = 0;
  // With kBatchOptimized, an acquired range ends with the first batch that makes it this long.
  int64_t range_records = 0;
  size_t bytes_min = 1;  // A partition with fewer bytes to read is skipped until the deadline.
  size_t bytes_max = 0;
  bool first_batch_whole = true;  // KIP-74: the first batch may exceed `bytes_max`.
  bool has_records = false;       // The fetch has acquired records of another partition.
};

struct AcquiredRange {
  Offset first;
  Offset last;
  int16_t delivery_count = 0;

  int64_t size() const { return last - first + 1; }
  friend bool operator==(const AcquiredRange&, const AcquiredRange&) = default;
};

struct AcquiredRecords {
  std::vector<AcquiredRange> ranges{};  // Ascending.
  std::vector<Bytes> batches{};         // The batches that contain those offsets.
  bool is_last_attempt = false;         // It is one record, and the fetch takes no other.

  int64_t count() const {
    int64_t records = 0;
    for (const AcquiredRange& range : ranges) records += range.size();
    return records;
  }
  size_t bytes() const {
    size_t sum = 0;
    for (const Bytes& batch : batches) sum += batch.size();
    return sum;
  }
};

// A window as its leader has it in memory.
struct WindowDescription {
  struct Range {
    DeliveryRange range;
    std::string member{};       // For kAcquired.
    Duration lock_remaining{};  // For kAcquired.
    // Set if the records are delayed: they are available, but wait for their retry backoff.
    std::optional<Duration> delay_remaining{};
  };

  Offset start{-1};                  // -1: the window is not in memory.
  Offset end{-1};                    // The offset after the last one that was acquired.
  std::array<int64_t, 5> counts{};   // The number of offsets, by DeliveryState.
  std::vector<Range> ranges{};       // The first ones.
  absl::Status dead_letter_error{};  // Why the last write of dead letters failed.
  int64_t delayed = 0;               // The number of available offsets that are delayed.
  int64_t size = 0;                  // See DeliveryWindow.
};

}  // namespace garam
