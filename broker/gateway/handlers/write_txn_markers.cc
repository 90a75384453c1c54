// WriteTxnMarkers: ends transactions in partitions that this broker leads. Coordinators here have
// other means; `kafka-transactions abort` ends one this way that its coordinator has forgotten.
#include <memory>
#include <utility>

#include "broker/gateway/error_map.h"
#include "broker/gateway/handlers/handlers.h"
#include "broker/gateway/handlers/partition_calls.h"
#include "common/partial_responses.h"
#include "common/status.h"
#include "proto/kafka/write_txn_markers.h"

namespace garam {
namespace {

using kafka::WriteTxnMarkersRequest;
using kafka::WriteTxnMarkersResponse;

constexpr int8_t kFirstVersionThatRaisesEpochs = 2;  // Of transaction.version.

TransactionMarker MarkerOf(const WriteTxnMarkersRequest::WritableTxnMarker& asked) {
  return {
      .producer_id = asked.producer_id,
      .producer_epoch = asked.producer_epoch,
      .coordinator_epoch = asked.coordinator_epoch,
      .result = asked.transaction_result ? TransactionResult::kCommit : TransactionResult::kAbort,
      .raises_epoch = asked.transaction_version >= kFirstVersionThatRaisesEpochs};
}

void WriteMarker(Request& request, const TransactionMarker& marker, std::string_view topic,
                 int32_t index, absl::AnyInvocable<void(absl::Status) &&> done) {
  if (marker.producer_id < 0 || marker.producer_epoch < 0) {
    return std::move(done)(InvalidRequest("a marker names a producer and its epoch"));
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

}  // namespace

void HandleWriteTxnMarkers(RequestPtr request) {
  const auto message = request->Decode<WriteTxnMarkersRequest>();
  if (!message.has_value()) return;
  auto response = std::make_shared<WriteTxnMarkersResponse>();
  PartialResponses parts([request, response] { request->Answer(*response); });
  response->markers.reserve(message->markers.size());  // Answers are written in place.
  for (const auto& asked : message->markers) {
    auto& marker = response->markers.emplace_back();
    marker.producer_id = asked.producer_id;
    marker.topics.reserve(asked.topics.size());
    for (const auto& topic : asked.topics) {
      auto& answers = marker.topics.emplace_back();
      answers.name = topic.name;
      answers.partitions.reserve(topic.partition_indexes.size());
      for (const int32_t index : topic.partition_indexes) {
        auto& answer = answers.partitions.emplace_back();
        answer.partition_index = index;
        WriteMarker(*request, MarkerOf(asked), topic.name, index,
                    parts.Expect([&answer](const absl::Status& status) {
                      answer.error_code = ToErrorCode(status);
                    }));
      }
    }
  }
  parts.AllRequested();
}

}  // namespace garam
