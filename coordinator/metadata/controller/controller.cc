#include "coordinator/metadata/controller/controller.h"

#include <algorithm>

#include "absl/strings/str_cat.h"
#include "common/status.h"
#include "coordinator/metadata/controller/controller_messages.h"
#include "coordinator/metadata/controller/drain.h"
#include "coordinator/metadata/controller/recovery.h"
#include "coordinator/metadata/image/cluster_level.h"
#include "coordinator/metadata/image/metadata_codec.h"
#include "proto/controller.pb.h"
#include "proto/metadata.pb.h"

namespace garam {
namespace {

absl::Status CheckDedicatedController(const MetadataImage& image, NodeId node) {
  RETURN_IF_ERROR(RequireLevel(image, kControllersLevel, "dedicated controllers"));
  if (image.AssignedTo(node).replicas == 0) return absl::OkStatus();
  return MakeError(
      Errc::kInvalidRequest,
      absl::StrCat("node ", node.value(), " has partitions: add broker to ",
                   "process.roles, and drain it before making it a dedicated controller"));
}

}  // namespace

std::vector<absl::StatusOr<std::string>> PlanDeleteTopics(const MetadataImage& image,
                                                          const ControllerDefaults& defaults,
                                                          const std::vector<TopicId>& topics) {
  std::vector<absl::StatusOr<std::string>> plan;
  std::set<TopicId> seen;
  for (const TopicId& id : topics) {
    if (!defaults.delete_topic_enable) {
      plan.push_back(MakeError(Errc::kTopicDeletionDisabled, "Topic deletion is disabled."));
    } else if (!seen.insert(id).second) {
      plan.push_back(MakeError(Errc::kInvalidRequest, "Duplicate topic id."));
    } else if (image.FindTopic(id) == nullptr) {
      plan.push_back(MakeError(Errc::kUnknownTopicId, "This server does not host this topic ID."));
    } else {
      metadata::Command command = NewCommand();
      command.mutable_delete_topic()->set_id(std::string(id.raw()));
      plan.push_back(command.SerializeAsString());
    }
  }
  return plan;
}

absl::StatusOr<std::string> PlanRegisterBroker(const MetadataImage& image,
                                               const std::set<NodeId>& live,
                                               const std::string& cluster_id,
                                               const BrokerImage& broker) {
  const int32_t node = broker.node.value();
  if (cluster_id != image.cluster_id()) {
    return MakeError(Errc::kInconsistentClusterId,
                     absl::StrCat("broker ", node, " belongs to cluster ", cluster_id,
                                  ", but this is cluster ", image.cluster_id()));
  }
  RETURN_IF_ERROR(CheckSupportsLevel(broker, ClusterLevelOf(image)));
  RETURN_IF_ERROR(CheckNotFenced(image, broker.node, broker.incarnation));
  if (broker.node < NodeId(0) || broker.endpoints.empty() != broker.controller_only) {
    return MakeError(Errc::kInvalidRequest, "a registration needs a node id and an endpoint");
  }
  if (const BrokerImage* known = image.FindNode(broker.node); known != nullptr) {
    if (*known == broker) return std::string();
    // Otherwise it has lost its disk, and starts anew with another one.
    if (known->incarnation != broker.incarnation && live.contains(broker.node)) {
      return MakeError(Errc::kInvalidRequest,
                       absl::StrCat("another broker with node.id ", node, " is running at ",
                                    known->control_address, ": give this broker a unique node.id"));
    }
  }
  if (broker.controller_only) RETURN_IF_ERROR(CheckDedicatedController(image, broker.node));
  metadata::Command command = broker.controller_only ? NewCommand(kControllersLevel) : NewCommand();
  *command.mutable_register_broker() = ToProto(broker);
  return command.SerializeAsString();
}

absl::StatusOr<std::string> PlanUnregisterBroker(const MetadataImage& image,
                                                 const std::set<NodeId>& live, NodeId node) {
  const BrokerImage* known = image.FindNode(node);
  if (known == nullptr) {
    return MakeError(Errc::kBrokerIdNotRegistered,
                     absl::StrCat("Broker ID ", node.value(), " is not currently registered"));
  }
  if (image.nodes().size() == 1 || (!known->controller_only && image.brokers().size() == 1)) {
    return MakeError(Errc::kInvalidRequest,
                     absl::StrCat("broker ", node.value(), " is the only broker in the cluster"));
  }
  const size_t partitions = LoadOf(image, node).partitions;
  if (live.contains(node) && partitions > 0) {
    return MakeError(Errc::kInvalidRequest,
                     absl::StrCat("broker ", node.value(), " is running and has replicas of ",
                                  partitions, " partitions: drain it first (garam cluster drain ",
                                  node.value(), "), or stop it"));
  }
  metadata::Command command = NewCommand();
  command.mutable_unregister_broker()->set_node(node.value());
  command.mutable_unregister_broker()->set_incarnation(known->incarnation.value());
  return command.SerializeAsString();
}

absl::StatusOr<std::string> PlanProducerIds(uint32_t count) {
  constexpr uint32_t kCountMax = 1'000'000;
  if (count == 0 || count > kCountMax) {
    return MakeError(Errc::kInvalidRequest,
                     absl::StrCat("a block of producer ids must have 1 to ", kCountMax, " ids"));
  }
  metadata::Command command = NewCommand();
  command.mutable_allocate_producer_ids()->set_count(count);
  return command.SerializeAsString();
}

std::string FormClusterCommand(const FormationProposal& proposal) {
  metadata::Command command = NewCommand();
  metadata::FormCluster& form = *command.mutable_form_cluster();
  form.set_cluster_id(proposal.cluster_id);
  for (const FormationVoter& voter : proposal.voters) *form.add_voters() = ToProto(voter);
  return command.SerializeAsString();
}

absl::StatusOr<DeleteTopics::Reply> DeleteTopics::Plan(ControllerTurn& turn) const {
  return ProposeEach(turn, PlanDeleteTopics(*turn.image, turn.defaults, topics),
                     /*validate_only=*/false, [](const auto& command) { return command; });
}

void DeleteTopics::Write(controller::Request& to) const {
  controller::DeleteTopics& destroy = *to.mutable_delete_topics();
  for (const TopicId& id : topics) destroy.add_ids(std::string(id.raw()));
}

absl::StatusOr<DeleteTopics> DeleteTopics::Read(const controller::Request& proto) {
  const controller::DeleteTopics& destroy = proto.delete_topics();
  DeleteTopics request;
  for (const std::string& raw : destroy.ids()) {
    ASSIGN_OR_RETURN(request.topics.emplace_back(), TopicIdFromProto(raw));
  }
  return request;
}

absl::StatusOr<RegisterBroker::Reply> RegisterBroker::Plan(ControllerTurn& turn) const {
  std::set<NodeId> live = turn.live;
  // It is the one that asks, or may be.
  const Incarnation seen = turn.incarnation(broker.node);
  if (seen == Incarnation(0) || seen == broker.incarnation) live.erase(broker.node);
  ASSIGN_OR_RETURN(std::string command, PlanRegisterBroker(*turn.image, live, cluster_id, broker));
  RETURN_IF_ERROR(turn.propose(std::move(command)));
  return Reply();
}

void RegisterBroker::Write(controller::Request& to) const {
  to.mutable_register_broker()->set_cluster_id(cluster_id);
  *to.mutable_register_broker()->mutable_broker() = ToProto(broker);
}

absl::StatusOr<RegisterBroker> RegisterBroker::Read(const controller::Request& proto) {
  ASSIGN_OR_RETURN(BrokerImage broker, FromProto(proto.register_broker().broker()));
  return RegisterBroker{proto.register_broker().cluster_id(), std::move(broker)};
}

absl::StatusOr<UnregisterBroker::Reply> UnregisterBroker::Plan(ControllerTurn& turn) const {
  ASSIGN_OR_RETURN(std::string command, PlanUnregisterBroker(*turn.image, turn.live, node));
  RETURN_IF_ERROR(turn.propose(std::move(command)));
  return Reply();
}

void UnregisterBroker::Write(controller::Request& to) const {
  to.mutable_unregister_broker()->set_node(node.value());
}

absl::StatusOr<UnregisterBroker> UnregisterBroker::Read(const controller::Request& proto) {
  return UnregisterBroker{NodeId(proto.unregister_broker().node())};
}

absl::StatusOr<AllocateProducerIds::Reply> AllocateProducerIds::Plan(ControllerTurn& turn) const {
  const int64_t first = turn.image->next_producer_id();
  ASSIGN_OR_RETURN(std::string command, PlanProducerIds(count));
  RETURN_IF_ERROR(turn.propose(std::move(command)));
  return ProducerIdBlock{first};
}

void AllocateProducerIds::Write(controller::Request& to) const {
  to.mutable_allocate_producer_ids()->set_count(count);
}

absl::StatusOr<AllocateProducerIds> AllocateProducerIds::Read(const controller::Request& proto) {
  return AllocateProducerIds{proto.allocate_producer_ids().count()};
}

}  // namespace garam
