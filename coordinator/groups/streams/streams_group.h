// One streams group (KIP-1071): the threads of a Kafka Streams application. The first member brings
// the topology; the broker says who works on which of its tasks.
//
//   members change, or topics do ──► the group's epoch rises ──► a target is made for it ──► each
//   member goes to that epoch, giving up and taking tasks (task_reconciler.h)
//
// An active task never has two members, and a process never has two copies of a task.
//
// Pure: time is passed in, and what is to be stored is added to `records`. The caller appends each
// call's records together, and gives the answer once they are committed; the next call may come
// before that. A call that fails has changed nothing and adds no records.
//
// Threads:   its owner's.
// Ownership: what Env refers to outlives it.
#pragma once

#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <set>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "common/memory_budget.h"
#include "coordinator/groups/assigned_group.h"
#include "coordinator/groups/group_topics.h"
#include "coordinator/groups/member_timers.h"
#include "coordinator/groups/streams/streams_topology.h"
#include "coordinator/groups/streams/streams_types.h"

namespace garam {

// What can be said of a heartbeat without knowing the group. kInvalidRequest,
// kStreamsInvalidTopology.
absl::Status CheckHeartbeat(std::string_view group, const StreamsHeartbeat& request);

// What a topology comes to, as long as topics are the same.
struct PlannedTopology {
  int64_t topics_version = -1;
  int64_t topics_hash = 0;
  TopologyPlan plan{};
};

class StreamsGroup final : public AssignedGroup {
 public:
  struct Env {
    std::string name;
    const GroupLimits& limits;
    std::function<std::shared_ptr<const GroupTopics>()> topics;
    std::function<StreamsSettings()> settings{};  // In force for this group; none: as in `limits`.
    const MemoryBudget* memory = nullptr;         // What all groups may keep; null: no limit.
  };

  explicit StreamsGroup(Env env);
  // As it was stored; every member has a whole session to be heard of again.
  StreamsGroup(Env env, StreamsGroupState stored, Moment now);

  // Also joins and leaves; `request` has passed CheckHeartbeat. kUnknownMemberId,
  // kFencedMemberEpoch, kFencedInstanceId, kUnreleasedInstanceId, kGroupFull, kInvalidRequest,
  // kStreamsInvalidTopology.
  absl::StatusOr<StreamsAnswer> Heartbeat(const StreamsHeartbeat& request, Moment now,
                                          Records& records);
  StreamsGroupDescription Describe() const;
  const StreamsGroupState& state() const { return state_; }

  std::string_view type() const override { return "streams"; }
  size_t size() const override { return state_.members.size(); }
  int32_t epoch() const override { return state_.epoch; }
  // "Empty", "NotReady", "Assigning", "Reconciling" or "Stable".
  std::string_view StateName() const override;
  bool SubscribesTo(const std::string& topic) const override;
  bool HasEpoch(const std::string& member) const override {
    return state_.members.contains(member);
  }
  absl::Status CheckCommit(const std::string& member, int32_t epoch,
                           Offsets offsets) const override;
  absl::Status CheckFetch(const std::string& member, int32_t epoch) const override;
  void Tick(Moment now, Records& records) override;
  std::optional<MonoTime> NextDeadline() const override { return timers_.next(); }
  void AddTombstones(Records& records) const override;

 private:
  // What a heartbeat brings, as far as it has to be settled before anything changes.
  struct Sender {
    std::optional<std::string> replaced{};      // The static member whose place it takes.
    std::optional<StreamsTopology> topology{};  // Where it becomes the group's.
    std::optional<PlannedTopology> planned{};   // Where it differs from what is known.
  };

  StreamsSettings Settings() const {
    if (env_.settings) return env_.settings();
    return env_.limits.streams;
  }

  // streams_group_checks.cc
  absl::StatusOr<Sender> Check(const StreamsHeartbeat& request, const GroupTopics& topics) const;
  absl::StatusOr<std::optional<std::string>> CheckMember(const StreamsHeartbeat& request) const;
  absl::StatusOr<bool> BringsTopology(const StreamsHeartbeat& request) const;
  absl::Status CheckSize(const StreamsHeartbeat& request, const Sender& sender) const;
  absl::Status CheckTasks(const StreamsHeartbeat& request, const TopologyPlan& plan) const;

  absl::StatusOr<StreamsAnswer> Leave(const StreamsHeartbeat& request, Records& records);
  void Replace(const std::string& old_id, const std::string& id, Records& records);
  // Whether what is known of the member has changed.
  bool Update(const StreamsHeartbeat& request, Records& records);
  void Refresh(bool changed, const StreamsSettings& settings, Records& records);
  void BeginEpoch(Records& records);
  void MaybeAssign(const StreamsSettings& settings, Moment now, Records& records);
  // Whether the tasks that it has have changed.
  bool Advance(const std::string& id, const TaskSet* owned, Moment now, Records& records);
  void Fence(const std::set<std::string>& members, Records& records);
  bool IsDelayed(Moment now) const { return delayed_until_ && now.mono < *delayed_until_; }

  StreamsAnswer AnswerTo(const StreamsHeartbeat& request, bool tasks_changed,
                         const StreamsSettings& settings, Moment now) const;
  std::vector<StreamsStatus> StatusesFor(const StreamsMember& member,
                                         const StreamsSettings& settings, Moment now) const;
  std::vector<EndpointPartitions> Endpoints() const;

  // Counts who has which task.
  void Hold(const StreamsMember& member, int32_t by);

  const Env env_;
  StreamsGroupState state_;
  PlannedTopology planned_;
  StaticMembers static_ids_;
  std::map<TaskId, int32_t> active_holders_;                      // Members.
  std::map<std::pair<std::string, TaskId>, int32_t> in_process_;  // Copies, in any role.
  std::map<std::string, std::set<TaskId>> restored_;  // By member; for the next assignment.
  MemberTimers timers_;
  std::optional<MonoTime> delayed_until_;  // The first assignment, for more members to come.
  std::string shut_down_by_;               // The member that wants everybody to stop.
  int32_t endpoints_epoch_ = -1;           // Of what is known of endpoints; -1: there is none.
};

}  // namespace garam
