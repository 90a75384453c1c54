// What the committed records of one partition of __consumer_offsets say: every replica keeps it, so
// that a new coordinator knows it at once (docs/design/groups.md#the-coordinator-follows-the-log).
//
// Threads: its owner's.
#pragma once

#include <cstddef>
#include <cstdint>
#include <map>
#include <optional>
#include <set>
#include <string>
#include <utility>
#include <vector>

#include "absl/container/flat_hash_map.h"
#include "absl/functional/function_ref.h"
#include "absl/status/status.h"
#include "common/types/transaction.h"
#include "coordinator/groups/base/group_records.h"
#include "coordinator/groups/base/group_types.h"
#include "coordinator/groups/consumer/consumer_types.h"
#include "coordinator/groups/share/share_group_types.h"
#include "coordinator/groups/streams/streams_types.h"

namespace garam {

class GroupStore {
 public:
  using Offsets = std::map<TopicPartition, CommittedOffset>;

  // What an open transaction has committed. Of the records of one partition the last one in the log
  // counts, whichever transaction ends first: it is the one that compaction leaves.
  struct PendingOffset {
    int64_t producer_id = -1;
    uint64_t place = 0;  // In the order of all records.
    GroupRecord record{};
  };

  struct Group {
    // A group that went from one protocol to another has the records of one only.
    std::optional<kafka::GroupMetadataValue> classic{};
    std::optional<ConsumerGroupState> consumer{};
    std::optional<StreamsGroupState> streams{};
    std::optional<ShareMembership> share{};
    StoredShareStates share_states{};
    Offsets offsets{};
    std::map<TopicPartition, std::vector<PendingOffset>> pending{};  // None is before `offsets`.
    bool transactional = false;  // A transaction has committed offsets of the group.
    bool is_share_group() const { return share || !share_states.empty(); }
    bool empty() const {
      return !classic && !consumer && !streams && !is_share_group() && offsets.empty() &&
             pending.empty();
    }
  };

  // Takes one committed record, in the order of the log. kCorruptRecord, kUnsupportedVersion: it is
  // left out.
  absl::Status Apply(const GroupRecord& record) { return Apply(record, ++last_place_); }
  // The same for one of a transaction, and the end of the producer's transaction; the groups that
  // it was about.
  absl::Status ApplyPending(const GroupRecord& record, int64_t producer_id);
  std::set<std::string> EndTransaction(int64_t producer_id, TransactionResult result);
  void Clear() { *this = GroupStore(); }

  // Null when nothing is kept of the group.
  const Group* Find(const std::string& group) const;
  const absl::flat_hash_map<std::string, Group>& groups() const { return groups_; }
  // Visits the state of every share partition. Those of a group are consecutive, and ordered by
  // topic id and partition. The topic of a state may have been deleted.
  void ForEachShareState(
      absl::FunctionRef<void(const SharePartitionKey&, const ShareState&)> visit) const;
  // About what all of it takes in memory.
  size_t bytes() const { return bytes_; }

 private:
  using Row = std::pair<std::string, TopicPartition>;  // Of a group.

  absl::Status Apply(const GroupRecord& record, uint64_t place);
  std::optional<PendingOffset> TakePending(const Row& row, int64_t producer_id);
  void DropPending(const Row& row, uint64_t before);
  // For all kinds of groups that the broker assigns to: `GroupKey` is of the record with which
  // such a group goes.
  template <class GroupKey, class State>
  absl::Status ApplyTo(std::optional<State> Group::* kind, const std::string& group,
                       const GroupRecordKey& key, const std::optional<Bytes>& value);
  absl::Status ApplyShareState(const kafka::SharePartitionStateKey& key,
                               const std::optional<Bytes>& value);
  absl::Status UpdateShareState(const kafka::SharePartitionUpdateKey& key, const Bytes& value);
  void Drop(const std::string& group);
  void Count(const GroupRecord& record, const GroupRecordKey& key);

  absl::flat_hash_map<std::string, Group> groups_;
  absl::flat_hash_map<size_t, uint32_t> row_bytes_;   // By the hash of the record's key.
  absl::flat_hash_map<int64_t, std::set<Row>> open_;  // Of each producer's transaction.
  uint64_t last_place_ = 0;
  size_t bytes_ = 0;
};

}  // namespace garam
