#include "coordinator/groups/streams/streams_group.h"

#include <algorithm>
#include <type_traits>

#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "coordinator/groups/assignors/task_assignor.h"
#include "coordinator/groups/group_errors.h"
#include "coordinator/groups/streams/streams_records.h"
#include "coordinator/groups/streams/task_reconciler.h"

namespace garam {
namespace {

// A member in epoch 0 has not joined, and the first assignment may be late: so there are members in
// epoch 1, without tasks, and epochs of groups begin behind it.
constexpr int32_t kWaitingEpoch = 1;

// What an assignment hangs on beside members and topics, by Kafka's names.
std::map<std::string, std::string> StoredSettings(const StreamsSettings& settings) {
  std::map<std::string, std::string> stored{
      {"num.standby.replicas", absl::StrCat(settings.standby_replicas)}};
  if (!settings.rack_tags.empty()) {
    stored["rack.aware.assignment.tags"] = absl::StrJoin(settings.rack_tags, ",");
  }
  return stored;
}

// Keeps no zeros.
template <class Key>
void Count(std::map<Key, int32_t>& counts, const std::type_identity_t<Key>& key, int32_t by) {
  const auto place = counts.try_emplace(key, 0).first;
  place->second += by;
  if (place->second == 0) counts.erase(place);
}

}  // namespace

StreamsGroup::StreamsGroup(Env env) : env_(std::move(env)) {}

StreamsGroup::StreamsGroup(Env env, StreamsGroupState stored, Moment now)
    : env_(std::move(env)), state_(std::move(stored)) {
  if (!state_.topology) state_.topology.emplace();  // Lost: the next first member brings it.
  const StreamsSettings settings = Settings();
  for (const auto& [id, member] : state_.members) {
    if (member.facts.instance_id) static_ids_[*member.facts.instance_id] = id;
    // Another coordinator has counted before: its numbers must not come again.
    if (member.facts.endpoint) endpoints_epoch_ = static_cast<int32_t>(now.wall_ms / 1000);
    Hold(member, +1);
    timers_.Set(id, MemberDuty::kBeHeard, now.mono + settings.session_timeout);
    if (member.state != MemberState::kUnrevokedPartitions || member.epoch == kPauseEpoch) continue;
    timers_.Set(id, MemberDuty::kRevoke, now.mono + Millis(member.facts.rebalance_timeout_ms));
  }
}

absl::StatusOr<StreamsAnswer> StreamsGroup::Heartbeat(const StreamsHeartbeat& request, Moment now,
                                                      Records& records) {
  if (request.epoch < kJoinEpoch) return Leave(request, records);
  const std::shared_ptr<const GroupTopics> topics = env_.topics();
  ASSIGN_OR_RETURN(Sender sender, Check(request, *topics));
  const StreamsSettings settings = Settings();
  const std::string& id = request.member_id;
  if (empty()) delayed_until_ = now.mono + settings.initial_rebalance_delay;
  if (sender.replaced) Replace(*sender.replaced, id, records);
  const bool changed = Update(request, records);
  if (sender.topology) {
    records.push_back(StreamsTopologyRecord(env_.name, *sender.topology));
    state_.topology = std::move(sender.topology);
  }
  if (sender.planned) planned_ = *std::move(sender.planned);
  Refresh(changed, settings, records);
  if (request.restored && state_.epoch > state_.assignment_epoch) restored_[id] = *request.restored;
  MaybeAssign(settings, now, records);
  const bool tasks_changed = Advance(id, request.owned ? &*request.owned : nullptr, now, records);
  timers_.Set(id, MemberDuty::kBeHeard, now.mono + settings.session_timeout);
  if (request.shuts_down) shut_down_by_ = id;
  return AnswerTo(request, tasks_changed, settings, now);
}

absl::StatusOr<StreamsAnswer> StreamsGroup::Leave(const StreamsHeartbeat& request,
                                                  Records& records) {
  const std::string& id = request.member_id;
  if (request.instance_id) RETURN_IF_ERROR(CheckStatic(static_ids_, id, *request.instance_id));
  const auto found = state_.members.find(id);
  if (found == state_.members.end()) return UnknownMember();
  if (request.shuts_down) shut_down_by_ = id;
  StreamsAnswer answer;
  answer.member_id = id;
  answer.epoch = request.epoch;
  if (request.epoch == kLeaveEpoch) {
    Fence({id}, records);
    return answer;
  }
  // It keeps its place, and all that it has, for what is left of its session.
  StreamsMember& member = found->second;
  Hold(member, -1);
  member.revoking = HeldTasks();
  member.epoch = kPauseEpoch;
  Hold(member, +1);
  timers_.Clear(id, MemberDuty::kRevoke);
  records.push_back(StreamsAssignmentRecord(env_.name, id, member));
  return answer;
}

// A static member that has come back, under whatever id, has what it had.
void StreamsGroup::Replace(const std::string& old_id, const std::string& id, Records& records) {
  StreamsMember& member = MoveMember(state_, old_id, id);
  member.epoch = member.previous_epoch = 0;
  timers_.Forget(old_id);
  restored_.erase(old_id);
  static_ids_[*member.facts.instance_id] = id;
  if (old_id != id) AddStreamsMemberTombstones(env_.name, old_id, records);
  records.push_back(StreamsFactsRecord(env_.name, id, member.facts));
  if (const auto target = state_.target.find(id); target != state_.target.end()) {
    records.push_back(StreamsTargetRecord(env_.name, id, target->second));
  }
  records.push_back(StreamsAssignmentRecord(env_.name, id, member));
}

bool StreamsGroup::Update(const StreamsHeartbeat& request, Records& records) {
  const std::string& id = request.member_id;
  const auto [place, is_new] = state_.members.try_emplace(id);
  StreamsMember& member = place->second;
  StreamsMemberMetadata facts = member.facts;
  if (request.instance_id) facts.instance_id = request.instance_id;
  if (request.rack) facts.rack = request.rack;
  if (request.rebalance_timeout_ms != -1) facts.rebalance_timeout_ms = request.rebalance_timeout_ms;
  if (request.topology) facts.topology_epoch = request.topology->epoch;
  if (request.process_id) facts.process_id = *request.process_id;
  if (request.endpoint) facts.endpoint = request.endpoint;
  if (request.tags) facts.tags = *request.tags;
  facts.client_id = request.client_id;
  facts.client_host = request.client_host;
  if (!is_new && facts == member.facts) return false;
  if (member.facts.instance_id) static_ids_.erase(*member.facts.instance_id);
  if (facts.instance_id) static_ids_[*facts.instance_id] = id;
  Hold(member, -1);  // The process may be another one.
  member.facts = std::move(facts);
  Hold(member, +1);
  records.push_back(StreamsFactsRecord(env_.name, id, member.facts));
  return true;
}

void StreamsGroup::Fence(const std::set<std::string>& members, Records& records) {
  for (const std::string& id : members) {
    const auto found = state_.members.find(id);
    const StreamsMemberMetadata& facts = found->second.facts;
    if (facts.endpoint) ++endpoints_epoch_;
    if (facts.instance_id) static_ids_.erase(*facts.instance_id);
    Hold(found->second, -1);
    state_.members.erase(found);
    state_.target.erase(id);
    restored_.erase(id);
    timers_.Forget(id);
    AddStreamsMemberTombstones(env_.name, id, records);
  }
  if (empty()) shut_down_by_.clear();
  BeginEpoch(records);
}

// A new epoch begins when something has changed that an assignment hangs on.
void StreamsGroup::Refresh(bool changed, const StreamsSettings& settings, Records& records) {
  const int32_t validated = planned_.plan.trouble ? -1 : state_.topology->epoch;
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
  if (state_.assignment_epoch >= state_.epoch || IsDelayed(now)) return;
  const int64_t since_ms = now.wall_ms - state_.assigned_at_ms;
  const bool too_soon = state_.assigned_at_ms != 0 && since_ms >= 0 &&
                        Millis(since_ms) < settings.assignment_interval;
  if (too_soon) return;
  std::vector<TaskAssignorMember> members;
  for (const auto& [id, member] : state_.members) {
    TaskAssignorMember& row = members.emplace_back();
    row.id = id;
    row.process_id = member.facts.process_id;
    row.tags = member.facts.tags;
    if (const auto had = state_.target.find(id); had != state_.target.end()) {
      row.current = had->second;
    }
    if (const auto on_disk = restored_.find(id); on_disk != restored_.end()) {
      row.restored = on_disk->second;
    }
  }
  TaskAssignment assigned = AssignTasks(members, planned_.plan.subtopologies,
                                        {settings.standby_replicas, settings.rack_tags});
  for (const auto& [id, tasks] : assigned) {
    const auto had = state_.target.find(id);
    if (had != state_.target.end() && had->second == tasks) continue;
    records.push_back(StreamsTargetRecord(env_.name, id, tasks));
  }
  restored_.clear();
  state_.target = std::move(assigned);
  state_.assignment_epoch = state_.epoch;
  state_.assigned_at_ms = now.wall_ms;
  records.push_back(StreamsTargetEpochRecord(env_.name, state_.epoch, now.wall_ms));
}

bool StreamsGroup::Advance(const std::string& id, const TaskSet* owned, Moment now,
                           Records& records) {
  StreamsMember& member = state_.members.at(id);
  const int32_t epoch = std::max(state_.assignment_epoch, kWaitingEpoch);
  if (member.state == MemberState::kStable && member.epoch == epoch) return false;
  const std::string& process = member.facts.process_id;
  const auto target = state_.target.find(id);
  const TaskSet nothing;
  Hold(member, -1);  // What it has itself is in nobody's way.
  const std::optional<StreamsMember> next =
      Reconcile(member, {epoch, target == state_.target.end() ? nothing : target->second, owned,
                         [&](const TaskId& task, TaskRole role) {
                           return !in_process_.contains({process, task}) &&
                                  (role == TaskRole::kStandby || !active_holders_.contains(task));
                         }});
  const bool changed = next && next->assigned != member.assigned;
  if (next) member = *next;
  Hold(member, +1);
  if (!next) return false;
  records.push_back(StreamsAssignmentRecord(env_.name, id, member));
  if (changed && member.facts.endpoint) ++endpoints_epoch_;
  timers_.Clear(id, MemberDuty::kRevoke);
  if (member.state == MemberState::kUnrevokedPartitions) {
    timers_.Set(id, MemberDuty::kRevoke, now.mono + Millis(member.facts.rebalance_timeout_ms));
  }
  return changed;
}

void StreamsGroup::Hold(const StreamsMember& member, int32_t by) {
  const std::string& process = member.facts.process_id;
  for (const HeldTasks* const held : {&member.assigned, &member.revoking}) {
    for (const auto& [task, epoch] : held->active) {
      Count(active_holders_, task, by);
      Count(in_process_, {process, task}, by);
    }
    for (const TaskId& task : held->standby) Count(in_process_, {process, task}, by);
  }
}

StreamsAnswer StreamsGroup::AnswerTo(const StreamsHeartbeat& request, bool tasks_changed,
                                     const StreamsSettings& settings, Moment now) const {
  const StreamsMember& member = state_.members.at(request.member_id);
  StreamsAnswer answer;
  answer.member_id = request.member_id;
  answer.epoch = member.epoch;
  answer.heartbeat_interval_ms = MillisOf(settings.heartbeat_interval);
  // Whoever waits for the first assignment comes back when it is due.
  if (IsDelayed(now)) {
    answer.heartbeat_interval_ms =
        std::min(answer.heartbeat_interval_ms, MillisOf(*delayed_until_ - now.mono));
  }
  answer.statuses = StatusesFor(member, settings, now);
  const bool is_news = tasks_changed || request.epoch == kJoinEpoch;
  if (is_news || request.owned) {
    TaskSet tasks = WithoutEpochs(member.assigned);
    // Who says that it has others may have missed an answer.
    if (is_news || *request.owned != tasks) answer.tasks = std::move(tasks);
  }
  answer.endpoints_epoch = endpoints_epoch_;
  if (request.endpoints_epoch != endpoints_epoch_) answer.endpoints = Endpoints();
  answer.missing_topics = planned_.plan.missing;
  return answer;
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
  if (planned_.plan.trouble) statuses.push_back(*planned_.plan.trouble);
  if (!shut_down_by_.empty()) {
    statuses.push_back({StreamsStatusCode::kShutdownApplication,
                        absl::StrCat("Streams group member ", shut_down_by_,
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
    EndpointPartitions& row = endpoints.emplace_back();
    row.endpoint = *member.facts.endpoint;
    for (const auto& [task, epoch] : member.assigned.active) add(task, row.active);
    for (const TaskId& task : member.assigned.standby) add(task, row.standby);
  }
  return endpoints;
}

void StreamsGroup::Tick(Moment now, Records& records) {
  const std::set<std::string> late = timers_.Late(now.mono);
  if (!late.empty()) Fence(late, records);
}

std::string_view StreamsGroup::StateName() const {
  if (empty()) return "Empty";
  if (state_.topology->epoch != state_.validated_topology_epoch) return "NotReady";
  if (state_.epoch > state_.assignment_epoch) return "Assigning";
  const bool settled =
      std::all_of(state_.members.begin(), state_.members.end(), [&](const auto& entry) {
        return entry.second.state == MemberState::kStable &&
               entry.second.epoch == state_.assignment_epoch;
      });
  return settled ? "Stable" : "Reconciling";
}

bool StreamsGroup::SubscribesTo(const std::string& topic) const {
  if (empty()) return false;
  const auto& subtopologies = state_.topology->subtopologies;
  return std::any_of(subtopologies.begin(), subtopologies.end(),
                     [&](const auto& subtopology) { return Reads(subtopology, topic); });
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
