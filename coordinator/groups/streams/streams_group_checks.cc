// Validates the requests of streams group members. Nothing in this file changes a group.
#include <algorithm>

#include "absl/strings/str_cat.h"
#include "common/status.h"
#include "coordinator/groups/base/group_memory.h"
#include "coordinator/groups/streams/streams_group.h"
#include "coordinator/groups/streams/streams_records.h"
#include "coordinator/groups/streams/task_reconciler.h"

namespace garam {
namespace {

absl::Status CheckJoin(const StreamsHeartbeat& request) {
  if (request.rebalance_timeout_ms == -1) {
    return InvalidRequest("RebalanceTimeoutMs must be provided in first request.");
  }
  if (!request.owned || !request.owned->active.empty()) {
    return InvalidRequest("ActiveTasks must be empty when (re-)joining.");
  }
  if (!request.owned->standby.empty()) {
    return InvalidRequest("StandbyTasks must be empty when (re-)joining.");
  }
  if (!request.topology) return InvalidRequest("Topology must be non-null when (re-)joining.");
  return CheckTopology(*request.topology);
}

size_t BytesOf(const StreamsTopology& topology) {
  return StreamsTopologyRecord({}, topology).value->size();
}

bool IsSameTopology(const StreamsTopology& a, const StreamsTopology& b) {
  return StreamsTopologyRecord({}, a).value->view() == StreamsTopologyRecord({}, b).value->view();
}

// The number of tasks that the next assignment adds to the current target.
size_t CountNewTasks(const TopologyPlan& plan, const StreamsGroupState& state) {
  size_t planned = 0;
  for (const auto& [id, subtopology] : plan.subtopologies)
    planned += static_cast<size_t>(subtopology.tasks);
  size_t assigned = 0;
  for (const auto& [id, tasks] : state.target) assigned += tasks.active.size();
  return planned - std::min(planned, assigned);
}

}  // namespace

absl::Status CheckHeartbeat(std::string_view group, const StreamsHeartbeat& request) {
  RETURN_IF_ERROR(CheckMemberId(request.member_id));
  RETURN_IF_ERROR(CheckHeartbeatIds(group, request.instance_id, request.rack));
  if (request.process_id && request.process_id->size() > kStreamsIdBytesMax) {
    return InvalidRequest(
        absl::StrCat("ProcessId may have at most ", kStreamsIdBytesMax, " bytes."));
  }
  if (request.epoch == kJoinEpoch) return CheckJoin(request);
  if (request.topology) {
    return InvalidRequest("Topology can only be provided when (re-)joining.");
  }
  if (request.epoch == kPauseEpoch && !request.instance_id) {
    return InvalidRequest("InstanceId can't be null.");
  }
  if (request.epoch >= kPauseEpoch) return absl::OkStatus();
  return InvalidRequest(
      absl::StrCat("MemberEpoch is ", request.epoch, ", but must be greater than or equal to -2."));
}

absl::StatusOr<StreamsGroup::CheckedHeartbeat> StreamsGroup::Check(
    const StreamsHeartbeat& request, const GroupTopics& topics) const {
  CheckedHeartbeat checked;
  ASSIGN_OR_RETURN(checked.replaced, CheckMembership(request, env_.limits.streams.group_size_max,
                                                     /*may_replace_active=*/false));
  ASSIGN_OR_RETURN(const bool replaces_topology, ReplacesTopology(request));
  if (replaces_topology) checked.topology = request.topology;
  if (checked.topology || topics.version() != planned_.topics_version) {
    const StreamsTopology& topology = checked.topology ? *checked.topology : *state_.topology;
    PlannedTopology& planned = checked.planned.emplace();
    planned.topics_version = topics.version();
    planned.topics_hash = HashTopicsOf(topology, topics);
    ASSIGN_OR_RETURN(planned.plan, PlanTopology(topology, topics));
  }
  RETURN_IF_ERROR(CheckTasks(request, checked.planned ? checked.planned->plan : planned_.plan));
  RETURN_IF_ERROR(CheckSize(request, checked));
  return checked;
}

// Whether the sender's topology replaces the group's. An empty group accepts any topology.
absl::StatusOr<bool> StreamsGroup::ReplacesTopology(const StreamsHeartbeat& request) const {
  if (!request.topology) return false;
  if (!state_.topology) return true;
  if (IsSameTopology(*state_.topology, *request.topology)) return false;
  // A group has an empty topology if the append of its first heartbeat was lost.
  if (empty() || state_.topology->subtopologies.empty()) return true;
  if (request.topology->epoch < state_.topology->epoch) return false;
  return InvalidRequest(
      "The topology differs from that of the group's current members: stop all of "
      "them, then start the new version.");
}

absl::Status StreamsGroup::CheckSize(const StreamsHeartbeat& request,
                                     const CheckedHeartbeat& checked) const {
  const bool is_new = !checked.replaced && !state_.members.contains(request.member_id);
  size_t added_bytes = is_new ? kGroupEntryBytes + 2 * request.member_id.size() : 0;
  if (checked.topology) added_bytes += 2 * BytesOf(*checked.topology);
  if (request.tags) {
    for (const auto& [name, tag] : *request.tags)
      added_bytes += kGroupEntryBytes + name.size() + tag.size();
  }
  if (request.tasks_on_disk) added_bytes += kGroupEntryBytes * request.tasks_on_disk->size();
  if (added_bytes > env_.limits.group_bytes_max) {
    return MakeError(Errc::kGroupFull, "the member's topology is too large to be stored");
  }
  if (checked.planned || state_.assignment_epoch < state_.epoch) {
    added_bytes +=
        kTaskBytes * CountNewTasks(checked.planned ? checked.planned->plan : planned_.plan, state_);
  }
  return CheckGroupMemory(env_.memory, added_bytes, is_new);
}

// Checks that the tasks that the member reports exist.
absl::Status StreamsGroup::CheckTasks(const StreamsHeartbeat& request,
                                      const TopologyPlan& plan) const {
  if (plan.topic_error || !request.owned) return absl::OkStatus();
  for (const std::set<TaskId>* const tasks : {&request.owned->active, &request.owned->standby}) {
    for (const TaskId& task : *tasks) {
      const auto subtopology = plan.subtopologies.find(task.subtopology);
      if (subtopology == plan.subtopologies.end()) {
        return InvalidRequest(
            absl::StrCat("Subtopology ", task.subtopology, " does not exist in the topology."));
      }
      if (task.partition < 0 || task.partition >= subtopology->second.tasks) {
        return InvalidRequest(absl::StrCat("Task ", task.partition, " for subtopology ",
                                           task.subtopology,
                                           " is invalid. Number of tasks for "
                                           "this subtopology: ",
                                           subtopology->second.tasks));
      }
    }
  }
  return absl::OkStatus();
}

bool StreamsGroup::OwnsOnlyAssigned(const StreamsHeartbeat& request,
                                    const StreamsMember& member) const {
  if (!request.owned) return false;
  const TaskSet& owned = *request.owned;
  const TaskSet assigned = WithoutEpochs(member.assigned);
  return std::includes(assigned.active.begin(), assigned.active.end(), owned.active.begin(),
                       owned.active.end()) &&
         std::includes(assigned.standby.begin(), assigned.standby.end(), owned.standby.begin(),
                       owned.standby.end());
}

bool StreamsGroup::HasOwnedSince(const StreamsMember& member, int32_t epoch,
                                 const TopicPartition& partition, const TopicId&) const {
  const auto owned_in = [&](const HeldTasks& held, const TaskId& task) {
    const auto since = held.active.find(task);
    return since != held.active.end() && since->second <= epoch;
  };
  const auto& subtopologies = state_.topology->subtopologies;
  return std::any_of(subtopologies.begin(), subtopologies.end(), [&](const auto& subtopology) {
    const TaskId task{subtopology.subtopology_id, partition.second};
    return Reads(subtopology, partition.first) &&
           (owned_in(member.assigned, task) || owned_in(member.revoking, task));
  });
}

}  // namespace garam
