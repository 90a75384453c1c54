// The controller's requests for tiered topics.
#include "coordinator/metadata/controller/controller_messages.h"
#include "coordinator/metadata/image/cluster_level.h"
#include "coordinator/metadata/image/metadata_codec.h"
#include "proto/controller.pb.h"

namespace garam {

absl::StatusOr<ForgetTieredTopic::Reply> ForgetTieredTopic::Plan(ControllerTurn& turn) const {
  if (turn.image->deleted_tiered_topics().Find(topic) == nullptr) return Reply();
  metadata::Command command = NewCommand(kTieringLevel);
  command.mutable_forget_tiered_topic()->set_id(std::string(topic.raw()));
  RETURN_IF_ERROR(turn.propose(command.SerializeAsString()));
  return Reply();
}

void ForgetTieredTopic::Write(controller::Request& to) const {
  to.mutable_forget_tiered_topic()->set_id(std::string(topic.raw()));
}

absl::StatusOr<ForgetTieredTopic> ForgetTieredTopic::Read(const controller::Request& proto) {
  ASSIGN_OR_RETURN(const TopicId id, TopicIdFromProto(proto.forget_tiered_topic().id()));
  return ForgetTieredTopic{id};
}

absl::StatusOr<ClaimRemoteStore::Reply> ClaimRemoteStore::Plan(ControllerTurn& turn) const {
  if (turn.image->remote_store_id() == 0 || turn.image->remote_store_claimant() != kNoNode) {
    return Reply();
  }
  metadata::Command command = NewCommand(kTieringLevel);
  command.mutable_claim_remote_store()->set_node(node.value());
  RETURN_IF_ERROR(turn.propose(command.SerializeAsString()));
  return Reply();
}

void ClaimRemoteStore::Write(controller::Request& to) const {
  to.mutable_claim_remote_store()->set_node(node.value());
}

absl::StatusOr<ClaimRemoteStore> ClaimRemoteStore::Read(const controller::Request& proto) {
  return ClaimRemoteStore{NodeId(proto.claim_remote_store().node())};
}

}  // namespace garam
