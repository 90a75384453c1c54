// What brokers ask of the controller, what it answers, and how both travel
// (proto/controller.proto).
//
// A new request is its message in controller.proto, its type here, and a source file with its three
// functions: Plan decides, Write and Read take it to the controller.
//
// Threads: any. Errors: Errc in Status, with the messages that Kafka's users know.
#pragma once

#include <cstddef>
#include <cstdint>
#include <string>
#include <string_view>
#include <type_traits>
#include <utility>
#include <variant>
#include <vector>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "common/ids.h"
#include "common/uuid.h"
#include "coordinator/metadata/controller/client_quotas.h"
#include "coordinator/metadata/controller/config_change.h"
#include "coordinator/metadata/controller/controller.h"
#include "coordinator/metadata/controller/features.h"
#include "coordinator/metadata/controller/new_partitions.h"
#include "coordinator/metadata/controller/quorum_watch.h"
#include "coordinator/metadata/controller/reassignment.h"
#include "coordinator/metadata/controller/scram_users.h"
#include "coordinator/metadata/image/metadata_image.h"
#include "security/acl.h"

namespace garam {

namespace controller {
class Request;
}  // namespace controller

// kNumber is the number of the request's field in controller::Request. A request with `size` has so
// many items, and its reply is one for each.

struct CreateTopics {
  using Reply = std::vector<absl::StatusOr<CreatedTopic>>;
  static constexpr int kNumber = 2;
  std::vector<TopicSpec> topics{};
  bool validate_only = false;
  // Created by earlier parts of the same client request; they count against its limit.
  uint32_t partitions_before = 0;

  size_t size() const { return topics.size(); }
  absl::StatusOr<Reply> Plan(ControllerTurn& turn) const;
  void Write(controller::Request& to) const;
  static absl::StatusOr<CreateTopics> Read(const controller::Request& proto);
};

struct DeleteTopics {
  using Reply = std::vector<absl::Status>;
  static constexpr int kNumber = 3;
  std::vector<TopicId> topics{};

  size_t size() const { return topics.size(); }
  absl::StatusOr<Reply> Plan(ControllerTurn& turn) const;
  void Write(controller::Request& to) const;
  static absl::StatusOr<DeleteTopics> Read(const controller::Request& proto);
};

struct RegisterBroker {
  using Reply = std::monostate;
  static constexpr int kNumber = 4;
  std::string cluster_id{};
  BrokerImage broker{};

  absl::StatusOr<Reply> Plan(ControllerTurn& turn) const;
  void Write(controller::Request& to) const;
  static absl::StatusOr<RegisterBroker> Read(const controller::Request& proto);
};

// Done once the controller has taken it, which is before the replicas are where they are to be.
struct MoveReplicas {
  using Reply = std::vector<absl::Status>;
  static constexpr int kNumber = 5;
  std::vector<MoveSpec> moves{};

  size_t size() const { return moves.size(); }
  absl::StatusOr<Reply> Plan(ControllerTurn& turn) const;
  void Write(controller::Request& to) const;
  static absl::StatusOr<MoveReplicas> Read(const controller::Request& proto);
};

// From the leader of a group that is being moved: what `wish` wanted is so.
struct MembersReached {
  using Reply = std::monostate;
  static constexpr int kNumber = 6;
  RaftGroupId group{};
  LogIndex wish{};

  absl::StatusOr<Reply> Plan(ControllerTurn& turn) const;
  void Write(controller::Request& to) const;
  static absl::StatusOr<MembersReached> Read(const controller::Request& proto);
};

struct UnregisterBroker {
  using Reply = std::monostate;
  static constexpr int kNumber = 7;
  NodeId node{};

  absl::StatusOr<Reply> Plan(ControllerTurn& turn) const;
  void Write(controller::Request& to) const;
  static absl::StatusOr<UnregisterBroker> Read(const controller::Request& proto);
};

// Running partitions follow without a restart.
struct AlterConfigs {
  using Reply = std::vector<absl::Status>;
  static constexpr int kNumber = 40;
  std::vector<ConfigChange> changes{};
  bool validate_only = false;

  size_t size() const { return changes.size(); }
  absl::StatusOr<Reply> Plan(ControllerTurn& turn) const;
  void Write(controller::Request& to) const;
  static absl::StatusOr<AlterConfigs> Read(const controller::Request& proto);
};

struct CreatePartitions {
  using Reply = std::vector<absl::Status>;
  static constexpr int kNumber = 41;
  std::vector<MorePartitionsSpec> topics{};
  bool validate_only = false;

  size_t size() const { return topics.size(); }
  absl::StatusOr<Reply> Plan(ControllerTurn& turn) const;
  void Write(controller::Request& to) const;
  static absl::StatusOr<CreatePartitions> Read(const controller::Request& proto);
};

struct ProducerIdBlock {
  int64_t first = -1;
};
// For one broker, which gives them out.
struct AllocateProducerIds {
  using Reply = ProducerIdBlock;
  static constexpr int kNumber = 8;
  uint32_t count = 0;

  absl::StatusOr<Reply> Plan(ControllerTurn& turn) const;
  void Write(controller::Request& to) const;
  static absl::StatusOr<AllocateProducerIds> Read(const controller::Request& proto);
};

struct AlterQuotas {
  using Reply = std::vector<absl::Status>;
  static constexpr int kNumber = 50;
  std::vector<QuotaChange> changes{};
  bool validate_only = false;

  size_t size() const { return changes.size(); }
  absl::StatusOr<Reply> Plan(ControllerTurn& turn) const;
  void Write(controller::Request& to) const;
  static absl::StatusOr<AlterQuotas> Read(const controller::Request& proto);
};

// All of them, or none.
struct UpdateFeatures {
  using Reply = std::monostate;
  static constexpr int kNumber = 51;
  std::vector<FeatureUpdate> updates{};
  bool validate_only = false;

  absl::StatusOr<Reply> Plan(ControllerTurn& turn) const;
  void Write(controller::Request& to) const;
  static absl::StatusOr<UpdateFeatures> Read(const controller::Request& proto);
};

// Group 0 and its members, as the controller sees them now.
struct DescribeQuorum {
  using Reply = QuorumState;
  static constexpr int kNumber = 52;

  absl::StatusOr<Reply> Plan(ControllerTurn& turn) const;
  void Write(controller::Request& to) const;
  static absl::StatusOr<DescribeQuorum> Read(const controller::Request& proto);
};

// Declares brokers lost. Without a controller, `successor` becomes the controller first.
struct FenceBrokers {
  using Reply = std::monostate;
  static constexpr int kNumber = 11;
  std::vector<NodeIncarnation> brokers{};
  NodeId successor = kNoNode;
  Term term{};  // The highest term of the surviving replicas of the metadata group.

  absl::StatusOr<Reply> Plan(ControllerTurn& turn) const;
  void Write(controller::Request& to) const;
  static absl::StatusOr<FenceBrokers> Read(const controller::Request& proto);
};

// Gives each partition that has no leader one of its surviving replicas as the leader. An item
// fails with kNotEnoughReplicas if no replica has survived.
struct RecoverPartitions {
  using Reply = std::vector<absl::Status>;
  static constexpr int kNumber = 12;
  std::vector<RaftGroupId> groups{};
  bool ignore_down = false;  // Do not wait for replicas on brokers that are down.
  bool allow_empty = false;  // A partition without a surviving replica starts again, empty.

  size_t size() const { return groups.size(); }
  absl::StatusOr<Reply> Plan(ControllerTurn& turn) const;
  void Write(controller::Request& to) const;
  static absl::StatusOr<RecoverPartitions> Read(const controller::Request& proto);
};

// Creating an ACL that exists succeeds.
struct CreateAcls {
  using Reply = std::vector<absl::Status>;
  static constexpr int kNumber = 60;
  std::vector<Acl> acls{};

  size_t size() const { return acls.size(); }
  absl::StatusOr<Reply> Plan(ControllerTurn& turn) const;
  void Write(controller::Request& to) const;
  static absl::StatusOr<CreateAcls> Read(const controller::Request& proto);
};

// Deleting an ACL that does not exist succeeds.
struct DeleteAcls {
  using Reply = std::vector<absl::Status>;
  static constexpr int kNumber = 61;
  std::vector<Acl> acls{};

  size_t size() const { return acls.size(); }
  absl::StatusOr<Reply> Plan(ControllerTurn& turn) const;
  void Write(controller::Request& to) const;
  static absl::StatusOr<DeleteAcls> Read(const controller::Request& proto);
};

struct AlterScramUsers {
  using Reply = std::vector<absl::Status>;
  static constexpr int kNumber = 62;
  std::vector<ScramChange> changes{};
  bool initial = false;  // The users come from a broker's configuration; see PlanInitialUser.

  size_t size() const { return changes.size(); }
  absl::StatusOr<Reply> Plan(ControllerTurn& turn) const;
  void Write(controller::Request& to) const;
  static absl::StatusOr<AlterScramUsers> Read(const controller::Request& proto);
};

// The objects of this deleted topic are gone; see MetadataImage::deleted_tiered_topics.
struct ForgetTieredTopic {
  using Reply = std::monostate;
  static constexpr int kNumber = 70;

  TopicId topic{};

  absl::StatusOr<Reply> Plan(ControllerTurn& turn) const;
  void Write(controller::Request& to) const;
  static absl::StatusOr<ForgetTieredTopic> Read(const controller::Request& proto);
};

// This broker has stored an identity object. Only the first claim takes effect; see
// MetadataImage::remote_store_claimant.
struct ClaimRemoteStore {
  using Reply = std::monostate;
  static constexpr int kNumber = 71;

  NodeId node{};

  absl::StatusOr<Reply> Plan(ControllerTurn& turn) const;
  void Write(controller::Request& to) const;
  static absl::StatusOr<ClaimRemoteStore> Read(const controller::Request& proto);
};

using ControllerRequest =
    std::variant<CreateTopics, DeleteTopics, RegisterBroker, MoveReplicas, MembersReached,
                 UnregisterBroker, AlterConfigs, CreatePartitions, AllocateProducerIds, AlterQuotas,
                 UpdateFeatures, DescribeQuorum, FenceBrokers, RecoverPartitions, CreateAcls,
                 DeleteAcls, AlterScramUsers, ForgetTieredTopic, ClaimRemoteStore>;

// Every kind of Reply above.
using ControllerResult =
    std::variant<std::monostate, std::vector<absl::Status>,
                 std::vector<absl::StatusOr<CreatedTopic>>, ProducerIdBlock, QuorumState>;

struct ControllerReply {
  int request = 0;  // kNumber of what was asked.
  // In group 0's log. A broker must have applied it before it acts on the result.
  LogIndex index{};
  ControllerResult result{};
};

// Plans a request as the controller. The reply has no index yet.
absl::StatusOr<ControllerReply> PlanRequest(const ControllerRequest& request, ControllerTurn& turn);

std::string EncodeControllerRequest(const ControllerRequest& request);
// kInvalidRequest when damaged, kUnsupportedVersion when of a newer format.
absl::StatusOr<ControllerRequest> DecodeControllerRequest(std::string_view bytes);

// A reply, or why the whole request failed (kNoController when the asked broker does not lead
// group 0: the caller looks for the controller again).
std::string EncodeControllerReply(const absl::StatusOr<ControllerReply>& reply);
absl::StatusOr<ControllerReply> DecodeControllerReply(std::string_view bytes);

// What whoever asked is told: a reply for each of `items`, also when the whole request failed; a
// Status where there is nothing else to tell; or else the reply.
template <class Request>
auto AnswerFrom(absl::StatusOr<ControllerResult> result, size_t items) {
  using Reply = typename Request::Reply;
  if constexpr (std::is_same_v<Reply, std::monostate>) {
    return result.status();
  } else if constexpr (requires(const Request& request) { request.size(); }) {
    return result.ok() ? std::get<Reply>(*std::move(result)) : Reply(items, result.status());
  } else {
    using Answer = absl::StatusOr<Reply>;
    return result.ok() ? Answer(std::get<Reply>(*std::move(result))) : Answer(result.status());
  }
}
template <class Request>
using AnswerTo = decltype(AnswerFrom<Request>(std::declval<absl::StatusOr<ControllerResult>>(), 0));

}  // namespace garam
