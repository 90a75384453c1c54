// EndTxn: commits or aborts a producer's transaction.
#include "proto/kafka/end_txn.h"

#include <string>
#include <utility>

#include "broker/gateway/handlers/group_calls.h"
#include "broker/gateway/handlers/handlers.h"
#include "broker/gateway/handlers/transactions/transaction_errors.h"

namespace garam {
namespace {

constexpr int16_t kFirstEndWithFenced = 2;
constexpr int16_t kFirstEndWithNewEpochs = 5;

}  // namespace

void HandleEndTxn(RequestPtr request) {
  const auto message = request->Decode<kafka::EndTxnRequest>();
  if (!message.has_value()) return;
  const ProducerIdentity producer{message->producer_id, message->producer_epoch};
  const auto result = message->committed ? TransactionResult::kCommit : TransactionResult::kAbort;
  const int16_t client_version =
      request->version() < kFirstEndWithNewEpochs ? int16_t{0} : kVersionWithNewEpochs;
  CallCoordinatorIfAllowed<ProducerIdentity>(
      *request, AclOperation::kWrite, message->transactional_id,
      [id = std::string(message->transactional_id), producer, result, client_version](
          TransactionCoordinator& coordinator, DoneWith<ProducerIdentity> done) {
        coordinator.End(id, producer, result, client_version, std::move(done));
      },
      [request](const absl::StatusOr<ProducerIdentity>& next) {
        kafka::EndTxnResponse response;
        response.error_code =
            ToTransactionError(next.status(), request->version() >= kFirstEndWithFenced);
        // Older clients abort and continue after this error. Most others are fatal to them.
        if (response.error_code == kafka::ErrorCode::kTransactionAbortable &&
            request->version() < kFirstEndWithNewEpochs) {
          response.error_code = kafka::ErrorCode::kUnknownProducerId;
        }
        if (next.ok()) {
          response.producer_id = next->id;
          response.producer_epoch = next->epoch;
        }
        request->Answer(response);
      });
}

}  // namespace garam
