#include "coordinator/groups/share/share_group.h"

#include <algorithm>
#include <optional>
#include <utility>

#include "absl/container/flat_hash_map.h"
#include "common/check.h"
#include "common/status.h"
#include "coordinator/groups/base/group_errors.h"
#include "coordinator/groups/base/group_memory.h"
#include "coordinator/groups/share/simple_assignor.h"

namespace garam {
namespace {

size_t ShareMetadataBytes(const ShareMemberMetadata& metadata) {
  return garam::BytesOf(metadata.topics) + (metadata.rack ? metadata.rack->size() : 0) +
         metadata.client_id.size();
}

}  // namespace

absl::Status CheckHeartbeat(std::string_view group, const ShareHeartbeat& request) {
  RETURN_IF_ERROR(CheckMemberId(request.member_id));
  RETURN_IF_ERROR(CheckHeartbeatIds(group, std::nullopt, request.rack));
  if (request.epoch == kJoinEpoch && (!request.topics || request.topics->empty())) {
    return InvalidRequest("SubscribedTopicNames must be set in first request.");
  }
  if (request.epoch < kLeaveEpoch) return InvalidRequest("MemberEpoch is invalid.");
  return absl::OkStatus();
}

ShareGroup::ShareGroup(Env env, ShareMembership membership, StoredShareStates states, Moment now)
    : AssignedGroupBase(std::move(membership)),
      env_(std::move(env)),
      states_(env_.name, env_.memory, std::move(states)) {
  const MonoTime deadline = now.mono + env_.times().session_timeout;
  for (const auto& [id, member] : state_.members) {
    ShareGroup::CountOwnership(member, +1);
    timers_.Set(id, MemberTimer::kSession, deadline);
  }
}

absl::StatusOr<ShareHeartbeatResult> ShareGroup::Heartbeat(const ShareHeartbeat& request,
                                                           Moment now, ShareGroupRecords& records) {
  const std::string& id = request.member_id;
  if (request.epoch == kLeaveEpoch) {
    RETURN_IF_ERROR(CheckLeave(request));
    Fence({id}, records.membership);
    return ShareHeartbeatResult{.member_id = id, .epoch = kLeaveEpoch};
  }
  RETURN_IF_ERROR(CheckMembership(request, env_.limits.shares.group_size_max,
                                  /*may_replace_active=*/false)
                      .status());
  const std::shared_ptr<const GroupTopics> topics = env_.topics();
  ShareMemberMetadata metadata = MetadataAfter(request);
  RETURN_IF_ERROR(CheckMemory(id, metadata, *topics));

  const bool subscription_changed = UpdateMember(id, std::move(metadata), records.membership);
  RefreshTopics(*topics, subscription_changed, records);
  const ConsumerTimes times = env_.times();
  // A member with a new subscription does not wait for the interval, because it would be idle until
  // its next heartbeat.
  if (subscription_changed || IsAssignmentDue(times.assignment_interval, now)) {
    Assign(*topics, now, records.membership);
  }
  const ShareGroupMember& member = state_.members.at(id);
  const bool missed_response = request.epoch != member.epoch;
  const bool moved = MoveToTarget(id, records.membership);
  timers_.Set(id, MemberTimer::kSession, now.mono + times.session_timeout);

  ShareHeartbeatResult result{id, member.epoch, MillisOf(times.heartbeat_interval)};
  if (moved || missed_response || request.topics) result.assignment = member.assigned;
  return result;
}

ShareMemberMetadata ShareGroup::MetadataAfter(const ShareHeartbeat& request) const {
  const auto known = state_.members.find(request.member_id);
  ShareMemberMetadata metadata;
  if (known != state_.members.end()) metadata = known->second.facts;
  if (request.rack) metadata.rack = request.rack;
  if (request.topics) {
    const std::set<std::string> sorted(request.topics->begin(), request.topics->end());
    metadata.topics.assign(sorted.begin(), sorted.end());
  }
  metadata.client_id = request.client_id;
  metadata.client_host = request.client_host;
  return metadata;
}

// Checks that the member's metadata fits, and the states of the topics that are new to the group.
absl::Status ShareGroup::CheckMemory(const std::string& id, const ShareMemberMetadata& metadata,
                                     const GroupTopics& topics) const {
  const auto known = state_.members.find(id);
  const bool is_new = known == state_.members.end();
  if (!is_new && known->second.facts == metadata) return absl::OkStatus();
  size_t bytes = ShareMetadataBytes(metadata);
  if (bytes > env_.limits.group_bytes_max) {
    return MakeError(Errc::kGroupFull, "the member's subscription is too large to be stored");
  }
  if (is_new) {
    constexpr size_t kRecordsPerMember = 3;
    bytes += kRecordsPerMember * (kGroupEntryBytes + env_.name.size() + id.size());
  } else {
    bytes -= std::min(bytes, ShareMetadataBytes(known->second.facts));
  }
  for (const std::string& name : metadata.topics) {
    if (SubscribesTo(name)) continue;
    if (const auto topic = topics.Find(name)) bytes += states_.BytesToCreate(*topic);
  }
  return CheckGroupMemory(env_.memory, bytes, is_new);
}

bool ShareGroup::UpdateMember(const std::string& id, ShareMemberMetadata metadata,
                              Records& records) {
  const auto [entry, is_new] = state_.members.try_emplace(id);
  ShareGroupMember& member = entry->second;
  if (is_new) notes().member = MemberLabel::Of(id, metadata.client_id);
  if (!is_new && member.facts == metadata) return false;
  const bool subscription_changed = is_new || member.facts.topics != metadata.topics;
  CountOwnership(member, -1);
  member.facts = std::move(metadata);
  CountOwnership(member, +1);
  records.push_back(ShareMemberRecord(env_.name, id, member.facts));
  return subscription_changed;
}

void ShareGroup::CountOwnership(const ShareGroupMember& member, int32_t delta) {
  for (const std::string& topic : member.facts.topics) AddToOwnerCount(subscribers_, topic, delta);
}

std::vector<AssignorTopic> ShareGroup::SubscribedTopics(const GroupTopics& topics) const {
  std::vector<AssignorTopic> subscribed;
  for (const auto& [name, count] : subscribers_) {
    std::optional<AssignorTopic> topic = topics.Find(name);
    if (!topic) continue;
    topic->racks.clear();  // The assignor ignores them, so their change needs no new epoch.
    subscribed.push_back(*std::move(topic));
  }
  return subscribed;
}

std::set<std::string> ShareGroup::Subscriptions() const {
  std::set<std::string> names;
  for (const auto& [name, count] : subscribers_) names.insert(name);
  return names;
}

// Begins a new epoch if a subscription or a subscribed topic has changed, and creates the missing
// states.
void ShareGroup::RefreshTopics(const GroupTopics& topics, bool subscription_changed,
                               ShareGroupRecords& records) {
  const bool is_current = std::exchange(topics_version_, topics.version()) == topics.version();
  if (is_current && !subscription_changed) return;
  const std::vector<AssignorTopic> subscribed = SubscribedTopics(topics);
  const int64_t hash = HashTopics(subscribed);
  if (subscription_changed || hash != state_.topics_hash) IncreaseEpoch(hash, records.membership);
  size_t bytes = 0;
  for (const AssignorTopic& topic : subscribed) bytes += states_.BytesToCreate(topic);
  // Without memory the heartbeat still succeeds. Loading a partition creates its state later.
  if (bytes == 0 || !CheckGroupMemory(env_.memory, bytes, /*is_new=*/false).ok()) return;
  for (const AssignorTopic& topic : subscribed) states_.CreateMissing(topic, records.states);
}

void ShareGroup::IncreaseEpoch(int64_t topics_hash, Records& records) {
  state_.topics_hash = topics_hash;
  records.push_back(ShareEpochRecord(env_.name, ++state_.epoch, topics_hash));
}

void ShareGroup::Assign(const GroupTopics& topics, Moment now, Records& records) {
  const std::vector<AssignorTopic> subscribed = SubscribedTopics(topics);
  absl::flat_hash_map<std::string_view, TopicId> ids;
  for (const AssignorTopic& topic : subscribed) ids.emplace(topic.name, topic.id);
  std::vector<AssignorMember> members;
  members.reserve(size());
  for (const auto& [id, member] : state_.members) {
    AssignorMember& input = members.emplace_back(AssignorMember{.member_id = id});
    for (const std::string& name : member.facts.topics) {
      if (const auto topic = ids.find(name); topic != ids.end())
        input.topics.push_back(topic->second);
    }
    std::ranges::sort(input.topics);
    if (const auto target = state_.target.find(id); target != state_.target.end()) {
      input.current = target->second;
    }
  }
  absl::StatusOr<GroupAssignment> target = AssignSimple(members, subscribed);
  GARAM_CHECK(target.ok(), "{}", target.status().ToString());
  SetTarget(*std::move(target), now, records);
}

bool ShareGroup::MoveToTarget(const std::string& id, Records& records) {
  ShareGroupMember& member = state_.members.at(id);
  if (member.epoch == state_.assignment_epoch) return false;
  const auto found = state_.target.find(id);
  TopicPartitions target = found == state_.target.end() ? TopicPartitions() : found->second;
  const bool moved = member.assigned != target;
  member.assigned = std::move(target);
  member.previous_epoch = std::exchange(member.epoch, state_.assignment_epoch);
  records.push_back(ShareAssignmentRecord(env_.name, id, member));
  return moved;
}

void ShareGroup::Fence(const std::set<std::string>& ids, Records& records) {
  for (const std::string& id : ids) RemoveMember(id, records);
  IncreaseEpoch(HashTopics(SubscribedTopics(*env_.topics())), records);
  // No heartbeat will compute the assignment of an empty group.
  if (empty()) SetTarget({}, Moment{}, records);
}

absl::Status ShareGroup::AlterOffsets(const ShareStarts& starts, ShareGroupRecords& records) {
  if (!empty()) return GroupHasMembers();
  RETURN_IF_ERROR(states_.Reset(starts, records.states));
  // The group may be new.
  records.membership.push_back(ShareEpochRecord(env_.name, state_.epoch, state_.topics_hash));
  return absl::OkStatus();
}

absl::StatusOr<std::vector<absl::Status>> ShareGroup::DeleteOffsets(
    const std::vector<TopicId>& topics, ShareGroupRecords& records) {
  if (!empty()) return GroupHasMembers();
  std::vector<absl::Status> statuses;
  statuses.reserve(topics.size());
  for (const TopicId& topic : topics) {
    statuses.push_back(
        states_.Delete(topic, records.states)
            ? absl::OkStatus()
            : MakeError(Errc::kUnknownTopic, "There is no offset information to delete."));
  }
  return statuses;
}

DescribedShareGroup ShareGroup::Describe() const {
  const std::shared_ptr<const GroupTopics> topics = env_.topics();
  DescribedShareGroup description{std::string(StateName()), state_.epoch, state_.assignment_epoch};
  for (const auto& [id, member] : state_.members) {
    description.members.push_back({id, member.facts, member.epoch});
    for (const auto& [topic, partitions] : member.assigned) {
      if (std::optional<std::string> name = topics->NameOf(topic)) {
        description.members.back().assigned.push_back({topic, *std::move(name), partitions});
      }
    }
  }
  return description;
}

void ShareGroup::AddTombstones(Records& records) const {
  states_.AddTombstones(records);
  AddShareTombstones(env_.name, state_, records);
}

}  // namespace garam
