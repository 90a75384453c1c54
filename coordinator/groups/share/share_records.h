// The records of share groups in __consumer_offsets. Those of the membership have Kafka's formats.
// The state of a share partition has formats of Garam's own: a whole state, and updates of it.
//
// Threads: any; no state.
#pragma once

#include <optional>
#include <string>
#include <vector>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "coordinator/groups/base/group_records.h"
#include "coordinator/groups/share/share_group_types.h"

namespace garam {

GroupRecord ShareEpochRecord(const std::string& group, int32_t epoch, int64_t topics_hash);
GroupRecord ShareMemberRecord(const std::string& group, const std::string& member,
                              const ShareMemberMetadata& metadata);
GroupRecord ShareTargetRecord(const std::string& group, const std::string& member,
                              const TopicPartitions& target);
GroupRecord ShareTargetEpochRecord(const std::string& group, int32_t epoch, int64_t now_ms);
GroupRecord ShareAssignmentRecord(const std::string& group, const std::string& id,
                                  const ShareGroupMember& member);
void AddShareMemberTombstones(const std::string& group, const std::string& member,
                              std::vector<GroupRecord>& records);
// Adds tombstones for the records of the membership. The group's own record is the last.
void AddShareTombstones(const std::string& group, const ShareMembership& membership,
                        std::vector<GroupRecord>& records);

GroupRecord ShareStateRecord(const std::string& group, const TopicIdPartition& partition,
                             const StoredShareState& stored);
GroupRecord ShareStateTombstone(const std::string& group, const TopicIdPartition& partition);
GroupRecord ShareUpdateTombstone(const std::string& group, const TopicIdPartition& partition,
                                 int32_t number);
// The update that turns `stored` into `next`. Nothing if the whole state should be written instead:
// its epochs have changed, or it is smaller than the updates since the last whole state.
std::optional<GroupRecord> ShareUpdateRecord(const std::string& group,
                                             const TopicIdPartition& partition,
                                             const StoredShareState& stored, int64_t sequence,
                                             const ShareState& next);
// Ignores an update of another state than `stored`, which a partly compacted log can have.
// kCorruptRecord, kUnsupportedVersion.
absl::Status ApplyShareUpdate(const Bytes& value, StoredShareState& stored);
// kCorruptRecord, kUnsupportedVersion.
absl::StatusOr<StoredShareState> ParseShareState(const Bytes& value);
// Checks the invariants of ShareState, and that it may be stored. kInvalidRequest.
absl::Status CheckShareState(const ShareState& state);

// Applies a record of the membership, and ignores all others. The caller handles the tombstone of
// the group's own record. kCorruptRecord, kUnsupportedVersion.
absl::Status ApplyRecord(const GroupRecordKey& key, const std::optional<Bytes>& value,
                         ShareMembership& membership);

// The group id in the key of a membership record; null for other keys.
const std::string* ShareGroupOf(const GroupRecordKey& key);

}  // namespace garam
