#include "coordinator/groups/streams/streams_group.h"

#include <algorithm>

#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "common/check.h"
#include "coordinator/groups/streams/streams_records.h"
#include "coordinator/groups/streams/task_assignor.h"
#include "coordinator/groups/streams/task_reconciler.h"

namespace garam {
namespace {

// Epoch 0 means that a member has not joined. While the first assignment is delayed, members wait
// in epoch 1 without tasks, so group epochs start at 2.
constexpr int32_t kWaitingEpoch = 1;

// The settings that affect the assignment, under the names that Kafka stores.
std::map<std::string, std::string> StoredSettings(const StreamsSettings& settings) {
  std::map<std::string, std::string> stored{
      {"num.standby.replicas", absl::StrCat(settings.standby_replicas)}};
  if (!settings.rack_tags.empty()) {
    stored["rack.aware.assignment.tags"] = absl::StrJoin(settings.rack_tags, ",");
  }
  return stored;
}

}  // namespace

StreamsGroup::StreamsGroup(Env env) : env_(std::move(env)) {}

StreamsGroup::StreamsGroup(Env env, StreamsGroupState stored, Moment now)
    : AssignedGroupBase(std::move(stored)), env_(std::move(env)) {
  // The topology record may have been lost. The next member that joins then supplies it.
  if (!state_.topology) state_.topology.emplace();
  const StreamsSettings settings = Settings();
  IndexStoredMembers(now);
  for (const auto& [id, member] : state_.members) {
    // This epoch is not stored. Start from the clock, to avoid the previous coordinator's values.
    if (member.facts.endpoint) endpoints_epoch_ = static_cast<int32_t>(now.wall_ms / 1000);
    timers_.Set(id, MemberTimer::kSession, now.mono + settings.session_timeout);
  }
}

absl::StatusOr<StreamsHeartbeatResult> StreamsGroup::Heartbeat(const StreamsHeartbeat& request,
                                                               Moment now, Records& records) {
  if (request.epoch < kJoinEpoch) return Leave(request, records);
  const std::shared_ptr<const GroupTopics> topics = env_.topics();
  ASSIGN_OR_RETURN(CheckedHeartbeat checked, Check(request, *topics));
  const StreamsSettings settings = Settings();
  const std::string& id = request.member_id;
  if (empty()) delayed_until_ = now.mono + settings.initial_rebalance_delay;
  if (checked.replaced) {
    ReplaceStaticMember(*checked.replaced, id, records);
    tasks_on_disk_.erase(*checked.replaced);
  }
  const bool changed = UpdateMember(request, records);
  if (checked.topology) {
    records.push_back(StreamsTopologyRecord(env_.name, *checked.topology));
    state_.topology = std::move(checked.topology);
  }
  if (checked.planned) planned_ = *std::move(checked.planned);
  MaybeBeginEpoch(changed, settings, records);
  if (request.tasks_on_disk && state_.epoch > state_.assignment_epoch)
    tasks_on_disk_[id] = *request.tasks_on_disk;
  MaybeAssign(settings, now, records);
  const bool tasks_changed =
      ReconcileMember(id, request.owned ? &*request.owned : nullptr, now, records);
  timers_.Set(id, MemberTimer::kSession, now.mono + settings.session_timeout);
  if (request.shutdown_application) shutdown_requester_ = id;
  return BuildResult(request, tasks_changed, settings, now);
}

absl::StatusOr<StreamsHeartbeatResult> StreamsGroup::Leave(const StreamsHeartbeat& request,
                                                           Records& records) {
  RETURN_IF_ERROR(CheckLeave(request));
  // Set first: Fence clears the shutdown request when the last member leaves.
  if (request.shutdown_application) shutdown_requester_ = request.member_id;
  ApplyLeave(request, records);
  return StreamsHeartbeatResult{.member_id = request.member_id, .epoch = request.epoch};
}

bool StreamsGroup::UpdateMember(const StreamsHeartbeat& request, Records& records) {
  const std::string& id = request.member_id;
  const auto [place, is_new] = state_.members.try_emplace(id);
  if (is_new) notes().member = MemberLabel::Of(id, request.client_id);
  StreamsMember& member = place->second;
  StreamsMemberMetadata metadata = member.facts;
  if (request.instance_id) metadata.instance_id = request.instance_id;
  if (request.rack) metadata.rack = request.rack;
  if (request.rebalance_timeout_ms != -1)
    metadata.rebalance_timeout_ms = request.rebalance_timeout_ms;
  if (request.topology) metadata.topology_epoch = request.topology->epoch;
  if (request.process_id) metadata.process_id = *request.process_id;
  if (request.endpoint) metadata.endpoint = request.endpoint;
  if (request.tags) metadata.tags = *request.tags;
  metadata.client_id = request.client_id;
  metadata.client_host = request.client_host;
  if (!is_new && metadata == member.facts) return false;
  if (member.facts.instance_id) static_ids_.erase(*member.facts.instance_id);
  if (metadata.instance_id) static_ids_[*metadata.instance_id] = id;
  CountOwnership(member, -1);  // The counts are per process, and its id may change.
  member.facts = std::move(metadata);
  CountOwnership(member, +1);
  records.push_back(StreamsMemberMetadataRecord(env_.name, id, member.facts));
  return true;
}

void StreamsGroup::Fence(const std::set<std::string>& members, Records& records) {
  for (const std::string& id : members) {
    if (state_.members.at(id).facts.endpoint) ++endpoints_epoch_;
    tasks_on_disk_.erase(id);
    RemoveMember(id, records);
  }
  if (empty()) shutdown_requester_.clear();
  BeginEpoch(records);
}

// Increases the group epoch if an input of the assignment has changed.
void StreamsGroup::MaybeBeginEpoch(bool changed, const StreamsSettings& settings,
                                   Records& records) {
  const int32_t validated = planned_.plan.topic_error ? -1 : state_.topology->epoch;
  std::map<std::string, std::string> stored = StoredSettings(settings);
  if (!changed && planned_.topics_hash == state_.topics_hash &&
      validated == state_.validated_topology_epoch && stored == state_.settings) {
    return;
  }
  state_.topics_hash = planned_.topics_hash;
  state_.validated_topology_epoch = validated;
  state_.settings = std::move(stored);
  BeginEpoch(records);
}

void StreamsGroup::BeginEpoch(Records& records) {
  state_.epoch = std::max(state_.epoch, kWaitingEpoch) + 1;
  records.push_back(StreamsGroupRecord(env_.name, state_));
}

void StreamsGroup::MaybeAssign(const StreamsSettings& settings, Moment now, Records& records) {
  if (IsDelayed(now) || !IsAssignmentDue(settings.assignment_interval, now)) return;
  std::vector<TaskAssignorMember> members;
  for (const auto& [id, member] : state_.members) {
    TaskAssignorMember& entry = members.emplace_back();
    entry.id = id;
    entry.process_id = member.facts.process_id;
    entry.tags = member.facts.tags;
    if (const auto previous = state_.target.find(id); previous != state_.target.end()) {
      entry.current = previous->second;
    }
    if (const auto on_disk = tasks_on_disk_.find(id); on_disk != tasks_on_disk_.end()) {
      entry.tasks_on_disk = on_disk->second;
    }
  }
  TaskAssignment assigned = AssignTasks(members, planned_.plan.subtopologies,
                                        {settings.standby_replicas, settings.rack_tags});
  tasks_on_disk_.clear();
  SetTarget(std::move(assigned), now, records);
}

bool StreamsGroup::ReconcileMember(const std::string& id, const TaskSet* owned, Moment now,
                                   Records& records) {
  StreamsMember& member = state_.members.at(id);
  const int32_t epoch = std::max(state_.assignment_epoch, kWaitingEpoch);
  if (member.state == MemberState::kStable && member.epoch == epoch) return false;
  const std::string& process = member.facts.process_id;
  const auto target = state_.target.find(id);
  const TaskSet no_tasks;
  CountOwnership(member, -1);  // The member's own tasks must not block it.
  const std::optional<StreamsMember> next =
      Reconcile(member, {epoch, target == state_.target.end() ? no_tasks : target->second, owned,
                         [&](const TaskId& task, TaskRole role) {
                           return !copies_in_process_.contains({process, task}) &&
                                  (role == TaskRole::kStandby || !active_owners_.contains(task));
                         }});
  const bool changed = next && next->assigned != member.assigned;
  if (next) {
    CheckAcquiredAreUnowned(member, *next);
    member = *next;
  }
  CountOwnership(member, +1);
  if (!next) return false;
  StoreReconciled(id, member, now, records);
  if (changed && member.facts.endpoint) ++endpoints_epoch_;
  return changed;
}

// A reconciliation step must not give an active task a second owner, or a process a second copy of
// a task. The owner counts must not include `member`.
void StreamsGroup::CheckAcquiredAreUnowned(const StreamsMember& member,
                                           const StreamsMember& next) const {
  const std::string& process = member.facts.process_id;
  for (const auto& [task, epoch] : next.assigned.active) {
    if (member.assigned.active.contains(task)) continue;
    GARAM_CHECK(!active_owners_.contains(task) && !copies_in_process_.contains({process, task}));
  }
  for (const TaskId& task : next.assigned.standby) {
    GARAM_CHECK(member.assigned.standby.contains(task) ||
                !copies_in_process_.contains({process, task}));
  }
}

void StreamsGroup::CountOwnership(const StreamsMember& member, int32_t delta) {
  const std::string& process = member.facts.process_id;
  for (const HeldTasks* const held : {&member.assigned, &member.revoking}) {
    for (const auto& [task, epoch] : held->active) {
      AddToOwnerCount(active_owners_, task, delta);
      AddToOwnerCount(copies_in_process_, {process, task}, delta);
    }
    for (const TaskId& task : held->standby)
      AddToOwnerCount(copies_in_process_, {process, task}, delta);
  }
}

StreamsHeartbeatResult StreamsGroup::BuildResult(const StreamsHeartbeat& request,
                                                 bool tasks_changed,
                                                 const StreamsSettings& settings,
                                                 Moment now) const {
  const StreamsMember& member = state_.members.at(request.member_id);
  StreamsHeartbeatResult result;
  result.member_id = request.member_id;
  result.epoch = member.epoch;
  result.heartbeat_interval_ms = MillisOf(settings.heartbeat_interval);
  // Ask for the next heartbeat at the end of the initial rebalance delay.
  if (IsDelayed(now)) {
    result.heartbeat_interval_ms =
        std::min(result.heartbeat_interval_ms, MillisOf(*delayed_until_ - now.mono));
  }
  result.statuses = StatusesFor(member, settings, now);
  const bool must_send = tasks_changed || request.epoch == kJoinEpoch;
  if (must_send || request.owned) {
    TaskSet tasks = WithoutEpochs(member.assigned);
    // A member that reports different tasks may have missed a response.
    if (must_send || *request.owned != tasks) result.tasks = std::move(tasks);
  }
  result.endpoints_epoch = endpoints_epoch_;
  if (request.endpoints_epoch != endpoints_epoch_) result.endpoints = Endpoints();
  result.missing_topics = planned_.plan.missing;
  return result;
}

std::vector<StreamsStatus> StreamsGroup::StatusesFor(const StreamsMember& member,
                                                     const StreamsSettings& settings,
                                                     Moment now) const {
  std::vector<StreamsStatus> statuses;
  if (member.facts.topology_epoch < state_.topology->epoch) {
    statuses.push_back(
        {StreamsStatusCode::kStaleTopology,
         absl::StrCat("The member's topology epoch ", member.facts.topology_epoch,
                      " is behind the group's topology epoch ", state_.topology->epoch, ".")});
  }
  std::vector<std::string> missing_tags;
  for (const std::string& tag : settings.rack_tags) {
    if (!member.facts.tags.contains(tag)) missing_tags.push_back(tag);
  }
  if (!missing_tags.empty()) {
    statuses.push_back({StreamsStatusCode::kMissingClientTags,
                        absl::StrCat("Standby tasks cannot be spread by these tags, which the "
                                     "client does not have: ",
                                     absl::StrJoin(missing_tags, ", "),
                                     ". Set client.tag.<name> in its configuration.")});
  }
  if (IsDelayed(now)) {
    statuses.push_back({StreamsStatusCode::kAssignmentDelayed,
                        "Assignment delayed due to the configured initial rebalance delay."});
  }
  if (planned_.plan.topic_error) statuses.push_back(*planned_.plan.topic_error);
  if (!shutdown_requester_.empty()) {
    statuses.push_back({StreamsStatusCode::kShutdownApplication,
                        absl::StrCat("Streams group member ", shutdown_requester_,
                                     " encountered a fatal error and requested a shutdown for the "
                                     "entire application.")});
  }
  return statuses;
}

std::vector<EndpointPartitions> StreamsGroup::Endpoints() const {
  const auto add = [this](const TaskId& task, std::map<std::string, std::vector<int32_t>>& to) {
    const auto subtopology = planned_.plan.subtopologies.find(task.subtopology);
    if (subtopology == planned_.plan.subtopologies.end()) return;
    for (const std::string& topic : subtopology->second.inputs) {
      if (task.partition < planned_.plan.partitions.at(topic)) to[topic].push_back(task.partition);
    }
  };
  std::vector<EndpointPartitions> endpoints;
  for (const auto& [id, member] : state_.members) {
    if (!member.facts.endpoint) continue;
    EndpointPartitions& entry = endpoints.emplace_back();
    entry.endpoint = *member.facts.endpoint;
    for (const auto& [task, epoch] : member.assigned.active) add(task, entry.active);
    for (const TaskId& task : member.assigned.standby) add(task, entry.standby);
  }
  return endpoints;
}

std::string_view StreamsGroup::StateName() const {
  if (empty()) return "Empty";
  if (state_.topology->epoch != state_.validated_topology_epoch) return "NotReady";
  return AssignmentStateName();
}

bool StreamsGroup::SubscribesTo(const std::string& topic) const {
  if (empty()) return false;
  const auto& subtopologies = state_.topology->subtopologies;
  return std::any_of(subtopologies.begin(), subtopologies.end(),
                     [&](const auto& subtopology) { return Reads(subtopology, topic); });
}

std::set<std::string> StreamsGroup::Subscriptions() const {
  std::set<std::string> names;
  if (empty()) return names;
  for (const auto& subtopology : state_.topology->subtopologies) {
    names.insert(subtopology.source_topics.begin(), subtopology.source_topics.end());
    for (const auto& topic : subtopology.repartition_source_topics) names.insert(topic.name);
  }
  return names;
}

StreamsGroupDescription StreamsGroup::Describe() const {
  StreamsGroupDescription description;
  description.state = StateName();
  description.epoch = state_.epoch;
  description.assignment_epoch = state_.assignment_epoch;
  description.topology = state_.topology;
  if (description.topology) {
    const absl::StatusOr<TopologyPlan> plan = PlanTopology(*state_.topology, *env_.topics());
    const auto count = [&](auto& topic) {
      const auto known = plan->partitions.find(topic.name);
      if (known != plan->partitions.end()) topic.partitions = known->second;
    };
    for (auto& subtopology : description.topology->subtopologies) {
      if (!plan.ok()) break;
      std::for_each(subtopology.state_changelog_topics.begin(),
                    subtopology.state_changelog_topics.end(), count);
      std::for_each(subtopology.repartition_source_topics.begin(),
                    subtopology.repartition_source_topics.end(), count);
    }
  }
  for (const auto& [id, member] : state_.members) {
    const auto target = state_.target.find(id);
    description.members.push_back({id, member.facts, member.epoch, WithoutEpochs(member.assigned),
                                   target == state_.target.end() ? TaskSet() : target->second});
  }
  return description;
}

void StreamsGroup::AddTombstones(Records& records) const {
  AddStreamsTombstones(env_.name, state_, records);
}

}  // namespace garam
