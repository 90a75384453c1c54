// AlterShareGroupOffsets: sets the start offsets of a share group that has no members.
#include "proto/kafka/alter_share_group_offsets.h"

#include <memory>
#include <string>
#include <utility>
#include <vector>

#include "broker/gateway/handlers/group_calls.h"
#include "broker/gateway/handlers/groups/group_features.h"
#include "broker/gateway/handlers/handlers.h"
#include "broker/gateway/handlers/share/share_offsets.h"
#include "coordinator/metadata/controller/features.h"

namespace garam {
namespace {

using kafka::AlterShareGroupOffsetsRequest;
using kafka::AlterShareGroupOffsetsResponse;

struct ShareOffsetsReset {
  std::string group{};
  ShareStarts starts{};                       // The last entry of a partition counts.
  std::vector<TopicPartition> partitions{};   // The same by name, for the audit log.
  AlterShareGroupOffsetsResponse response{};  // For the case that the coordinator accepts it.
};

ShareOffsetsReset PlanShareOffsetsReset(Request& request,
                                        const AlterShareGroupOffsetsRequest& message) {
  ShareOffsetsReset reset{std::string(message.group_id)};
  const std::shared_ptr<const MetadataImage> image = request.broker().image();
  for (const auto& named : message.topics) {
    auto& result = reset.response.responses.emplace_back();
    result.topic_name = named.topic_name;
    const absl::Status access =
        CheckAccess(request, AclOperation::kRead, AclResource::Topic(named.topic_name));
    const auto topic = access.ok() ? image->FindTopic(result.topic_name) : nullptr;
    if (topic != nullptr) result.topic_id = topic->id;
    for (const auto& [index, start] : named.partitions) {
      auto& partition = result.partitions.emplace_back();
      partition.partition_index = index;
      if (topic == nullptr || topic->Find(index) == nullptr) {
        SetErrorAndMessage(partition, access.ok() ? NoSuchTopicPartition() : access);
        continue;
      }
      ShareStart target{Offset(start), request.broker().StateOf(*topic, index).leader_epoch};
      if (const auto& recovery = topic->Find(index)->recovery)
        target.recovery_epoch = recovery->term;
      if (reset.starts.insert_or_assign({topic->id, index}, target).second) {
        reset.partitions.emplace_back(topic->name, index);
      }
    }
  }
  return reset;
}

void FailShareOffsetsReset(Request& request, const absl::Status& error) {
  AlterShareGroupOffsetsResponse response;
  SetErrorAndMessage(response, error);
  request.Answer(response);
}

void ResetShareOffsets(const RequestPtr& request,
                       const std::shared_ptr<const ShareOffsetsReset>& reset) {
  CallCoordinator<Nothing>(
      *request, reset->group,
      [reset](GroupCoordinator& groups, DoneWith<Nothing> done) {
        groups.shares().AlterOffsets(reset->group, reset->starts,
                                     [done = std::move(done)](const absl::Status& status) mutable {
                                       std::move(done)(ToNothing(status));
                                     });
      },
      [request, reset](const absl::StatusOr<Nothing>& result) {
        if (!result.ok()) return FailShareOffsetsReset(*request, result.status());
        AuditPartitionChanges(*request, "reset the offsets of share group " + reset->group + " for",
                              reset->partitions);
        request->Answer(reset->response);
      });
}

}  // namespace

void HandleAlterShareGroupOffsets(RequestPtr request) {
  const auto message = request->Decode<AlterShareGroupOffsetsRequest>();
  if (!message.has_value()) return;
  absl::Status admitted = CheckShareGroupsEnabled(*request);
  if (admitted.ok()) {
    admitted = CheckAccess(*request, AclOperation::kRead, AclResource::Group(message->group_id));
  }
  if (!admitted.ok()) return FailShareOffsetsReset(*request, admitted);
  auto reset = std::make_shared<const ShareOffsetsReset>(PlanShareOffsetsReset(*request, *message));
  // As in Kafka, a request that changes nothing creates no group.
  if (reset->starts.empty() && !reset->group.empty()) return request->Answer(reset->response);
  EnsureFeatureClusterLevel(request, kShareVersionFeature,
                            [request, reset](const absl::Status& level) {
                              if (!level.ok()) return FailShareOffsetsReset(*request, level);
                              ResetShareOffsets(request, reset);
                            });
}

}  // namespace garam
