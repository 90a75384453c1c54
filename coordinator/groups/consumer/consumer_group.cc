#include "coordinator/groups/consumer/consumer_group.h"

#include <algorithm>

#include "common/check.h"
#include "common/status.h"
#include "coordinator/groups/consumer/consumer_records.h"
#include "coordinator/groups/consumer/member_reconciler.h"
#include "coordinator/groups/regex/topic_regex.h"

namespace garam {
namespace {

// A request that has all that a member can say is answered with all that it has.
bool SaysEverything(const ConsumerHeartbeat& request) {
  return request.rebalance_timeout_ms != -1 && (request.topics || request.topic_regex) &&
         request.owned;
}

}  // namespace

ConsumerGroup::ConsumerGroup(Env env) : env_(std::move(env)) {}

ConsumerGroup::ConsumerGroup(Env env, ConsumerGroupState stored, Moment now)
    : AssignedGroupBase(std::move(stored)), env_(std::move(env)) {
  IndexStoredMembers(now);
  for (const auto& [id, member] : state_.members) Hear(id, now);
}

absl::StatusOr<ConsumerHeartbeatAnswer> ConsumerGroup::Heartbeat(const ConsumerHeartbeat& request,
                                                                 Moment now, Records& records) {
  if (request.epoch < kJoinEpoch) return Leave(request, records);
  const std::shared_ptr<const GroupTopics> topics = env_.topics();
  ASSIGN_OR_RETURN(Sender sender, Check(request, *topics, now));
  const bool changed = Take(request, std::move(sender), *topics, now, records);
  const std::string& id = request.member_id;
  const ConsumerMember& member = state_.members.at(id);
  ConsumerHeartbeatAnswer answer;
  answer.member_id = id;
  answer.epoch = member.epoch;
  answer.heartbeat_interval_ms = MillisOf(Times().heartbeat_interval);
  if (changed || request.epoch == kJoinEpoch || SaysEverything(request)) {
    answer.assignment = WithoutEpochs(member.assigned);
  }
  return answer;
}

bool ConsumerGroup::Take(const ConsumerHeartbeat& request, Sender sender, const GroupTopics& topics,
                         Moment now, Records& records) {
  const std::string& id = request.member_id;
  if (sender.replaced) ReplaceStaticMember(*sender.replaced, id, records);
  const bool subscribed_anew = Update(request, std::move(sender.resolved), records);
  RefreshTopics(request, topics, subscribed_anew || state_.epoch == 0, now, records);
  MaybeAssign(topics, now, records);
  const bool changed =
      Advance(id, topics, subscribed_anew, request.owned ? &*request.owned : nullptr, now, records);
  Hear(id, now);
  if (!request.classic) {
    timers_.Clear(id, MemberTimer::kJoin);
    timers_.Clear(id, MemberTimer::kSync);
  }
  return changed;
}

ConsumerTimes ConsumerGroup::Times() const {
  if (env_.times) return env_.times();
  return env_.limits.consumers;
}

void ConsumerGroup::Hear(const std::string& id, Moment now) {
  const std::optional<ClassicFacts>& classic = state_.members.at(id).facts.classic;
  const Duration session =
      classic ? Duration(Millis(classic->session_timeout_ms)) : Times().session_timeout;
  timers_.Set(id, MemberTimer::kSession, now.mono + session);
}

absl::StatusOr<ConsumerHeartbeatAnswer> ConsumerGroup::Leave(const ConsumerHeartbeat& request,
                                                             Records& records) {
  RETURN_IF_ERROR(CheckLeave(request));
  ApplyLeave(request, records);
  return ConsumerHeartbeatAnswer{.member_id = request.member_id, .epoch = request.epoch};
}

bool ConsumerGroup::Update(const ConsumerHeartbeat& request, std::optional<ResolvedRegex> resolved,
                           Records& records) {
  const std::string& id = request.member_id;
  const auto [place, is_new] = state_.members.try_emplace(id);
  if (is_new) notes().member = MemberLabel::Of(id, request.client_id);
  ConsumerMember& member = place->second;
  ConsumerFacts facts = member.facts;
  if (request.instance_id) facts.instance_id = request.instance_id;
  if (request.rack) facts.rack = request.rack;
  if (request.rebalance_timeout_ms != -1) facts.rebalance_timeout_ms = request.rebalance_timeout_ms;
  if (request.assignor) facts.assignor = request.assignor;
  if (request.topic_regex) facts.topic_regex = *request.topic_regex;
  if (request.topics) {
    const std::set<std::string> sorted(request.topics->begin(), request.topics->end());
    facts.topics.assign(sorted.begin(), sorted.end());
  }
  facts.client_id = request.client_id;
  facts.client_host = request.client_host;
  facts.classic = request.classic;
  if (!is_new && facts == member.facts) return false;

  const bool regex_changed = facts.topic_regex != member.facts.topic_regex;
  const bool subscribed_anew = regex_changed || facts.topics != member.facts.topics;
  if (facts.instance_id != member.facts.instance_id) {
    if (member.facts.instance_id) static_ids_.erase(*member.facts.instance_id);
    static_ids_[*facts.instance_id] = id;
  }
  member.facts = std::move(facts);
  records.push_back(ConsumerFactsRecord(env_.name, id, member.facts));
  if (regex_changed) DropUnusedRegexes(records);
  if (resolved) {
    records.push_back(ConsumerRegexRecord(env_.name, member.facts.topic_regex, *resolved));
    state_.regexes[member.facts.topic_regex] = *std::move(resolved);
  }
  return subscribed_anew;
}

void ConsumerGroup::DropUnusedRegexes(Records& records) {
  std::set<std::string> used;
  for (const auto& [id, member] : state_.members) used.insert(member.facts.topic_regex);
  std::erase_if(state_.regexes, [&](const auto& regex) {
    if (used.contains(regex.first)) return false;
    records.push_back(ConsumerRegexTombstone(env_.name, regex.first));
    return true;
  });
}

void ConsumerGroup::Fence(const std::set<std::string>& members, Records& records) {
  for (const std::string& id : members) RemoveMember(id, records);
  DropUnusedRegexes(records);
  BeginEpoch(HashOf(*env_.topics()), records);
}

// A new epoch begins when members are subscribed to something else, or when what they are
// subscribed to has changed.
void ConsumerGroup::RefreshTopics(const ConsumerHeartbeat& request, const GroupTopics& topics,
                                  bool changed, Moment now, Records& records) {
  const bool all =
      topics.version() == topics_version_ || RefreshRegexes(request, topics, now, records);
  if (!changed && topics.version() == topics_version_) return;
  if (all) topics_version_ = topics.version();
  const int64_t hash = HashOf(topics);
  if (changed || hash != state_.topics_hash) BeginEpoch(hash, records);
}

void ConsumerGroup::BeginEpoch(int64_t topics_hash, Records& records) {
  state_.topics_hash = topics_hash;
  ++state_.epoch;
  records.push_back(ConsumerEpochRecord(env_.name, state_.epoch, topics_hash));
}

int64_t ConsumerGroup::HashOf(const GroupTopics& topics) const {
  std::vector<AssignorTopic> subscribed;
  for (auto& [name, topic] : TopicsOf(topics)) subscribed.push_back(std::move(topic));
  return HashTopics(subscribed);
}

std::function<bool()> ConsumerGroup::MatchingLimit() const {
  constexpr Duration kMatchingMax = Millis(50);
  if (!env_.now) return [] { return false; };
  return [this, end = env_.now().mono + kMatchingMax] { return env_.now().mono >= end; };
}

// An expression is resolved with the rights of a member that subscribes to it. A JoinGroup request
// brings no rights, so it resolves nothing.
bool ConsumerGroup::RefreshRegexes(const ConsumerHeartbeat& request, const GroupTopics& topics,
                                   Moment now, Records& records) {
  const std::string& own = state_.members.at(request.member_id).facts.topic_regex;
  bool all = true;
  const std::function<bool()> is_over = MatchingLimit();
  for (auto& [expression, resolved] : state_.regexes) {
    if (resolved.version == topics.version()) continue;
    if (request.classic || (request.may_describe && expression != own)) {
      all = false;
      continue;
    }
    if (is_over()) return false;
    resolved.version = topics.version();
    const absl::StatusOr<TopicRegex> regex = TopicRegex::Compile(expression);
    // It was one when it was stored; should this build not take it, it stays as it is.
    if (!regex.ok()) continue;
    std::optional<std::vector<std::string>> names =
        regex->Matching(topics, is_over, request.may_describe);
    if (!names || *names == resolved.topics) continue;
    resolved.topics = *std::move(names);
    resolved.timestamp_ms = now.wall_ms;
    records.push_back(ConsumerRegexRecord(env_.name, expression, resolved));
  }
  return all;
}

std::set<std::string> ConsumerGroup::NamesOf(const ConsumerFacts& facts) const {
  std::set<std::string> names(facts.topics.begin(), facts.topics.end());
  const auto regex = state_.regexes.find(facts.topic_regex);
  if (regex != state_.regexes.end()) {
    names.insert(regex->second.topics.begin(), regex->second.topics.end());
  }
  return names;
}

std::map<std::string, AssignorTopic> ConsumerGroup::TopicsOf(const GroupTopics& topics) const {
  std::map<std::string, AssignorTopic> found;
  for (const std::string& name : Subscriptions()) {
    if (std::optional<AssignorTopic> topic = topics.Find(name)) {
      found.emplace(name, *std::move(topic));
    }
  }
  return found;
}

// The one that most members ask for.
std::string ConsumerGroup::Assignor() const {
  std::map<std::string, size_t> votes;
  for (const auto& [id, member] : state_.members) {
    if (member.facts.assignor) ++votes[*member.facts.assignor];
  }
  const std::vector<std::string>& offered = env_.limits.consumers.assignors;
  const auto most =
      std::max_element(offered.begin(), offered.end(),
                       [&](const auto& a, const auto& b) { return votes[a] < votes[b]; });
  return *most;
}

void ConsumerGroup::MaybeAssign(const GroupTopics& topics, Moment now, Records& records) {
  // Times() looks up the group's configuration, which most heartbeats do not need here.
  if (state_.assignment_epoch >= state_.epoch) return;
  if (!IsAssignmentDue(Times().assignment_interval, now)) return;
  const std::map<std::string, AssignorTopic> existing = TopicsOf(topics);
  std::vector<AssignorTopic> offered;
  for (const auto& [name, topic] : existing) offered.push_back(topic);
  std::vector<AssignorMember> members;
  for (const auto& [id, member] : state_.members) {
    AssignorMember& row = members.emplace_back();
    row.member_id = id;
    row.instance_id = member.facts.instance_id;
    row.rack = member.facts.rack;
    for (const std::string& name : NamesOf(member.facts)) {
      const auto topic = existing.find(name);
      if (topic != existing.end()) row.topics.push_back(topic->second.id);
    }
    std::sort(row.topics.begin(), row.topics.end());
    const auto had = state_.target.find(id);
    if (had != state_.target.end()) row.current = had->second;
  }
  absl::StatusOr<GroupAssignment> assigned =
      Assignor() == "range" ? AssignRange(members, offered) : AssignUniform(members, offered);
  // An assignor fails only for an unknown topic, and `members` names only topics in `offered`.
  GARAM_CHECK(assigned.ok(), "{}", assigned.status().ToString());
  SetTarget(*std::move(assigned), now, records);
}

bool ConsumerGroup::Advance(const std::string& id, const GroupTopics& topics,
                            bool subscription_changed, const TopicPartitions* owned, Moment now,
                            Records& records) {
  ConsumerMember& member = state_.members.at(id);
  const bool settled =
      member.state == MemberState::kStable && member.epoch == state_.assignment_epoch;
  if (settled && !subscription_changed) return false;
  std::set<TopicId> subscribed;
  for (const std::string& name : NamesOf(member.facts)) {
    if (const auto topic = topics.Find(name)) subscribed.insert(topic->id);
  }
  const auto target = state_.target.find(id);
  const TopicPartitions nothing;
  const std::optional<ConsumerMember> next = Reconcile(
      member,
      {state_.assignment_epoch, target == state_.target.end() ? nothing : target->second,
       subscribed, subscription_changed, owned, [this](const TopicId& topic, int32_t partition) {
         return !holders_.contains({topic, partition});
       }});
  if (!next) return false;
  const bool changed = next->assigned != member.assigned;
  CheckAcquiredAreUnowned(member, *next);
  CountOwnership(member, -1);
  member = *next;
  CountOwnership(member, +1);
  StoreReconciled(id, member, now, records);
  return changed;
}

// A reconciliation step must not give a partition a second owner.
void ConsumerGroup::CheckAcquiredAreUnowned(const ConsumerMember& member,
                                            const ConsumerMember& next) const {
  for (const auto& [topic, partitions] : next.assigned) {
    for (const auto& [partition, epoch] : partitions) {
      GARAM_CHECK(Holds(member.assigned, topic, partition) ||
                      Holds(member.revoking, topic, partition) ||
                      !holders_.contains({topic, partition}),
                  "partition {} of topic {} has another owner", partition, topic.ToString());
    }
  }
}

void ConsumerGroup::CountOwnership(const ConsumerMember& member, int32_t delta) {
  for (const HeldPartitions* const held : {&member.assigned, &member.revoking}) {
    for (const auto& [topic, partitions] : *held) {
      for (const auto& [partition, epoch] : partitions) {
        AddToOwnerCount(holders_, {topic, partition}, delta);
      }
    }
  }
}

std::string_view ConsumerGroup::StateName() const {
  return empty() ? "Empty" : AssignmentStateName();
}

ConsumerGroupDescription ConsumerGroup::Describe() const {
  const std::shared_ptr<const GroupTopics> topics = env_.topics();
  const auto named = [&](const TopicPartitions& partitions) {
    std::vector<ConsumerGroupDescription::Topic> shown;
    for (const auto& [id, numbers] : partitions) {
      if (const std::optional<std::string> name = topics->NameOf(id)) {
        shown.push_back({id, *name, numbers});
      }
    }
    return shown;
  };
  ConsumerGroupDescription description;
  description.state = StateName();
  description.epoch = state_.epoch;
  description.assignment_epoch = state_.assignment_epoch;
  description.assignor = Assignor();
  for (const auto& [id, member] : state_.members) {
    auto& shown = description.members.emplace_back();
    shown.id = id;
    shown.facts = member.facts;
    shown.epoch = member.epoch;
    shown.assigned = named(WithoutEpochs(member.assigned));
    const auto target = state_.target.find(id);
    if (target != state_.target.end()) shown.target = named(target->second);
  }
  return description;
}

void ConsumerGroup::AddTombstones(Records& records) const {
  AddConsumerTombstones(env_.name, state_, records);
}

std::set<std::string> ConsumerGroup::Subscriptions() const {
  std::set<std::string> names;
  for (const auto& [id, member] : state_.members) {
    names.insert(member.facts.topics.begin(), member.facts.topics.end());
  }
  for (const auto& [expression, resolved] : state_.regexes) {
    names.insert(resolved.topics.begin(), resolved.topics.end());
  }
  return names;
}

bool ConsumerGroup::SubscribesTo(const std::string& topic) const {
  return std::any_of(state_.members.begin(), state_.members.end(), [&](const auto& entry) {
    const std::vector<std::string>& topics = entry.second.facts.topics;
    const auto regex = state_.regexes.find(entry.second.facts.topic_regex);
    return std::binary_search(topics.begin(), topics.end(), topic) ||
           (regex != state_.regexes.end() &&
            std::binary_search(regex->second.topics.begin(), regex->second.topics.end(), topic));
  });
}

}  // namespace garam
