#include "storage/remote/object_keys.h"

#include <fmt/format.h>

#include <algorithm>
#include <charconv>
#include <limits>

namespace garam::storage {
namespace {

// Takes a number and the character after it off `text`. The callers compare the whole name with the
// one that the result has, so an invalid number may give any value.
template <class Number>
Number TakeNumber(std::string_view& text, int base = 10) {
  Number number = 0;
  const char* const end = std::from_chars(text.begin(), text.end(), number, base).ptr;
  text.remove_prefix(std::min(text.size(), static_cast<size_t>(end - text.begin()) + 1));
  return number;
}

bool IsPlausible(const RemoteSegment& segment) {
  constexpr int64_t kPartBytesMax = int64_t{1} << 32;
  constexpr int64_t kPositionMax = std::numeric_limits<int64_t>::max() / 2;
  const auto is_size = [](int64_t bytes) { return bytes > 0 && bytes < kPartBytesMax; };
  return Offset(0) <= segment.base && segment.base < segment.end && segment.position >= 0 &&
         segment.position < kPositionMax && is_size(segment.segment_bytes) &&
         is_size(segment.trailer_bytes) && segment.time_ms >= 0 && segment.later_offsets >= 0 &&
         segment.later_offsets <= std::numeric_limits<int64_t>::max() - segment.end.value();
}

}  // namespace

std::string ClusterPrefix(uint64_t store_id) { return fmt::format("{:016x}/", store_id); }

std::string TopicPrefix(uint64_t store_id, const TopicId& topic) {
  return fmt::format("{}{}/", ClusterPrefix(store_id), topic.ToString());
}

std::string PartitionPrefix(uint64_t store_id, const TopicId& topic, int32_t partition,
                            RaftGroupId group) {
  return TopicPrefix(store_id, topic) + NameOf(PartitionDirectory{partition, GroupInKeys(group)}) +
         "/";
}

uint64_t GroupInKeys(RaftGroupId group) {
  constexpr uint64_t kFirstGroupInKeys = 1'000'000;
  return group.value() < kFirstGroupInKeys ? 0 : group.value();
}

std::string NameOf(const PartitionDirectory& directory) {
  return directory.group == 0 ? std::to_string(directory.partition)
                              : fmt::format("{}.{}", directory.partition, directory.group);
}

std::optional<PartitionDirectory> ParseDirectoryName(std::string_view name) {
  std::string_view rest = name;
  PartitionDirectory directory;
  directory.partition = TakeNumber<int32_t>(rest);
  directory.group = TakeNumber<uint64_t>(rest);
  if (directory.partition < 0 || NameOf(directory) != name) return std::nullopt;
  return directory;
}

std::string NameOf(const RemoteSegment& segment) {
  return fmt::format("{:020}-{}-{}-{}-{}-{}-{}-{}{}-{:08x}-{}.log", segment.end.value(),
                     segment.base.value(), segment.epoch.value(), segment.generation,
                     segment.position, segment.segment_bytes, segment.trailer_bytes,
                     segment.has_timestamps ? 't' : 'm', segment.time_ms, segment.checksum,
                     segment.later_offsets);
}

std::optional<RemoteSegment> ParseSegmentName(std::string_view name) {
  std::string_view rest = name;
  RemoteSegment segment;
  segment.end = Offset(TakeNumber<int64_t>(rest));
  segment.base = Offset(TakeNumber<int64_t>(rest));
  segment.epoch = Term(TakeNumber<int32_t>(rest));
  segment.generation = TakeNumber<int64_t>(rest);
  segment.position = TakeNumber<int64_t>(rest);
  segment.segment_bytes = TakeNumber<int64_t>(rest);
  segment.trailer_bytes = TakeNumber<int64_t>(rest);
  if (rest.empty()) return std::nullopt;
  segment.has_timestamps = rest.front() == 't';
  rest.remove_prefix(1);
  segment.time_ms = TakeNumber<int64_t>(rest);
  segment.checksum = TakeNumber<uint32_t>(rest, 16);
  segment.later_offsets = TakeNumber<int64_t>(rest);
  if (!IsPlausible(segment) || NameOf(segment) != name) return std::nullopt;
  return segment;
}

// A dot sorts after the hyphen that follows the end offset in a name.
std::string NameAfter(Offset offset) { return fmt::format("{:020}.", offset.value()); }

std::string NameOf(const StartMarker& marker) {
  return fmt::format("{}{:020}-{:010}-{:020}", kStartMarkerPrefix, marker.generation,
                     marker.term.value(), marker.start.value());
}

std::optional<StartMarker> ParseMarkerName(std::string_view name) {
  if (!name.starts_with(kStartMarkerPrefix)) return std::nullopt;
  std::string_view rest = name.substr(std::string_view(kStartMarkerPrefix).size());
  StartMarker marker;
  marker.generation = TakeNumber<int64_t>(rest);
  marker.term = Term(TakeNumber<int32_t>(rest));
  marker.start = Offset(TakeNumber<int64_t>(rest));
  if (marker.start < Offset(0) || NameOf(marker) != name) return std::nullopt;
  return marker;
}

}  // namespace garam::storage
