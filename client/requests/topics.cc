#include "client/requests/topics.h"

#include "proto/kafka/delete_topics.h"

namespace garam::client {
namespace {

kafka::MetadataRequest RequestFor(const std::string& topic, bool may_create) {
  kafka::MetadataRequest request;
  request.topics->emplace_back().name = topic;
  request.allow_auto_topic_creation = may_create;
  return request;
}

absl::Status CheckLeaders(const kafka::MetadataResponse& metadata) {
  for (const auto& topic : metadata.topics) {
    for (const auto& partition : topic.partitions) {
      if (partition.leader_id < 0) return KafkaError(kafka::ErrorCode::kLeaderNotAvailable);
    }
  }
  return absl::OkStatus();
}

}  // namespace

absl::Status DeleteTopics(Client& client, const std::vector<std::string>& topics) {
  constexpr int32_t kTimeoutMs = 30'000;
  if (topics.empty()) return absl::OkStatus();
  kafka::DeleteTopicsRequest request;
  request.timeout_ms = kTimeoutMs;
  for (const std::string& topic : topics) request.topics.push_back({topic, {}});
  return client
      .Send<kafka::DeleteTopicsResponse>(
          Target::Controller(), request,
          [&](const auto& response) { return FirstError(response.responses, topics.size()); })
      .status();
}

absl::StatusOr<kafka::MetadataResponse> LookUpTopic(Client& client, const std::string& topic,
                                                    bool may_create) {
  return client.Send<kafka::MetadataResponse>(
      Target::Any(), RequestFor(topic, may_create), [](const kafka::MetadataResponse& response) {
        RETURN_IF_ERROR(FirstError(response.topics));
        const bool is_complete =
            response.topics.size() == 1 && !response.topics.front().partitions.empty();
        return is_complete ? absl::OkStatus() : IncompleteResponse();
      });
}

absl::Status AwaitLeaders(Client& client, const std::string& topic) {
  const kafka::MetadataRequest request = RequestFor(topic, /*may_create=*/false);
  return client.Send<kafka::MetadataResponse>(Target::Any(), request, CheckLeaders).status();
}

}  // namespace garam::client
