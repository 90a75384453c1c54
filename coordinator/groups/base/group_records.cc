#include "coordinator/groups/base/group_records.h"

#include <utility>

#include "common/status.h"
#include "coordinator/groups/base/record_codec.h"
#include "proto/kafka/reader.h"

namespace garam {
namespace {

// What Kafka writes; others are read too. The one with an expiry time is the only one that has it.
constexpr int16_t kOffsetValueVersion = 4;
constexpr int16_t kExpiringOffsetValueVersion = 1;
constexpr int16_t kGroupValueVersion = 3;

Bytes OffsetKey(const std::string& group, const TopicPartition& partition) {
  kafka::OffsetCommitKey key;
  key.group = group;
  key.topic = partition.first;
  key.partition = partition.second;
  return EncodeRecordKey(kOffsetKind, key);
}

Bytes GroupKey(const std::string& group) {
  kafka::GroupMetadataKey key;
  key.group = group;
  return EncodeRecordKey(kGroupKind, key);
}

}  // namespace

GroupRecord OffsetRecord(const std::string& group, const TopicPartition& partition,
                         const CommittedOffset& offset) {
  kafka::OffsetCommitValue value;
  value.offset = offset.offset.value();
  value.leader_epoch = offset.leader_epoch;
  value.metadata = offset.metadata;
  value.commit_timestamp = offset.commit_timestamp_ms;
  value.expire_timestamp = offset.expire_timestamp_ms;
  value.topic_id = offset.topic_id;
  const int16_t version =
      offset.expire_timestamp_ms == -1 ? kOffsetValueVersion : kExpiringOffsetValueVersion;
  return {OffsetKey(group, partition), EncodeRecordPart(version, value, version)};
}

GroupRecord OffsetTombstone(const std::string& group, const TopicPartition& partition) {
  return {OffsetKey(group, partition), std::nullopt};
}

GroupRecord MetadataRecord(const std::string& group, const kafka::GroupMetadataValue& value) {
  return {GroupKey(group), EncodeRecordPart(kGroupValueVersion, value, kGroupValueVersion)};
}

GroupRecord MetadataTombstone(const std::string& group) { return {GroupKey(group), std::nullopt}; }

std::vector<std::vector<GroupRecord>> SplitIntoBatches(std::vector<GroupRecord> records) {
  constexpr size_t kBatchBytes = 1 << 20;
  std::vector<std::vector<GroupRecord>> batches;
  size_t bytes = 0;
  for (GroupRecord& record : records) {
    if (batches.empty() || bytes >= kBatchBytes) {
      batches.emplace_back();
      bytes = 0;
    }
    bytes += record.key.size() + (record.value ? record.value->size() : 0);
    batches.back().push_back(std::move(record));
  }
  return batches;
}

absl::StatusOr<GroupRecordKey> ParseKey(const Bytes& key) {
  kafka::Reader reader(key);
  switch (reader.Int<int16_t>("kind")) {
    case kOldOffsetKind:
    case kOffsetKind:
      return kafka::DecodeRecordKey<kafka::OffsetCommitKey>(reader);
    case kGroupKind:
      return kafka::DecodeRecordKey<kafka::GroupMetadataKey>(reader);
    case kConsumerGroupKind:
      return kafka::DecodeRecordKey<kafka::ConsumerGroupMetadataKey>(reader);
    case kConsumerMemberKind:
      return kafka::DecodeRecordKey<kafka::ConsumerGroupMemberMetadataKey>(reader);
    case kConsumerTargetKind:
      return kafka::DecodeRecordKey<kafka::ConsumerGroupTargetAssignmentMetadataKey>(reader);
    case kConsumerTargetMemberKind:
      return kafka::DecodeRecordKey<kafka::ConsumerGroupTargetAssignmentMemberKey>(reader);
    case kConsumerAssignmentKind:
      return kafka::DecodeRecordKey<kafka::ConsumerGroupCurrentMemberAssignmentKey>(reader);
    case kConsumerRegexKind:
      return kafka::DecodeRecordKey<kafka::ConsumerGroupRegularExpressionKey>(reader);
    case kStreamsGroupKind:
      return kafka::DecodeRecordKey<kafka::StreamsGroupMetadataKey>(reader);
    case kStreamsMemberKind:
      return kafka::DecodeRecordKey<kafka::StreamsGroupMemberMetadataKey>(reader);
    case kStreamsTargetKind:
      return kafka::DecodeRecordKey<kafka::StreamsGroupTargetAssignmentMetadataKey>(reader);
    case kStreamsTargetMemberKind:
      return kafka::DecodeRecordKey<kafka::StreamsGroupTargetAssignmentMemberKey>(reader);
    case kStreamsAssignmentKind:
      return kafka::DecodeRecordKey<kafka::StreamsGroupCurrentMemberAssignmentKey>(reader);
    case kStreamsTopologyKind:
      return kafka::DecodeRecordKey<kafka::StreamsGroupTopologyKey>(reader);
    case kShareMemberKind:
      return kafka::DecodeRecordKey<kafka::ShareGroupMemberMetadataKey>(reader);
    case kShareGroupKind:
      return kafka::DecodeRecordKey<kafka::ShareGroupMetadataKey>(reader);
    case kShareTargetKind:
      return kafka::DecodeRecordKey<kafka::ShareGroupTargetAssignmentMetadataKey>(reader);
    case kShareTargetMemberKind:
      return kafka::DecodeRecordKey<kafka::ShareGroupTargetAssignmentMemberKey>(reader);
    case kShareAssignmentKind:
      return kafka::DecodeRecordKey<kafka::ShareGroupCurrentMemberAssignmentKey>(reader);
    case kShareStateKind:
      return kafka::DecodeRecordKey<kafka::SharePartitionStateKey>(reader);
    case kShareUpdateKind:
      return kafka::DecodeRecordKey<kafka::SharePartitionUpdateKey>(reader);
    default:
      return GroupRecordKey();
  }
}

absl::StatusOr<CommittedOffset> ParseOffset(const Bytes& value) {
  ASSIGN_OR_RETURN(kafka::OffsetCommitValue parsed,
                   DecodeRecordValue<kafka::OffsetCommitValue>(value));
  return CommittedOffset{Offset(parsed.offset),      parsed.leader_epoch,
                         std::move(parsed.metadata), parsed.commit_timestamp,
                         parsed.expire_timestamp,    parsed.topic_id};
}

absl::StatusOr<kafka::GroupMetadataValue> ParseMetadata(const Bytes& value) {
  return DecodeRecordValue<kafka::GroupMetadataValue>(value);
}

}  // namespace garam
