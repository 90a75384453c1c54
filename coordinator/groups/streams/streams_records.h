// The records of streams groups (KIP-1071) in __consumer_offsets, in Kafka's formats. A group has
// records for its epoch, topology and target epoch. A member has records for its metadata, target
// assignment and current assignment.
//
// Threads: any.
#pragma once

#include <string>
#include <vector>

#include "absl/status/status.h"
#include "coordinator/groups/base/group_records.h"
#include "coordinator/groups/streams/streams_types.h"

namespace garam {

// The group epoch, with the topics hash and the settings that it is based on.
GroupRecord StreamsGroupRecord(const std::string& group, const StreamsGroupState& state);
GroupRecord StreamsTopologyRecord(const std::string& group, const StreamsTopology& topology);
GroupRecord StreamsMemberMetadataRecord(const std::string& group, const std::string& member,
                                        const StreamsMemberMetadata& metadata);
GroupRecord StreamsTargetRecord(const std::string& group, const std::string& member,
                                const TaskSet& target);
// Follows the members' target records, and marks the target assignment as complete.
GroupRecord StreamsTargetEpochRecord(const std::string& group, int32_t epoch, int64_t now_ms);
// The member's epochs and current tasks.
GroupRecord StreamsAssignmentRecord(const std::string& group, const std::string& id,
                                    const StreamsMember& member);

// Adds tombstones for all records of the member.
void AddStreamsMemberTombstones(const std::string& group, const std::string& member,
                                std::vector<GroupRecord>& records);
// Adds tombstones for all records of the group except its offsets.
void AddStreamsTombstones(const std::string& group, const StreamsGroupState& state,
                          std::vector<GroupRecord>& records);

// Applies a record to `state`, and ignores records that are not of a streams group. After the
// tombstone of the group record, the caller must delete the state. kCorruptRecord,
// kUnsupportedVersion.
absl::Status ApplyRecord(const GroupRecordKey& key, const std::optional<Bytes>& value,
                         StreamsGroupState& state);

// The group id in the key of a streams group's record; null for other keys.
const std::string* StreamsGroupOf(const GroupRecordKey& key);

}  // namespace garam
