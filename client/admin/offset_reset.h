// Computes the new offsets when a consumer group is reset. Does no I/O.
//
// Errors are kInvalidArgument, with the messages of Kafka's commands where those exist.
// Threads: any.
#pragma once

#include <chrono>
#include <cstdint>
#include <map>
#include <optional>
#include <string>
#include <string_view>

#include "absl/status/statusor.h"
#include "client/core/topic_partition.h"

namespace garam::admin {

struct OffsetReset {
  enum class To {
    kEarliest,  // The log start offset.
    kLatest,    // The log end offset.
    kCurrent,   // The committed offset, or the log end offset if there is none.
    kOffset,    // `number`.
    kShifted,   // The committed offset plus `number`, which may be negative.
    kTime,      // The first record at or after the time `number`, in ms since 1970.
  };
  To to = To::kCurrent;
  int64_t number = 0;
};

// The current offsets of one partition.
struct KnownOffsets {
  int64_t begin = 0;
  int64_t end = 0;
  std::optional<int64_t> committed{};
  std::optional<int64_t> at_time{};  // Nullopt if no record is at or after the requested time.
};

struct PlannedOffset {
  enum class Note { kNone, kAboveEnd, kBelowBegin, kNoRecordAtTime };
  int64_t offset = 0;
  int64_t asked = 0;  // The requested offset, if it was outside the log.
  Note note = Note::kNone;
};

// Returns nullopt for a shift without a committed offset.
std::optional<PlannedOffset> PlanOffset(const OffsetReset& reset, const KnownOffsets& known);

// The offsets of each group.
using OffsetFile = std::map<std::string, std::map<client::TopicPartition, int64_t>>;

// Parses lines of group,topic,partition,offset, or of topic,partition,offset for `only_group`.
// Accepts the separators and headings that spreadsheets write. Errors name the line.
absl::StatusOr<OffsetFile> ParseOffsetFile(std::string_view text,
                                           const std::optional<std::string>& only_group);

// Quotes a CSV value if necessary.
std::string QuoteCsv(const std::string& value);

}  // namespace garam::admin
