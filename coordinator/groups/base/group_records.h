// The records of __consumer_offsets, in Kafka's own formats: a key that begins with its kind, a
// value that begins with its version. Those of consumer groups: consumer_records.h; those of
// streams groups: streams_records.h; those of share groups: share_records.h.
//
// Threads: any.
#pragma once

#include <optional>
#include <string>
#include <string_view>
#include <variant>
#include <vector>

#include "absl/status/statusor.h"
#include "common/types/keyed_record.h"
#include "coordinator/groups/base/group_types.h"
#include "proto/kafka/group_records.h"
#include "proto/kafka/share_group_records.h"
#include "proto/kafka/share_state_records.h"
#include "proto/kafka/streams_group_records.h"

namespace garam {

using GroupRecord = KeyedRecord;

GroupRecord OffsetRecord(const std::string& group, const TopicPartition& partition,
                         const CommittedOffset& offset);
GroupRecord OffsetTombstone(const std::string& group, const TopicPartition& partition);
GroupRecord MetadataRecord(const std::string& group, const kafka::GroupMetadataValue& value);
GroupRecord MetadataTombstone(const std::string& group);

// Splits `records` into batches of about 1 MiB, in order. No batch is empty.
std::vector<std::vector<GroupRecord>> SplitIntoBatches(std::vector<GroupRecord> records);

// What a record is about. std::monostate: a kind that this broker does not know, as a newer one may
// have written.
using GroupRecordKey = std::variant<
    std::monostate, kafka::OffsetCommitKey, kafka::GroupMetadataKey,
    kafka::ConsumerGroupMetadataKey, kafka::ConsumerGroupMemberMetadataKey,
    kafka::ConsumerGroupTargetAssignmentMetadataKey, kafka::ConsumerGroupTargetAssignmentMemberKey,
    kafka::ConsumerGroupCurrentMemberAssignmentKey, kafka::ConsumerGroupRegularExpressionKey,
    kafka::StreamsGroupMetadataKey, kafka::StreamsGroupMemberMetadataKey,
    kafka::StreamsGroupTargetAssignmentMetadataKey, kafka::StreamsGroupTargetAssignmentMemberKey,
    kafka::StreamsGroupCurrentMemberAssignmentKey, kafka::StreamsGroupTopologyKey,
    kafka::ShareGroupMetadataKey, kafka::ShareGroupMemberMetadataKey,
    kafka::ShareGroupTargetAssignmentMetadataKey, kafka::ShareGroupTargetAssignmentMemberKey,
    kafka::ShareGroupCurrentMemberAssignmentKey, kafka::SharePartitionStateKey,
    kafka::SharePartitionUpdateKey>;

// kCorruptRecord.
absl::StatusOr<GroupRecordKey> ParseKey(const Bytes& key);
absl::StatusOr<CommittedOffset> ParseOffset(const Bytes& value);
absl::StatusOr<kafka::GroupMetadataValue> ParseMetadata(const Bytes& value);

}  // namespace garam
