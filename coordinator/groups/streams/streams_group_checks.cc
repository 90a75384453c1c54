// Whether a member of a streams group may do what it asks for; nothing here changes a group.
#include <algorithm>

#include "absl/strings/str_cat.h"
#include "common/status.h"
#include "coordinator/groups/group_errors.h"
#include "coordinator/groups/group_memory.h"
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

bool IsSame(const StreamsTopology& a, const StreamsTopology& b) {
  return StreamsTopologyRecord({}, a).value->view() == StreamsTopologyRecord({}, b).value->view();
}

// Whether the member has everything that it says it owns.
bool IsWithin(const std::optional<TaskSet>& owned, const HeldTasks& held) {
  if (!owned) return false;
  const TaskSet has = WithoutEpochs(held);
  return std::includes(has.active.begin(), has.active.end(), owned->active.begin(),
                       owned->active.end()) &&
         std::includes(has.standby.begin(), has.standby.end(), owned->standby.begin(),
                       owned->standby.end());
}

// Those that the next assignment has more than the last one.
size_t CountNewTasks(const TopologyPlan& plan, const StreamsGroupState& state) {
  size_t planned = 0;
  for (const auto& [id, subtopology] : plan.subtopologies)
    planned += static_cast<size_t>(subtopology.tasks);
  size_t given = 0;
  for (const auto& [id, tasks] : state.target) given += tasks.active.size();
  return planned - std::min(planned, given);
}

}  // namespace

absl::Status CheckHeartbeat(std::string_view group, const StreamsHeartbeat& request) {
  RETURN_IF_ERROR(CheckMemberId(request.member_id));
  RETURN_IF_ERROR(CheckNames(group, request.instance_id, request.rack));
  if (request.process_id && request.process_id->size() > kStreamsIdBytesMax) {
    return InvalidRequest(absl::StrCat("ProcessId may have ", kStreamsIdBytesMax, " bytes."));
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

absl::StatusOr<StreamsGroup::Sender> StreamsGroup::Check(const StreamsHeartbeat& request,
                                                         const GroupTopics& topics) const {
  Sender sender;
  ASSIGN_OR_RETURN(sender.replaced, CheckMember(request));
  ASSIGN_OR_RETURN(const bool brings_topology, BringsTopology(request));
  if (brings_topology) sender.topology = request.topology;
  if (sender.topology || topics.version() != planned_.topics_version) {
    const StreamsTopology& topology = sender.topology ? *sender.topology : *state_.topology;
    PlannedTopology& planned = sender.planned.emplace();
    planned.topics_version = topics.version();
    planned.topics_hash = HashTopicsOf(topology, topics);
    ASSIGN_OR_RETURN(planned.plan, PlanTopology(topology, topics));
  }
  RETURN_IF_ERROR(CheckTasks(request, sender.planned ? sender.planned->plan : planned_.plan));
  RETURN_IF_ERROR(CheckSize(request, sender));
  return sender;
}

// The static member that the sender takes the place of, if it does.
absl::StatusOr<std::optional<std::string>> StreamsGroup::CheckMember(
    const StreamsHeartbeat& request) const {
  const bool joins = request.epoch == kJoinEpoch;
  const auto known = state_.members.find(request.member_id);
  if (request.instance_id && !joins) {
    RETURN_IF_ERROR(CheckStatic(static_ids_, request.member_id, *request.instance_id));
  } else if (request.instance_id) {
    const auto holder_id = static_ids_.find(*request.instance_id);
    const auto holder = holder_id == static_ids_.end() ? state_.members.end()
                                                       : state_.members.find(holder_id->second);
    if (holder != state_.members.end()) {
      // Nor can a member that has a place of its own take another one.
      const bool has_place = known != state_.members.end() && known != holder;
      if (holder->second.epoch != kPauseEpoch || has_place) return InstanceUnreleased();
      return std::optional(holder->first);
    }
  }
  if (known != state_.members.end()) {
    const StreamsMember& member = known->second;
    // One that did not hear of its new epoch comes with the one before, and with no more than it
    // has.
    if (joins || request.epoch == member.epoch ||
        (request.epoch < member.epoch && request.epoch == member.previous_epoch &&
         IsWithin(request.owned, member.assigned))) {
      return std::nullopt;
    }
    return EpochFenced();
  }
  if (!joins) return UnknownMember();
  const size_t most = env_.limits.streams.group_size_max;
  if (size() < most) return std::nullopt;
  return MakeError(
      Errc::kGroupFull,
      absl::StrCat("The streams group has reached its maximum capacity of ", most, " members."));
}

// Whether the sender's topology becomes the group's. A group without members takes any.
absl::StatusOr<bool> StreamsGroup::BringsTopology(const StreamsHeartbeat& request) const {
  if (!request.topology) return false;
  if (!state_.topology) return true;
  if (IsSame(*state_.topology, *request.topology)) return false;
  // A group has an empty topology if the append of its first heartbeat was lost.
  if (empty() || state_.topology->subtopologies.empty()) return true;
  if (request.topology->epoch < state_.topology->epoch) return false;
  return InvalidRequest(
      "The application's topology is another one than that of the group's members: stop all of "
      "them, then start the new version.");
}

absl::Status StreamsGroup::CheckSize(const StreamsHeartbeat& request, const Sender& sender) const {
  const bool is_new = !sender.replaced && !state_.members.contains(request.member_id);
  size_t brings = is_new ? kGroupRowBytes + 2 * request.member_id.size() : 0;
  if (sender.topology) brings += 2 * BytesOf(*sender.topology);
  if (request.tags) {
    for (const auto& [name, tag] : *request.tags)
      brings += kGroupRowBytes + name.size() + tag.size();
  }
  if (request.restored) brings += kGroupRowBytes * request.restored->size();
  if (brings > env_.limits.group_bytes_max) {
    return MakeError(Errc::kGroupFull, "the member's topology is too large to be kept");
  }
  if (sender.planned || state_.assignment_epoch < state_.epoch) {
    brings +=
        kTaskBytes * CountNewTasks(sender.planned ? sender.planned->plan : planned_.plan, state_);
  }
  return CheckGroupMemory(env_.memory, brings, is_new);
}

// Whether the tasks that the member speaks of exist.
absl::Status StreamsGroup::CheckTasks(const StreamsHeartbeat& request,
                                      const TopologyPlan& plan) const {
  if (plan.trouble || !request.owned) return absl::OkStatus();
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

absl::Status StreamsGroup::CheckCommit(const std::string& member, int32_t epoch,
                                       Offsets offsets) const {
  // Whoever assigns partitions to itself has no epoch; the group must have no members then.
  if (epoch < 0 && empty()) return absl::OkStatus();
  const auto found = state_.members.find(member);
  if (found == state_.members.end()) return UnknownMember();
  const StreamsMember& known = found->second;
  if (epoch == known.epoch) return absl::OkStatus();
  if (epoch > known.epoch) return EpochIsStale();
  const auto had = [&](const HeldTasks& held, const TaskId& task) {
    const auto since = held.active.find(task);
    return since != held.active.end() && since->second <= epoch;
  };
  const auto had_it = [&](const TopicPartition& partition) {
    const auto& subtopologies = state_.topology->subtopologies;
    return std::any_of(subtopologies.begin(), subtopologies.end(), [&](const auto& subtopology) {
      const TaskId task{subtopology.subtopology_id, partition.second};
      return Reads(subtopology, partition.first) &&
             (had(known.assigned, task) || had(known.revoking, task));
    });
  };
  const bool all = std::all_of(offsets.begin(), offsets.end(),
                               [&](const auto& offset) { return had_it(offset.first); });
  return all ? absl::OkStatus() : EpochIsStale();
}

absl::Status StreamsGroup::CheckFetch(const std::string& member, int32_t epoch) const {
  const auto found = state_.members.find(member);
  if (found == state_.members.end()) return UnknownMember();
  return found->second.epoch == epoch ? absl::OkStatus() : EpochIsStale();
}

}  // namespace garam
