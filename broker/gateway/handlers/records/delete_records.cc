// DeleteRecords: moves the log start of partitions, on all of their replicas.
#include <algorithm>
#include <memory>
#include <utility>
#include <vector>

#include "broker/gateway/error_map.h"
#include "broker/gateway/handlers/each_partition.h"
#include "broker/gateway/handlers/handlers.h"
#include "broker/gateway/handlers/partition_calls.h"
#include "common/types/partial_responses.h"
#include "proto/kafka/delete_records.h"

namespace garam {
namespace {

using kafka::DeleteRecordsRequest;
using kafka::DeleteRecordsResponse;

constexpr int64_t kInvalidWatermark = -1;
// For a client that does not want to wait: in Kafka the leader deletes at once, here it takes a
// commit.
constexpr Duration kWaitMin = Millis(500);

void DeleteBefore(Request& request, std::string_view topic,
                  const DeleteRecordsRequest::DeleteRecordsPartition& asked, MonoTime deadline,
                  DoneWith<Offset> done) {
  absl::StatusOr<std::shared_ptr<Partition>> partition =
      request.broker().Find(topic, asked.partition_index);
  if (!partition.ok()) return std::move(done)(partition.status());
  if (IsInternalTopic(topic)) {
    return std::move(done)(
        MakeError(Errc::kInvalidTopicName, "records of internal topics cannot be deleted"));
  }
  if (!(*partition)->config()->cleanup_delete) {
    return std::move(done)(
        MakeError(Errc::kPolicyViolation, "deleting records requires cleanup.policy=delete"));
  }
  CallPartition<absl::StatusOr<Offset>>(
      request.services(), *std::move(partition),
      [before = Offset(asked.offset), deadline](Partition& to, DoneWith<Offset> answer) {
        to.DeleteRecords(before, deadline, std::move(answer));
      },
      std::move(done));
}

// After these errors, the deletion can still be committed.
bool MayFollowProposal(kafka::ErrorCode error) {
  return error == kafka::ErrorCode::kRequestTimedOut ||
         error == kafka::ErrorCode::kNotLeaderOrFollower ||
         error == kafka::ErrorCode::kKafkaStorageError;
}

void RespondToDeleteRecords(Request& request, const DeleteRecordsResponse& response) {
  std::vector<TopicPartition> changed;
  std::vector<TopicPartition> uncertain;
  for (const auto& topic : response.topics) {
    for (const auto& partition : topic.partitions) {
      if (MayFollowProposal(partition.error_code)) {
        uncertain.emplace_back(topic.name, partition.partition_index);
      }
      if (partition.error_code != kafka::ErrorCode::kNone) continue;
      changed.emplace_back(topic.name, partition.partition_index);
    }
  }
  AuditPartitionChanges(request, "deleted records of", changed);
  AuditPartitionChanges(request, "may have deleted records of", uncertain);
  request.Answer(response);
}

}  // namespace

void HandleDeleteRecords(RequestPtr request) {
  const std::optional<DeleteRecordsRequest> message = request->Decode<DeleteRecordsRequest>();
  if (!message.has_value()) return;
  const MonoTime deadline =
      request->broker().clock().Mono() + std::max<Duration>(Millis(message->timeout_ms), kWaitMin);
  auto response = std::make_shared<DeleteRecordsResponse>();
  PartialResponses parts([request, response] { RespondToDeleteRecords(*request, *response); });
  TopicChecks topics(*request, AclOperation::kDelete);
  for (const auto& each : LayOutAnswers(*message, *response)) {
    if (const absl::Status access = topics.Check(each.topic); !access.ok()) {
      each.answer->low_watermark = kInvalidWatermark;
      each.answer->error_code = ToErrorCode(access);
      continue;
    }
    DeleteBefore(*request, each.topic, *each.asked, deadline,
                 parts.Expect([answer = each.answer](const absl::StatusOr<Offset>& start) {
                   answer->low_watermark = start.ok() ? start->value() : kInvalidWatermark;
                   answer->error_code = ToErrorCode(start.status());
                 }));
  }
  parts.AllRequested();
}

}  // namespace garam
