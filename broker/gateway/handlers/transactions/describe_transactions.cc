// DescribeTransactions: returns the coordinator's state of each transactional id.
#include "proto/kafka/describe_transactions.h"

#include <memory>
#include <string>
#include <utility>

#include "broker/gateway/error_map.h"
#include "broker/gateway/handlers/group_calls.h"
#include "broker/gateway/handlers/handlers.h"

namespace garam {
namespace {

using kafka::DescribeTransactionsResponse;

void FillTransaction(Request& request, const absl::StatusOr<TransactionState>& found,
                     DescribeTransactionsResponse::TransactionState& described) {
  described.error_code = ToErrorCode(found.status());
  if (!found.ok()) return;
  described.transaction_state = NameOf(found->status);
  described.transaction_timeout_ms = found->timeout_ms;
  described.transaction_start_time_ms = found->started_ms;
  described.producer_id = found->producer.id;
  described.producer_epoch = found->producer.epoch;
  for (const auto& [topic, partition] : found->partitions) {
    if (!AllowedQuietly(request, AclOperation::kDescribe, AclResource::Topic(topic))) continue;
    if (described.topics.empty() || described.topics.back().topic != topic) {
      described.topics.emplace_back().topic = topic;
    }
    described.topics.back().partitions.push_back(partition);
  }
}

}  // namespace

void HandleDescribeTransactions(RequestPtr request) {
  const auto message = request->Decode<kafka::DescribeTransactionsRequest>();
  if (!message.has_value()) return;
  const std::vector<std::string> ids = EachOnce(message->transactional_ids);
  auto response = std::make_shared<DescribeTransactionsResponse>();
  response->transaction_states.resize(ids.size());
  PartialResponses parts([request, response] { request->Answer(*response); });
  for (size_t i = 0; i < ids.size(); ++i) {
    DescribeTransactionsResponse::TransactionState& described = response->transaction_states[i];
    described.transactional_id = ids[i];
    CallCoordinatorIfAllowed<TransactionState>(
        *request, AclOperation::kDescribe, ids[i],
        [id = ids[i]](const TransactionCoordinator& coordinator, DoneWith<TransactionState> done) {
          const auto state = coordinator.Describe(id);
          if (!state.ok()) return std::move(done)(state.status());
          std::move(done)(**state);
        },
        parts.Expect([request, &described](const absl::StatusOr<TransactionState>& found) {
          FillTransaction(*request, found, described);
        }));
  }
  parts.AllRequested();
}

}  // namespace garam
