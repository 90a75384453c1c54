// One streams group (KIP-1071). Its members are the threads of a Kafka Streams application. The
// first member sends the topology, and the broker assigns its tasks.
//
// When members or topics change, the group epoch increases and a new target assignment is computed.
// Each member then reaches that epoch by revoking and acquiring tasks (task_reconciler.h).
//
// An active task never has two owners, and a process never has two copies of a task.
//
// Pure: time is passed in, and the records to store are added to `records`. The caller appends each
// call's records as one batch, and responds once they are committed; the next call may come before
// that. A call that fails changes nothing and adds no records.
//
// Threads:   the owner's.
// Ownership: the objects that Env refers to must outlive the group.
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
#include "coordinator/groups/base/assigned_group_base.h"
#include "coordinator/groups/base/group_topics.h"
#include "coordinator/groups/streams/streams_records.h"
#include "coordinator/groups/streams/streams_topology.h"
#include "coordinator/groups/streams/streams_types.h"

namespace garam {

// The checks of a heartbeat that do not depend on the group. kInvalidRequest,
// kStreamsInvalidTopology.
absl::Status CheckHeartbeat(std::string_view group, const StreamsHeartbeat& request);

// The plan of a topology, valid for one version of the cluster's topics.
struct PlannedTopology {
  int64_t topics_version = -1;
  int64_t topics_hash = 0;
  TopologyPlan plan{};
};

// The types and record builders that AssignedGroupBase needs.
struct StreamsProtocolTraits {
  using State = StreamsGroupState;
  using Member = StreamsMember;
  using Target = TaskAssignment;
  using Request = StreamsHeartbeat;
  static constexpr auto kMemberMetadataRecord = StreamsMemberMetadataRecord;
  static constexpr auto kMemberAssignmentRecord = StreamsAssignmentRecord;
  static constexpr auto kMemberTargetRecord = StreamsTargetRecord;
  static constexpr auto kTargetEpochRecord = StreamsTargetEpochRecord;
  static constexpr auto kAddMemberTombstones = AddStreamsMemberTombstones;
  static int32_t CountGained(const TaskSet& before, const TaskSet& after) {
    int32_t gained = 0;
    for (const TaskId& task : after.active) gained += before.active.contains(task) ? 0 : 1;
    return gained;
  }
};

class StreamsGroup final : public AssignedGroupBase<StreamsProtocolTraits> {
 public:
  struct Env {
    std::string name;
    const GroupLimits& limits;
    std::function<std::shared_ptr<const GroupTopics>()> topics;
    std::function<StreamsSettings()> settings{};  // Empty: use `limits`.
    const MemoryBudget* memory = nullptr;         // Shared by all groups; null: no limit.
  };

  explicit StreamsGroup(Env env);
  // Loads a stored group. Every member gets a full session timeout.
  StreamsGroup(Env env, StreamsGroupState stored, Moment now);

  // Handles joins and leaves too. `request` must have passed CheckHeartbeat. kUnknownMemberId,
  // kFencedMemberEpoch, kFencedInstanceId, kUnreleasedInstanceId, kGroupFull, kInvalidRequest,
  // kStreamsInvalidTopology.
  absl::StatusOr<StreamsHeartbeatResult> Heartbeat(const StreamsHeartbeat& request, Moment now,
                                                   Records& records);
  StreamsGroupDescription Describe() const;

  std::string_view type() const override { return "streams"; }
  // "Empty", "NotReady", "Assigning", "Reconciling" or "Stable".
  std::string_view StateName() const override;
  bool SubscribesTo(const std::string& topic) const override;
  std::set<std::string> Subscriptions() const override;
  void AddTombstones(Records& records) const override;

 private:
  // The results of validating a heartbeat, computed before the group is changed.
  struct CheckedHeartbeat {
    std::optional<std::string> replaced{};      // The static member that the sender replaces.
    std::optional<StreamsTopology> topology{};  // Set if it replaces the group's topology.
    std::optional<PlannedTopology> planned{};   // Set if the topology or the topics changed.
  };

  // AssignedGroupBase.
  const std::string& group_id() const override { return env_.name; }
  void CountOwnership(const StreamsMember& member, int32_t delta) override;
  void Fence(const std::set<std::string>& members, Records& records) override;
  bool OwnsOnlyAssigned(const StreamsHeartbeat& request,
                        const StreamsMember& member) const override;
  bool HasOwnedSince(const StreamsMember& member, int32_t epoch, const TopicPartition& partition,
                     const TopicId& topic_id) const override;

  StreamsSettings Settings() const {
    if (env_.settings) return env_.settings();
    return env_.limits.streams;
  }

  // streams_group_checks.cc
  absl::StatusOr<CheckedHeartbeat> Check(const StreamsHeartbeat& request,
                                         const GroupTopics& topics) const;
  absl::StatusOr<bool> ReplacesTopology(const StreamsHeartbeat& request) const;
  absl::Status CheckSize(const StreamsHeartbeat& request, const CheckedHeartbeat& checked) const;
  absl::Status CheckTasks(const StreamsHeartbeat& request, const TopologyPlan& plan) const;

  absl::StatusOr<StreamsHeartbeatResult> Leave(const StreamsHeartbeat& request, Records& records);
  // Returns whether the member is new or its metadata has changed.
  bool UpdateMember(const StreamsHeartbeat& request, Records& records);
  void MaybeBeginEpoch(bool changed, const StreamsSettings& settings, Records& records);
  void BeginEpoch(Records& records);
  void MaybeAssign(const StreamsSettings& settings, Moment now, Records& records);
  // Runs one reconciliation step. Returns whether the member's assigned tasks have changed.
  bool ReconcileMember(const std::string& id, const TaskSet* owned, Moment now, Records& records);
  void CheckAcquiredAreUnowned(const StreamsMember& member, const StreamsMember& next) const;
  bool IsDelayed(Moment now) const { return delayed_until_ && now.mono < *delayed_until_; }

  StreamsHeartbeatResult BuildResult(const StreamsHeartbeat& request, bool tasks_changed,
                                     const StreamsSettings& settings, Moment now) const;
  std::vector<StreamsStatus> StatusesFor(const StreamsMember& member,
                                         const StreamsSettings& settings, Moment now) const;
  std::vector<EndpointPartitions> Endpoints() const;

  const Env env_;
  PlannedTopology planned_;
  std::map<TaskId, int32_t> active_owners_;  // The number of owners of each task.
  // The number of copies of each task in each process, active or standby.
  std::map<std::pair<std::string, TaskId>, int32_t> copies_in_process_;
  // The tasks with local state that each member has reported, for the next assignment.
  std::map<std::string, std::set<TaskId>> tasks_on_disk_;
  std::optional<MonoTime> delayed_until_;  // The end of the initial rebalance delay.
  std::string shutdown_requester_;         // The member that requested a shutdown.
  int32_t endpoints_epoch_ = -1;           // The version of Endpoints(); -1: no endpoints yet.
};

}  // namespace garam
