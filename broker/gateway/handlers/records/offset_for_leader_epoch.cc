// OffsetForLeaderEpoch: where an epoch ended, so that a consumer notices that its log was cut.
#include <memory>
#include <optional>
#include <utility>

#include "broker/gateway/error_map.h"
#include "broker/gateway/handlers/handlers.h"
#include "broker/gateway/handlers/partition_calls.h"
#include "common/types/partial_responses.h"
#include "proto/kafka/offset_for_leader_epoch.h"

namespace garam {
namespace {

using kafka::OffsetForLeaderEpochRequest;
using kafka::OffsetForLeaderEpochResponse;

void FindEnd(Request& request, std::string_view topic,
             const OffsetForLeaderEpochRequest::OffsetForLeaderPartition& asked,
             DoneWith<EpochEnd> done) {
  absl::StatusOr<std::shared_ptr<Partition>> partition =
      request.broker().Find(topic, asked.partition);
  if (!partition.ok()) return std::move(done)(partition.status());
  std::optional<Term> current;
  if (asked.current_leader_epoch >= 0) current = Term(asked.current_leader_epoch);
  CallPartition<absl::StatusOr<EpochEnd>>(
      request.services(), *std::move(partition),
      [current, epoch = Term(asked.leader_epoch)](Partition& to, DoneWith<EpochEnd> answer) {
        std::move(answer)(to.EndOfEpoch(epoch, current));
      },
      std::move(done));
}

}  // namespace

void HandleOffsetForLeaderEpoch(RequestPtr request) {
  const auto message = request->Decode<OffsetForLeaderEpochRequest>();
  if (!message.has_value()) return;
  auto response = std::make_shared<OffsetForLeaderEpochResponse>();
  PartialResponses parts([request, response] { request->Answer(*response); });
  response->topics.reserve(message->topics.size());  // Answers are written in place.
  const bool sees_all =
      AllowedQuietly(*request, AclOperation::kClusterAction, AclResource::Cluster());
  for (const auto& topic : message->topics) {
    const bool allowed =
        sees_all || Allowed(*request, AclOperation::kDescribe, AclResource::Topic(topic.topic));
    auto& answers = response->topics.emplace_back();
    answers.topic = topic.topic;
    answers.partitions.resize(topic.partitions.size());
    for (size_t i = 0; i < topic.partitions.size(); ++i) {
      auto& answer = answers.partitions[i];
      answer.partition = topic.partitions[i].partition;
      if (!allowed) {
        answer.error_code = kafka::ErrorCode::kTopicAuthorizationFailed;
        continue;
      }
      FindEnd(*request, topic.topic, topic.partitions[i],
              parts.Expect([&answer](const absl::StatusOr<EpochEnd>& end) {
                answer.error_code = ToErrorCode(end.status());
                if (!end.ok()) return;
                answer.leader_epoch = end->epoch.value();
                answer.end_offset = end->end_offset.value();
              }));
    }
  }
  parts.AllRequested();
}

}  // namespace garam
