#include "client/producer/cluster_requests.h"

#include <fmt/format.h>

#include <algorithm>
#include <utility>

#include "client/requests/configs.h"
#include "client/requests/topics.h"
#include "common/status.h"
#include "common/text/numbers.h"
#include "proto/kafka/add_partitions_to_txn.h"
#include "proto/kafka/end_txn.h"
#include "proto/kafka/init_producer_id.h"

namespace garam::producer {
namespace {

using client::Target;

// Short, so that a paused broker does not delay a failover. Each timeout doubles it.
constexpr Millis kFirstLookupTimeout{2000};
// A coordinator rejects a transaction until it has ended the previous one, which takes
// milliseconds.
constexpr Millis kFirstTransactionBackoff{10};

std::vector<client::Endpoint> BrokerAddresses(const kafka::MetadataResponse& cluster) {
  std::vector<client::Endpoint> addresses;
  addresses.reserve(cluster.brokers.size());
  for (const auto& broker : cluster.brokers) {
    addresses.push_back({broker.host, static_cast<uint16_t>(broker.port)});
  }
  return addresses;
}

// Appends the addresses that are missing.
void AddAddresses(std::vector<client::Endpoint>& addresses,
                  const std::vector<client::Endpoint>& more) {
  for (const client::Endpoint& address : more) {
    if (!std::ranges::contains(addresses, address)) addresses.push_back(address);
  }
}

absl::StatusOr<ProducerStamp> InitProducerId(client::Client& client, const Settings& settings) {
  kafka::InitProducerIdRequest request;
  request.transactional_id.reset();
  if (settings.is_transactional()) request.transactional_id = settings.transactional_id;
  request.transaction_timeout_ms =
      static_cast<int32_t>(std::chrono::ceil<Millis>(settings.transaction_timeout).count());
  const Target target =
      settings.is_transactional() ? Target::Transaction(settings.transactional_id) : Target::Any();
  ASSIGN_OR_RETURN(const auto response,
                   client.Send<kafka::InitProducerIdResponse>(target, request));
  if (response.producer_id < 0) return client::IncompleteResponse();
  return ProducerStamp{response.producer_id, response.producer_epoch};
}

absl::StatusOr<size_t> MaxMessageBytes(client::Client& client, const std::string& topic) {
  ASSIGN_OR_RETURN(const std::vector<client::Config> configs,
                   client::DescribeConfigs(client, {client::ResourceType::kTopic, topic}));
  size_t bytes = 0;
  for (const client::Config& config : configs) {
    if (config.name == "max.message.bytes" && ParseNumber(config.value.value_or(""), bytes)) {
      return bytes;
    }
  }
  return client::IncompleteResponse();
}

// The error that caused the others.
absl::Status CauseOf(const kafka::AddPartitionsToTxnResponse& response) {
  absl::Status consequence;
  for (const auto& topic : response.results_by_topic_v3_and_below) {
    for (const auto& each : topic.results_by_partition) {
      const absl::Status status = client::KafkaError(each.partition_error_code);
      if (each.partition_error_code != kafka::ErrorCode::kOperationNotAttempted) {
        RETURN_IF_ERROR(status);
      }
      consequence.Update(status);
    }
  }
  return consequence;
}

}  // namespace

ClusterLookups::ClusterLookups(const Settings& settings, client::Network& network,
                               client::Client::Warn warn)
    : settings_(settings),
      network_(network),
      warn_(std::move(warn)),
      addresses_(settings.client.bootstrap),
      reads_topic_limit_(!settings.is_idempotent),
      timeout_(kFirstLookupTimeout) {}

client::Client& ClusterLookups::Connect() {
  attempt_began_ = network_.Now();
  has_warned_ = false;
  if (client_) return *client_;
  client::ClientSettings once = settings_.client;
  once.bootstrap = addresses_;
  // With a backoff as long as the timeout, the client does not retry.
  once.request_timeout = once.api_timeout = once.retry_backoff = timeout_;
  return client_.emplace(std::move(once), network_, [this](std::string_view line) {
    has_warned_ = true;
    if (!has_response_) warn_(line);
  });
}

absl::Status ClusterLookups::OnAttempt(const absl::Status& status) {
  if (client::IsAuthenticationError(status)) return OnAuthenticationError(status);
  if (client::CodeOf(status) != kafka::ErrorCode::kRequestTimedOut) {
    has_response_ = true;
    rejecting_.clear();
    return status;
  }
  if (network_.Now() - attempt_began_ >= timeout_) {
    timeout_ = std::max(timeout_, std::min(2 * timeout_, settings_.client.request_timeout));
  } else if (!has_response_ && !has_warned_) {
    warn_(fmt::format(
        "Bootstrap broker {} disconnected. Check that it is a listener of a broker, and that "
        "security.protocol matches it.",
        addresses_.front().ToString()));
  }
  SwitchBroker();
  return status;
}

absl::Status ClusterLookups::OnAuthenticationError(const absl::Status& status) {
  const client::Endpoint address = client_->settings().bootstrap.front();
  const bool is_repeated = !rejecting_.insert(address).second;
  const auto is_rejecting = [this](const auto& each) { return rejecting_.contains(each); };
  if (!has_response_ || is_repeated || std::ranges::all_of(addresses_, is_rejecting)) return status;
  const std::string message(status.message());
  warn_(fmt::format("Skipping the address {}: {}", address.ToString(), message));
  std::ranges::rotate(addresses_, std::ranges::find(addresses_, address));
  SwitchBroker();
  // An address that may belong to another listener must not end the producer while brokers restart.
  if (!listed_.empty() && !std::ranges::contains(listed_, address)) std::erase(addresses_, address);
  return client::KafkaError(kafka::ErrorCode::kNetworkException, message);
}

void ClusterLookups::ShortenTimeout(MonoTime lookup_began) {
  if (awaits_producer_id_) return;
  const Millis needed = std::chrono::ceil<Millis>(network_.Now() - lookup_began);
  timeout_ = std::clamp(2 * needed, kFirstLookupTimeout, timeout_);
  client_->SetApiTimeout(timeout_);
}

void ClusterLookups::SwitchBroker() {
  std::ranges::rotate(addresses_, addresses_.begin() + 1);
  client_.reset();
}

absl::StatusOr<kafka::MetadataResponse> ClusterLookups::Metadata() {
  const MonoTime begin = network_.Now();
  auto metadata = client::LookUpTopic(Connect(), settings_.topic, /*may_create=*/true);
  RETURN_IF_ERROR(OnAttempt(metadata.status()));
  UpdateAddresses(*metadata);
  if (reads_topic_limit_) RETURN_IF_ERROR(OnAttempt(ReadTopicLimit()));
  ShortenTimeout(begin);
  return metadata;
}

// Forgets the brokers that have left, and keeps the order of the others.
void ClusterLookups::UpdateAddresses(const kafka::MetadataResponse& cluster) {
  listed_ = BrokerAddresses(cluster);
  std::vector<client::Endpoint> current = settings_.client.bootstrap;
  AddAddresses(current, listed_);
  std::erase_if(addresses_,
                [&](const auto& each) { return !std::ranges::contains(current, each); });
  AddAddresses(addresses_, current);
}

absl::Status ClusterLookups::ReadTopicLimit() {
  const absl::StatusOr<size_t> bytes = MaxMessageBytes(Connect(), settings_.topic);
  if (bytes.ok()) topic_limit_bytes_ = *bytes;
  if (bytes.ok() || kafka::IsRetriable(client::CodeOf(bytes.status())) ||
      client::IsAuthenticationError(bytes.status())) {
    return bytes.status();
  }
  reads_topic_limit_ = false;  // Most likely, the user lacks the right DescribeConfigs.
  if (settings_.acks == 0) {
    warn_(
        fmt::format("Cannot read max.message.bytes of topic {}. Using acks=1 instead of acks=0 for "
                    "batches that may be too large. Cause: {}",
                    settings_.topic, std::string(bytes.status().message())));
  }
  return absl::OkStatus();
}

absl::StatusOr<ProducerStamp> ClusterLookups::NewProducerId() {
  absl::StatusOr<ProducerStamp> producer = InitProducerId(Connect(), settings_);
  awaits_producer_id_ = !producer.ok();
  if (producer.ok()) {
    ShortenTimeout(attempt_began_);
  } else {
    producer = OnAttempt(producer.status());
    if (client_) SwitchBroker();  // This broker may be cut off from the controller.
  }
  return producer;
}

absl::StatusOr<ProducerStamp> TransactionCoordinator::Initialize() {
  if (producer_.id >= 0) return producer_;
  client::ClientSettings retrying = settings_.client;
  retrying.api_timeout = std::max(std::chrono::ceil<Millis>(settings_.transaction_timeout),
                                  settings_.client.request_timeout);
  retrying.retry_backoff = kFirstTransactionBackoff;
  retrying.retry_backoff_max = std::max(retrying.retry_backoff_max, kFirstTransactionBackoff);
  const auto silent = [](std::string_view) {};  // ClusterLookups warns about the same brokers.
  client::Client first(retrying, network_, silent);
  ASSIGN_OR_RETURN(const auto cluster, first.Cluster());
  // Another bootstrap address may have the wrong protocol, which would end the producer.
  retrying.bootstrap = {first.settings().bootstrap.front()};
  AddAddresses(retrying.bootstrap, BrokerAddresses(cluster));
  client_.emplace(std::move(retrying), network_, silent);
  ASSIGN_OR_RETURN(producer_, InitProducerId(*client_, settings_));
  return producer_;
}

absl::Status TransactionCoordinator::AddPartitions(const std::vector<int32_t>& partitions) {
  kafka::AddPartitionsToTxnRequest request;
  request.v3_and_below_transactional_id = settings_.transactional_id;
  request.v3_and_below_producer_id = producer_.id;
  request.v3_and_below_producer_epoch = producer_.epoch;
  request.v3_and_below_topics.push_back({settings_.topic, partitions});
  const Target coordinator = Target::Transaction(settings_.transactional_id);
  return client_->Send<kafka::AddPartitionsToTxnResponse>(coordinator, request, CauseOf).status();
}

absl::Status TransactionCoordinator::End(bool commits) {
  kafka::EndTxnRequest request;
  request.transactional_id = settings_.transactional_id;
  request.producer_id = producer_.id;
  request.producer_epoch = producer_.epoch;
  request.committed = commits;
  const Target coordinator = Target::Transaction(settings_.transactional_id);
  return client_->Send<kafka::EndTxnResponse>(coordinator, request).status();
}

}  // namespace garam::producer
