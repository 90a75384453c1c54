// Whether a member may do what it asks for; nothing here changes a group.
#include <algorithm>

#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "common/status.h"
#include "coordinator/groups/consumer/consumer_group.h"
#include "coordinator/groups/group_errors.h"
#include "coordinator/groups/group_memory.h"
#include "coordinator/groups/topic_regex.h"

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

// Whether everything in `owned` is held.
bool IsWithin(const std::optional<TopicPartitions>& owned, const HeldPartitions& held) {
  if (!owned) return false;
  return std::all_of(owned->begin(), owned->end(), [&](const auto& topic) {
    const auto found = held.find(topic.first);
    return found != held.end() &&
           std::all_of(topic.second.begin(), topic.second.end(),
                       [&](int32_t partition) { return found->second.contains(partition); });
  });
}

}  // namespace

absl::Status CheckHeartbeat(std::string_view group, const ConsumerHeartbeat& request,
                            bool names_itself, const ConsumerGroupLimits& limits) {
  if (names_itself || request.epoch > kJoinEpoch || request.epoch == kLeaveEpoch) {
    RETURN_IF_ERROR(CheckMemberId(request.member_id));
  }
  RETURN_IF_ERROR(CheckNames(group, request.instance_id, request.rack));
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
    std::optional<std::vector<std::string>> names = regex.Matching(topics, MatchingLimit());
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
  size_t brings = is_new ? kGroupRowBytes + 2 * request.member_id.size() : 0;
  if (request.topics) brings += BytesOf(*request.topics);
  if (sender.resolved) brings += request.topic_regex->size() + BytesOf(sender.resolved->topics);
  if (request.classic) brings += BytesOf(request.classic->protocols);
  if (brings > env_.limits.group_bytes_max) {
    return MakeError(Errc::kGroupFull, "the member's subscription is too large to be kept");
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
  const bool joins = request.epoch == kJoinEpoch;
  const auto known = state_.members.find(request.member_id);
  if (request.instance_id && !joins) {
    RETURN_IF_ERROR(CheckStatic(static_ids_, request.member_id, *request.instance_id));
  } else if (request.instance_id) {
    const auto holder_id = static_ids_.find(*request.instance_id);
    const auto holder = holder_id == static_ids_.end() ? state_.members.end()
                                                       : state_.members.find(holder_id->second);
    // A classic member joins again and again.
    const bool again = request.classic && holder == known;
    if (holder != state_.members.end() && !again) {
      const ConsumerMember& holds = holder->second;
      // Of the classic protocol a second one is the newer one, and has the place.
      const bool is_free = holds.epoch == kPauseEpoch || request.classic.has_value() ||
                           holds.facts.classic.has_value();
      // Nor can a member that has a place of its own take another one.
      const bool has_place = known != state_.members.end() && known != holder;
      if (!is_free || has_place) return InstanceUnreleased();
      return std::optional(holder->first);
    }
  }
  if (known != state_.members.end()) {
    RETURN_IF_ERROR(CheckEpoch(known->second, request));
    return std::nullopt;
  }
  if (!joins) return UnknownMember();
  const size_t most = env_.limits.consumers.group_size_max;
  if (state_.members.size() >= most) {
    return MakeError(
        Errc::kGroupFull,
        absl::StrCat("The consumer group has reached its maximum capacity of ", most, " members."));
  }
  return std::nullopt;
}

// A member that did not hear of its new epoch comes with the one before, and with no more than it
// has.
absl::Status ConsumerGroup::CheckEpoch(const ConsumerMember& member,
                                       const ConsumerHeartbeat& request) const {
  if (request.epoch == kJoinEpoch || request.epoch == member.epoch) return absl::OkStatus();
  if (request.epoch < member.epoch && request.epoch == member.previous_epoch &&
      IsWithin(request.owned, member.assigned)) {
    return absl::OkStatus();
  }
  return EpochFenced();
}

absl::Status ConsumerGroup::CheckCommit(const std::string& member, int32_t epoch,
                                        Offsets offsets) const {
  // Whoever assigns partitions to itself has no epoch; the group must have no members then.
  if (epoch < 0 && empty()) return absl::OkStatus();
  const auto found = state_.members.find(member);
  if (found == state_.members.end()) return UnknownMember();
  const ConsumerMember& known = found->second;
  const absl::Status stale = known.facts.classic ? GenerationIsOver() : EpochIsStale();
  if (epoch == known.epoch) return absl::OkStatus();
  if (epoch > known.epoch) return stale;
  const auto had_it = [&](const HeldPartitions& held, const TopicId& topic, int32_t partition) {
    const auto at = held.find(topic);
    if (at == held.end()) return false;
    const auto since = at->second.find(partition);
    return since != at->second.end() && since->second <= epoch;
  };
  for (const auto& [partition, offset] : offsets) {
    if (!had_it(known.assigned, offset.topic_id, partition.second) &&
        !had_it(known.revoking, offset.topic_id, partition.second)) {
      return stale;
    }
  }
  return absl::OkStatus();
}

absl::Status ConsumerGroup::CheckFetch(const std::string& member, int32_t epoch) const {
  const auto found = state_.members.find(member);
  if (found == state_.members.end()) return UnknownMember();
  if (found->second.epoch == epoch) return absl::OkStatus();
  return found->second.facts.classic ? GenerationIsOver() : EpochIsStale();
}

}  // namespace garam
