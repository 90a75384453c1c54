#include "client/admin/group_offsets.h"

#include <fmt/format.h>

#include <algorithm>
#include <chrono>

#include "client/core/current_reads.h"
#include "client/requests/share_groups.h"
#include "common/status.h"

namespace garam::admin {

using client::TopicPartition;

int64_t CurrentTimeMs() {
  const auto now = std::chrono::system_clock::now().time_since_epoch();
  return std::chrono::ceil<std::chrono::milliseconds>(now).count();
}

absl::StatusOr<std::map<TopicPartition, KnownOffsets>> ReadKnownOffsets(
    client::Client& client, const OffsetResets& resets, const client::CommittedOffsets& committed) {
  std::vector<TopicPartition> partitions;
  std::map<TopicPartition, KnownOffsets> known;
  for (const auto& [partition, _] : resets) {
    partitions.push_back(partition);
    const auto found = committed.find(partition);
    if (found != committed.end()) known[partition].committed = found->second.offset;
  }
  const auto fetch = [&](int64_t time, const auto& set) -> absl::Status {
    for (const auto& [partition, offset] : client::ListOffsets(client, partitions, time)) {
      RETURN_IF_ERROR(offset.status());
      set(known[partition], *offset);
    }
    return absl::OkStatus();
  };
  RETURN_IF_ERROR(fetch(client::kEarliest, [](KnownOffsets& of, int64_t at) { of.begin = at; }));
  RETURN_IF_ERROR(fetch(client::kLatest, [](KnownOffsets& of, int64_t at) { of.end = at; }));
  if (!resets.empty() && resets.begin()->second.to == OffsetReset::To::kTime) {
    // ListOffsets gives negative timestamps a special meaning.
    const int64_t time = std::max<int64_t>(0, resets.begin()->second.number);
    RETURN_IF_ERROR(fetch(time, [](KnownOffsets& of, int64_t at) {
      if (at >= 0) of.at_time = at;
    }));
  }
  return known;
}

absl::StatusOr<std::map<TopicPartition, KnownOffsets>> ReadOffsetsForReset(
    client::Client& client, const ResetPurpose& purpose, const OffsetResets& resets,
    const client::CommittedOffsets& committed) {
  if (purpose.is_dry_run) return ReadKnownOffsets(client, resets, committed);
  std::set<TopicPartition> partitions;
  bool uses_committed = false;
  for (const auto& [partition, reset] : resets) {
    partitions.insert(partition);
    uses_committed |=
        reset.to == OffsetReset::To::kCurrent || reset.to == OffsetReset::To::kShifted;
  }
  std::map<TopicPartition, KnownOffsets> known;
  const auto read = [&]() -> absl::Status {
    ASSIGN_OR_RETURN(known, ReadKnownOffsets(client, resets, committed));
    return absl::OkStatus();
  };
  const auto from_leaders = [&] { return client::ReadFromLeaders(client, partitions, read); };
  // A read-only coordinator rejects the commit, but a retry would reach its successor.
  RETURN_IF_ERROR(uses_committed ? client::ReadFromCoordinator(client, purpose.group, from_leaders)
                                 : from_leaders());
  return known;
}

absl::StatusOr<std::vector<PartitionReset>> PlanReset(client::Client& client,
                                                      const ResetPurpose& purpose,
                                                      const OffsetReset& reset,
                                                      const std::set<TopicPartition>& partitions,
                                                      const client::CommittedOffsets& committed) {
  OffsetResets resets;
  for (const TopicPartition& each : partitions) resets[each] = reset;
  ASSIGN_OR_RETURN(const auto known, ReadOffsetsForReset(client, purpose, resets, committed));
  std::vector<PartitionReset> plan;
  for (const auto& [partition, now] : known)
    plan.push_back({partition, now, PlanOffset(reset, now)});
  return plan;
}

absl::StatusOr<GroupToReset> ReadGroupToReset(client::Client& client, const std::string& group) {
  GroupToReset found;
  found.description.id = group;
  auto description = client::DescribeGroup(client, group);
  if (client::CodeOf(description.status()) == kafka::ErrorCode::kGroupIdNotFound) return found;
  ASSIGN_OR_RETURN(found.description, std::move(description));
  ASSIGN_OR_RETURN(found.committed, client::FetchOffsetsOf(client, found.description));
  return found;
}

absl::Status CheckInactive(const client::GroupDescription& group) {
  const size_t members = group.members.size();
  if (members == 0) return absl::OkStatus();
  return client::KafkaError(kafka::ErrorCode::kNonEmptyGroup,
                            fmt::format("Group {} is in use: it has {} member{}.", group.id,
                                        members, members == 1 ? "" : "s"));
}

absl::Status ApplyReset(client::Client& client, const client::GroupDescription& group,
                        const std::map<TopicPartition, int64_t>& offsets) {
  RETURN_IF_ERROR(CheckInactive(group));
  return group.is_share ? client::AlterShareOffsets(client, group.id, offsets)
                        : client::CommitOffsets(client, group.id, offsets);
}

}  // namespace garam::admin
