// DescribeProducers: the idempotent producers that partitions on this broker remember, and their
// open transactions.
#include <memory>
#include <set>
#include <utility>

#include "broker/gateway/error_map.h"
#include "broker/gateway/handlers/handlers.h"
#include "broker/gateway/handlers/partition_calls.h"
#include "common/types/partial_responses.h"
#include "coordinator/metadata/image/topic_name.h"
#include "proto/kafka/describe_producers.h"

namespace garam {
namespace {

using kafka::DescribeProducersRequest;
using kafka::DescribeProducersResponse;

using Producers = std::vector<ActiveProducer>;

void FindProducers(Request& request, TopicChecks& checks, std::string_view topic, int32_t index,
                   DoneWith<Producers> done) {
  if (const absl::Status name = CheckTopicName(topic); !name.ok()) return std::move(done)(name);
  if (const absl::Status access = checks.Check(topic); !access.ok()) return std::move(done)(access);
  absl::StatusOr<std::shared_ptr<Partition>> partition = request.broker().Find(topic, index);
  if (!partition.ok()) return std::move(done)(partition.status());
  CallPartition<absl::StatusOr<Producers>>(
      request.services(), *std::move(partition),
      [](const Partition& of, DoneWith<Producers> answer) { std::move(answer)(of.Producers()); },
      std::move(done));
}

void Fill(const absl::StatusOr<Producers>& found,
          DescribeProducersResponse::PartitionResponse& answer) {
  answer.error_code = ToErrorCode(found.status());
  if (!found.ok()) {
    answer.error_message = std::string(found.status().message());
    return;
  }
  answer.active_producers.reserve(found->size());
  for (const ActiveProducer& from : *found) {
    auto& producer = answer.active_producers.emplace_back();
    producer.producer_id = from.id;
    producer.producer_epoch = from.epoch;
    producer.last_sequence = from.last_sequence;
    producer.last_timestamp = from.last_timestamp_ms;
    producer.coordinator_epoch = from.coordinator_epoch;
    producer.current_txn_start_offset = from.transaction_start.value();
  }
}

}  // namespace

void HandleDescribeProducers(RequestPtr request) {
  const auto message = request->Decode<DescribeProducersRequest>();
  if (!message.has_value()) return;
  auto response = std::make_shared<DescribeProducersResponse>();
  PartialResponses parts([request, response] { request->Answer(*response); });
  response->topics.reserve(message->topics.size());  // Answers are written in place.
  // A partition that is named again is left out: it may have very many producers.
  std::set<std::pair<std::string_view, int32_t>> seen;
  TopicChecks checks(*request, AclOperation::kRead);
  for (const auto& topic : message->topics) {
    auto& answers = response->topics.emplace_back();
    answers.name = topic.name;
    for (const int32_t index : topic.partition_indexes) {
      if (seen.emplace(topic.name, index).second)
        answers.partitions.emplace_back().partition_index = index;
    }
    for (auto& answer : answers.partitions) {
      FindProducers(
          *request, checks, topic.name, answer.partition_index,
          parts.Expect([&answer](const absl::StatusOr<Producers>& found) { Fill(found, answer); }));
    }
  }
  parts.AllRequested();
}

}  // namespace garam
