// DescribeLastCommit (Garam only): tells `garam cluster recover` which transaction certainly
// committed, so that it can write a commit marker that a recovered partition lacks.
#include "proto/kafka/describe_last_commit.h"

#include <string>
#include <utility>

#include "broker/gateway/error_map.h"
#include "broker/gateway/handlers/group_calls.h"
#include "broker/gateway/handlers/handlers.h"

namespace garam {
namespace {

// With transaction.version 2, the decision raises the epoch by one.
kafka::DescribeLastCommitResponse LastCommitOf(const absl::StatusOr<TransactionState>& state) {
  kafka::DescribeLastCommitResponse response;
  response.error_code = ToErrorCode(state.status());
  if (state.ok() && state->status == TransactionStatus::kCompleteCommit &&
      state->client_version >= kVersionWithNewEpochs &&
      state->previous_producer_id == state->producer.id) {
    response.producer_id = state->producer.id;
    response.producer_epoch = static_cast<int16_t>(state->producer.epoch - 1);
  }
  return response;
}

}  // namespace

void HandleDescribeLastCommit(RequestPtr request) {
  const auto message = request->Decode<kafka::DescribeLastCommitRequest>();
  if (!message.has_value()) return;
  const std::string id(message->transactional_id);
  CallCoordinatorIfAllowed<TransactionState>(
      *request, AclOperation::kDescribe, id,
      [id](const TransactionCoordinator& coordinator, DoneWith<TransactionState> done) {
        const auto state = coordinator.Describe(id);
        if (!state.ok()) return std::move(done)(state.status());
        std::move(done)(**state);
      },
      [request](const absl::StatusOr<TransactionState>& state) {
        request->Answer(LastCommitOf(state));
      });
}

}  // namespace garam
