#include "client/admin/group_lag.h"

#include <algorithm>
#include <set>
#include <vector>

#include "common/saturated.h"

namespace garam::admin {
namespace {

using UnreadRanges = std::map<client::TopicPartition, UnreadRange>;

// Returns nothing unless the partition is known to have a lag.
std::optional<UnreadRange> UnreadRangeOf(const client::GroupProgress& progress) {
  if (progress.Unread().value_or(0) <= 0) return std::nullopt;
  return UnreadRange{progress.committed ? progress.committed->offset : *progress.begin,
                     *progress.end};
}

// Retention may have deleted the first records that a group has not read.
UnreadRanges RetainedRanges(client::Client& client, const TopicsByName& topics,
                            const UnreadRanges& ranges) {
  std::set<client::TopicPartition> partitions;
  for (const auto& [partition, range] : ranges) partitions.insert(partition);
  UnreadRanges retained;
  for (const auto& [partition, start] :
       ListAvailableOffsets(client, topics, partitions, client::kEarliest)) {
    const UnreadRange& range = ranges.at(partition);
    if (!start.ok() || *start >= range.end) continue;
    retained[partition] = {std::max(range.from, *start), range.end};
  }
  return retained;
}

UnreadByPosition WithPositions(const std::map<client::TopicPartition, FirstUnread>& found,
                               const UnreadRanges& ranges) {
  UnreadByPosition unread;
  for (const auto& [partition, first] : found)
    unread[{partition, ranges.at(partition).from}] = first;
  return unread;
}

}  // namespace

UnreadByPosition ReadUnreadOfGroup(client::Client& client, const TopicsByName& topics,
                                   std::span<const client::GroupProgress> all,
                                   std::span<const client::GroupProgress> shown) {
  constexpr size_t kLargestMax = 20;
  constexpr int32_t kPartitionBytes = 20 << 10;  // Holds a batch of the Java client's default size.
  constexpr int kRounds = 3;
  std::vector<const client::GroupProgress*> wanted;
  for (const client::GroupProgress& each : all) wanted.push_back(&each);
  std::ranges::stable_sort(wanted, std::greater(), [](const auto* each) { return each->Unread(); });
  wanted.resize(std::min(wanted.size(), kLargestMax));
  for (const client::GroupProgress& each : shown) wanted.push_back(&each);
  UnreadRanges ranges;
  for (const client::GroupProgress* each : wanted) {
    if (const auto range = UnreadRangeOf(*each)) ranges[each->partition] = *range;
  }
  const UnreadRanges retained = RetainedRanges(client, topics, ranges);
  return WithPositions(ReadFirstUnread(client, topics, retained, kPartitionBytes, kRounds), ranges);
}

UnreadByPosition ReadTrailingMarkers(client::Client& client, const ProgressOfGroups& progress) {
  constexpr int64_t kMarkersMax = 4;
  constexpr size_t kPartitionsMax = 1'000;
  constexpr int32_t kPartitionBytes = 512;
  // A fetch names a partition once. Groups that have caught up are at its highest position.
  UnreadRanges ranges;
  for (const std::vector<client::GroupProgress>& group : progress.groups) {
    for (const client::GroupProgress& each : group) {
      const std::optional<UnreadRange> range = UnreadRangeOf(each);
      if (!range || range->end - range->from > kMarkersMax) continue;
      if (ranges.size() == kPartitionsMax && !ranges.contains(each.partition)) continue;
      UnreadRange& highest = ranges[each.partition];
      if (range->from >= highest.from) highest = *range;
    }
  }
  return WithPositions(ReadFirstUnread(client, progress.topics, ranges, kPartitionBytes, 1),
                       ranges);
}

GroupLag SumLag(std::span<const client::GroupProgress> progress, const UnreadByPosition& unread) {
  GroupLag lag;
  bool may_have_records = false;
  for (const client::GroupProgress& each : progress) {
    const std::optional<int64_t> records = each.Unread();
    lag.is_partial |= !records;
    if (records)
      lag.records = SaturatedSum(lag.records.value_or(0), std::max<int64_t>(*records, 0));
    const std::optional<UnreadRange> range = UnreadRangeOf(each);
    if (!range) continue;
    const auto found = unread.find({each.partition, range->from});
    const FirstUnread first = found == unread.end() ? FirstUnread() : found->second;
    may_have_records |= !first.is_only_markers;
    if (first.timestamp_ms) {
      lag.timestamp_ms = std::min(*first.timestamp_ms, lag.timestamp_ms.value_or(INT64_MAX));
    }
  }
  lag.is_only_markers = lag.records > 0 && !lag.is_partial && !may_have_records;
  return lag;
}

}  // namespace garam::admin
