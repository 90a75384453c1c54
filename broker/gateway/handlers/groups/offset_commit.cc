// OffsetCommit: what a group has read up to, kept in __consumer_offsets.
#include "proto/kafka/offset_commit.h"

#include <memory>
#include <utility>

#include "broker/gateway/handlers/groups/offsets_to_commit.h"
#include "broker/gateway/handlers/handlers.h"

namespace garam {
namespace {

constexpr int16_t kFirstVersionWithMemberEpochs = 9;
constexpr int16_t kFirstOffsetCommitWithTopicIds = 10;

}  // namespace

void HandleOffsetCommit(RequestPtr request) {
  const auto message = request->Decode<kafka::OffsetCommitRequest>();
  if (!message.has_value()) return;
  int64_t expire_ms = -1;
  if (message->retention_time_ms >= 0) {
    expire_ms = request->broker().clock().WallMs() + message->retention_time_ms;
  }
  auto offsets = std::make_shared<OffsetsToCommit<kafka::OffsetCommitResponse>>(
      request->broker(), request->version() >= kFirstOffsetCommitWithTopicIds, expire_ms);
  const absl::Status access =
      CheckAccess(*request, AclOperation::kRead, AclResource::Group(message->group_id));
  for (const auto& topic : message->topics) offsets->AddTopic(*request, access, topic);
  if (offsets->offsets().empty()) return request->Answer(offsets->BuildResponse(absl::OkStatus()));
  absl::StatusOr<std::shared_ptr<Partition>> partition =
      FindCoordinatorHere(request->broker(), kOffsetsTopic, message->group_id);
  if (!partition.ok()) return request->Answer(offsets->BuildResponse(partition.status()));
  GroupCoordinator::OffsetCommit commit;
  commit.member = ToMember(message->member_id, message->group_instance_id);
  commit.generation = message->generation_id_or_member_epoch;
  commit.knows_epochs = request->version() >= kFirstVersionWithMemberEpochs;
  CommitOffsets(request, *std::move(partition), std::string(message->group_id), std::move(commit),
                std::move(offsets));
}

}  // namespace garam
