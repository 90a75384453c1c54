// DescribeTransactions: what the coordinator knows of transactional ids.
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

void FillTransaction(const absl::StatusOr<TransactionState>& found,
                     DescribeTransactionsResponse::TransactionState& answer) {
  answer.error_code = ToErrorCode(found.status());
  if (!found.ok()) return;
  answer.transaction_state = NameOf(found->status);
  answer.transaction_timeout_ms = found->timeout_ms;
  answer.transaction_start_time_ms = found->started_ms;
  answer.producer_id = found->producer.id;
  answer.producer_epoch = found->producer.epoch;
  for (const auto& [topic, partition] : found->partitions) {
    if (answer.topics.empty() || answer.topics.back().topic != topic) {
      answer.topics.emplace_back().topic = topic;
    }
    answer.topics.back().partitions.push_back(partition);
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
    DescribeTransactionsResponse::TransactionState& answer = response->transaction_states[i];
    answer.transactional_id = ids[i];
    CallCoordinator<TransactionState>(
        *request, ids[i],
        [id = ids[i]](const TransactionCoordinator& coordinator, DoneWith<TransactionState> done) {
          const auto state = coordinator.Describe(id);
          if (!state.ok()) return std::move(done)(state.status());
          std::move(done)(**state);
        },
        parts.Expect([&answer](const absl::StatusOr<TransactionState>& found) {
          FillTransaction(found, answer);
        }));
  }
  parts.AllRequested();
}

}  // namespace garam
