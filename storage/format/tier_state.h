// The part of a partition that is in an object store (docs/design/tiered-storage.md). Each
// kSetLogStart entry of a tiered partition carries the whole state, and its size does not depend on
// the number of remote segments.
//
// Threads: any; a value type.
#pragma once

#include <cstdint>
#include <memory>
#include <optional>
#include <string>
#include <string_view>

#include "common/ids.h"
#include "common/types/term_rows.h"

namespace garam::storage {

struct TierState {
  // The values are stored.
  enum class Mode : uint8_t {
    kOff = 0,
    kOn = 1,
    kDeleting = 2,  // Tiering was disabled, and the leader is deleting the objects.
  };

  // Raises the log start offset, and the offsets that must not be below it.
  void AdvanceStart(Offset to);
  // Lowers the offsets that are above the end of a shorter log.
  void LimitOffsets(Offset log_end);
  // The leader epochs of the remote records, and then those of the log.
  TermRows EpochsWith(const TermRows& local) const;
  // Whether some records are only in the object store.
  bool has_remote_only() const { return start < local_start; }
  // Whether this state's entry precedes that of `other`.
  bool IsOlderThan(const TierState& other) const {
    return term != other.term ? term < other.term : index < other.index;
  }

  // The entry that carries this state.
  Term term{};
  LogIndex index{};
  Mode mode = Mode::kOff;
  uint64_t store_id = 0;
  // It increases whenever tiering is enabled, so that a late deletion cannot affect new objects.
  int64_t generation = 0;
  // start <= local_start <= end.
  Offset start{};        // The log start offset.
  Offset local_start{};  // The local log start offset.
  Offset end{};          // The first offset that has not been uploaded.
  // The bytes of this generation's segments up to `end`, including the deleted ones.
  int64_t end_position = 0;
  // No segment below `local_start` has a later retention time; -1 if there is no such segment.
  int64_t remote_time_ms = -1;
  TermRows epochs{};  // The leader epochs of the records in [start, end).

  friend bool operator==(const TierState&, const TierState&) = default;
};

using TierStatePtr = std::shared_ptr<const TierState>;

// The payload of a kSetLogStart entry that sets the local log start offset and the state.
std::string EncodeTierState(const TierState& state);
// Null if `payload` is not such a payload, or is invalid.
TierStatePtr DecodeTierState(std::string_view payload);

}  // namespace garam::storage
