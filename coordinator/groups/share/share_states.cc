#include "coordinator/groups/share/share_states.h"

#include <algorithm>
#include <limits>
#include <optional>
#include <utility>

#include "common/mutation.h"
#include "common/status.h"
#include "coordinator/groups/base/group_memory.h"
#include "coordinator/groups/share/share_records.h"

namespace garam {
namespace {

// The store has the committed copy of each state, and SharePartitionStates has another.
constexpr size_t kShareStateCopies = 2;

TopicIdPartition BeforePartitionsOf(const TopicId& topic) {
  return {topic, std::numeric_limits<int32_t>::min()};
}

TopicIdPartition AfterPartitionsOf(const TopicId& topic) {
  return {topic, std::numeric_limits<int32_t>::max()};
}

// Returns the epochs of a reset that was made in the epoch `earliest` or in any later one.
std::vector<EpochStart> UnknownEpochSince(Term earliest) {
  return {EpochStart{Term(0)}, EpochStart{std::max(earliest, Term(0))}};
}

}  // namespace

absl::Status ShareOwnerFenced() {
  return MakeError(Errc::kFencedStateEpoch,
                   "the share partition's state was reset, deleted or loaded by another leader");
}

SharePartitionStates::SharePartitionStates(std::string group, const MemoryBudget* memory,
                                           StoredShareStates stored)
    : group_(std::move(group)), memory_(memory), states_(std::move(stored)) {}

size_t SharePartitionStates::BytesPerState() const {
  return kShareStateCopies * kGroupEntryBytes + group_.size();
}

size_t SharePartitionStates::BytesToCreate(const AssignorTopic& topic) const {
  const auto existing = std::distance(states_.lower_bound({topic.id, 0}),
                                      states_.lower_bound({topic.id, topic.partition_count}));
  return static_cast<size_t>(topic.partition_count - existing) * BytesPerState();
}

void SharePartitionStates::CreateMissing(const AssignorTopic& topic, Records& records) {
  for (int32_t index = 0; index < topic.partition_count; ++index) {
    const TopicIdPartition partition{topic.id, index};
    if (states_.contains(partition)) continue;
    Put(partition, Initial(partition, topic.partition_count), records);
  }
}

const StoredShareState* SharePartitionStates::FirstOf(const TopicId& topic) const {
  const auto first = states_.lower_bound(BeforePartitionsOf(topic));
  return first != states_.end() && first->first.first == topic ? &first->second : nullptr;
}

// A partition that was added later starts at 0, so that the group misses none of its records. Each
// state has the initial count, because a failover may interrupt the creation of a topic's states.
StoredShareState SharePartitionStates::Initial(const TopicIdPartition& partition,
                                               int32_t partition_count) const {
  const StoredShareState* const other = FirstOf(partition.first);
  StoredShareState stored;
  stored.initial_partition_count =
      other != nullptr ? other->initial_partition_count : partition_count;
  if (partition.second >= stored.initial_partition_count) stored.state.start = Offset(0);
  return stored;
}

void SharePartitionStates::Put(const TopicIdPartition& partition, StoredShareState stored,
                               Records& records) {
  AddWholeState(partition, stored, records);
  states_.insert_or_assign(partition, std::move(stored));
}

void SharePartitionStates::AddWholeState(const TopicIdPartition& partition,
                                         StoredShareState& stored, Records& records) const {
  records.push_back(ShareStateRecord(group_, partition, stored));
  AddUpdateTombstones(partition, std::exchange(stored.updates, 0), records);
  stored.updates_size = 0;
}

void SharePartitionStates::AddTombstonesOf(const StoredShareStates::value_type& state,
                                           Records& records) const {
  records.push_back(ShareStateTombstone(group_, state.first));
  AddUpdateTombstones(state.first, state.second.updates, records);
}

// They follow the record that replaces the updates, because a failover may lose a later batch.
void SharePartitionStates::AddUpdateTombstones(const TopicIdPartition& partition, int32_t count,
                                               Records& records) const {
  for (int32_t i = 0; i < count; ++i) records.push_back(ShareUpdateTombstone(group_, partition, i));
}

absl::StatusOr<ShareState> SharePartitionStates::Load(const TopicIdPartition& partition,
                                                      ShareOwner owner, const GroupTopics& topics,
                                                      Records& records) {
  StoredShareState stored;
  if (const auto found = states_.find(partition); found != states_.end()) {
    stored = found->second;
  } else {
    const std::optional<std::string> name = topics.NameOf(partition.first);
    const std::optional<AssignorTopic> topic = name ? topics.Find(*name) : std::nullopt;
    if (!topic || partition.second < 0 || partition.second >= topic->partition_count) {
      return MakeError(Errc::kUnknownTopicId,
                       "the group's coordinator does not know the partition");
    }
    RETURN_IF_ERROR(CheckGroupMemory(memory_, BytesPerState(), /*is_new=*/false));
    stored = Initial(partition, topic->partition_count);
  }
  if (owner < stored.owner || (owner == stored.owner && stored.revoked)) return ShareOwnerFenced();
  // Release 0.2.0 stores no epochs. Its offsets refer to the log of the previous owner or, after a
  // reset, to any log since then.
  if (stored.state.epochs.empty() && !stored.revoked && stored.state.start >= Offset(0)) {
    stored.state.epochs.push_back({stored.owner.leader_epoch});
  } else if (stored.state.epochs.empty() && stored.state.start > Offset(0)) {
    stored.state.epochs = UnknownEpochSince(stored.owner.leader_epoch);
  }
  if (Mutated(Mutation::kShareLoadSetsEpoch)) stored.state.epochs.assign(1, {owner.leader_epoch});
  if (owner != stored.owner) stored.sequence = 0;
  stored.owner = owner;
  stored.revoked = false;
  // A repeated load appends too: only the commit shows that this coordinator is still current.
  Put(partition, stored, records);
  return std::move(stored.state);
}

absl::Status SharePartitionStates::Store(const TopicIdPartition& partition, ShareOwner owner,
                                         int64_t sequence, ShareState state,
                                         const StoredShareState* committed, Records& records) {
  RETURN_IF_ERROR(CheckShareState(state));
  const auto found = states_.find(partition);
  if (found == states_.end()) return ShareOwnerFenced();
  StoredShareState& stored = found->second;
  const bool is_owner = owner == stored.owner && !stored.revoked;
  if (!is_owner && !Mutated(Mutation::kShareOwnerIgnored)) return ShareOwnerFenced();
  if (is_owner && sequence <= stored.sequence) return absl::OkStatus();
  const size_t added =
      state.ranges.size() - std::min(state.ranges.size(), stored.state.ranges.size());
  RETURN_IF_ERROR(CheckGroupMemory(memory_, added * kShareStateCopies * sizeof(DeliveryRange),
                                   /*is_new=*/false));
  // An update must not depend on a record whose append may still fail.
  if (is_owner && committed != nullptr && *committed == stored) {
    if (auto update = ShareUpdateRecord(group_, partition, stored, sequence, state)) {
      RETURN_IF_ERROR(ApplyShareUpdate(*update->value, stored));
      records.push_back(*std::move(update));
      return absl::OkStatus();
    }
  }
  if (is_owner) stored.sequence = sequence;
  stored.state = std::move(state);
  AddWholeState(partition, stored, records);
  return absl::OkStatus();
}

absl::Status SharePartitionStates::Reset(const ShareStarts& starts, Records& records) {
  size_t bytes = 0;
  for (const auto& [partition, start] : starts)
    bytes += states_.contains(partition) ? 0 : BytesPerState();
  RETURN_IF_ERROR(CheckGroupMemory(memory_, bytes, /*is_new=*/true));
  for (const auto& [partition, start] : starts) {
    const auto found = states_.find(partition);
    // As in Kafka, if a reset creates the first states of a topic, its other partitions start at 0.
    StoredShareState stored = found != states_.end() ? found->second : Initial(partition, 0);
    stored.revoked = true;
    stored.state = {std::max(start.offset, Offset(-1))};
    if (start.leader_epoch > Term(0)) {
      stored.state.epochs.push_back({start.leader_epoch});
    } else if (start.recovery_epoch > Term(0)) {
      stored.state.epochs = UnknownEpochSince(start.recovery_epoch);
    }
    Put(partition, std::move(stored), records);
  }
  return absl::OkStatus();
}

bool SharePartitionStates::Delete(const TopicId& topic, Records& records) {
  const auto begin = states_.lower_bound(BeforePartitionsOf(topic));
  const auto end = states_.upper_bound(AfterPartitionsOf(topic));
  if (begin == end) return false;
  for (auto at = begin; at != end; ++at) AddTombstonesOf(*at, records);
  states_.erase(begin, end);
  return true;
}

void SharePartitionStates::DeleteIf(absl::FunctionRef<bool(const TopicId&)> is_deleted,
                                    Records& records) {
  for (auto at = states_.begin(); at != states_.end();) {
    const TopicId topic = at->first.first;
    at = states_.upper_bound(AfterPartitionsOf(topic));
    if (is_deleted(topic)) Delete(topic, records);
  }
}

void SharePartitionStates::AddTombstones(Records& records) const {
  for (const auto& state : states_) AddTombstonesOf(state, records);
}

}  // namespace garam
