// InitProducerId: gives an idempotent producer its id. One with a transactional id gets it from its
// coordinator, which fences whoever had the name before.
#include "proto/kafka/init_producer_id.h"

#include <optional>
#include <string>
#include <utility>

#include "broker/gateway/handlers/group_calls.h"
#include "broker/gateway/handlers/handlers.h"
#include "broker/gateway/handlers/transactions/transaction_errors.h"

namespace garam {
namespace {

using kafka::ErrorCode;
using kafka::InitProducerIdResponse;

constexpr int16_t kFirstInitWithFenced = 4;

void Refuse(Request& request, ErrorCode error) {
  InitProducerIdResponse response;
  response.error_code = error;
  response.producer_epoch = -1;
  request.Answer(response);
}

void Give(Request& request, const ProducerIdentity& producer) {
  InitProducerIdResponse response;
  response.producer_id = producer.id;
  response.producer_epoch = producer.epoch;
  request.Answer(response);
}

void InitTransactional(const RequestPtr& request, const kafka::InitProducerIdRequest& message) {
  // As in Kafka, any broker reports these, also before there is a coordinator.
  if (message.transactional_id->empty()) return Refuse(*request, ErrorCode::kInvalidRequest);
  const Duration timeout_max = request->broker().config().transactions.limits.timeout_max;
  if (message.transaction_timeout_ms <= 0 || Millis(message.transaction_timeout_ms) > timeout_max) {
    return Refuse(*request, ErrorCode::kInvalidTransactionTimeout);
  }
  std::optional<ProducerIdentity> expected;
  if (message.producer_id >= 0) expected = {message.producer_id, message.producer_epoch};
  CallCoordinator<ProducerIdentity>(
      *request, *message.transactional_id,
      [id = std::string(*message.transactional_id), timeout_ms = message.transaction_timeout_ms,
       expected](TransactionCoordinator& coordinator, DoneWith<ProducerIdentity> done) {
        coordinator.InitProducer(id, timeout_ms, expected, std::move(done));
      },
      [request](const absl::StatusOr<ProducerIdentity>& producer) {
        if (producer.ok()) return Give(*request, *producer);
        Refuse(*request,
               ToTransactionError(producer.status(), request->version() >= kFirstInitWithFenced));
      });
}

absl::Status CheckProducerAccess(Request& request, const kafka::InitProducerIdRequest& message) {
  if (message.transactional_id) {
    return CheckAccess(request, AclOperation::kWrite,
                       AclResource::TransactionalId(*message.transactional_id));
  }
  if (AllowedOnAnyTopic(request, AclOperation::kWrite)) return absl::OkStatus();
  return CheckAccess(request, AclOperation::kIdempotentWrite, AclResource::Cluster());
}

}  // namespace

void HandleInitProducerId(RequestPtr request) {
  const auto message = request->Decode<kafka::InitProducerIdRequest>();
  if (!message.has_value()) return;
  if (const absl::Status access = CheckProducerAccess(*request, *message); !access.ok()) {
    return Refuse(*request, ToErrorCode(access));
  }
  if ((message->producer_id < 0) != (message->producer_epoch < 0)) {
    return Refuse(*request, ErrorCode::kInvalidRequest);
  }
  if (message->transactional_id) return InitTransactional(request, *message);
  Broker& broker = request->broker();
  broker.NewProducerId(request->services().shard, [request](const absl::StatusOr<int64_t>& id) {
    // The controller is not to be reached now. Clients ask again; with errors that speak of
    // another coordinator, Java's would look for one, which idempotent producers do not have.
    if (!id.ok()) return Refuse(*request, ErrorCode::kCoordinatorLoadInProgress);
    Give(*request, {*id, 0});
  });
}

}  // namespace garam
