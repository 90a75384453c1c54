// TxnOffsetCommit: stores a group's offsets, which become visible when the transaction commits.
#include "proto/kafka/txn_offset_commit.h"

#include <memory>
#include <utility>

#include "broker/gateway/handlers/groups/offsets_to_commit.h"
#include "broker/gateway/handlers/handlers.h"
#include "broker/gateway/handlers/transactions/join_transaction.h"

namespace garam {
namespace {

constexpr int16_t kFirstTxnOffsetCommitThatKnowsAbortable = 4;
constexpr int16_t kFirstTxnOffsetCommitThatAdds = 5;
constexpr int16_t kFirstTxnOffsetCommitWithTopicIds = 6;  // Also has the member epoch errors.

}  // namespace

void HandleTxnOffsetCommit(RequestPtr request) {
  const auto message = request->Decode<kafka::TxnOffsetCommitRequest>();
  if (!message.has_value()) return;
  const int16_t version = request->version();
  Broker& broker = request->broker();
  auto offsets = std::make_shared<OffsetsToCommit<kafka::TxnOffsetCommitResponse>>(
      broker, version >= kFirstTxnOffsetCommitWithTopicIds);
  absl::Status access = CheckAccess(*request, AclOperation::kWrite,
                                    AclResource::TransactionalId(message->transactional_id));
  if (access.ok()) {
    access = CheckAccess(*request, AclOperation::kRead, AclResource::Group(message->group_id));
  }
  for (const auto& topic : message->topics) offsets->AddTopic(*request, access, topic);
  if (offsets->offsets().empty()) return request->Answer(offsets->BuildResponse(absl::OkStatus()));
  if (message->group_id.empty()) {
    return request->Answer(
        offsets->BuildResponse(MakeError(Errc::kInvalidGroupId, "the group id is empty")));
  }
  absl::StatusOr<std::shared_ptr<Partition>> partition =
      FindCoordinatorHere(broker, kOffsetsTopic, message->group_id);
  if (!partition.ok()) return request->Answer(offsets->BuildResponse(partition.status()));
  GroupCoordinator::OffsetCommit commit;
  commit.member = ToMember(message->member_id, message->group_instance_id);
  commit.generation = message->generation_id_or_member_epoch;
  commit.knows_epochs = version >= kFirstTxnOffsetCommitWithTopicIds;
  commit.producer = {message->producer_id, message->producer_epoch};
  TransactionJoin join{std::string(message->transactional_id), *commit.producer};
  JoinTransactionOnce(
      request, std::move(join),
      JoinModeOf(version, kFirstTxnOffsetCommitThatKnowsAbortable, kFirstTxnOffsetCommitThatAdds),
      Errc::kCoordinatorLoading, {JoiningPartition{*partition}},
      broker.clock().Mono() + broker.config().groups.commit_timeout,
      [request, at = *partition, group = std::string(message->group_id), commit = std::move(commit),
       offsets](const JoinedPartitions& joined) mutable {
        if (!joined[0].ok()) return request->Answer(offsets->BuildResponse(joined[0].status()));
        commit.permit = *joined[0];
        CommitOffsets(request, std::move(at), std::move(group), std::move(commit),
                      std::move(offsets));
      });
}

}  // namespace garam
