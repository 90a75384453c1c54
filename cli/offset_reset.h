// Where the offsets of a consumer group go when they are reset: what was asked for, and what comes
// of it. Nothing here asks a cluster.
//
// Errors are kInvalidArgument, in the words of Kafka's commands where those have some.
// Threads: any.
#pragma once

#include <chrono>
#include <cstdint>
#include <map>
#include <optional>
#include <string>
#include <string_view>

#include "absl/status/statusor.h"
#include "cli/client/topic_partition.h"

namespace garam::cli {

struct OffsetReset {
  enum class To {
    kEarliest,  // The first record there is.
    kLatest,    // Behind the last one.
    kCurrent,   // Where it is; where the group has no offset, behind the last record.
    kOffset,    // `number`.
    kShifted,   // `number` further than it is; back where that is negative.
    kTime,      // The first record that is as new as `number`, in ms since 1970.
  };
  To to = To::kCurrent;
  int64_t number = 0;
};

// What is known of a partition.
struct KnownOffsets {
  int64_t begin = 0;
  int64_t end = 0;
  std::optional<int64_t> committed{};
  std::optional<int64_t> at_time{};  // None where no record is that new.
};

struct PlannedOffset {
  enum class Note { kNone, kAboveEnd, kBelowBegin, kNothingThatNew };
  int64_t offset = 0;
  int64_t asked = 0;  // What would be outside the log.
  Note note = Note::kNone;
};

// Nothing where an offset is to be shifted that isn't there.
std::optional<PlannedOffset> PlanOffset(const OffsetReset& reset, const KnownOffsets& known);

// The offsets of each group.
using OffsetFile = std::map<std::string, std::map<client::TopicPartition, int64_t>>;

// Lines of topic,partition,offset for `only_group`, or of group,topic,partition,offset, also with
// the separators and the heading that spreadsheets give them. Errors name the line.
absl::StatusOr<OffsetFile> ParseOffsetFile(std::string_view text,
                                           const std::optional<std::string>& only_group);

// One value of such a line: in quotation marks where it needs them.
std::string QuoteCsv(const std::string& value);

}  // namespace garam::cli
