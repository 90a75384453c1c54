#include "client/producer/leader_connection.h"

#include <algorithm>
#include <utility>

#include "client/core/errors.h"
#include "client/core/login.h"
#include "client/core/secure_connection.h"
#include "common/status.h"
#include "proto/kafka/api_versions.h"
#include "proto/kafka/frame.h"

namespace garam::producer {
namespace {

// Later versions belong to transaction.version 2, and identify topics only by id.
constexpr int16_t kProduceVersionMax = 11;

absl::Status InvalidResponse() {
  return client::KafkaError(kafka::ErrorCode::kNetworkException,
                            "The broker's response is malformed, or belongs to no request.");
}

}  // namespace

absl::Status LeaderConnection::Prepare(const client::Endpoint& broker) {
  const client::ClientSettings& client = settings_.client;
  const MonoTime now = MonoTime::clock::now();
  if (now < last_login_ + client::kReauthenticationIntervalMin) Close();
  if (is_open()) return LogIn(broker, std::max(now, silent_since_) + client.request_timeout);
  const MonoTime deadline = now + client.connection_timeout;
  ASSIGN_OR_RETURN(connection_, client::TcpConnection::Open(broker, deadline, &cancel_,
                                                            settings_.socket_buffers));
  if (client.security.tls_context != nullptr) {
    RETURN_IF_ERROR(connection_->StartTls(client.security.tls_context, deadline));
  }
  RETURN_IF_ERROR(ChooseVersion(deadline));
  return client.security.login ? LogIn(broker, deadline) : absl::OkStatus();
}

absl::Status LeaderConnection::LogIn(const client::Endpoint& broker, MonoTime deadline) {
  ASSIGN_OR_RETURN(auto login, client::Login::Begin(settings_.client.security, broker.ToString()));
  const MonoTime begin = MonoTime::clock::now();
  while (!login.request().empty()) {
    ASSIGN_OR_RETURN(Bytes response, connection_->Call(login.request(), deadline));
    RETURN_IF_ERROR(login.OnResponse(std::move(response)));
  }
  last_login_ = MonoTime::clock::now();
  next_login_ = login.renew_after() ? begin + *login.renew_after() : MonoTime::max();
  return absl::OkStatus();
}

absl::Status LeaderConnection::ChooseVersion(MonoTime deadline) {
  constexpr int16_t kVersion = 3;
  kafka::ApiVersionsRequest request;
  request.client_software_name = "garam";
  request.client_software_version = "1";
  ASSIGN_OR_RETURN(const std::vector<Bytes> frame,
                   kafka::EncodeRequest(request, kVersion, client::kFirstCorrelationId,
                                        settings_.client.client_id));
  ASSIGN_OR_RETURN(Bytes bytes, connection_->Call(frame, deadline));
  silent_since_ = MonoTime::clock::now();
  kafka::Reader reader(std::move(bytes));
  if (!kafka::DecodeResponseHeader(reader, kafka::ApiKey::kApiVersions, kVersion).ok()) {
    return InvalidResponse();
  }
  const auto response = kafka::ApiVersionsResponse::Decode(reader, kVersion);
  if (!response.ok()) return InvalidResponse();
  for (const auto& api : response->api_keys) {
    if (api.api_key != static_cast<int16_t>(kafka::ApiKey::kProduce)) continue;
    version_ = std::min(api.max_version, kProduceVersionMax);
    if (version_ >= api.min_version) return absl::OkStatus();
  }
  return client::KafkaError(kafka::ErrorCode::kUnsupportedVersion,
                            "The node does not support PRODUCE");
}

absl::Status LeaderConnection::Send(std::span<QueuedBatch* const> batches, int16_t acks) {
  const client::ClientSettings& client = settings_.client;
  kafka::ProduceRequest request;
  if (settings_.is_transactional()) request.transactional_id = settings_.transactional_id;
  request.acks = acks;
  request.timeout_ms = static_cast<int32_t>(client.request_timeout.count());
  auto& topic = request.topic_data.emplace_back();
  topic.name = settings_.topic;
  topic.partition_data.reserve(batches.size());
  for (QueuedBatch* const batch : batches) {
    topic.partition_data.push_back(
        {batch->partition,
         batch->records.Encode(batch->stamp, settings_.is_transactional(), settings_.compression)});
  }
  ASSIGN_OR_RETURN(
      const std::vector<Bytes> frame,
      kafka::EncodeRequest(request, version_, static_cast<int32_t>(sent_++), client.client_id));
  const MonoTime begin = std::max(silent_since_, MonoTime::clock::now());
  if (in_flight_ == 0) silent_since_ = begin;
  if (acks != 0) ++in_flight_;
  return connection_->Send(frame, begin + client.request_timeout);
}

absl::StatusOr<std::optional<kafka::ProduceResponse>> LeaderConnection::Receive(
    MonoTime until, const client::Event& wake) {
  if (!is_open()) {
    if (wake.Wait(until)) wake.Clear();
    return std::nullopt;
  }
  const MonoTime deadline =
      silent_since_ + (in_flight_ > 0 ? settings_.client.request_timeout : settings_.idle_max);
  ASSIGN_OR_RETURN(std::optional<Bytes> frame,
                   connection_->Receive(std::min(until, deadline), &wake));
  const MonoTime now = MonoTime::clock::now();
  if (!frame) {
    if (now < deadline) return std::nullopt;
    if (in_flight_ > 0) return client::KafkaError(kafka::ErrorCode::kRequestTimedOut);
    Close();
    return std::nullopt;
  }
  ASSIGN_OR_RETURN(kafka::ProduceResponse response, Decode(*std::move(frame)));
  --in_flight_;
  silent_since_ = now + Millis(std::max(0, response.throttle_time_ms));
  return response;
}

absl::StatusOr<kafka::ProduceResponse> LeaderConnection::Decode(Bytes frame) const {
  kafka::Reader reader(std::move(frame));
  const auto header = kafka::DecodeResponseHeader(reader, kafka::ApiKey::kProduce, version_);
  if (in_flight_ == 0 || !header.ok() ||
      header->correlation_id != static_cast<int32_t>(sent_ - in_flight_)) {
    return InvalidResponse();
  }
  auto response = kafka::ProduceResponse::Decode(reader, version_);
  if (!response.ok()) return InvalidResponse();
  return response;
}

void LeaderConnection::Close() {
  connection_.reset();
  in_flight_ = 0;
  next_login_ = MonoTime::max();
}

}  // namespace garam::producer
