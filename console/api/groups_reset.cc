#include "console/api/groups_reset.h"

#include <boost/json/array.hpp>

#include "client/admin/group_offsets.h"
#include "client/admin/topic_offsets.h"
#include "console/api/json_values.h"

namespace garam::console {
namespace {

namespace json = boost::json;

absl::StatusOr<admin::OffsetReset> RequestedOffsetReset(const Input& input) {
  using To = admin::OffsetReset::To;
  ASSIGN_OR_RETURN(const auto to, input.Required<std::string>("to"));
  if (to == "earliest") return admin::OffsetReset{To::kEarliest};
  if (to == "latest") return admin::OffsetReset{To::kLatest};
  if (to != "time" && to != "offset" && to != "shift") {
    return input.Invalid("to", "earliest, latest, time, offset or shift");
  }
  ASSIGN_OR_RETURN(const int64_t number, input.Required<int64_t>("number"));
  if (to == "shift") return admin::OffsetReset{To::kShifted, number};
  if (number < 0) return input.Invalid("number", "at least 0");
  return admin::OffsetReset{to == "time" ? To::kTime : To::kOffset, number};
}

// The partitions that the input names, or else all that have a committed offset.
absl::StatusOr<std::set<client::TopicPartition>> RequestedResetScope(
    const Call& call, const client::CommittedOffsets& committed) {
  ASSIGN_OR_RETURN(const auto name, call.input.Optional<std::string>("topic"));
  ASSIGN_OR_RETURN(const auto only, call.input.Optional<int32_t>("partition"));
  std::set<client::TopicPartition> partitions;
  if (!name) {
    if (only) return absl::InvalidArgumentError("partition requires topic");
    for (const auto& [partition, offset] : committed) partitions.insert(partition);
    return partitions;
  }
  ASSIGN_OR_RETURN(const admin::TopicsByName topics, admin::ReadTopicsByName(call.client, {*name}));
  const admin::Topic& topic = topics.at(*name);
  RETURN_IF_ERROR(client::ErrorOf(topic));
  RETURN_IF_ERROR(admin::CheckPartition(topic, only));
  for (const auto& each : topic.partitions) {
    if (!only || each.partition_index == *only) partitions.insert({*name, each.partition_index});
  }
  return partitions;
}

json::value ResetNoteJson(const std::optional<admin::PlannedOffset>& planned) {
  if (!planned) return "no_offset_to_shift";
  switch (planned->note) {
    case admin::PlannedOffset::Note::kNone:
      break;
    case admin::PlannedOffset::Note::kAboveEnd:
      return "above_end";
    case admin::PlannedOffset::Note::kBelowBegin:
      return "below_start";
    case admin::PlannedOffset::Note::kNoRecordAtTime:
      return "no_record_at_time";
  }
  return nullptr;
}

}  // namespace

Result PreviewGroupReset(const Call& call) {
  constexpr size_t kMembersMax = 20;
  ASSIGN_OR_RETURN(const auto group, call.input.Required<std::string>("id"));
  ASSIGN_OR_RETURN(const admin::OffsetReset reset, RequestedOffsetReset(call.input));
  ASSIGN_OR_RETURN(const admin::GroupToReset found, admin::ReadGroupToReset(call.client, group));
  const std::vector<client::GroupMember>& members = found.description.members;
  const client::CommittedOffsets& committed = found.committed;
  ASSIGN_OR_RETURN(const auto scope, RequestedResetScope(call, committed));
  // This is not a dry run, because the page commits the offsets of its preview.
  ASSIGN_OR_RETURN(const auto plan,
                   admin::PlanReset(call.client, {group}, reset, scope, committed));
  json::array partitions;
  for (const auto& [partition, known, planned] : plan) {
    partitions.push_back(
        json::object{{"topic", partition.topic},
                     {"partition", partition.partition},
                     {"from", ExactOrNull(known.committed)},
                     {"to", ExactOrNull(planned ? std::optional(planned->offset) : std::nullopt)},
                     {"end", Exact(known.end)},
                     {"note", ResetNoteJson(planned)}});
  }
  json::array blocking;
  for (size_t i = 0; i < std::min(members.size(), kMembersMax); ++i) {
    blocking.push_back(GroupMemberJson(members[i]));
  }
  return json::object{{"partitions", std::move(partitions)},
                      {"members", std::move(blocking)},
                      {"member_count", members.size()}};
}

Result CommitGroupOffsets(const Call& call) {
  ASSIGN_OR_RETURN(const auto group, call.input.Required<std::string>("id"));
  ASSIGN_OR_RETURN(const std::vector<Input> items, call.input.List<Input>("offsets"));
  if (items.empty()) return call.input.Invalid("offsets", "a list that is not empty");
  std::map<client::TopicPartition, int64_t> offsets;
  for (const Input& item : items) {
    client::TopicPartition partition;
    ASSIGN_OR_RETURN(partition.topic, item.Required<std::string>("topic"));
    ASSIGN_OR_RETURN(partition.partition, item.Required<int32_t>("partition"));
    ASSIGN_OR_RETURN(const int64_t offset, item.Required<int64_t>("offset"));
    if (offset < 0) return item.Invalid("offset", "at least 0");
    if (!offsets.emplace(partition, offset).second) return item.Invalid("partition", "unique");
  }
  ASSIGN_OR_RETURN(const admin::GroupToReset found, admin::ReadGroupToReset(call.client, group));
  RETURN_IF_ERROR(admin::ApplyReset(call.client, found.description, offsets));
  return json::object();
}

}  // namespace garam::console
