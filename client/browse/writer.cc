#include "client/browse/writer.h"

#include <utility>
#include <vector>

#include "common/records/compression.h"
#include "proto/kafka/init_producer_id.h"
#include "proto/kafka/produce.h"

namespace garam::browse {
namespace {

// A broker closes the connection after a request over socket.request.max.bytes, which leaves the
// result unknown. These are the default of that limit, and a size that it allows in practice.
constexpr size_t kUsualRequestBytesMax = 100 << 20;
constexpr size_t kSafeRequestBytesMax = 1 << 20;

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

struct Encoding {
  Packing packing{};
  std::string_view stored{};  // If not empty, the result of the compression.
};

// Every client can read gzip. The others matter if it is too weak, or the topic would convert it.
std::vector<Encoding> EncodingsToTry(size_t plain_bytes, const CompressedRecord& stored) {
  using enum Compression;
  std::vector<Encoding> encodings;
  if (plain_bytes <= kSafeRequestBytesMax) encodings.emplace_back();
  if (stored.codec != 0)
    encodings.push_back({{static_cast<Compression>(stored.codec)}, stored.bytes});
  for (const Packing& packing :
       {DefaultPacking(kGzip), Packing{kGzip, 9}, Packing{kLz4, 17}, DefaultPacking(kSnappy),
        DefaultPacking(kZstd), Packing{kZstd, 19}}) {
    encodings.push_back({packing});
  }
  if (plain_bytes > kSafeRequestBytesMax) encodings.emplace_back();
  return encodings;
}

absl::StatusOr<std::string> EncodeBatch(const std::string& plain, const Encoding& encoding) {
  const RecordBatchView view(plain.data());
  const std::string_view records = view.records();
  std::string batch = plain.substr(0, RecordBatchView::kHeaderBytes);
  if (!encoding.stored.empty()) {
    batch += encoding.stored;
  } else {
    RETURN_IF_ERROR(Repack(*NewDecompressor(Compression::kNone, records, records.size()),
                           records.size(), encoding.packing, SIZE_MAX, batch));
  }
  StoreBigEndian<uint16_t>(
      batch.data() + RecordBatchView::kAttributesAt,
      static_cast<uint16_t>(view.attributes() | static_cast<uint16_t>(encoding.packing.codec)));
  SealBatch(batch);
  return batch;
}

absl::StatusOr<int64_t> ProduceBatch(client::Client& client, const Topic& topic, int32_t partition,
                                     std::string batch, const Producer& producer) {
  kafka::ProduceRequest request;
  request.transactional_id = producer.transactional_id;
  request.acks = -1;
  request.timeout_ms = static_cast<int32_t>(client.settings().api_timeout.count());
  request.topic_data.push_back({topic.name, topic.id, {}});
  request.topic_data.back().partition_data.push_back({partition, Bytes::Take(std::move(batch))});
  const auto check = [](const kafka::ProduceResponse& response) {
    if (response.responses.size() != 1) return client::IncompleteResponse();
    return client::FirstError(response.responses.front().partition_responses);
  };
  ASSIGN_OR_RETURN(const auto response,
                   client.Send<kafka::ProduceResponse>(
                       client::Target::Leader(topic.name, partition), request, check));
  return response.responses.front().partition_responses.front().base_offset;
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
  return ProduceBatch(client, topic, partition, BuildBatch(records, timestamp_ms, producer),
                      producer);
}

absl::StatusOr<int64_t> ProduceToFit(client::Client& client, const Topic& topic, int32_t partition,
                                     std::span<const Contents> records, int64_t timestamp_ms,
                                     const Producer& producer, const CompressedRecord& stored) {
  using kafka::ErrorCode;
  if (records.size() > 1) return Produce(client, topic, partition, records, timestamp_ms, producer);
  const std::string plain = BuildBatch(records, timestamp_ms, producer);
  absl::StatusOr<int64_t> offset = client::KafkaError(ErrorCode::kMessageTooLarge);
  for (const Encoding& encoding : EncodingsToTry(plain.size(), stored)) {
    ASSIGN_OR_RETURN(std::string batch, EncodeBatch(plain, encoding));
    if (batch.size() > kUsualRequestBytesMax) continue;
    offset = ProduceBatch(client, topic, partition, std::move(batch), producer);
    const ErrorCode code = client::CodeOf(offset.status());
    // A compressed record over max.decompressed.message.bytes is invalid.
    const bool may_fit_otherwise =
        code == ErrorCode::kMessageTooLarge || code == ErrorCode::kRecordListTooLarge ||
        (code == ErrorCode::kInvalidRecord && encoding.packing.codec != Compression::kNone);
    if (!may_fit_otherwise) break;
  }
  return offset;
}

}  // namespace garam::browse
