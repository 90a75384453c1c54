// FindCoordinator: which broker leads the partition of an internal topic that a group, or a
// transactional id, hashes to. The first one to ask has the topic made.
//
// There is no share coordinator. The group's coordinator stores the state of a share partition, so
// it is the response for such a key.
#include <algorithm>
#include <memory>
#include <optional>
#include <string>
#include <utility>

#include "absl/strings/numbers.h"
#include "broker/gateway/error_map.h"
#include "broker/gateway/handlers/group_calls.h"
#include "broker/gateway/handlers/handlers.h"
#include "broker/gateway/handlers/leader_wait.h"
#include "common/status.h"
#include "coordinator/metadata/image/cluster_level.h"
#include "proto/kafka/find_coordinator.h"

namespace garam {
namespace {

using kafka::FindCoordinatorRequest;
using kafka::FindCoordinatorResponse;

constexpr int16_t kFirstVersionWithManyKeys = 4;
constexpr int16_t kFirstVersionWithShareKeys = 6;

enum KeyType : int8_t { kGroup = 0, kTransaction = 1, kSharePartition = 2 };

std::optional<std::string_view> TopicOf(int8_t key_type, int16_t version) {
  switch (key_type) {
    case kSharePartition:
      if (version < kFirstVersionWithShareKeys) return std::nullopt;
      return kOffsetsTopic;
    case kGroup:
      return kOffsetsTopic;
    case kTransaction:
      return kTransactionsTopic;
    default:
      return std::nullopt;
  }
}

AclResource AclResourceOfKey(int8_t key_type, std::string_view key) {
  if (key_type == kSharePartition) return AclResource::Cluster();
  return key_type == kGroup ? AclResource::Group(key) : AclResource::TransactionalId(key);
}

AclOperation AclOperationOfKey(int8_t key_type) {
  return key_type == kSharePartition ? AclOperation::kClusterAction : AclOperation::kDescribe;
}

// The key has the form group:topicId:partition, and the group may contain colons.
absl::StatusOr<std::string_view> GroupOfShareKey(std::string_view key) {
  const size_t second = key.rfind(':');
  const size_t first = key.substr(0, second).rfind(':');
  int32_t partition = 0;
  if (first == std::string_view::npos || first == 0 ||
      !Uuid::Parse(key.substr(first + 1, second - first - 1)) ||
      !absl::SimpleAtoi(std::string(key.substr(second + 1)), &partition)) {
    return MakeError(Errc::kInvalidRequest, "the key must have the form group:topicId:partition");
  }
  return key.substr(0, first);
}

bool MayDescribeSomeKey(Request& request, const FindCoordinatorRequest& message) {
  const auto may_describe = [&](std::string_view key) {
    return AllowedQuietly(request, AclOperationOfKey(message.key_type),
                          AclResourceOfKey(message.key_type, key));
  };
  if (request.version() < kFirstVersionWithManyKeys) return may_describe(message.key);
  return std::any_of(message.coordinator_keys.begin(), message.coordinator_keys.end(),
                     may_describe);
}

absl::StatusOr<const BrokerEndpoint*> Locate(Request& request, const MetadataImage& image,
                                             int8_t key_type, std::string_view key, NodeId& node) {
  const std::optional<std::string_view> name = TopicOf(key_type, request.version());
  if (!name) {
    return MakeError(Errc::kInvalidRequest, "this broker has no coordinators of this key type");
  }
  RETURN_IF_ERROR(
      CheckAccess(request, AclOperationOfKey(key_type), AclResourceOfKey(key_type, key)));
  if (key_type == kSharePartition) {
    ASSIGN_OR_RETURN(key, GroupOfShareKey(key));
  }
  const std::shared_ptr<const TopicImage> topic = image.FindTopic(*name);
  const absl::Status not_yet =
      MakeError(Errc::kCoordinatorNotAvailable, "the coordinator is not available yet");
  if (topic == nullptr) {
    if (name != kTransactionsTopic) return not_yet;
    const absl::Status known = RequireLevel(image, kTransactionsLevel, "transactions");
    if (known.ok()) return not_yet;
    // Clients ask again, and the upgrade of the cluster goes on.
    return MakeError(Errc::kCoordinatorNotAvailable, std::string(known.message()));
  }
  const int32_t partition = GroupPartition(key, static_cast<int32_t>(topic->partitions.size()));
  const PartitionState state = request.broker().StateOf(*topic, partition);
  node = key_type == kGroup ? state.serving() : state.leader;
  const BrokerImage* const broker = image.FindBroker(node);
  if (broker == nullptr) return not_yet;
  return &broker->EndpointFor(request.listener());
}

template <class Answer>
void Fill(Request& request, const MetadataImage& image, int8_t key_type, std::string_view key,
          Answer& answer) {
  NodeId node = kNoNode;
  const absl::StatusOr<const BrokerEndpoint*> at = Locate(request, image, key_type, key, node);
  if (at.ok()) {
    answer.node_id = node.value();
    answer.host = (*at)->host;
    answer.port = (*at)->port;
    answer.error_message = std::nullopt;
  } else {
    answer.node_id = -1;
    answer.port = -1;
    answer.error_code = ToErrorCode(at.status());
    answer.error_message = std::string(at.status().message());
  }
}

void AnswerNow(const RequestPtr& request, const FindCoordinatorRequest& message) {
  FindCoordinatorResponse response;
  const std::shared_ptr<const MetadataImage> image = request->broker().image();
  if (request->version() < kFirstVersionWithManyKeys) {
    Fill(*request, *image, message.key_type, message.key, response);
  } else {
    for (const std::string& key : EachOnce(message.coordinator_keys)) {
      auto& coordinator = response.coordinators.emplace_back();
      coordinator.key = key;
      Fill(*request, *image, message.key_type, key, coordinator);
    }
  }
  request->Answer(response);
}

}  // namespace

void HandleFindCoordinator(RequestPtr request) {
  auto message = request->Decode<FindCoordinatorRequest>();
  if (!message.has_value()) return;
  const std::optional<std::string_view> topic = TopicOf(message->key_type, request->version());
  if (!topic || !MayDescribeSomeKey(*request, *message)) return AnswerNow(request, *message);
  WhenInternalTopicStands(
      request, *topic, [request, message = *std::move(message)] { AnswerNow(request, message); });
}

}  // namespace garam
