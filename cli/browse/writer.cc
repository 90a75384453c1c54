#include "cli/browse/writer.h"

#include "proto/kafka/init_producer_id.h"
#include "proto/kafka/produce.h"

namespace garam::browse {
namespace {

void AppendNullable(std::string& out, const std::optional<std::string>& bytes) {
  AppendVarint(out, bytes ? static_cast<int64_t>(bytes->size()) : -1);
  if (bytes) out += *bytes;
}

void AppendContents(std::string& batch, size_t position, const Contents& contents) {
  std::string body(2, '\0');  // The attributes and the timestamp delta.
  AppendVarint(body, static_cast<int64_t>(position));
  AppendNullable(body, contents.key);
  AppendNullable(body, contents.value);
  AppendVarint(body, static_cast<int64_t>(contents.headers.size()));
  for (const Header& header : contents.headers) {
    AppendVarint(body, static_cast<int64_t>(header.name.size()));
    body += header.name;
    AppendNullable(body, header.value);
  }
  AppendVarint(batch, static_cast<int64_t>(body.size()));
  batch += body;
}

}  // namespace

absl::StatusOr<Producer> NewIdempotentProducer(client::Client& client) {
  kafka::InitProducerIdRequest request;
  request.transactional_id.reset();
  ASSIGN_OR_RETURN(const auto response,
                   client.Send<kafka::InitProducerIdResponse>(client::Target::Any(), request));
  return Producer{.stamp = {response.producer_id, response.producer_epoch, 0}};
}

std::string BuildBatch(std::span<const Contents> records, int64_t timestamp_ms,
                       const Producer& producer) {
  std::string batch(RecordBatchView::kHeaderBytes, '\0');
  if (producer.transactional_id) {
    StoreBigEndian<uint16_t>(batch.data() + RecordBatchView::kAttributesAt,
                             RecordBatchView::kTransactionalBit);
  }
  for (size_t i = 0; i < records.size(); ++i) AppendContents(batch, i, records[i]);
  FinishBatch(batch, records.size(), timestamp_ms, producer.stamp);
  return batch;
}

absl::StatusOr<int64_t> Produce(client::Client& client, const Topic& topic, int32_t partition,
                                std::span<const Contents> records, int64_t timestamp_ms,
                                const Producer& producer) {
  kafka::ProduceRequest request;
  request.transactional_id = producer.transactional_id;
  request.acks = -1;
  request.timeout_ms = static_cast<int32_t>(client.settings().api_timeout.count());
  request.topic_data.push_back({topic.name, topic.id, {}});
  request.topic_data.back().partition_data.push_back(
      {partition, Bytes::Take(BuildBatch(records, timestamp_ms, producer))});
  const auto check = [](const kafka::ProduceResponse& response) {
    if (response.responses.size() != 1) return client::IncompleteResponse();
    return client::FirstError(response.responses.front().partition_responses);
  };
  ASSIGN_OR_RETURN(const auto response,
                   client.Send<kafka::ProduceResponse>(
                       client::Target::Leader(topic.name, partition), request, check));
  return response.responses.front().partition_responses.front().base_offset;
}

}  // namespace garam::browse
