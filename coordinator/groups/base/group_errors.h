// What members of groups are told, in the words that every part of the coordinator uses.
#pragma once

#include <string>

#include "absl/status/status.h"
#include "absl/strings/str_cat.h"
#include "common/status.h"

namespace garam {

inline absl::Status NotCoordinator() {
  return MakeError(Errc::kNotCoordinator,
                   "this broker is not the group's coordinator: find it again");
}

inline absl::Status EmptyGroupId() {
  return MakeError(Errc::kInvalidGroupId, "the group id is empty");
}

inline absl::Status NoSuchGroup(const std::string& group) {
  return MakeError(Errc::kGroupNotFound, absl::StrCat("Group ", group, " not found."));
}

// `type` is the type that the request needs, such as "consumer".
inline absl::Status WrongGroupType(const std::string& group, const char* type) {
  return MakeError(Errc::kGroupNotFound,
                   absl::StrCat("Group ", group, " is not a ", type, " group."));
}

inline absl::Status OffsetsAreReadOnly() {
  return MakeError(Errc::kCoordinatorNotAvailable,
                   "the group's partition of __consumer_offsets is read-only, because it has no "
                   "majority of its replicas");
}

inline absl::Status Reading() {
  return MakeError(Errc::kCoordinatorLoading, "the group is being reloaded: try again");
}

inline absl::Status UnknownMember() {
  return MakeError(Errc::kUnknownMemberId, "the group has no such member: rejoin");
}

inline absl::Status GenerationIsOver() {
  return MakeError(Errc::kIllegalGeneration, "the generation is not current: rejoin");
}

inline absl::Status Rebalancing() {
  return MakeError(Errc::kRebalanceInProgress, "the group is rebalancing: rejoin");
}

inline absl::Status ProtocolDiffers() {
  return MakeError(Errc::kInconsistentGroupProtocol,
                   "the member has no protocol in common with the group");
}

inline absl::Status InstanceFenced() {
  return MakeError(Errc::kFencedInstanceId,
                   "another member has joined with this group.instance.id");
}

inline absl::Status EpochFenced() {
  return MakeError(
      Errc::kFencedMemberEpoch,
      "the member epoch is fenced: the member must abandon all its partitions and rejoin");
}

inline absl::Status EpochIsStale() {
  return MakeError(Errc::kStaleMemberEpoch,
                   "the member epoch is stale: send a heartbeat, then try again");
}

inline absl::Status InstanceUnreleased() {
  return MakeError(Errc::kUnreleasedInstanceId,
                   "another member of the group has this group.instance.id, and has not left");
}

inline absl::Status TransactionCommits(Errc errc) {
  return MakeError(errc, "an open transaction has pending offsets in the group: try again");
}

inline absl::Status GroupHasMembers() {
  return MakeError(Errc::kGroupNotEmpty, "the group has members: stop its consumers first");
}

}  // namespace garam
