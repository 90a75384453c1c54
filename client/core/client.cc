#include "client/core/client.h"

#include <fmt/format.h>

#include <algorithm>
#include <cctype>
#include <set>

#include "client/core/current_reads.h"
#include "client/core/secure_connection.h"
#include "proto/kafka/describe_read_only_partitions.h"
#include "proto/kafka/find_coordinator.h"
#include "security/sasl/token_sources.h"

namespace garam::client {
namespace {

using kafka::ErrorCode;

constexpr int32_t kBootstrapNode = -1;
constexpr milliseconds kUnknownTopicRetryTime{1'000};

// The name that Kafka's AdminClient gives the call in its errors.
std::string CallName(const Target& target, kafka::ApiKey api) {
  // For these targets, Kafka's message names the coordinator lookup.
  const bool has_coordinator =
      target.kind == Target::Kind::kGroup || target.kind == Target::Kind::kTransaction;
  const std::string_view lookup = has_coordinator ? "(api=FIND_COORDINATOR)" : "";
  if (api == kafka::ApiKey::kMetadata) return "listTopics";
  if (api == kafka::ApiKey::kDescribeCluster) return "listNodes";
  if (api == kafka::ApiKey::kConsumerGroupDescribe) {
    return fmt::format("describeConsumerGroups{}", lookup);
  }
  if (api == kafka::ApiKey::kDeleteGroups) return fmt::format("deleteConsumerGroups{}", lookup);
  std::string name(kafka::FindApi(static_cast<int16_t>(api))->name);
  name[0] = static_cast<char>(std::tolower(name[0]));
  return fmt::format("{}{}", name, lookup);
}

// WRITE_TXN_MARKERS for WriteTxnMarkers.
std::string Capitals(std::string_view name) {
  std::string capitals;
  for (const char letter : name) {
    if (std::isupper(letter) && !capitals.empty()) capitals += '_';
    capitals += static_cast<char>(std::toupper(letter));
  }
  return capitals;
}

bool IsConnectionGone(ErrorCode code) {
  return code == ErrorCode::kNetworkException || code == ErrorCode::kRequestTimedOut;
}

// The newest version to use.
int16_t NewestVersion(const kafka::ApiInfo& api) {
  switch (api.key) {
    case kafka::ApiKey::kOffsetCommit:
    case kafka::ApiKey::kOffsetFetch:
      return 9;  // Later versions identify topics only by id.
    case kafka::ApiKey::kAddPartitionsToTxn:
      return 3;  // Later versions are for brokers.
    case kafka::ApiKey::kEndTxn:
      return 4;  // Later versions belong to transaction.version 2.
    default:
      return api.max_version;
  }
}

// The newest version that the codec and the peer share.
absl::StatusOr<int16_t> CommonVersion(const kafka::ApiVersionsResponse& peer, kafka::ApiKey api) {
  const kafka::ApiInfo& own = *kafka::FindApi(static_cast<int16_t>(api));
  // The first request of a connection. Every broker since Kafka 2.4 supports this version.
  if (api == kafka::ApiKey::kApiVersions && peer.api_keys.empty()) return int16_t{3};
  for (const auto& offered : peer.api_keys) {
    if (offered.api_key != static_cast<int16_t>(api)) continue;
    const int16_t version = std::min(NewestVersion(own), offered.max_version);
    if (version >= own.min_version && version >= offered.min_version) return version;
  }
  return KafkaError(ErrorCode::kUnsupportedVersion,
                    fmt::format("The node does not support {}", Capitals(own.name)));
}

// Converts a codec error into a Kafka error.
absl::Status AsKafkaError(const absl::Status& status) {
  if (status.ok() || !ExceptionName(status).empty()) return status;
  return KafkaError(ErrorCode::kUnsupportedVersion, std::string(status.message()));
}

// The other brokers list a paused broker for up to 1.2 s. A command that asked them sooner would
// send requests to that broker until its timeout. Only a short timeout justifies that risk.
milliseconds FirstBootstrapSilence(Time now, Time deadline) {
  constexpr milliseconds kUntilSuspected{1'500};
  const milliseconds quarter = std::chrono::ceil<milliseconds>(deadline - now) / 4;
  return std::clamp(quarter, kBootstrapSilence, kUntilSuspected);
}

// Limits only the wait for a broker's first response, because a login on a slow network may take
// much longer than that.
class FirstResponseLimit final : public Connection {
 public:
  FirstResponseLimit(std::unique_ptr<Connection> connection, Network& network, milliseconds limit)
      : connection_(std::move(connection)), network_(network), limit_(limit) {}

  absl::Status StartTls(std::shared_ptr<const tls::Context> context, Time deadline) override {
    return connection_->StartTls(std::move(context), Limited(deadline));
  }
  absl::StatusOr<Bytes> Call(const std::vector<Bytes>& frame, Time deadline) override {
    return connection_->Call(frame, Limited(deadline));
  }

 private:
  Time Limited(Time deadline) {
    return std::exchange(is_first_, false) ? std::min(deadline, network_.Now() + limit_) : deadline;
  }

  const std::unique_ptr<Connection> connection_;
  Network& network_;
  const milliseconds limit_;
  bool is_first_ = true;
};

}  // namespace

absl::Status IncompleteResponse() {
  return KafkaError(ErrorCode::kUnknownServerError,
                    "The broker's response leaves out something that the request asked for.");
}

Client::Client(ClientSettings settings, Network& network, Warn warn)
    : settings_(std::move(settings)), network_(network), warn_(std::move(warn)) {}

Client::~Client() = default;

absl::StatusOr<kafka::MetadataResponse> Client::Metadata(const std::vector<std::string>* topics,
                                                         const Target& target) {
  kafka::MetadataRequest request;
  request.allow_auto_topic_creation = false;
  if (topics == nullptr) {
    request.topics.reset();
  } else {
    for (const std::string& topic : *topics) request.topics->push_back({{}, topic});
  }
  const size_t requested = topics == nullptr ? 0 : std::set(topics->begin(), topics->end()).size();
  return Send<kafka::MetadataResponse>(target, request, [requested](const auto& response) {
    RETURN_IF_ERROR(ErrorOf(response));
    const auto has_name = [](const auto& topic) { return topic.name.has_value(); };
    const bool is_complete =
        response.topics.size() >= requested && std::ranges::all_of(response.topics, has_name);
    return is_complete ? absl::OkStatus() : IncompleteResponse();
  });
}

absl::StatusOr<kafka::MetadataResponse> Client::Cluster() {
  if (cluster_ != nullptr) return *cluster_;
  const std::vector<std::string> none;
  ASSIGN_OR_RETURN(kafka::MetadataResponse cluster, Metadata(&none));
  cluster_ = std::make_unique<kafka::MetadataResponse>(cluster);
  return cluster;
}

absl::StatusOr<kafka::ApiVersionsResponse> Client::ApiVersions(const Target& target) {
  kafka::ApiVersionsRequest request;
  request.client_software_name = "garam";
  request.client_software_version = "1";
  return Send<kafka::ApiVersionsResponse>(target, request);
}

absl::StatusOr<bool> Client::Supports(const Target& target, kafka::ApiKey api,
                                      int16_t version_min) {
  ASSIGN_OR_RETURN(const kafka::ApiVersionsResponse versions, ApiVersions(target));
  const absl::StatusOr<int16_t> version = CommonVersion(versions, api);
  return version.ok() && *version >= version_min;
}

bool Client::IsWorthRetrying(const absl::Status& status, Time since) const {
  const ErrorCode code = CodeOf(status);
  if (code == ErrorCode::kUnknownTopicOrPartition || code == ErrorCode::kUnknownTopicId) {
    return network_.Now() - since < kUnknownTopicRetryTime;
  }
  if (code == ErrorCode::kThrottlingQuotaExceeded) return retries_quota_violations_;
  return kafka::IsRetriable(code);
}

// Groups `partitions` by leader. Those without a leader get an error in `outcomes`.
absl::StatusOr<std::map<int32_t, std::vector<TopicPartition>>> Client::ByLeader(
    const std::vector<TopicPartition>& partitions, Outcomes& outcomes) {
  std::set<std::string> names;
  for (const TopicPartition& each : partitions) names.insert(each.topic);
  const std::vector<std::string> topics(names.begin(), names.end());
  ASSIGN_OR_RETURN(const kafka::MetadataResponse metadata, Metadata(&topics));
  std::map<TopicPartition, int32_t> leaders;
  std::set<std::string> denied;
  for (const auto& topic : metadata.topics) {
    if (topic.error_code == ErrorCode::kTopicAuthorizationFailed) denied.insert(*topic.name);
    for (const auto& partition : topic.partitions) {
      leaders[{*topic.name, partition.partition_index}] = partition.leader_id;
    }
  }
  std::map<int32_t, std::vector<TopicPartition>> by_leader;
  for (const TopicPartition& each : partitions) {
    const auto leader = leaders.find(each);
    if (denied.contains(each.topic)) {
      outcomes[each] = TopicAuthorizationError(each.topic);
    } else if (leader == leaders.end()) {
      outcomes[each] = KafkaError(ErrorCode::kUnknownTopicOrPartition);
    } else if (leader->second < 0) {
      outcomes[each] = KafkaError(ErrorCode::kLeaderNotAvailable);
    } else {
      by_leader[leader->second].push_back(each);
      nodes_[Target::Leader(each.topic, each.partition)] = leader->second;
    }
  }
  return by_leader;
}

Client::Outcomes Client::AskLeaders(const std::vector<TopicPartition>& partitions, AskLeader ask) {
  const Time begin = network_.Now();
  Outcomes outcomes;
  const auto all = [&outcomes](const std::vector<TopicPartition>& of, const absl::Status& status) {
    for (const TopicPartition& each : of) outcomes[each] = status;
  };
  std::vector<TopicPartition> pending = partitions;
  for (milliseconds pause = settings_.retry_backoff;;
       pause = std::min(2 * pause, settings_.retry_backoff_max)) {
    const auto by_leader = ByLeader(pending, outcomes);
    if (!by_leader.ok()) {
      all(pending, by_leader.status());
      return outcomes;
    }
    for (const auto& [node, led] : *by_leader) {
      // Address the leader by one of its partitions, so that a retry follows a leader change.
      const Target leader = Target::Leader(led.front().topic, led.front().partition);
      const absl::StatusOr<Outcomes> results = ask(leader, led);
      all(led, results.ok() ? IncompleteResponse() : results.status());
      if (!results.ok()) continue;
      for (const TopicPartition& each : led) {
        const auto found = results->find(each);
        if (found != results->end()) outcomes[each] = found->second;
      }
    }
    std::erase_if(pending, [&](const TopicPartition& each) {
      return !IsWorthRetrying(outcomes[each], begin);
    });
    if (pending.empty() || network_.Now() + pause >= begin + settings_.api_timeout) return outcomes;
    network_.Pause(pause);
  }
}

absl::Status Client::Exchange(const Target& target, kafka::ApiKey api, Encode encode,
                              Decode decode) {
  const Time begin = network_.Now();
  const Time end = begin + settings_.api_timeout;
  absl::Status broker_error;  // The last error of a broker, or of the token source.
  for (milliseconds pause = settings_.retry_backoff;;
       pause = std::min(2 * pause, settings_.retry_backoff_max)) {
    const Time deadline = std::min(end, network_.Now() + settings_.request_timeout);
    const absl::Status status = AsKafkaError(Attempt(target, api, encode, decode, deadline));
    const ErrorCode code = CodeOf(status);
    if (!IsWorthRetrying(status, begin)) return status;
    if (!IsConnectionGone(code) || sasl::IsTokenOutage(status)) broker_error = status;
    cluster_.reset();
    nodes_.clear();
    if (network_.Now() + pause >= end) break;
    network_.Pause(pause);
  }
  if (!broker_error.ok()) return broker_error;
  return KafkaError(
      ErrorCode::kRequestTimedOut,
      fmt::format("Timed out waiting for a node assignment. Call: {}", CallName(target, api)));
}

absl::Status Client::Attempt(const Target& target, kafka::ApiKey api, Encode encode, Decode decode,
                             Time deadline) {
  ASSIGN_OR_RETURN(Link* const link, LinkTo(target, deadline));
  return CallOnce(*link, api, encode, decode, deadline);
}

// Removes `link` from links_ if its connection fails.
absl::Status Client::CallOnce(Link& link, kafka::ApiKey api, Encode encode, Decode decode,
                              Time deadline) {
  ASSIGN_OR_RETURN(const int16_t version, CommonVersion(link.versions, api));
  ASSIGN_OR_RETURN(const std::vector<Bytes> frame, encode(version));
  absl::StatusOr<Bytes> response = link.connection->Call(frame, deadline);
  if (!response.ok()) {
    std::erase_if(links_, [&](const auto& each) { return &each.second == &link; });
    return response.status();
  }
  kafka::Reader reader(*std::move(response));
  RETURN_IF_ERROR(kafka::DecodeResponseHeader(reader, api, version).status());
  return decode(reader, version);
}

absl::StatusOr<Client::Link*> Client::LinkTo(const Target& target, Time deadline) {
  if (target.kind == Target::Kind::kAny && !pinned_) return AnyLink(deadline);
  ASSIGN_OR_RETURN(const Broker broker, BrokerOf(target, deadline));
  return LinkToEndpoint({broker.host, static_cast<uint16_t>(broker.port)}, broker.node_id,
                        settings_.connection_timeout, deadline);
}

absl::StatusOr<Client::Broker> Client::BrokerOf(const Target& target) {
  return BrokerOf(target, network_.Now() + settings_.request_timeout);
}

absl::StatusOr<Client::Broker> Client::BrokerOf(const Target& target, Time deadline) {
  if (cluster_ == nullptr) RETURN_IF_ERROR(RefreshCluster(deadline));
  ASSIGN_OR_RETURN(const int32_t node, NodeOf(target, deadline));
  for (const Broker& broker : cluster_->brokers) {
    if (broker.node_id == node) return broker;
  }
  return KafkaError(ErrorCode::kNetworkException, fmt::format("broker {} is not available", node));
}

absl::StatusOr<int32_t> Client::NodeOf(const Target& target, Time deadline) {
  if (target.kind == Target::Kind::kNode) return target.number;
  if (target.kind == Target::Kind::kController || target.kind == Target::Kind::kAny) {
    const bool is_listed =
        pinned_ && std::ranges::contains(cluster_->brokers, *pinned_, &Broker::node_id);
    return is_listed ? *pinned_ : cluster_->controller_id;
  }
  const auto known = nodes_.find(target);
  if (known != nodes_.end()) return known->second;
  ASSIGN_OR_RETURN(const int32_t node, target.kind == Target::Kind::kLeader
                                           ? LeaderOf(target, deadline)
                                           : CoordinatorOf(target, deadline));
  return nodes_[target] = node;
}

// A paused broker accepts connections but never responds. So the first address gets a short time.
// After a timeout, the next gets twice the time spent, because the network or DNS may be slow.
absl::StatusOr<Client::Link*> Client::AnyLink(Time deadline) {
  if (!links_.empty()) return &links_.begin()->second;
  std::vector<Endpoint>& addresses = settings_.bootstrap;
  if (addresses.empty()) return KafkaError(ErrorCode::kNetworkException);
  const milliseconds silence_max = settings_.connection_timeout;
  milliseconds silence =
      addresses.size() > 1 ? FirstBootstrapSilence(network_.Now(), deadline) : silence_max;
  absl::Status error;
  while (true) {
    bool was_cut_short = false;
    for (size_t tried = 0; tried < addresses.size(); ++tried) {
      const Time begin = network_.Now();
      const auto link = LinkToEndpoint(addresses.front(), kBootstrapNode, silence, deadline);
      const bool has_time = network_.Now() + silence < deadline;
      if (link.ok() && has_time) return AvoidCutOffBroker(silence, deadline);
      if (link.ok() || IsAuthenticationError(link.status())) return link;
      std::ranges::rotate(addresses, addresses.begin() + 1);
      if (CodeOf(link.status()) == ErrorCode::kRequestTimedOut && silence < silence_max) {
        was_cut_short = true;
        silence = 2 * std::max(silence, std::chrono::ceil<milliseconds>(network_.Now() - begin));
      }
      // A broker that is starting is waited for, even if another address is not a broker.
      if (error.ok() || !kafka::IsRetriable(CodeOf(error))) error = link.status();
      if (network_.Now() >= deadline) return error;
    }
    if (!was_cut_short) return error;
  }
}

absl::StatusOr<Client::Link*> Client::LinkToEndpoint(const Endpoint& endpoint, int32_t node,
                                                     milliseconds silence, Time deadline) {
  if (const auto known = links_.find(endpoint); known != links_.end()) return &known->second;
  deadline = std::min(deadline, network_.Now() + settings_.connection_timeout);
  absl::StatusOr<std::unique_ptr<Connection>> connection =
      network_.Connect(endpoint, std::min(deadline, network_.Now() + silence));
  if (!connection.ok()) {
    if (!std::exchange(warned_[endpoint], true)) {
      warn_(fmt::format(
          "Connection to node {} ({}) could not be established. Node may not be available.", node,
          endpoint.ToString()));
    }
    return connection.status();
  }
  auto limited = std::make_unique<FirstResponseLimit>(*std::move(connection), network_, silence);
  Link link;
  ASSIGN_OR_RETURN(link.connection,
                   Secure(std::move(limited), network_, endpoint, settings_.security, deadline));
  kafka::ApiVersionsRequest request;
  request.client_software_name = "garam";
  request.client_software_version = "1";
  ASSIGN_OR_RETURN(link.versions, SendOnce<kafka::ApiVersionsResponse>(link, request, deadline));
  return &(links_[endpoint] = std::move(link));
}

template <class Response, class Request>
absl::StatusOr<Response> Client::SendOnce(Link& link, const Request& request, Time deadline) {
  Response response;
  const auto encode = [&](int16_t version) {
    return kafka::EncodeRequest(request, version, kFirstCorrelationId, settings_.client_id);
  };
  const auto decode = [&](kafka::Reader& reader, int16_t version) -> absl::Status {
    ASSIGN_OR_RETURN(response, Response::Decode(reader, version));
    return ErrorOf(response);
  };
  RETURN_IF_ERROR(CallOnce(link, Request::kApiKey, encode, decode, deadline));
  return response;
}

// A broker that is cut off has stale metadata, and lists only itself. If the first bootstrap broker
// misses several brokers, this prefers one of the same cluster that misses fewer. Clusters can
// share an ID, so that one must also miss a broker that the first one does not.
absl::StatusOr<Client::Link*> Client::AvoidCutOffBroker(milliseconds silence, Time deadline) {
  using Brokers = std::set<int32_t>;
  std::vector<Endpoint>& addresses = settings_.bootstrap;
  const auto missed_by = [&](const Endpoint& address, Time until) -> absl::StatusOr<Brokers> {
    ASSIGN_OR_RETURN(Link* const link, LinkToEndpoint(address, kBootstrapNode, silence, until));
    kafka::DescribeReadOnlyPartitionsRequest request;
    request.topics.emplace_back(kGroupOffsetsTopic);  // An empty list would mean all topics.
    ASSIGN_OR_RETURN(const auto response,
                     SendOnce<kafka::DescribeReadOnlyPartitionsResponse>(*link, request, until));
    return Brokers(response.unavailable_brokers.begin(), response.unavailable_brokers.end());
  };
  const auto cluster_id_of = [&](const Endpoint& address,
                                 Time until) -> absl::StatusOr<std::string> {
    ASSIGN_OR_RETURN(Link* const link, LinkToEndpoint(address, kBootstrapNode, silence, until));
    ASSIGN_OR_RETURN(const auto response,
                     SendOnce<kafka::MetadataResponse>(*link, kafka::MetadataRequest(), until));
    return std::string(response.cluster_id.value_or(""));
  };
  const absl::StatusOr<Brokers> response =
      addresses.size() > 1 ? missed_by(addresses[0], deadline) : Brokers();
  // A SASL listener rejects a client without a login only at this second request.
  if (IsAuthenticationError(response.status())) return response.status();
  const Brokers missed = response.value_or(Brokers());
  // The others may really be paused, so they share a short time.
  const Time now = network_.Now();
  const Time end = std::min<Time>(now + kBootstrapSilence, now + (deadline - now) / 4);
  for (size_t i = 1; missed.size() > 1 && i < addresses.size() && network_.Now() < end; ++i) {
    warned_[addresses[i]] = true;  // It is probably down, and the command does not need it.
    const Brokers other = missed_by(addresses[i], end).value_or(missed);
    if (other.size() >= missed.size() || std::ranges::includes(missed, other)) continue;
    const absl::StatusOr<std::string> id = cluster_id_of(addresses[i], end);
    if (!id.ok() || id != cluster_id_of(addresses[0], end)) continue;
    std::swap(addresses[0], addresses[i]);
    break;
  }
  auto chosen = links_.extract(addresses[0]);
  links_.clear();
  if (chosen.empty()) return KafkaError(ErrorCode::kNetworkException);
  return &links_.insert(std::move(chosen)).position->second;
}

absl::Status Client::RefreshCluster(Time deadline) {
  ASSIGN_OR_RETURN(Link* const link, AnyLink(deadline));
  kafka::MetadataRequest request;
  request.allow_auto_topic_creation = false;
  ASSIGN_OR_RETURN(kafka::MetadataResponse cluster,
                   SendOnce<kafka::MetadataResponse>(*link, request, deadline));
  cluster_ = std::make_unique<kafka::MetadataResponse>(std::move(cluster));
  return absl::OkStatus();
}

absl::StatusOr<int32_t> Client::LeaderOf(const Target& target, Time deadline) {
  ASSIGN_OR_RETURN(Link* const link, LinkTo(Target::Any(), deadline));
  kafka::MetadataRequest request;
  request.topics->push_back({{}, target.name});
  request.allow_auto_topic_creation = false;
  ASSIGN_OR_RETURN(const kafka::MetadataResponse metadata,
                   SendOnce<kafka::MetadataResponse>(*link, request, deadline));
  for (const auto& topic : metadata.topics) {
    RETURN_IF_ERROR(KafkaError(topic.error_code));
    for (const auto& partition : topic.partitions) {
      if (partition.partition_index != target.number) continue;
      if (partition.leader_id >= 0) return partition.leader_id;
      return KafkaError(ErrorCode::kLeaderNotAvailable);
    }
  }
  return KafkaError(ErrorCode::kUnknownTopicOrPartition);
}

absl::StatusOr<int32_t> Client::CoordinatorOf(const Target& target, Time deadline) {
  ASSIGN_OR_RETURN(Link* const link, LinkTo(Target::Any(), deadline));
  kafka::FindCoordinatorRequest request;
  request.key_type = target.kind == Target::Kind::kTransaction ? 1 : 0;
  request.coordinator_keys.push_back(target.name);
  ASSIGN_OR_RETURN(const kafka::FindCoordinatorResponse response,
                   SendOnce<kafka::FindCoordinatorResponse>(*link, request, deadline));
  if (response.coordinators.empty()) return KafkaError(ErrorCode::kCoordinatorNotAvailable);
  const auto& found = response.coordinators[0];
  RETURN_IF_ERROR(ErrorOf(found));
  return found.node_id;
}

}  // namespace garam::client
