// ListPartitionReassignments: the moves under way, as this broker's image has them.
#include <algorithm>
#include <set>
#include <string>
#include <utility>

#include "broker/gateway/error_map.h"
#include "broker/gateway/handlers/handlers.h"
#include "coordinator/metadata/image/partition_state.h"
#include "proto/kafka/list_partition_reassignments.h"

namespace garam {
namespace {

using kafka::ListPartitionReassignmentsRequest;
using kafka::ListPartitionReassignmentsResponse;
using MovingTopic = ListPartitionReassignmentsResponse::OngoingTopicReassignment;

// A replica that is rebuilt on its own broker is neither added nor removed.
bool Has(const std::vector<ReplicaImage>& replicas, const ReplicaImage& wanted) {
  return std::ranges::count(replicas, wanted.node, &ReplicaImage::node) > 0;
}

// Kafka shows the replicas of a partition under way as those that will be, then those that go.
void AddIfMoving(const PartitionImage& image, int32_t index, MovingTopic& to) {
  if (!IsBeingReassigned(image)) return;
  auto& partition = to.partitions.emplace_back();
  partition.partition_index = index;
  for (const ReplicaImage& replica : image.target) {
    partition.replicas.push_back(replica.node.value());
    if (!Has(image.replicas, replica)) partition.adding_replicas.push_back(replica.node.value());
  }
  for (const ReplicaImage& replica : image.replicas) {
    if (Has(image.target, replica)) continue;
    partition.replicas.push_back(replica.node.value());
    partition.removing_replicas.push_back(replica.node.value());
  }
}

void Keep(MovingTopic topic, ListPartitionReassignmentsResponse& response) {
  if (!topic.partitions.empty()) response.topics.push_back(std::move(topic));
}

}  // namespace

void HandleListPartitionReassignments(RequestPtr request) {
  const auto message = request->Decode<ListPartitionReassignmentsRequest>();
  if (!message.has_value()) return;
  ListPartitionReassignmentsResponse response;
  const absl::Status access =
      CheckAccess(*request, AclOperation::kDescribe, AclResource::Cluster());
  if (!access.ok()) {
    response.error_code = ToErrorCode(access);
    response.error_message = std::string(access.message());
    return request->Answer(response);
  }
  response.error_message = std::nullopt;
  const std::shared_ptr<const MetadataImage> image = request->broker().image();
  if (!message->topics.has_value()) {
    image->ForEachTopic([&](const std::shared_ptr<const TopicImage>& topic) {
      MovingTopic moving;
      moving.name = topic->name;
      for (size_t i = 0; i < topic->partitions.size(); ++i) {
        AddIfMoving(topic->partitions[i], static_cast<int32_t>(i), moving);
      }
      Keep(std::move(moving), response);
    });
    return request->Answer(response);
  }
  std::set<std::pair<std::string_view, int32_t>> seen;
  for (const auto& asked : *message->topics) {
    const std::shared_ptr<const TopicImage> topic = image->FindTopic(asked.name);
    if (topic == nullptr) continue;  // As Kafka: what is not there does not move.
    MovingTopic moving;
    moving.name = topic->name;
    for (int32_t index : asked.partition_indexes) {
      const PartitionImage* partition = topic->Find(index);
      if (partition != nullptr && seen.emplace(asked.name, index).second)
        AddIfMoving(*partition, index, moving);
    }
    Keep(std::move(moving), response);
  }
  request->Answer(response);
}

}  // namespace garam
