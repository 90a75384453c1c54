#include "client/verifiable/verifiable_sender.h"

#include <fmt/format.h>

#include <algorithm>
#include <random>

#include "client/admin/key_partition.h"
#include "client/core/secure_connection.h"
#include "client/requests/topics.h"
#include "common/records/codec_names.h"
#include "common/records/compression.h"
#include "common/records/sequence.h"
#include "proto/kafka/init_producer_id.h"

namespace garam::client {
namespace {

// The first flexible version, which every release of Garam accepts.
constexpr int16_t kSenderProduceVersion = 9;
// Short, so that the command notices a signal while no broker responds.
constexpr std::chrono::seconds kSenderLookUpTimeout{5};
constexpr std::chrono::minutes kSenderMetadataAge{5};

absl::Status InvalidSenderValue(std::string_view key, std::string_view value,
                                std::string_view reason) {
  return absl::InvalidArgumentError(
      fmt::format("Invalid value {} for configuration {}: {}", value, key, reason));
}

}  // namespace

absl::StatusOr<VerifiableSender::Settings> VerifiableSender::ReadSettings(
    const Properties& properties, Network& network) {
  Settings settings;
  ASSIGN_OR_RETURN(settings.client, SettingsOf(properties, network));
  settings.client.api_timeout = kSenderLookUpTimeout;
  ASSIGN_OR_RETURN(settings.retries, CountProperty(properties, "retries", 0));
  ASSIGN_OR_RETURN(settings.block_ms, CountProperty(properties, "max.block.ms", 60'000));
  ASSIGN_OR_RETURN(settings.delivery_ms, CountProperty(properties, "delivery.timeout.ms", 120'000));
  const std::string acks = TextProperty(properties, "acks", "all");
  if (acks == "0" || acks == "1") {
    settings.acks = acks == "1" ? 1 : 0;
  } else if (acks != "all" && acks != "-1") {
    return InvalidSenderValue("acks", acks, "String must be one of: all, -1, 0, 1");
  }
  const bool may_be_idempotent = settings.acks == -1 && settings.retries > 0;
  const std::string idempotence =
      TextProperty(properties, "enable.idempotence", may_be_idempotent ? "true" : "false");
  settings.is_idempotent = idempotence == "true";
  if (idempotence != "false" && !(settings.is_idempotent && may_be_idempotent)) {
    return InvalidSenderValue("enable.idempotence", idempotence,
                              "it must be false, or true with acks=all and retries above 0");
  }
  const std::string codec = TextProperty(properties, "compression.type", "none");
  const std::optional<Compression> found = CodecNamed(codec);
  if (!found) {
    return InvalidSenderValue("compression.type", codec,
                              "String must be one of: none, gzip, snappy, lz4, zstd");
  }
  settings.codec = *found;
  for (const std::string_view key : {"transactional.id", "partitioner.class"}) {
    const std::string value = TextProperty(properties, key, "");
    if (!value.empty()) return InvalidSenderValue(key, value, "this command does not support it");
  }
  return settings;
}

absl::StatusOr<std::unique_ptr<VerifiableSender>> VerifiableSender::Make(
    const Properties& properties, std::string topic, Network& network, Events events) {
  ASSIGN_OR_RETURN(Settings settings, ReadSettings(properties, network));
  return std::unique_ptr<VerifiableSender>(
      new VerifiableSender(std::move(settings), std::move(topic), network, std::move(events)));
}

VerifiableSender::VerifiableSender(Settings settings, std::string topic, Network& network,
                                   Events events)
    : settings_(std::move(settings)),
      topic_(std::move(topic)),
      network_(network),
      events_(std::move(events)),
      client_(settings_.client, network, events_.warn),
      partition_cursor_(std::random_device()()) {}

absl::Status VerifiableSender::Repeat(Time deadline, absl::FunctionRef<absl::Status()> step) {
  while (true) {
    absl::Status status = step();
    if (status.ok()) return status;
    is_metadata_stale_ = true;
    if (!kafka::IsRetriable(CodeOf(status)) || network_.Now() >= deadline ||
        events_.is_stopping()) {
      return status;
    }
    network_.Pause(settings_.client.retry_backoff);
  }
}

absl::Status VerifiableSender::Prepare() {
  if (is_metadata_stale_ || network_.Now() - metadata_time_ > kSenderMetadataAge) {
    ASSIGN_OR_RETURN(metadata_, LookUpTopic(client_, topic_, /*may_create=*/true));
    is_metadata_stale_ = false;
    metadata_time_ = network_.Now();
    connections_.clear();  // A broker may have restarted, or have another address.
  }
  if (!settings_.is_idempotent || producer_.id >= 0) return absl::OkStatus();
  kafka::InitProducerIdRequest request;
  request.transactional_id.reset();
  ASSIGN_OR_RETURN(const auto response,
                   client_.Send<kafka::InitProducerIdResponse>(Target::Any(), request));
  producer_ = {response.producer_id, response.producer_epoch};
  sequences_.clear();
  return absl::OkStatus();
}

int32_t VerifiableSender::NextPartition() {
  const auto& partitions = metadata_->topics.front().partitions;
  for (size_t tried = 0; tried < partitions.size(); ++tried) {
    if (partitions[++partition_cursor_ % partitions.size()].leader_id >= 0) break;
  }
  return partitions[partition_cursor_ % partitions.size()].partition_index;
}

absl::StatusOr<Connection*> VerifiableSender::ConnectToLeader(int32_t partition) {
  RETURN_IF_ERROR(Prepare());
  int32_t leader = -1;
  for (const auto& each : metadata_->topics.front().partitions) {
    if (each.partition_index == partition) leader = each.leader_id;
  }
  for (const auto& broker : metadata_->brokers) {
    if (broker.node_id != leader) continue;
    std::unique_ptr<Connection>& connection = connections_[leader];
    if (connection == nullptr) {
      ASSIGN_OR_RETURN(connection,
                       ConnectSecurely(network_, {broker.host, static_cast<uint16_t>(broker.port)},
                                       settings_.client.security,
                                       network_.Now() + settings_.client.connection_timeout));
    }
    return connection.get();
  }
  return KafkaError(kafka::ErrorCode::kLeaderNotAvailable);
}

Bytes VerifiableSender::EncodeBatch(const std::vector<Record*>& records,
                                    int64_t timestamp_ms) const {
  std::string plain;
  for (size_t i = 0; i < records.size(); ++i) {
    AppendRecord(plain, i, records[i]->key, records[i]->value);
  }
  std::string batch(RecordBatchView::kHeaderBytes, '\0');
  StoreBigEndian<uint16_t>(batch.data() + RecordBatchView::kAttributesAt,
                           static_cast<uint16_t>(settings_.codec));
  batch += settings_.codec == Compression::kNone ? plain : Compress(settings_.codec, plain);
  ProducerStamp stamp = producer_;
  if (settings_.is_idempotent) {
    const auto next = sequences_.find(records.front()->partition);
    stamp.sequence = next == sequences_.end() ? 0 : next->second;
  }
  FinishBatch(batch, records.size(), timestamp_ms, stamp);
  return Bytes::Take(std::move(batch));
}

absl::StatusOr<int64_t> VerifiableSender::Produce(Connection& leader, int32_t partition,
                                                  const Bytes& batch) {
  kafka::ProduceRequest request;
  request.acks = settings_.acks;
  request.timeout_ms = static_cast<int32_t>(settings_.client.request_timeout.count());
  request.topic_data.emplace_back().name = topic_;
  request.topic_data.back().partition_data.push_back({partition, batch});
  const std::string& id = settings_.client.client_id;
  ASSIGN_OR_RETURN(std::vector<Bytes> frames,
                   kafka::EncodeRequest(request, kSenderProduceVersion, 0, id));
  if (settings_.acks == 0) {
    // With acks=0 there is no Produce response, but Connection::Call waits for one. Add an
    // ApiVersions request to get a response.
    ASSIGN_OR_RETURN(const auto more, kafka::EncodeRequest(kafka::ApiVersionsRequest(), 0, 1, id));
    frames.insert(frames.end(), more.begin(), more.end());
  }
  ASSIGN_OR_RETURN(Bytes frame,
                   leader.Call(frames, network_.Now() + settings_.client.request_timeout));
  if (settings_.acks == 0) return -1;
  kafka::Reader reader(std::move(frame));
  RETURN_IF_ERROR(
      kafka::DecodeResponseHeader(reader, kafka::ApiKey::kProduce, kSenderProduceVersion).status());
  ASSIGN_OR_RETURN(const auto response,
                   kafka::ProduceResponse::Decode(reader, kSenderProduceVersion));
  for (const auto& topic : response.responses) {
    for (const auto& each : topic.partition_responses) {
      if (each.index != partition) continue;
      RETURN_IF_ERROR(ErrorOf(each));
      return each.base_offset;
    }
  }
  return IncompleteResponse();
}

absl::StatusOr<int64_t> VerifiableSender::SendBatch(int32_t partition, const Bytes& batch,
                                                    Time deadline) {
  absl::StatusOr<int64_t> offset;
  int32_t retries_left = settings_.retries;
  RETURN_IF_ERROR(Repeat(deadline, [&]() -> absl::Status {
    // Waiting for a leader uses up no retry, because nothing has been sent to it.
    ASSIGN_OR_RETURN(Connection* const leader, ConnectToLeader(partition));
    offset = Produce(*leader, partition, batch);
    if (!offset.ok()) is_metadata_stale_ = true;
    return retries_left-- > 0 ? offset.status() : absl::OkStatus();
  }));
  return offset;
}

void VerifiableSender::Send(std::vector<Record>& records, int64_t timestamp_ms) {
  const Time begin = network_.Now();
  const Time deadline = begin + milliseconds(settings_.delivery_ms);
  const auto prepare = [&] { return Prepare(); };
  const absl::Status prepared =
      Repeat(metadata_ ? deadline : begin + milliseconds(settings_.block_ms), prepare);
  for (Record& record : records) record.status = prepared;
  if (!prepared.ok()) return;
  const int32_t keyless = NextPartition();
  std::map<int32_t, std::vector<Record*>> batches;
  for (Record& record : records) {
    const auto count = static_cast<int32_t>(metadata_->topics.front().partitions.size());
    record.partition = record.key ? admin::JavaPartitionOfKey(*record.key, count) : keyless;
    batches[record.partition].push_back(&record);
  }
  for (const auto& [partition, batch] : batches) {
    const absl::Status ready = Repeat(deadline, prepare);
    const absl::StatusOr<int64_t> base =
        ready.ok() ? SendBatch(partition, EncodeBatch(batch, timestamp_ms), deadline) : ready;
    for (size_t i = 0; i < batch.size(); ++i) {
      batch[i]->status = base.status();
      if (base.value_or(-1) >= 0) batch[i]->offset = *base + static_cast<int64_t>(i);
    }
    int32_t& sequence = sequences_[partition];
    sequence = SequenceAfter(sequence, std::ssize(batch));
    // The broker may or may not have the failed batch, so its sequence numbers cannot continue.
    if (!base.ok()) producer_ = {};
  }
}

}  // namespace garam::client
