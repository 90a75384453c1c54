#include "coordinator/groups/group_coordinator.h"

#include <algorithm>
#include <type_traits>

#include "absl/strings/str_cat.h"
#include "common/check.h"
#include "common/status.h"
#include "common/text/utf8_prefix.h"
#include "common/uuid.h"
#include "coordinator/groups/base/group_errors.h"
#include "coordinator/groups/consumer/consumer_records.h"
#include "coordinator/groups/offset_rules.h"
#include "coordinator/groups/share/share_group.h"

namespace garam {

GroupCoordinator::GroupCoordinator(Env env)
    : env_(std::move(env)),
      shares_({.limits = env_.limits,
               .now = env_.now,
               .topics = env_.topics,
               .times = env_.share_times,
               .may_store_updates = env_.may_store_share_updates,
               .memory = env_.memory},
              *this) {}

GroupCoordinator::~GroupCoordinator() = default;

template <class Work>
auto GroupCoordinator::With(const std::string& group, Work work, Cause cause) {
  if constexpr (std::is_void_v<decltype(work())>) {
    work();
    Settle(group, cause);
    RunReplies();
  } else {
    auto result = work();
    Settle(group, cause);
    RunReplies();
    return result;
  }
}

absl::Status GroupCoordinator::Apply(const GroupRecord& record) {
  absl::Status status = store_.Apply(record);
  Charge();
  return status;
}

absl::Status GroupCoordinator::ApplyPending(const GroupRecord& record, int64_t producer_id) {
  absl::Status status = store_.ApplyPending(record, producer_id);
  Charge();
  return status;
}

void GroupCoordinator::EndTransaction(int64_t producer_id, TransactionResult result) {
  // Those that only it knew of go with it.
  for (const std::string& group : store_.EndTransaction(producer_id, result)) Settle(group);
  Charge();
}

void GroupCoordinator::Clear() {
  store_.Clear();
  Charge();
}

void GroupCoordinator::Charge() {
  const size_t bytes = store_.bytes() + live_bytes_;
  if (env_.memory == nullptr || charge_.bytes() == bytes) return;
  charge_ = MemoryBudget::Charge();  // First, or both would count.
  charge_ = env_.memory->ChargeAnyway(bytes);
}

void GroupCoordinator::Lead() {
  if (leads_) return;
  leads_ = true;
  ++leadership_;
  for (const auto& [name, stored] : store_.groups()) Settle(name);
}

void GroupCoordinator::LeadInMemory() {
  in_memory_ = true;
  Lead();
}

void GroupCoordinator::Resign() {
  in_memory_ = false;
  if (!std::exchange(leads_, false)) return;
  for (auto& [name, group] : groups_) {
    if (group->classic) group->classic->Fail(NotCoordinator());
  }
  groups_.clear();
  deadlines_.clear();
  live_bytes_ = 0;
  Charge();
  RunReplies();
}

// Null when there is none.
absl::StatusOr<GroupCoordinator::Group*> GroupCoordinator::Find(const std::string& group) const {
  if (!leads_) return NotCoordinator();
  const auto found = groups_.find(group);
  if (found == groups_.end()) return nullptr;
  if (found->second->deleting) {
    return MakeError(Errc::kCoordinatorLoading, "the group is being deleted: try again");
  }
  if (found->second->reloading) {
    return Reading();
  }
  return found->second.get();
}

absl::StatusOr<GroupCoordinator::Group*> GroupCoordinator::FindNamed(
    const std::string& group) const {
  if (group.empty()) return EmptyGroupId();
  return Find(group);
}

GroupCoordinator::Group& GroupCoordinator::Make(const std::string& group,
                                                const GroupStore::Group* stored) {
  auto& place = groups_[group];
  place = std::make_unique<Group>();
  const Moment now = env_.now();
  // A change of protocol that was stored by half leaves an empty group of the other one.
  const auto is_it = [&](const auto& assigned, bool has_other) {
    return assigned && (!has_other || !assigned->members.empty());
  };
  if (stored != nullptr && stored->is_share_group()) {
    place->share =
        shares_.NewGroup(group, stored->share.value_or(ShareMembership()), stored->share_states);
  } else if (stored != nullptr && is_it(stored->consumer, stored->classic || stored->streams)) {
    place->consumer = std::make_unique<ConsumerGroup>(ConsumerEnvOf(group), *stored->consumer, now);
  } else if (stored != nullptr && is_it(stored->streams, stored->classic.has_value())) {
    place->streams = std::make_unique<StreamsGroup>(StreamsEnvOf(group), *stored->streams, now);
  } else if (stored != nullptr && stored->classic) {
    place->classic = std::make_unique<ClassicGroup>(EnvOf(group), *stored->classic, now);
  } else {
    place->classic = std::make_unique<ClassicGroup>(EnvOf(group), now);
  }
  place->members = place->size();
  place->generation = place->current();
  return *place;
}

ClassicGroup::Env GroupCoordinator::EnvOf(const std::string& group) {
  auto write = [this, group](kafka::GroupMetadataValue value, StatusDone done) {
    Append({MetadataRecord(group, value)},
           [this, group, done = std::move(done)](absl::Status status) mutable {
             std::move(done)(std::move(status));
             Settle(group);
             RunReplies();
           });
  };
  return {env_.limits, std::move(write), replies_, env_.now, env_.memory};
}

// What comes after a change of leadership is nobody's any more.
void GroupCoordinator::Append(std::vector<GroupRecord> records, StatusDone done,
                              const std::optional<ProducerIdentity>& producer,
                              const TransactionPermit& permit) {
  StatusDone finish = lifetime_.Guard(
      [this, leadership = leadership_, done = std::move(done)](absl::Status status) mutable {
        if (!leads_ || leadership != leadership_) status = NotCoordinator();
        if (ErrcOf(status) == Errc::kRecordTooLarge) {
          status = MakeError(Errc::kGroupFull, "the group is too large to be stored");
        }
        std::move(done)(std::move(status));
      });
  if (producer)
    return env_.append_pending(std::move(records), *producer, permit, std::move(finish));
  env_.append(std::move(records), std::move(finish));
}

AssignedGroup* GroupCoordinator::Group::assigned() const {
  if (consumer) return consumer.get();
  if (streams) return streams.get();
  return share.get();
}

// Judged from outside: whatever deals partitions out anew begins a generation, or an epoch.
void GroupCoordinator::WatchRebalance(const std::string& name, Group& group, Cause cause) const {
  RebalanceNotes& notes = group.classic ? group.classic->notes() : group.assigned()->notes();
  const size_t members = group.size();
  const size_t had = std::exchange(group.members, members);
  const bool joining =
      group.classic && group.classic->state() == ClassicGroup::State::kPreparingRebalance;
  const int32_t current = group.current();
  const bool anew = std::exchange(group.generation, current) != current;
  if ((joining || anew) && !group.rebalance) {
    const char* const reason = members > had           ? "join"
                               : members == had        ? "metadata"
                               : cause == Cause::kTime ? "timeout"
                                                       : "leave";
    group.rebalance = {reason, env_.now().mono, members == had ? MemberLabel() : notes.member};
  }
  if (!group.rebalance || !(group.empty() || group.AllHavePartitions())) return;
  Group::Rebalance rebalance = *std::exchange(group.rebalance, std::nullopt);
  const int32_t moved = std::exchange(notes, {}).moved;
  if (!env_.rebalanced) return;
  env_.rebalanced({.group = name,
                   .protocol = group.classic ? "classic" : group.assigned()->type(),
                   .cause = rebalance.cause,
                   .member = std::move(rebalance.member),
                   .took = env_.now().mono - rebalance.since,
                   .generation = current,
                   .members = members,
                   .moved = moved});
}

void GroupCoordinator::Settle(const std::string& group, Cause cause) {
  const auto found = groups_.find(group);
  // Committed offsets create a group that has no entry yet.
  const GroupStore::Group* const stored =
      found == groups_.end() && leads_ ? store_.Find(group) : nullptr;
  if (found == groups_.end() && stored == nullptr) return;
  Group& entry = stored != nullptr ? Make(group, stored) : *found->second;
  WatchRebalance(group, entry, cause);
  // Somebody asked, and nothing came of it.
  const bool vain = entry.classic && entry.classic->untouched() && !entry.deleting &&
                    !entry.reloading && entry.last_append == nullptr;
  if (vain && store_.Find(group) == nullptr) return Erase(group);
  const size_t bytes = entry.classic ? entry.classic->bytes() : 0;
  GARAM_CHECK(live_bytes_ >= entry.bytes);
  live_bytes_ = live_bytes_ - std::exchange(entry.bytes, bytes) + bytes;
  Charge();
  std::optional<MonoTime> next;
  if (!entry.reloading) {
    const AssignedGroup* const assigned = entry.assigned();
    next = assigned != nullptr ? assigned->NextDeadline() : entry.classic->NextDeadline();
  }
  if (next == entry.deadline) return;
  if (entry.deadline) deadlines_.erase({*entry.deadline, group});
  if (next) deadlines_.emplace(*next, group);
  entry.deadline = next;
}

void GroupCoordinator::Erase(const std::string& group) {
  const auto found = groups_.find(group);
  if (found == groups_.end()) return;
  if (found->second->deadline) deadlines_.erase({*found->second->deadline, group});
  GARAM_CHECK(live_bytes_ >= found->second->bytes);
  live_bytes_ -= found->second->bytes;
  groups_.erase(found);
  Charge();
}

void GroupCoordinator::RunReplies() {
  while (!replies_.empty()) {
    for (Task& reply : std::exchange(replies_, {})) std::move(reply)();
  }
}

void GroupCoordinator::Tick() {
  const Moment now = env_.now();
  // Each group once, so that a deadline that stays in the past cannot hold the event loop.
  std::vector<std::string> due;
  for (const auto& [deadline, group] : deadlines_) {
    if (deadline > now.mono) break;
    due.push_back(group);
  }
  for (const std::string& group : due) {
    const auto found = groups_.find(group);
    if (found == groups_.end() || found->second->reloading) continue;
    Group& entry = *found->second;
    const auto tick = [&] {
      if (entry.classic) return entry.classic->Tick(now);
      std::vector<GroupRecord> records;
      entry.assigned()->Tick(now, records);
      if (entry.consumer) MaybeDowngrade(group, entry, records);
      AppendOf(group, entry, std::move(records), [](absl::Status) {});
    };
    With(group, tick, Cause::kTime);
  }
}

std::optional<MonoTime> GroupCoordinator::NextDeadline() const {
  if (deadlines_.empty()) return std::nullopt;
  return deadlines_.begin()->first;
}

std::string GroupCoordinator::FreshMemberId(const JoinRequest& request) {
  // The whole id must fit a string of the protocol, which a client id can fill alone.
  constexpr size_t kPrefixBytesMax = 32'000;
  const std::string prefix = request.member.instance_id.value_or(request.client_id);
  return absl::StrCat(std::string(Utf8Prefix(prefix, kPrefixBytesMax)), "-",
                      Uuid::Generate(env_.random).ToHyphenated());
}

// For one group more.
absl::Status GroupCoordinator::CheckRoom() const {
  if (groups_.size() < env_.limits.groups_max) return absl::OkStatus();
  return MakeError(
      Errc::kGroupFull,
      "the limit on the number of groups is reached: delete groups, or raise garam.groups.max");
}

absl::Status GroupCoordinator::CheckJoin(const JoinRequest& request) const {
  if (request.session_timeout < env_.limits.session_timeout_min ||
      request.session_timeout > env_.limits.session_timeout_max) {
    return MakeError(Errc::kInvalidSessionTimeout,
                     "session.timeout.ms is not between the broker's group.min.session.timeout.ms "
                     "and group.max.session.timeout.ms");
  }
  return absl::OkStatus();
}

void GroupCoordinator::Join(const std::string& group, JoinRequest request, JoinDone done) {
  const auto refuse = [&](absl::Status status) {
    std::move(done)({std::move(status), request.member.id});
  };
  absl::StatusOr<Group*> found = FindNamed(group);
  if (!found.ok()) return refuse(found.status());
  if (absl::Status status = CheckJoin(request); !status.ok()) return refuse(status);
  if (*found == nullptr) {
    if (!request.member.id.empty()) return refuse(UnknownMember());
    if (absl::Status status = CheckRoom(); !status.ok()) return refuse(status);
    found = &Make(group, nullptr);
  }
  request.fresh_member_id = FreshMemberId(request);
  if ((*found)->consumer && !(*found)->empty()) {
    return With(group, [&] { JoinConsumers(group, **found, request, std::move(done)); });
  }
  if (!(*found)->classic && !(*found)->IsUnused()) return refuse(ProtocolDiffers());
  if (!(*found)->classic) BecomeClassic(group);
  With(group, [&] { (*found)->classic->Join(std::move(request), env_.now(), std::move(done)); });
}

void GroupCoordinator::Sync(const std::string& group, SyncRequest request, SyncDone done) {
  const auto refuse = [&](absl::Status status) { std::move(done)({std::move(status)}); };
  absl::StatusOr<Group*> found = FindNamed(group);
  if (!found.ok()) return refuse(found.status());
  if (*found == nullptr || !(*found)->TakesClassicMembers()) return refuse(UnknownMember());
  if ((*found)->consumer) {
    return With(group, [&] { SyncConsumers(group, **found, request, std::move(done)); });
  }
  With(group, [&] { (*found)->classic->Sync(std::move(request), env_.now(), std::move(done)); });
}

absl::Status GroupCoordinator::Heartbeat(const std::string& group, const MemberName& member,
                                         int32_t generation) {
  ASSIGN_OR_RETURN(Group* const found, FindNamed(group));
  if (found == nullptr || !found->TakesClassicMembers()) return UnknownMember();
  return With(group, [&] {
    return found->consumer ? found->consumer->Heartbeat(member, generation, env_.now())
                           : found->classic->Heartbeat(member, generation, env_.now());
  });
}

absl::StatusOr<std::vector<absl::Status>> GroupCoordinator::Leave(
    const std::string& group, const std::vector<MemberName>& members) {
  ASSIGN_OR_RETURN(Group* const found, FindNamed(group));
  return With(group, [&] {
    if (found != nullptr && found->consumer) return LeaveConsumers(group, *found, members);
    std::vector<absl::Status> statuses;
    for (const MemberName& member : members) {
      const bool is_classic = found != nullptr && found->classic;
      statuses.push_back(is_classic ? found->classic->Leave(member, env_.now()) : UnknownMember());
    }
    return statuses;
  });
}

// Where there is no such group yet: whoever assigns partitions to itself needs no members to keep
// its offsets.
absl::Status GroupCoordinator::CheckFirstCommit(const std::string& group,
                                                const OffsetCommit& commit) const {
  if (commit.generation < 0) return CheckRoom();
  if (commit.knows_epochs) return NoSuchGroup(group);
  return MakeError(Errc::kIllegalGeneration, "the group does not exist: rejoin");
}

void GroupCoordinator::CommitOffsets(const std::string& group, OffsetCommit commit,
                                     StatusDone done) {
  const absl::StatusOr<Group*> found = Find(group);
  if (!found.ok()) return std::move(done)(found.status());
  absl::Status may = *found == nullptr
                         ? CheckFirstCommit(group, commit)
                         : With(group, [&] { return CheckCommit(group, **found, commit); });
  may.Update(CheckCommitFits(group, store_.Find(group), commit.offsets, env_.limits, env_.memory));
  if (in_memory_) may.Update(OffsetsAreReadOnly());
  if (!may.ok() || commit.offsets.empty()) return std::move(done)(std::move(may));
  std::vector<GroupRecord> records;
  records.reserve(commit.offsets.size());
  for (const auto& [partition, offset] : commit.offsets) {
    records.push_back(OffsetRecord(group, partition, offset));
  }
  auto finish = [this, group, done = std::move(done)](absl::Status status) mutable {
    if (!groups_.contains(group)) Settle(group);
    if (const auto entry = groups_.find(group); entry != groups_.end() && status.ok()) {
      ++entry->second->offset_commits;
    }
    // An append that has timed out may still commit, and create the group then.
    if (!status.ok() && leads_ && store_.Find(group) == nullptr) {
      env_.drain(lifetime_.Guard([this, group](const absl::Status&) { Settle(group); }));
    }
    std::move(done)(std::move(status));
  };
  Append(std::move(records), std::move(finish), commit.producer, commit.permit);
}

absl::Status GroupCoordinator::CheckStableOffsetsKnown(const std::string& group) const {
  const GroupStore::Group* const stored = in_memory_ ? store_.Find(group) : nullptr;
  return stored != nullptr && stored->transactional ? OffsetsAreReadOnly() : absl::OkStatus();
}

bool GroupCoordinator::HasPending(const std::string& group, const TopicPartition& partition) const {
  const GroupStore::Group* const stored = store_.Find(group);
  return stored != nullptr && stored->pending.contains(partition);
}

absl::StatusOr<const GroupStore::Offsets*> GroupCoordinator::OffsetsOf(
    const std::string& group, const std::optional<EpochOfMember>& by) const {
  if (!leads_) return NotCoordinator();
  const auto known = groups_.find(group);
  if (known != groups_.end() && !known->second->CommitsOffsets()) return nullptr;
  if (by && known != groups_.end() && known->second->assigned() != nullptr) {
    RETURN_IF_ERROR(known->second->assigned()->CheckFetch(by->member, by->epoch));
  }
  const GroupStore::Group* const stored = store_.Find(group);
  return stored == nullptr ? nullptr : &stored->offsets;
}

absl::StatusOr<GroupDescription> GroupCoordinator::Describe(const std::string& group) const {
  ASSIGN_OR_RETURN(const Group* const found, Find(group));
  if (found == nullptr || !found->classic) {
    GroupDescription dead;
    dead.state = "Dead";
    return dead;
  }
  return found->classic->Describe();
}

absl::StatusOr<std::vector<GroupListing>> GroupCoordinator::List() const {
  if (!leads_) return NotCoordinator();
  std::vector<GroupListing> listings;
  listings.reserve(groups_.size());
  for (const auto& [name, group] : groups_) {
    if (const AssignedGroup* const assigned = group->assigned()) {
      const std::string type(assigned->type());
      listings.push_back({name, type, std::string(assigned->StateName()), type, assigned->size(),
                          assigned->epoch(), group->offset_commits});
    } else {
      listings.push_back({name, group->classic->protocol_type(),
                          std::string(ClassicGroup::NameOf(group->classic->state())), "classic",
                          group->classic->size(), group->classic->generation(),
                          group->offset_commits});
    }
  }
  return listings;
}

}  // namespace garam
