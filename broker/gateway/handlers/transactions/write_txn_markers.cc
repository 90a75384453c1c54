// WriteTxnMarkers: ends transactions in partitions that this broker leads. Garam's coordinators do
// not use this API. `kafka-transactions abort` uses it to abort a hanging transaction.
#include <memory>
#include <string>
#include <utility>
#include <vector>

#include "broker/gateway/error_map.h"
#include "broker/gateway/handlers/handlers.h"
#include "broker/gateway/handlers/partition_calls.h"
#include "common/status.h"
#include "common/types/partial_responses.h"
#include "proto/kafka/write_txn_markers.h"

namespace garam {
namespace {

using kafka::WriteTxnMarkersRequest;
using kafka::WriteTxnMarkersResponse;

constexpr int8_t kFirstVersionThatRaisesEpochs = 2;  // A level of transaction.version.

TransactionMarker MarkerOf(const WriteTxnMarkersRequest::WritableTxnMarker& requested) {
  return {.producer_id = requested.producer_id,
          .producer_epoch = requested.producer_epoch,
          .coordinator_epoch = requested.coordinator_epoch,
          .result =
              requested.transaction_result ? TransactionResult::kCommit : TransactionResult::kAbort,
          .raises_epoch = requested.transaction_version >= kFirstVersionThatRaisesEpochs};
}

void WriteMarker(Request& request, const TransactionMarker& marker, std::string_view topic,
                 int32_t index, absl::AnyInvocable<void(absl::Status) &&> done) {
  if (marker.producer_id < 0 || marker.producer_epoch < 0) {
    return std::move(done)(InvalidRequest("a marker must have a producer id and an epoch"));
  }
  absl::StatusOr<std::shared_ptr<Partition>> partition = request.broker().Find(topic, index);
  if (!partition.ok()) return std::move(done)(partition.status());
  const MonoTime deadline = request.broker().clock().Mono() + kTimeLimit;
  CallPartition<absl::Status>(
      request.services(), *std::move(partition),
      [marker, deadline](Partition& to, absl::AnyInvocable<void(absl::Status) &&> ended) {
        to.EndTransaction(marker, deadline, std::move(ended));
      },
      std::move(done));
}

void RespondToMarkers(Request& request, const WriteTxnMarkersResponse& response) {
  for (const auto& marker : response.markers) {
    std::vector<TopicPartition> written;
    for (const auto& topic : marker.topics) {
      for (const auto& partition : topic.partitions) {
        if (partition.error_code != kafka::ErrorCode::kNone) continue;
        written.emplace_back(topic.name, partition.partition_index);
      }
    }
    AuditPartitionChanges(
        request, "ended the transaction of producer " + std::to_string(marker.producer_id) + " in",
        written);
  }
  request.Answer(response);
}

}  // namespace

void HandleWriteTxnMarkers(RequestPtr request) {
  const auto message = request->Decode<WriteTxnMarkersRequest>();
  if (!message.has_value()) return;
  auto response = std::make_shared<WriteTxnMarkersResponse>();
  PartialResponses parts([request, response] { RespondToMarkers(*request, *response); });
  const bool allowed =
      AllowedQuietly(*request, AclOperation::kClusterAction, AclResource::Cluster()) ||
      Allowed(*request, AclOperation::kAlter, AclResource::Cluster());
  response->markers.reserve(message->markers.size());  // Results are written in place.
  for (const auto& requested : message->markers) {
    auto& marker = response->markers.emplace_back();
    marker.producer_id = requested.producer_id;
    marker.topics.reserve(requested.topics.size());
    for (const auto& topic : requested.topics) {
      auto& topic_result = marker.topics.emplace_back();
      topic_result.name = topic.name;
      topic_result.partitions.reserve(topic.partition_indexes.size());
      for (const int32_t index : topic.partition_indexes) {
        auto& result = topic_result.partitions.emplace_back();
        result.partition_index = index;
        if (!allowed) {
          result.error_code = kafka::ErrorCode::kClusterAuthorizationFailed;
          continue;
        }
        WriteMarker(*request, MarkerOf(requested), topic.name, index,
                    parts.Expect([&result](const absl::Status& status) {
                      result.error_code = ToErrorCode(status);
                    }));
      }
    }
  }
  parts.AllRequested();
}

}  // namespace garam
