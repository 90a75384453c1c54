// The records of streams groups (KIP-1071) in __consumer_offsets, in Kafka's own formats: two for
// the group, two for each member, and two for what it is to have.
//
// Threads: any.
#pragma once

#include <string>
#include <vector>

#include "absl/status/status.h"
#include "coordinator/groups/group_records.h"
#include "coordinator/groups/streams/streams_types.h"

namespace garam {

// Its epoch, and what of the cluster it hangs on.
GroupRecord StreamsGroupRecord(const std::string& group, const StreamsGroupState& state);
GroupRecord StreamsTopologyRecord(const std::string& group, const StreamsTopology& topology);
GroupRecord StreamsFactsRecord(const std::string& group, const std::string& member,
                               const StreamsMemberMetadata& facts);
GroupRecord StreamsTargetRecord(const std::string& group, const std::string& member,
                                const TaskSet& target);
// After those of the members: with it the assignment is there.
GroupRecord StreamsTargetEpochRecord(const std::string& group, int32_t epoch, int64_t now_ms);
// Its epochs and tasks; what it says of itself is in StreamsFactsRecord.
GroupRecord StreamsAssignmentRecord(const std::string& group, const std::string& id,
                                    const StreamsMember& member);

// Everything that is kept of the member goes.
void AddStreamsMemberTombstones(const std::string& group, const std::string& member,
                                std::vector<GroupRecord>& records);
// Everything that is kept of the group, its offsets apart, goes.
void AddStreamsTombstones(const std::string& group, const StreamsGroupState& state,
                          std::vector<GroupRecord>& records);

// Takes a record into `state`; records with other keys change nothing. kCorruptRecord,
// kUnsupportedVersion. A group whose own record is a tombstone is gone: that is the caller's.
absl::Status ApplyRecord(const GroupRecordKey& key, const std::optional<Bytes>& value,
                         StreamsGroupState& state);

// The group that a record of a streams group is about; null for other records.
const std::string* StreamsGroupOf(const GroupRecordKey& key);

}  // namespace garam
