// Whether a member may do what it asks for; nothing here changes a group.
#include <algorithm>

#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "common/status.h"
#include "coordinator/groups/base/group_memory.h"
#include "coordinator/groups/consumer/consumer_group.h"
#include "coordinator/groups/regex/topic_regex.h"

namespace garam {
namespace {

absl::Status CheckJoin(const ConsumerHeartbeat& request) {
  if (request.rebalance_timeout_ms == -1) {
    return InvalidRequest("RebalanceTimeoutMs must be provided in first request.");
  }
  if (!request.owned || !request.owned->empty()) {
    return InvalidRequest("TopicPartitions must be empty when (re-)joining.");
  }
  if (!request.topics && !request.topic_regex) {
    return InvalidRequest(
        "Either SubscribedTopicNames or SubscribedTopicRegex must be non-null when (re-)joining.");
  }
  return absl::OkStatus();
}

}  // namespace

absl::Status CheckHeartbeat(std::string_view group, const ConsumerHeartbeat& request,
                            bool names_itself, const ConsumerGroupLimits& limits) {
  if (names_itself || request.epoch > kJoinEpoch || request.epoch == kLeaveEpoch) {
    RETURN_IF_ERROR(CheckMemberId(request.member_id));
  }
  RETURN_IF_ERROR(CheckHeartbeatIds(group, request.instance_id, request.rack));
  if (request.epoch == kJoinEpoch) RETURN_IF_ERROR(CheckJoin(request));
  if (request.epoch == kPauseEpoch && !request.instance_id) {
    return InvalidRequest("InstanceId can't be null.");
  }
  if (request.epoch < kPauseEpoch) return InvalidRequest("MemberEpoch is invalid.");
  const auto& offered = limits.assignors;
  if (request.assignor &&
      std::find(offered.begin(), offered.end(), *request.assignor) == offered.end()) {
    return MakeError(Errc::kUnsupportedAssignor,
                     absl::StrCat("ServerAssignor ", *request.assignor,
                                  " is not supported. Supported assignors: ",
                                  absl::StrJoin(offered, ", "), "."));
  }
  return absl::OkStatus();
}

absl::StatusOr<ConsumerGroup::Sender> ConsumerGroup::Check(const ConsumerHeartbeat& request,
                                                           const GroupTopics& topics,
                                                           Moment now) const {
  Sender sender;
  ASSIGN_OR_RETURN(sender.replaced, CheckMember(request));
  const std::string& expression = request.topic_regex.value_or("");
  if (!expression.empty() && !state_.regexes.contains(expression)) {
    ASSIGN_OR_RETURN(const TopicRegex regex, TopicRegex::Compile(expression));
    std::optional<std::vector<std::string>> names =
        regex.Matching(topics, MatchingLimit(), request.may_describe);
    if (!names) {
      return MakeError(Errc::kInvalidRegex,
                       "SubscribedTopicRegex takes too long to match: write a simpler one.");
    }
    sender.resolved = ResolvedRegex{*std::move(names), topics.version(), now.wall_ms};
  }
  RETURN_IF_ERROR(CheckSize(request, sender));
  return sender;
}

// Whether what the sender says of itself may be kept.
absl::Status ConsumerGroup::CheckSize(const ConsumerHeartbeat& request,
                                      const Sender& sender) const {
  const auto known = state_.members.find(sender.replaced.value_or(request.member_id));
  const bool is_new = known == state_.members.end();
  size_t brings = is_new ? kGroupEntryBytes + 2 * request.member_id.size() : 0;
  if (request.topics) brings += BytesOf(*request.topics);
  if (sender.resolved) brings += request.topic_regex->size() + BytesOf(sender.resolved->topics);
  if (request.classic) brings += BytesOf(request.classic->protocols);
  if (brings > env_.limits.group_bytes_max) {
    return MakeError(Errc::kGroupFull, "the member's subscription is too large to be stored");
  }
  size_t has = 0;
  if (!is_new) has += BytesOf(known->second.facts.topics);
  if (!is_new && known->second.facts.classic)
    has += BytesOf(known->second.facts.classic->protocols);
  return CheckGroupMemory(env_.memory, brings - std::min(has, brings), is_new);
}

// The static member that the sender takes the place of, if it does.
absl::StatusOr<std::optional<std::string>> ConsumerGroup::CheckMember(
    const ConsumerHeartbeat& request) const {
  const auto* const owner = FindStaticMember(request.instance_id);
  // A classic member rejoins under its own id in every rebalance.
  const bool rejoins =
      request.epoch == kJoinEpoch && owner != nullptr && owner->first == request.member_id;
  if (request.classic && rejoins) return std::nullopt;
  // In the classic protocol, the member that joins last takes over the instance id.
  const bool may_replace_active =
      request.classic || (owner != nullptr && UsesClassicProtocol(owner->second));
  return CheckMembership(request, env_.limits.consumers.group_size_max, may_replace_active);
}

bool ConsumerGroup::OwnsOnlyAssigned(const ConsumerHeartbeat& request,
                                     const ConsumerMember& member) const {
  if (!request.owned) return false;
  return std::all_of(request.owned->begin(), request.owned->end(), [&](const auto& topic) {
    const auto found = member.assigned.find(topic.first);
    return found != member.assigned.end() &&
           std::all_of(topic.second.begin(), topic.second.end(),
                       [&](int32_t partition) { return found->second.contains(partition); });
  });
}

bool ConsumerGroup::HasOwnedSince(const ConsumerMember& member, int32_t epoch,
                                  const TopicPartition& partition, const TopicId& topic_id) const {
  const auto owned_in = [&](const HeldPartitions& held) {
    const auto topic = held.find(topic_id);
    if (topic == held.end()) return false;
    const auto since = topic->second.find(partition.second);
    return since != topic->second.end() && since->second <= epoch;
  };
  return owned_in(member.assigned) || owned_in(member.revoking);
}

}  // namespace garam
