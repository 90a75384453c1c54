// AlterPartitionReassignments: passed on to the controller, wherever it is. Answered when it has
// been taken, which is before the replicas are there (KIP-455).
#include <algorithm>
#include <memory>
#include <utility>

#include "broker/gateway/error_map.h"
#include "broker/gateway/handlers/handlers.h"
#include "proto/kafka/alter_partition_reassignments.h"

namespace garam {
namespace {

using kafka::AlterPartitionReassignmentsRequest;
using kafka::AlterPartitionReassignmentsResponse;
using PartitionAnswer = AlterPartitionReassignmentsResponse::ReassignablePartitionResponse;

struct AnswerPlace {
  size_t topic;
  size_t partition;
  bool cancels;
};

void SetError(PartitionAnswer& answer, const absl::Status& status) {
  answer.error_code = ToErrorCode(status);
  answer.error_message = std::nullopt;
  if (!status.ok()) answer.error_message = std::string(status.message());
}

MoveSpec ToSpec(std::string_view topic,
                const AlterPartitionReassignmentsRequest::ReassignablePartition& partition) {
  MoveSpec spec{.topic = std::string(topic), .partition = partition.partition_index};
  if (!partition.replicas.has_value()) return spec;
  spec.replicas.emplace();
  for (int32_t node : *partition.replicas) spec.replicas->push_back(NodeId(node));
  return spec;
}

}  // namespace

void HandleAlterPartitionReassignments(RequestPtr request) {
  const auto message = request->Decode<AlterPartitionReassignmentsRequest>();
  if (!message.has_value()) return;
  auto response = std::make_shared<AlterPartitionReassignmentsResponse>();
  response->error_message = std::nullopt;
  response->allow_replication_factor_change = message->allow_replication_factor_change;
  const absl::Status access = CheckAccess(*request, AclOperation::kAlter, AclResource::Cluster());
  response->error_code = ToErrorCode(access);
  if (!access.ok()) response->error_message = std::string(access.message());
  Broker& broker = request->broker();
  const std::shared_ptr<const MetadataImage> image = broker.image();
  std::vector<MoveSpec> moves;
  std::vector<AnswerPlace> places;  // By move: where its answer is.
  for (const auto& topic : message->topics) {
    auto& answers = response->responses.emplace_back();
    answers.name = topic.name;
    for (const auto& partition : topic.partitions) {
      PartitionAnswer& answer = answers.partitions.emplace_back();
      answer.partition_index = partition.partition_index;
      MoveSpec spec = ToSpec(topic.name, partition);
      spec.keeps_factor = !message->allow_replication_factor_change;
      // The controller checks the factor again, unless it runs a release before 0.3.0.
      const absl::Status allowed = access.ok() ? CheckFactorKept(*image, spec) : access;
      SetError(answer, allowed);
      if (!allowed.ok()) continue;
      moves.push_back(std::move(spec));
      places.push_back({response->responses.size() - 1, answers.partitions.size() - 1,
                        !partition.replicas.has_value()});
    }
  }
  if (moves.empty()) return request->Answer(*response);
  const MonoTime deadline = broker.clock().Mono() + Millis(std::max(message->timeout_ms, 0));
  broker.AskController(
      MoveReplicas{std::move(moves)}, deadline, request->services().shard,
      [request, response, places = std::move(places)](std::vector<absl::Status> results) {
        std::vector<TopicPartition> reassigned;
        std::vector<TopicPartition> cancelled;
        for (size_t i = 0; i < places.size(); ++i) {
          auto& topic = response->responses[places[i].topic];
          PartitionAnswer& answer = topic.partitions[places[i].partition];
          SetError(answer, results[i]);
          AuditIfTimedOut(*request, results[i], "changed the replicas of topic " + topic.name);
          if (!results[i].ok()) continue;
          (places[i].cancels ? cancelled : reassigned)
              .emplace_back(topic.name, answer.partition_index);
        }
        AuditPartitionChanges(*request, "reassigned", reassigned);
        AuditPartitionChanges(*request, "cancelled the reassignment of", cancelled);
        request->Answer(*response);
      });
}

}  // namespace garam
