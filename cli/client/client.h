// A client of a cluster for what waits for answers: one request after the other, as Kafka's
// AdminClient sends them.
//
// Threads: one. Errors: KafkaError. A failed connection, a time-out and a retriable error are tried
// again, with longer and longer pauses, until ClientSettings::api_timeout is over; a topic that is
// not there for a second only, in case it is new.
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
#include "cli/client/errors.h"
#include "cli/client/network.h"
#include "cli/client/topic_partition.h"
#include "proto/kafka/api_versions.h"
#include "proto/kafka/frame.h"
#include "proto/kafka/metadata.h"

namespace garam::client {

using std::chrono::milliseconds;

struct ClientSettings {
  std::vector<Endpoint> bootstrap;
  std::string client_id = "adminclient-1";
  milliseconds request_timeout{30'000};
  milliseconds api_timeout{60'000};
  milliseconds retry_backoff{100};
  milliseconds retry_backoff_max{1'000};
  milliseconds connection_timeout{10'000};
};

// Who is to answer a request.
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

// The error of an answer as a whole or of one of its rows, where its kind has one.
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

// The first error of an answer's rows, of which the request asked for at least `asked`. An answer
// without them is not a success.
template <class Row>
absl::Status FirstError(const std::vector<Row>& rows, size_t asked = 1) {
  for (const Row& row : rows) RETURN_IF_ERROR(ErrorOf(row));
  return rows.size() < asked ? IncompleteResponse() : absl::OkStatus();
}

// The same for the partitions of an answer's topics.
template <class Topic>
absl::Status FirstPartitionError(const std::vector<Topic>& topics, size_t asked) {
  size_t answered = 0;
  for (const Topic& topic : topics) {
    RETURN_IF_ERROR(FirstError(topic.partitions, 0));
    answered += topic.partitions.size();
  }
  return answered < asked ? IncompleteResponse() : absl::OkStatus();
}

class Client {
 public:
  using Warn = std::function<void(std::string_view)>;

  // `network` outlives it. `warn` gets a line for each address that does not answer.
  Client(ClientSettings settings, Network& network, Warn warn);
  ~Client();

  // Changes ClientSettings::api_timeout for later calls, and returns the previous value.
  milliseconds SetApiTimeout(milliseconds timeout) {
    return std::exchange(settings_.api_timeout, timeout);
  }

  // Sends `request` in the newest version that both sides speak. `check` says what an answer is
  // worth: an error that is retriable asks again, another one ends the call.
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

  // What became of each partition.
  using Outcomes = std::map<TopicPartition, absl::Status>;
  // Asks a leader for its partitions. The error of a partition is its outcome; an error that is
  // returned is that of all of them.
  using AskLeader = absl::FunctionRef<absl::StatusOr<Outcomes>(
      const Target& leader, const std::vector<TopicPartition>& partitions)>;

  // Calls `ask` for each leader of `partitions`, and again for those with a retriable error. The
  // result has exactly `partitions`, whichever the leaders mention.
  Outcomes AskLeaders(const std::vector<TopicPartition>& partitions, AskLeader ask);

  // The named topics, or all of them for null; none is created. A topic's own error is in its row,
  // and every row has a name.
  absl::StatusOr<kafka::MetadataResponse> Metadata(const std::vector<std::string>* topics);
  // The same without topics, remembered until something fails.
  absl::StatusOr<kafka::MetadataResponse> Cluster();
  // Who is the controller, leads the partition, or coordinates the group; one attempt. They
  // are remembered as the cluster is.
  using Broker = kafka::MetadataResponse::MetadataResponseBroker;
  absl::StatusOr<Broker> BrokerOf(const Target& target);
  // What a node says it speaks.
  absl::StatusOr<kafka::ApiVersionsResponse> ApiVersions(const Target& target);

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

  // Each of these connects where there is no connection yet.
  absl::StatusOr<Link*> LinkTo(const Target& target, Time deadline);
  absl::StatusOr<Link*> AnyLink(Time deadline);
  absl::StatusOr<Link*> LinkToEndpoint(const Endpoint& endpoint, int32_t node, Time deadline);

  // One attempt to learn where to go.
  absl::StatusOr<Broker> BrokerOf(const Target& target, Time deadline);
  absl::StatusOr<int32_t> NodeOf(const Target& target, Time deadline);
  absl::StatusOr<int32_t> LeaderOf(const Target& target, Time deadline);
  absl::StatusOr<int32_t> CoordinatorOf(const Target& target, Time deadline);
  template <class Response, class Request>
  absl::StatusOr<Response> Ask(Link& link, const Request& request, Time deadline);
  absl::Status RefreshCluster(Time deadline);

  ClientSettings settings_;
  Network& network_;
  const Warn warn_;
  std::map<Endpoint, Link> links_;
  std::map<Endpoint, bool> warned_;
  std::unique_ptr<kafka::MetadataResponse> cluster_;
  std::map<Target, int32_t> nodes_;  // Of leaders and coordinators, as long as cluster_.
};

}  // namespace garam::client
