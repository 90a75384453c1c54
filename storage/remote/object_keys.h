// The keys of a tiered partition's objects (docs/disk-format.md#objects). A key describes its
// segment, so a listing of the partition's prefix is its catalog, in the order of the offsets.
//
// Threads: any; values and pure functions.
#pragma once

#include <compare>
#include <cstdint>
#include <optional>
#include <string>
#include <string_view>

#include "common/ids.h"
#include "common/uuid.h"

namespace garam::storage {

// Each prefix ends with a slash.
std::string ClusterPrefix(uint64_t store_id);
std::string TopicPrefix(uint64_t store_id, const TopicId& topic);
std::string PartitionPrefix(uint64_t store_id, const TopicId& topic, int32_t partition,
                            RaftGroupId group);

// A recovery can lose a partition, which is then added again. It also skips a million group IDs, so
// only the IDs from a million on are part of a key. This returns 0 for the others.
uint64_t GroupInKeys(RaftGroupId group);

// The part of a key between its topic and its name.
struct PartitionDirectory {
  int32_t partition = 0;
  uint64_t group = 0;  // See GroupInKeys.

  friend auto operator<=>(const PartitionDirectory&, const PartitionDirectory&) = default;
};

std::string NameOf(const PartitionDirectory& directory);
std::optional<PartitionDirectory> ParseDirectoryName(std::string_view name);

// A sealed segment and its trailer in one object. Objects with the same name have the same bytes.
struct RemoteSegment {
  int64_t end_position() const { return position + segment_bytes; }
  int64_t object_bytes() const { return segment_bytes + trailer_bytes; }
  // The object's bytes depend only on the log below this offset.
  Offset history_end() const { return end + later_offsets; }

  Offset end{};
  Offset base{};
  Term epoch{};  // The leader epoch of the record before history_end().
  int64_t generation = 0;
  int64_t position = 0;  // The bytes of the generation's earlier segments.
  int64_t segment_bytes = 0;
  int64_t trailer_bytes = 0;
  bool has_timestamps = false;
  int64_t time_ms = 0;    // The largest timestamp, or else the time of the last append.
  uint32_t checksum = 0;  // It covers the trailer, which has the segment's checksums.
  // The markers of the transactions that are open at `end` are within this many further offsets.
  int64_t later_offsets = 0;

  friend auto operator<=>(const RemoteSegment&, const RemoteSegment&) = default;
};

// A name is a key without the partition's prefix.
std::string NameOf(const RemoteSegment& segment);
std::optional<RemoteSegment> ParseSegmentName(std::string_view name);
// The names that are greater than this one are those of the segments that end above `offset`.
std::string NameAfter(Offset offset);

// The first generation that the leader of `term` can begin. A partition whose state was lost
// therefore gets a new generation.
inline int64_t FirstGenerationOf(Term term) { return int64_t{term.value()} * 1000; }

// An object that publishes a committed log start offset, and has the leader epochs of the log. The
// greatest one is in effect. The term is compared first, because an unclean election can return to
// a lower generation.
struct StartMarker {
  // Whether generation `other` began after this marker was stored.
  bool Precedes(int64_t other) const {
    return other > generation && other >= FirstGenerationOf(term);
  }

  Term term{};  // The term of the leader that has stored it.
  int64_t generation = 0;
  Offset start{};

  friend auto operator<=>(const StartMarker&, const StartMarker&) = default;
};

// The markers sort after the segments.
inline constexpr char kStartMarkerPrefix[] = "start-";

std::string NameOf(const StartMarker& marker);
std::optional<StartMarker> ParseMarkerName(std::string_view name);

}  // namespace garam::storage
