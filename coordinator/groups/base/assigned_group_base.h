// The membership logic that all broker-assigned groups share: validating a heartbeat's sender,
// leaving, replacing a static member, fencing, storing a target assignment, and checking the member
// epoch of offset requests.
//
// `Protocol` names a group type's data and records (see ConsumerProtocolTraits):
//   State, Member, Target, Request  the stored group, one member, a target assignment, a heartbeat
//   kMemberMetadataRecord, kMemberAssignmentRecord, kMemberTargetRecord, kTargetEpochRecord,
//   kAddMemberTombstones            the functions that build its records
//   CountGained                     the partitions or active tasks that a member's target gains
//
// A stored state may be inconsistent: it can come from a log that lacks rejected appends, or from
// the assignment of a classic group's leader. So a partition may have two owners, and a member's
// epoch may exceed the group's. The invariant checks cover only the changes made here.
//
// Threads: the owner's.
#pragma once

#include <algorithm>
#include <cstddef>
#include <cstdint>
#include <optional>
#include <set>
#include <string>
#include <string_view>
#include <utility>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "absl/strings/str_cat.h"
#include "common/check.h"
#include "common/status.h"
#include "coordinator/groups/base/assigned_group.h"
#include "coordinator/groups/base/group_errors.h"
#include "coordinator/groups/base/member_timers.h"

namespace garam {

// Adds `delta` to the number of owners of a partition or task. The map keeps no zero counts.
template <class Counts>
void AddToOwnerCount(Counts& counts, const typename Counts::key_type& key, int32_t delta) {
  const auto entry = counts.try_emplace(key, 0).first;
  entry->second += delta;
  GARAM_CHECK(entry->second >= 0, "a member released a partition or task that was not counted");
  if (entry->second == 0) counts.erase(entry);
}

template <class Protocol>
class AssignedGroupBase : public AssignedGroup {
 public:
  using State = typename Protocol::State;
  using Member = typename Protocol::Member;
  using Request = typename Protocol::Request;

  const State& state() const { return state_; }

  size_t size() const final { return state_.members.size(); }
  int32_t epoch() const final { return state_.epoch; }
  std::optional<MonoTime> NextDeadline() const final { return timers_.next(); }

  bool UsesMemberEpoch(const std::string& id) const final {
    const auto found = state_.members.find(id);
    return found != state_.members.end() && !UsesClassicProtocol(found->second);
  }

  absl::Status CheckCommit(const std::string& id, int32_t epoch, Offsets offsets) const final {
    // A client with manually assigned partitions has no epoch, and needs an empty group.
    if (epoch < 0 && empty()) return absl::OkStatus();
    const auto found = state_.members.find(id);
    if (found == state_.members.end()) return UnknownMember();
    const Member& member = found->second;
    if (epoch == member.epoch) return absl::OkStatus();
    if (epoch > member.epoch) return StaleEpochError(member);
    for (const auto& [partition, offset] : offsets) {
      if (!HasOwnedSince(member, epoch, partition, offset.topic_id)) return StaleEpochError(member);
    }
    return absl::OkStatus();
  }

  absl::Status CheckFetch(const std::string& id, int32_t epoch) const final {
    const auto found = state_.members.find(id);
    if (found == state_.members.end()) return UnknownMember();
    return found->second.epoch == epoch ? absl::OkStatus() : StaleEpochError(found->second);
  }

  void Tick(Moment now, Records& records) final {
    const std::set<std::string> expired = timers_.Expired(now.mono);
    if (!expired.empty()) Fence(expired, records);
  }

 protected:
  AssignedGroupBase() = default;
  explicit AssignedGroupBase(State stored) : state_(std::move(stored)) {}

  virtual const std::string& group_id() const = 0;
  // Adds `delta` to the owner count of each partition or task that `member` has or is revoking.
  virtual void CountOwnership(const Member& member, int32_t delta) = 0;
  // Calls RemoveMember for each of `ids`, and increases the group epoch.
  virtual void Fence(const std::set<std::string>& ids, Records& records) = 0;
  // Whether the request lists its sender's partitions or tasks, and all are assigned to `member`.
  virtual bool OwnsOnlyAssigned(const Request& request, const Member& member) const = 0;
  // Whether `member` has owned the partition, or its task, since `epoch` or earlier.
  virtual bool HasOwnedSince(const Member& member, int32_t epoch, const TopicPartition& partition,
                             const TopicId& topic_id) const = 0;
  virtual bool UsesClassicProtocol(const Member&) const { return false; }

  // Rebuilds the static member index, the owner counts and the revocation timers of a stored group.
  void IndexStoredMembers(Moment now) {
    for (const auto& [id, member] : state_.members) {
      if (member.facts.instance_id) static_ids_[*member.facts.instance_id] = id;
      CountOwnership(member, +1);
      if (member.epoch != kPauseEpoch) RestartRevocationTimer(id, member, now);
    }
  }

  // Checks that the sender of a heartbeat is a member or may join. Returns the id of the static
  // member that the sender replaces, if any. That member must have left with kPauseEpoch, unless
  // `may_replace_active` is set.
  absl::StatusOr<std::optional<std::string>> CheckMembership(const Request& request,
                                                             size_t members_max,
                                                             bool may_replace_active) const {
    const bool joins = request.epoch == kJoinEpoch;
    const auto sender = state_.members.find(request.member_id);
    const bool is_member = sender != state_.members.end();
    if (request.instance_id && !joins) {
      RETURN_IF_ERROR(CheckStaticMember(static_ids_, request.member_id, *request.instance_id));
    } else if (const auto* const owner = FindStaticMember(request.instance_id)) {
      const bool is_released = may_replace_active || owner->second.epoch == kPauseEpoch;
      // An existing member cannot replace another one.
      if (!is_released || (is_member && owner->first != request.member_id)) {
        return InstanceUnreleased();
      }
      return std::optional(owner->first);
    }
    if (is_member) {
      if (!joins && !AcceptsEpoch(request, sender->second)) return EpochFenced();
      return std::nullopt;
    }
    if (!joins) return UnknownMember();
    if (size() < members_max) return std::nullopt;
    return MakeError(Errc::kGroupFull, absl::StrCat("The ", std::string(type()),
                                                    " group has reached its maximum capacity of ",
                                                    members_max, " members."));
  }

  // The id and the state of the member with this instance id, or null.
  const std::pair<const std::string, Member>* FindStaticMember(
      const std::optional<std::string>& instance_id) const {
    const auto id = instance_id ? static_ids_.find(*instance_id) : static_ids_.end();
    if (id == static_ids_.end()) return nullptr;
    const auto member = state_.members.find(id->second);
    return member == state_.members.end() ? nullptr : &*member;
  }

  // Checks the sender of a heartbeat with kLeaveEpoch or kPauseEpoch.
  absl::Status CheckLeave(const Request& request) const {
    if (request.instance_id) {
      RETURN_IF_ERROR(CheckStaticMember(static_ids_, request.member_id, *request.instance_id));
    }
    return state_.members.contains(request.member_id) ? absl::OkStatus() : UnknownMember();
  }

  // Applies a heartbeat that has passed CheckLeave. A static member that leaves with kPauseEpoch
  // stays in the group and keeps its assignment until its session expires.
  void ApplyLeave(const Request& request, Records& records) {
    const std::string& id = request.member_id;
    if (request.epoch == kLeaveEpoch) return Fence({id}, records);
    Member& member = state_.members.at(id);
    CountOwnership(member, -1);
    member.revoking = {};
    member.epoch = kPauseEpoch;
    CountOwnership(member, +1);
    timers_.Clear(id, MemberTimer::kRevocation);
    records.push_back(Protocol::kMemberAssignmentRecord(group_id(), id, member));
  }

  // Gives the assignment and the target of the static member `old_id` to `id`, which may be the
  // same id. `old_id` is the result of CheckMembership.
  void ReplaceStaticMember(const std::string& old_id, const std::string& id, Records& records) {
    auto node = state_.members.extract(old_id);
    GARAM_CHECK(!node.empty() && node.mapped().facts.instance_id.has_value());
    node.key() = id;
    const auto moved = state_.members.insert(std::move(node));
    GARAM_CHECK(moved.inserted, "a member took the instance id of another member");
    if (auto target = state_.target.extract(old_id); !target.empty()) {
      target.key() = id;
      state_.target.insert(std::move(target));
    }
    Member& member = moved.position->second;
    member.epoch = member.previous_epoch = 0;
    timers_.Remove(old_id);
    static_ids_[*member.facts.instance_id] = id;
    if (old_id != id) Protocol::kAddMemberTombstones(group_id(), old_id, records);
    records.push_back(Protocol::kMemberMetadataRecord(group_id(), id, member.facts));
    if (const auto target = state_.target.find(id); target != state_.target.end()) {
      records.push_back(Protocol::kMemberTargetRecord(group_id(), id, target->second));
    }
    records.push_back(Protocol::kMemberAssignmentRecord(group_id(), id, member));
  }

  void RemoveMember(const std::string& id, Records& records) {
    const auto found = state_.members.find(id);
    GARAM_CHECK(found != state_.members.end());
    CountOwnership(found->second, -1);
    notes().member = MemberLabel::Of(id, found->second.facts.client_id);
    if (found->second.facts.instance_id) static_ids_.erase(*found->second.facts.instance_id);
    state_.members.erase(found);
    state_.target.erase(id);
    timers_.Remove(id);
    Protocol::kAddMemberTombstones(group_id(), id, records);
  }

  // Whether the target assignment is outdated, and was computed at least `interval` ago.
  bool IsAssignmentDue(Duration interval, Moment now) const {
    if (state_.assignment_epoch >= state_.epoch) return false;
    const int64_t elapsed_ms = now.wall_ms - state_.assigned_at_ms;
    return state_.assigned_at_ms == 0 || elapsed_ms < 0 || Millis(elapsed_ms) >= interval;
  }

  // Makes `target` the assignment of the current group epoch, and stores the parts that changed.
  void SetTarget(typename Protocol::Target target, Moment now, Records& records) {
    for (const auto& [id, assignment] : target) {
      const auto previous = state_.target.find(id);
      if (previous != state_.target.end() && previous->second == assignment) continue;
      notes().moved += previous == state_.target.end()
                           ? Protocol::CountGained({}, assignment)
                           : Protocol::CountGained(previous->second, assignment);
      records.push_back(Protocol::kMemberTargetRecord(group_id(), id, assignment));
    }
    state_.target = std::move(target);
    state_.assignment_epoch = state_.epoch;
    state_.assigned_at_ms = now.wall_ms;
    records.push_back(Protocol::kTargetEpochRecord(group_id(), state_.epoch, now.wall_ms));
  }

  // Stores the state of a member after a reconciliation step has changed it.
  void StoreReconciled(const std::string& id, const Member& member, Moment now, Records& records) {
    records.push_back(Protocol::kMemberAssignmentRecord(group_id(), id, member));
    RestartRevocationTimer(id, member, now);
  }

  // "Assigning", "Reconciling" or "Stable".
  std::string_view AssignmentStateName() const {
    if (state_.epoch > state_.assignment_epoch) return "Assigning";
    const bool reconciled =
        std::all_of(state_.members.begin(), state_.members.end(), [&](const auto& entry) {
          return entry.second.state == MemberState::kStable &&
                 entry.second.epoch == state_.assignment_epoch;
        });
    return reconciled ? "Stable" : "Reconciling";
  }

  State state_;
  StaticMembers static_ids_;
  MemberTimers timers_;

 private:
  // A member that missed the response with its new epoch still sends the previous one. That epoch
  // is accepted if the member owns nothing outside its current assignment.
  bool AcceptsEpoch(const Request& request, const Member& member) const {
    if (request.epoch == member.epoch) return true;
    return request.epoch < member.epoch && request.epoch == member.previous_epoch &&
           OwnsOnlyAssigned(request, member);
  }

  absl::Status StaleEpochError(const Member& member) const {
    return UsesClassicProtocol(member) ? GenerationIsOver() : EpochIsStale();
  }

  // A classic member revokes by rejoining, so its kJoin timer applies instead.
  void RestartRevocationTimer(const std::string& id, const Member& member, Moment now) {
    timers_.Clear(id, MemberTimer::kRevocation);
    if (member.state != MemberState::kUnrevokedPartitions || UsesClassicProtocol(member)) return;
    timers_.Set(id, MemberTimer::kRevocation, now.mono + Millis(member.facts.rebalance_timeout_ms));
  }
};

}  // namespace garam
