// OffsetDelete: forgets committed offsets of topics that nobody in the group reads.
#include "proto/kafka/offset_delete.h"

#include <utility>

#include "broker/gateway/error_map.h"
#include "broker/gateway/handlers/each_partition.h"
#include "broker/gateway/handlers/group_calls.h"
#include "broker/gateway/handlers/handlers.h"

namespace garam {
namespace {

using Statuses = std::vector<absl::Status>;

}  // namespace

void HandleOffsetDelete(RequestPtr request) {
  const auto message = request->Decode<kafka::OffsetDeleteRequest>();
  if (!message.has_value()) return;
  auto response = std::make_shared<kafka::OffsetDeleteResponse>();
  if (!Allowed(*request, AclOperation::kDelete, AclResource::Group(message->group_id))) {
    response->error_code = kafka::ErrorCode::kGroupAuthorizationFailed;
    return request->Answer(*response);
  }
  std::vector<TopicPartition> partitions;
  std::vector<kafka::ErrorCode*> places;  // By partition: where its answer is.
  const std::shared_ptr<const MetadataImage> image = request->broker().image();
  TopicChecks topics(*request, AclOperation::kRead);
  for (const auto& named : LayOutAnswers(*message, *response)) {
    named.answer->error_code = ToErrorCode(topics.Check(named.topic));
    if (named.answer->error_code != kafka::ErrorCode::kNone) continue;
    const auto topic = image->FindTopic(std::string(named.topic));
    if (topic == nullptr || topic->Find(named.asked->partition_index) == nullptr) {
      named.answer->error_code = kafka::ErrorCode::kUnknownTopicOrPartition;
      continue;
    }
    partitions.emplace_back(named.topic, named.asked->partition_index);
    places.push_back(&named.answer->error_code);
  }
  CallCoordinator<Statuses>(
      *request, message->group_id,
      [group = std::string(message->group_id), partitions](
          GroupCoordinator& groups, absl::AnyInvocable<void(absl::StatusOr<Statuses>) &&> done) {
        groups.DeleteOffsets(group, partitions, std::move(done));
      },
      [request, response, places, partitions,
       group = std::string(message->group_id)](const absl::StatusOr<Statuses>& statuses) {
        response->error_code = ToErrorCode(statuses.status());
        if (!statuses.ok()) response->topics.clear();
        std::vector<TopicPartition> deleted;
        for (size_t i = 0; statuses.ok() && i < places.size(); ++i) {
          *places[i] = ToErrorCode((*statuses)[i]);
          if ((*statuses)[i].ok()) deleted.push_back(partitions[i]);
        }
        AuditPartitionChanges(*request, "deleted the offsets of group " + group + " for", deleted);
        request->Answer(*response);
      });
}

}  // namespace garam
