// AddPartitionsToTxn: adds partitions to a transaction before the producer writes to them. From
// version 4, a request can have several transactions, and can just verify that partitions were
// added.
#include "proto/kafka/add_partitions_to_txn.h"

#include <algorithm>
#include <memory>
#include <string>
#include <utility>
#include <vector>

#include "broker/gateway/handlers/group_calls.h"
#include "broker/gateway/handlers/handlers.h"
#include "broker/gateway/handlers/transactions/transaction_errors.h"
#include "common/types/partial_responses.h"

namespace garam {
namespace {

using kafka::AddPartitionsToTxnRequest;
using kafka::AddPartitionsToTxnResponse;
using kafka::ErrorCode;
using Joined = std::vector<absl::Status>;
using TopicResults = std::vector<AddPartitionsToTxnResponse::AddPartitionsToTxnTopicResult>;

constexpr int16_t kFirstAddWithFenced = 2;
constexpr int16_t kFirstBatchedAdd = 4;

TransactionJoin ToJoin(
    const AddPartitionsToTxnRequest::AddPartitionsToTxnTransaction& transaction) {
  TransactionJoin join;
  join.transactional_id = transaction.transactional_id;
  join.producer = {transaction.producer_id, transaction.producer_epoch};
  join.verify_only = transaction.verify_only;
  for (const auto& topic : transaction.topics) {
    for (const int32_t partition : topic.partitions) {
      join.partitions.emplace_back(std::string(topic.name), partition);
    }
  }
  return join;
}

// Appends each partition to `results`, grouped by topic, with `code_of(its index)` as the error
// code.
template <class CodeOf>
void FillJoined(const std::vector<TopicPartition>& partitions, CodeOf code_of,
                TopicResults& results) {
  for (size_t i = 0; i < partitions.size(); ++i) {
    const auto& [topic, partition] = partitions[i];
    if (results.empty() || results.back().name != topic) results.emplace_back().name = topic;
    results.back().results_by_partition.push_back({partition, code_of(i)});
  }
}

// The batched versions need ClusterAction instead of rights on the id and the topics.
bool IsFromProducer(const Request& request) { return request.version() < kFirstBatchedAdd; }

// The error of each partition that the caller may not add, or that does not exist.
std::vector<ErrorCode> ErrorsBeforeJoin(Request& request, const TransactionJoin& join) {
  const std::shared_ptr<const MetadataImage> image = request.broker().image();
  TopicChecks topics(request, AclOperation::kWrite);
  std::vector<ErrorCode> errors;
  for (const auto& [name, index] : join.partitions) {
    // No ACL lets a producer have markers written to an internal topic.
    if (IsFromProducer(request) &&
        (!topics.Check(name).ok() || (HasAuthorizer(request) && IsInternalTopic(name)))) {
      errors.push_back(ErrorCode::kTopicAuthorizationFailed);
      continue;
    }
    const std::shared_ptr<const TopicImage> topic = image->FindTopic(name);
    const bool exists = topic != nullptr && topic->Find(index) != nullptr;
    errors.push_back(exists ? ErrorCode::kNone : ErrorCode::kUnknownTopicOrPartition);
  }
  return errors;
}

// Either all partitions are added, or none. If one cannot be added, fills `results` with the errors
// and returns true.
bool RejectJoin(Request& request, const TransactionJoin& join, TopicResults& results) {
  if (IsFromProducer(request) && !Allowed(request, AclOperation::kWrite,
                                          AclResource::TransactionalId(join.transactional_id))) {
    FillJoined(
        join.partitions, [](size_t) { return ErrorCode::kTransactionalIdAuthorizationFailed; },
        results);
    return true;
  }
  const std::vector<ErrorCode> errors = ErrorsBeforeJoin(request, join);
  const auto is_none = [](ErrorCode error) { return error == ErrorCode::kNone; };
  if (std::all_of(errors.begin(), errors.end(), is_none)) return false;
  FillJoined(
      join.partitions,
      [&](size_t i) { return is_none(errors[i]) ? ErrorCode::kOperationNotAttempted : errors[i]; },
      results);
  return true;
}

void JoinOne(const RequestPtr& request, TransactionJoin join, TopicResults& results,
             PartialResponses& parts) {
  if (RejectJoin(*request, join, results)) return;
  // Only brokers send the batched versions, on behalf of clients that use transaction version 2.
  const int16_t client_version =
      request->version() < kFirstBatchedAdd ? int16_t{0} : kVersionWithNewEpochs;
  const bool knows_fenced = request->version() >= kFirstAddWithFenced;
  const std::string id = join.transactional_id;
  const std::vector<TopicPartition> partitions = join.partitions;
  CallCoordinator<Joined>(
      *request, id,
      [join = std::move(join), client_version](TransactionCoordinator& coordinator,
                                               DoneWith<Joined> done) mutable {
        coordinator.Join(std::move(join), client_version, std::move(done));
      },
      parts.Expect([partitions, knows_fenced, &results](const absl::StatusOr<Joined>& joined) {
        FillJoined(
            partitions,
            [&](size_t i) {
              return ToTransactionError(joined.ok() ? (*joined)[i] : joined.status(), knows_fenced);
            },
            results);
      }));
}

}  // namespace

void HandleAddPartitionsToTxn(RequestPtr request) {
  const auto message = request->Decode<AddPartitionsToTxnRequest>();
  if (!message.has_value()) return;
  auto response = std::make_shared<AddPartitionsToTxnResponse>();
  if (!IsFromProducer(*request) &&
      !Allowed(*request, AclOperation::kClusterAction, AclResource::Cluster())) {
    response->error_code = ErrorCode::kClusterAuthorizationFailed;
    return request->Answer(*response);
  }
  PartialResponses parts([request, response] { request->Answer(*response); });
  if (request->version() < kFirstBatchedAdd) {
    JoinOne(request,
            ToJoin({message->v3_and_below_transactional_id, message->v3_and_below_producer_id,
                    message->v3_and_below_producer_epoch, false, message->v3_and_below_topics}),
            response->results_by_topic_v3_and_below, parts);
  }
  response->results_by_transaction.reserve(message->transactions.size());  // Filled in place.
  for (const auto& transaction : message->transactions) {
    auto& result = response->results_by_transaction.emplace_back();
    result.transactional_id = transaction.transactional_id;
    JoinOne(request, ToJoin(transaction), result.topic_results, parts);
  }
  parts.AllRequested();
}

}  // namespace garam
