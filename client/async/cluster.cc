#include "client/async/cluster.h"

#include <chrono>
#include <memory>
#include <utility>

#include "absl/strings/str_cat.h"
#include "client/core/errors.h"
#include "client/core/settings.h"
#include "client/requests/offsets.h"
#include "client/requests/quorum.h"
#include "proto/kafka/create_topics.h"
#include "proto/kafka/delete_topics.h"
#include "proto/kafka/init_producer_id.h"
#include "proto/kafka/offset_commit.h"

namespace garam::async {
namespace {

using client::milliseconds;
using client::Target;

constexpr int64_t kCallTimeoutMs = 5'000;
constexpr milliseconds kPollInterval{5};

// Fetches the metadata of `topic`, or of all topics if it is empty.
absl::StatusOr<ClusterState> FetchMetadata(client::Client& client, std::string_view topic) {
  const std::vector<std::string> names{std::string(topic)};
  ASSIGN_OR_RETURN(kafka::MetadataResponse metadata,
                   client.Metadata(topic.empty() ? nullptr : &names));
  ClusterState state = StateOf(std::move(metadata));
  state.SetSecurity(std::make_shared<const client::Security>(client.settings().security));
  return state;
}

// Polls the metadata of `broker` until `is_ready` accepts it.
template <class IsReady>
absl::Status Await(const Endpoint& broker, std::string_view topic, client::Time deadline,
                   std::string_view what, IsReady is_ready) {
  client::Network& network = client::TcpNetwork();
  const auto left = std::chrono::duration_cast<milliseconds>(deadline - network.Now());
  client::Client client = ClientOf({broker}, left.count());
  while (true) {
    ASSIGN_OR_RETURN(const ClusterState state, FetchMetadata(client, topic));
    if (is_ready(state)) return absl::OkStatus();
    if (network.Now() > deadline) {
      return MakeError(Errc::kTimedOut, absl::StrCat(std::string(what), " not ready on broker ",
                                                     broker.host, ":", broker.port));
    }
    network.Pause(kPollInterval);
  }
}

bool IsFullyInSync(const ClusterState& state, const CreateTopicSpec& spec) {
  const TopicState* topic = state.Find(spec.name);
  if (topic == nullptr || topic->error != 0) return false;
  if (topic->partitions.size() != static_cast<size_t>(spec.partitions)) return false;
  for (const PartitionState& partition : topic->partitions) {
    if (partition.leader < 0 || partition.isr.size() != partition.replicas.size()) return false;
  }
  return true;
}

client::Time After(int64_t timeout_ms) {
  return client::TcpNetwork().Now() + milliseconds(timeout_ms);
}

}  // namespace

absl::StatusOr<std::vector<Endpoint>> ParseBootstrap(std::string_view list,
                                                     const client::Properties& properties) {
  client::Properties used = client::SecurityProperties(properties);
  used["bootstrap.servers"] = list;
  ASSIGN_OR_RETURN(const client::ClientSettings settings,
                   client::SettingsOf(used, client::TcpNetwork()));
  const auto security = std::make_shared<const client::Security>(settings.security);
  std::vector<Endpoint> endpoints;
  for (const auto& [host, port] : settings.bootstrap)
    endpoints.push_back({-1, host, port, security});
  return endpoints;
}

client::Client ClientOf(const std::vector<Endpoint>& brokers, int64_t timeout_ms) {
  client::ClientSettings settings;
  for (const Endpoint& broker : brokers) settings.bootstrap.push_back({broker.host, broker.port});
  if (!brokers.empty() && brokers[0].security != nullptr) settings.security = *brokers[0].security;
  settings.client_id = "garam-experiment";
  settings.request_timeout = settings.api_timeout = milliseconds(timeout_ms);
  settings.retry_backoff = settings.retry_backoff_max = kPollInterval;
  return client::Client(std::move(settings), client::TcpNetwork(), [](std::string_view) {});
}

absl::StatusOr<ClusterState> Describe(const std::vector<Endpoint>& bootstrap,
                                      std::string_view topic) {
  client::Client client = ClientOf(bootstrap, kCallTimeoutMs);
  return FetchMetadata(client, topic);
}

absl::Status CreateTopic(const std::vector<Endpoint>& bootstrap, const CreateTopicSpec& spec,
                         int64_t timeout_ms) {
  const client::Time deadline = After(timeout_ms);
  kafka::CreateTopicsRequest request;
  request.timeout_ms = static_cast<int32_t>(timeout_ms);
  auto& topic = request.topics.emplace_back();
  topic.name = spec.name;
  topic.num_partitions = spec.partitions;
  topic.replication_factor = spec.replication_factor;
  for (const auto& [name, value] : spec.configs) {
    topic.configs.push_back({.name = name, .value = value});
  }
  client::Client client = ClientOf(bootstrap, timeout_ms);
  const auto created = client.Send<kafka::CreateTopicsResponse>(
      Target::Controller(), request, [](const kafka::CreateTopicsResponse& response) {
        const absl::Status status = client::FirstError(response.topics);
        const bool exists = client::CodeOf(status) == kafka::ErrorCode::kTopicAlreadyExists;
        return exists ? absl::OkStatus() : status;
      });
  RETURN_IF_ERROR(created.status());
  ASSIGN_OR_RETURN(const ClusterState state, FetchMetadata(client, spec.name));
  for (const auto& [node, broker] : state.brokers) {
    RETURN_IF_ERROR(Await(broker, spec.name, deadline, "the topic is",
                          [&](const ClusterState& seen) { return IsFullyInSync(seen, spec); }));
  }
  return absl::OkStatus();
}

absl::Status DeleteTopic(const std::vector<Endpoint>& bootstrap, std::string_view topic,
                         int64_t timeout_ms) {
  kafka::DeleteTopicsRequest request;
  request.timeout_ms = static_cast<int32_t>(timeout_ms);
  request.topics.emplace_back().name = topic;
  client::Client client = ClientOf(bootstrap, timeout_ms);
  const auto deleted = client.Send<kafka::DeleteTopicsResponse>(
      Target::Controller(), request, [](const kafka::DeleteTopicsResponse& response) {
        const absl::Status status = client::FirstError(response.responses);
        const bool is_gone = client::CodeOf(status) == kafka::ErrorCode::kUnknownTopicOrPartition;
        return is_gone ? absl::OkStatus() : status;
      });
  return deleted.status();
}

absl::Status WaitReady(const std::vector<Endpoint>& bootstrap, size_t brokers, int64_t timeout_ms) {
  // A topic that does not exist, because only the brokers are of interest.
  constexpr std::string_view kNoTopic = "no-such-topic";
  const client::Time deadline = After(timeout_ms);
  for (const Endpoint& broker : bootstrap) {
    RETURN_IF_ERROR(
        Await(broker, kNoTopic, deadline, "the cluster is", [&](const ClusterState& state) {
          return state.brokers.size() == brokers && state.controller >= 0;
        }));
  }
  return absl::OkStatus();
}

absl::StatusOr<int64_t> EndOffset(const Endpoint& broker, const std::string& topic,
                                  int32_t partition) {
  client::Client client = ClientOf({broker}, kCallTimeoutMs);
  return client::ListOffsets(client, {{topic, partition}}, client::kLatest).begin()->second;
}

absl::StatusOr<int32_t> ControllerOf(const std::vector<Endpoint>& bootstrap) {
  client::Client client = ClientOf(bootstrap, kCallTimeoutMs);
  ASSIGN_OR_RETURN(const auto quorum, client::DescribeMetadataQuorum(client));
  return quorum.topics[0].partitions[0].leader_id;
}

absl::StatusOr<ProducerStamp> NewProducer(const std::vector<Endpoint>& bootstrap) {
  kafka::InitProducerIdRequest request;
  request.transactional_id.reset();
  client::Client client = ClientOf(bootstrap, kCallTimeoutMs);
  ASSIGN_OR_RETURN(const auto response,
                   client.Send<kafka::InitProducerIdResponse>(Target::Any(), request));
  return ProducerStamp{.id = response.producer_id, .epoch = response.producer_epoch};
}

absl::Status AwaitCoordinator(const std::vector<Endpoint>& bootstrap, const std::string& group,
                              int64_t timeout_ms) {
  // An empty commit, which succeeds once the group has a coordinator.
  kafka::OffsetCommitRequest request;
  request.group_id = group;
  client::Client client = ClientOf(bootstrap, timeout_ms);
  return client.Send<kafka::OffsetCommitResponse>(Target::Group(group), request).status();
}

absl::StatusOr<ClusterState> DescribeReady(const std::vector<Endpoint>& bootstrap,
                                           std::string_view topic) {
  ASSIGN_OR_RETURN(ClusterState state, Describe(bootstrap, topic));
  const TopicState* found = state.Find(topic);
  if (found == nullptr || found->error != 0 || found->partitions.empty()) {
    return MakeError(Errc::kUnknownTopic, absl::StrCat("topic ", std::string(topic),
                                                       " does not exist: create it first"));
  }
  for (const PartitionState& partition : found->partitions) {
    if (!state.brokers.contains(partition.leader)) {
      return MakeError(Errc::kNotLeader,
                       absl::StrCat("partition ", partition.index, " has no leader"));
    }
  }
  return state;
}

}  // namespace garam::async
