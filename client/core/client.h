// A synchronous client for administrative requests. It routes and retries them as Kafka's
// AdminClient does, one request at a time.
//
// Threads: one.
// Errors:  KafkaError. Connection failures, timeouts and retriable errors are retried with
//          exponential backoff until ClientSettings::api_timeout has passed. An unknown topic is
//          retried for only a second, in case it has just been created. A rejected certificate or
//          login is not retried.
#pragma once

#include <functional>
#include <map>
#include <memory>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "absl/functional/function_ref.h"
#include "absl/status/statusor.h"
#include "client/core/errors.h"
#include "client/core/network.h"
#include "client/core/security.h"
#include "client/core/topic_partition.h"
#include "proto/kafka/api_versions.h"
#include "proto/kafka/frame.h"
#include "proto/kafka/metadata.h"

namespace garam::client {

using std::chrono::milliseconds;

// How long one of several bootstrap addresses may be silent before the next one is tried.
inline constexpr milliseconds kBootstrapSilence{500};

struct ClientSettings {
  // A Client rotates its copy, so that the address that responded last is first.
  std::vector<Endpoint> bootstrap;
  std::string client_id = "adminclient-1";
  milliseconds request_timeout{30'000};
  milliseconds api_timeout{60'000};
  milliseconds retry_backoff{100};
  milliseconds retry_backoff_max{1'000};
  milliseconds connection_timeout{10'000};
  Security security{};
};

// The broker to which a request is sent.
struct Target {
  enum class Kind { kAny, kController, kNode, kLeader, kGroup, kTransaction };

  static Target Any() { return {}; }
  static Target Controller() { return {Kind::kController, 0, {}}; }
  static Target Node(int32_t id) { return {Kind::kNode, id, {}}; }
  static Target Leader(std::string topic, int32_t partition) {
    return {Kind::kLeader, partition, std::move(topic)};
  }
  // The coordinator of a consumer group, or of a transactional id.
  static Target Group(std::string id) { return {Kind::kGroup, 0, std::move(id)}; }
  static Target Transaction(std::string id) { return {Kind::kTransaction, 0, std::move(id)}; }

  friend auto operator<=>(const Target&, const Target&) = default;

  Kind kind = Kind::kAny;
  int32_t number = 0;
  std::string name{};
};

// The error of a response or of one of its items. OK if the type has no error field.
template <class Response>
absl::Status ErrorOf(const Response& response) {
  if constexpr (requires { response.error_message; }) {
    return KafkaError(response.error_code, response.error_message.value_or(""));
  } else if constexpr (requires { response.error_code; }) {
    return KafkaError(response.error_code);
  } else {
    return absl::OkStatus();
  }
}

// The error for a response that leaves out something that the request named.
absl::Status IncompleteResponse();

// The first error among the items of a response. Fewer than `requested` items are an error too.
template <class Item>
absl::Status FirstError(const std::vector<Item>& items, size_t requested = 1) {
  for (const Item& item : items) RETURN_IF_ERROR(ErrorOf(item));
  return items.size() < requested ? IncompleteResponse() : absl::OkStatus();
}

// The same for the partitions of a response's topics.
template <class Topic>
absl::Status FirstPartitionError(const std::vector<Topic>& topics, size_t requested) {
  size_t returned = 0;
  for (const Topic& topic : topics) {
    RETURN_IF_ERROR(FirstError(topic.partitions, 0));
    returned += topic.partitions.size();
  }
  return returned < requested ? IncompleteResponse() : absl::OkStatus();
}

class Client {
 public:
  using Warn = std::function<void(std::string_view)>;

  // `network` must outlive the client. `warn` is called once for each unreachable address.
  Client(ClientSettings settings, Network& network, Warn warn);
  ~Client();

  const ClientSettings& settings() const { return settings_; }

  // Changes ClientSettings::api_timeout for later calls. See also ScopedApiTimeout.
  void SetApiTimeout(milliseconds timeout) { settings_.api_timeout = timeout; }

  // Makes later calls return THROTTLING_QUOTA_EXCEEDED instead of retrying until the quota allows
  // them.
  void FailOnQuotaViolation() { retries_quota_violations_ = false; }

  // Sends `request` in the newest version that both sides support. `check` extracts the error from
  // a response: a retriable error repeats the request, and any other is returned.
  template <class Response, class Request>
  absl::StatusOr<Response> Send(
      const Target& target, const Request& request,
      absl::FunctionRef<absl::Status(const Response&)> check = ErrorOf<Response>) {
    Response response;
    const auto encode = [&](int16_t version) {
      return kafka::EncodeRequest(request, version, 0, settings_.client_id);
    };
    const auto decode = [&](kafka::Reader& reader, int16_t version) -> absl::Status {
      ASSIGN_OR_RETURN(response, Response::Decode(reader, version));
      return check(response);
    };
    RETURN_IF_ERROR(Exchange(target, Request::kApiKey, encode, decode));
    return response;
  }

  // The result for each partition.
  using Outcomes = std::map<TopicPartition, absl::Status>;
  // Sends a request for `partitions` to their leader, and returns the result for each. If it
  // returns an error instead, that error applies to all of them.
  using AskLeader = absl::FunctionRef<absl::StatusOr<Outcomes>(
      const Target& leader, const std::vector<TopicPartition>& partitions)>;

  // Calls `ask` for each leader of `partitions`, and again for the partitions that had a retriable
  // error. The result has exactly `partitions`, even if the responses name others.
  Outcomes AskLeaders(const std::vector<TopicPartition>& partitions, AskLeader ask);

  // The metadata of `topics`, or of all topics if it is null. It never creates a topic. A topic's
  // error is in its entry, and every entry has a name.
  absl::StatusOr<kafka::MetadataResponse> Metadata(const std::vector<std::string>* topics,
                                                   const Target& target = Target::Any());
  // Sends the requests for Target::Any() and Target::Controller() to this broker, for as long as it
  // is listed. Any broker of Garam forwards requests to the controller.
  void PinBroker(std::optional<int32_t> node) { pinned_ = node; }
  // The metadata without topics. It is cached until a request is retried.
  absl::StatusOr<kafka::MetadataResponse> Cluster();
  // Looks up the broker for `target`, without retries. The result is cached like Cluster().
  using Broker = kafka::MetadataResponse::MetadataResponseBroker;
  absl::StatusOr<Broker> BrokerOf(const Target& target);
  // The API versions that a broker supports.
  absl::StatusOr<kafka::ApiVersionsResponse> ApiVersions(const Target& target);
  // Whether Send would use `version_min` or a later version of `api` with that broker.
  absl::StatusOr<bool> Supports(const Target& target, kafka::ApiKey api, int16_t version_min = 0);

 private:
  struct Link {
    std::unique_ptr<Connection> connection;
    kafka::ApiVersionsResponse versions;
  };
  using Encode = absl::FunctionRef<absl::StatusOr<std::vector<Bytes>>(int16_t version)>;
  using Decode = absl::FunctionRef<absl::Status(kafka::Reader& reader, int16_t version)>;

  bool IsWorthRetrying(const absl::Status& status, Time since) const;
  absl::StatusOr<std::map<int32_t, std::vector<TopicPartition>>> ByLeader(
      const std::vector<TopicPartition>& partitions, Outcomes& outcomes);
  absl::Status Exchange(const Target& target, kafka::ApiKey api, Encode encode, Decode decode);
  absl::Status Attempt(const Target& target, kafka::ApiKey api, Encode encode, Decode decode,
                       Time deadline);
  absl::Status CallOnce(Link& link, kafka::ApiKey api, Encode encode, Decode decode, Time deadline);

  // These open a connection if there is none yet.
  absl::StatusOr<Link*> LinkTo(const Target& target, Time deadline);
  absl::StatusOr<Link*> AnyLink(Time deadline);
  absl::StatusOr<Link*> AvoidCutOffBroker(milliseconds silence, Time deadline);
  // The TCP handshake and the broker's first response may each take `silence`.
  absl::StatusOr<Link*> LinkToEndpoint(const Endpoint& endpoint, int32_t node, milliseconds silence,
                                       Time deadline);

  // These make a single attempt to look up the broker.
  absl::StatusOr<Broker> BrokerOf(const Target& target, Time deadline);
  absl::StatusOr<int32_t> NodeOf(const Target& target, Time deadline);
  absl::StatusOr<int32_t> LeaderOf(const Target& target, Time deadline);
  absl::StatusOr<int32_t> CoordinatorOf(const Target& target, Time deadline);
  template <class Response, class Request>
  absl::StatusOr<Response> SendOnce(Link& link, const Request& request, Time deadline);
  absl::Status RefreshCluster(Time deadline);

  ClientSettings settings_;
  Network& network_;
  const Warn warn_;
  bool retries_quota_violations_ = true;
  std::map<Endpoint, Link> links_;
  std::map<Endpoint, bool> warned_;
  std::optional<int32_t> pinned_;
  std::unique_ptr<kafka::MetadataResponse> cluster_;
  std::map<Target, int32_t> nodes_;  // Leaders and coordinators; cleared with cluster_.
};

// Changes a client's ClientSettings::api_timeout until the end of a scope.
class ScopedApiTimeout {
 public:
  ScopedApiTimeout(Client& client, milliseconds timeout)
      : client_(client), previous_(client.settings().api_timeout) {
    client.SetApiTimeout(timeout);
  }
  ScopedApiTimeout(const ScopedApiTimeout&) = delete;
  ScopedApiTimeout& operator=(const ScopedApiTimeout&) = delete;
  ~ScopedApiTimeout() { client_.SetApiTimeout(previous_); }

 private:
  Client& client_;
  const milliseconds previous_;
};

}  // namespace garam::client
