// AddOffsetsToTxn: adds the group's partition of __consumer_offsets to the producer's transaction.
#include "proto/kafka/add_offsets_to_txn.h"

#include <string>
#include <utility>

#include "broker/gateway/handlers/group_calls.h"
#include "broker/gateway/handlers/handlers.h"
#include "broker/gateway/handlers/leader_wait.h"
#include "broker/gateway/handlers/transactions/transaction_errors.h"

namespace garam {
namespace {

constexpr int16_t kFirstAddOffsetsWithFenced = 2;

void RespondToAddOffsets(Request& request, const absl::Status& status) {
  kafka::AddOffsetsToTxnResponse response;
  response.error_code = ToTransactionError(status, request.version() >= kFirstAddOffsetsWithFenced);
  request.Answer(response);
}

void AddOffsets(const RequestPtr& request, const std::string& id, const ProducerIdentity& producer,
                const std::string& group) {
  const std::shared_ptr<const TopicImage> topic =
      request->broker().image()->FindTopic(kOffsetsTopic);
  if (topic == nullptr) {
    return RespondToAddOffsets(*request, MakeError(Errc::kCoordinatorNotAvailable,
                                                   "__consumer_offsets does not exist yet"));
  }
  const int32_t partition = GroupPartition(group, static_cast<int32_t>(topic->partitions.size()));
  CallCoordinator<Nothing>(
      *request, id,
      [id, producer, partition](TransactionCoordinator& coordinator, DoneWith<Nothing> done) {
        coordinator.AddPartitions(id, producer, {{std::string(kOffsetsTopic), partition}}, 0,
                                  [done = std::move(done)](const absl::Status& status) mutable {
                                    std::move(done)(ToNothing(status));
                                  });
      },
      [request](const absl::StatusOr<Nothing>& added) {
        RespondToAddOffsets(*request, added.status());
      });
}

}  // namespace

void HandleAddOffsetsToTxn(RequestPtr request) {
  const auto message = request->Decode<kafka::AddOffsetsToTxnRequest>();
  if (!message.has_value()) return;
  absl::Status access = CheckAccess(*request, AclOperation::kWrite,
                                    AclResource::TransactionalId(message->transactional_id));
  if (access.ok()) {
    access = CheckAccess(*request, AclOperation::kRead, AclResource::Group(message->group_id));
  }
  if (!access.ok()) return RespondToAddOffsets(*request, access);
  WhenInternalTopicStands(
      request, kOffsetsTopic,
      [request, id = std::string(message->transactional_id),
       producer = ProducerIdentity{message->producer_id, message->producer_epoch},
       group = std::string(message->group_id)] { AddOffsets(request, id, producer, group); });
}

}  // namespace garam
