// The kinds of keys in __consumer_offsets.
//
// For the files that know the records: group_records.cc, consumer_records.cc, streams_records.cc,
// share_records.cc.
#pragma once

#include <cstdint>
#include <string>
#include <string_view>
#include <variant>

#include "common/bytes.h"
#include "coordinator/groups/base/group_records.h"
#include "proto/kafka/record_part.h"

namespace garam {

using kafka::DecodeRecordValue;
using kafka::EncodeRecordPart;

// Kafka's numbers for what a key is about. Kind 0 was written by brokers before 0.9; it means the
// same as 1.
enum RecordKind : int16_t {
  kOldOffsetKind = 0,
  kOffsetKind = 1,
  kGroupKind = 2,
  kConsumerGroupKind = 3,
  kConsumerMemberKind = 5,
  kConsumerTargetKind = 6,
  kConsumerTargetMemberKind = 7,
  kConsumerAssignmentKind = 8,
  kShareMemberKind = 10,
  kShareGroupKind = 11,
  kShareTargetKind = 12,
  kShareTargetMemberKind = 13,
  kShareAssignmentKind = 14,
  kConsumerRegexKind = 16,
  kStreamsGroupKind = 17,
  kStreamsMemberKind = 19,
  kStreamsTargetKind = 20,
  kStreamsTargetMemberKind = 21,
  kStreamsAssignmentKind = 22,
  kStreamsTopologyKind = 23,
  kShareStateKind = 20000,   // Garam only.
  kShareUpdateKind = 20001,  // Garam only.
};

template <class Key>
Bytes EncodeRecordKey(RecordKind kind, const Key& key) {
  return EncodeRecordPart(kind, key, 0);
}

// These encode the key of a group and the key of a member.
template <class Key>
Bytes EncodeGroupKey(RecordKind kind, const std::string& group) {
  Key key;
  key.group_id = group;
  return EncodeRecordKey(kind, key);
}
template <class Key>
Bytes EncodeMemberKey(RecordKind kind, const std::string& group, const std::string& member) {
  Key key;
  key.group_id = group;
  key.member_id = member;
  return EncodeRecordKey(kind, key);
}

// Encodes a value that has only one version.
template <class Value>
Bytes EncodeOnlyVersion(const Value& value) {
  return EncodeRecordPart(0, value, 0);
}

// The group that `key` is about, where the key's message has a name that begins so; else null.
inline const std::string* GroupOfKeys(const GroupRecordKey& key, std::string_view prefix) {
  return std::visit(
      [prefix](const auto& known) -> const std::string* {
        if constexpr (requires { known.group_id; }) {
          if (known.kName.starts_with(prefix)) return &known.group_id;
        }
        return nullptr;
      },
      key);
}

}  // namespace garam
