#include "client/rdkafka/subscription.h"

#include <fmt/format.h>

#include <algorithm>
#include <map>
#include <optional>
#include <span>
#include <utility>

#include "client/core/current_reads.h"
#include "proto/kafka/metadata.h"

namespace garam::rdkafka {
namespace {

using std::chrono::milliseconds;
using std::chrono::steady_clock;

// How often to look for new topics: with topics to read, and without any.
constexpr milliseconds kTopicRefreshInterval{5000};
constexpr milliseconds kIdleTopicRefreshInterval{500};
// Long enough for all brokers to learn of a new topic.
constexpr milliseconds kTopicPropagationDelay{200};
constexpr milliseconds kListTopicsTimeout{1000};
constexpr std::string_view kInternalTopics[] = {"__consumer_offsets", "__share_group_state",
                                                "__transaction_state"};

using TopicErrors = std::map<std::string, rd_kafka_resp_err_t>;

// The error of each topic: of all, or of those that `handle` uses. Returns nullopt if no broker
// responds in time.
std::optional<TopicErrors> RequestTopics(rd_kafka_t& handle, bool all_topics) {
  const rd_kafka_metadata_t* metadata = nullptr;
  if (rd_kafka_metadata(&handle, all_topics, nullptr, &metadata, kListTopicsTimeout.count()) !=
      RD_KAFKA_RESP_ERR_NO_ERROR) {
    return std::nullopt;
  }
  TopicErrors errors;
  for (const auto& topic : std::span(metadata->topics, static_cast<size_t>(metadata->topic_cnt))) {
    errors[topic.topic] = topic.err;
  }
  rd_kafka_metadata_destroy(metadata);
  return errors;
}

}  // namespace

absl::Status Subscription::Subscribe(const std::vector<std::string>& topics) {
  const PartitionList list(rd_kafka_topic_partition_list_new(static_cast<int>(topics.size())));
  for (const std::string& topic : topics) {
    rd_kafka_topic_partition_list_add(list.get(), topic.c_str(), RD_KAFKA_PARTITION_UA);
  }
  return StatusOf(rd_kafka_subscribe(&handle_, list.get()));
}

bool Subscription::OnMissing(const std::string& topic) {
  if (matches_) return false;
  missing_.insert(topic);
  // librdkafka reports the same error for a topic that has only expired from its cache.
  const absl::StatusOr<kafka::MetadataResponse> metadata =
      client::CurrentMetadata(client_, {topic});
  return metadata.ok() &&
         metadata->topics[0].error_code == kafka::ErrorCode::kUnknownTopicOrPartition;
}

absl::Status Subscription::Refresh() {
  if ((!matches_ && missing_.empty() && !lacks_assigned_topics_) ||
      steady_clock::now() < next_refresh_) {
    return absl::OkStatus();
  }
  if (matches_) return RefreshMatching();
  const absl::Status status = lacks_assigned_topics_ ? RefreshAssigned() : RefreshMissing();
  next_refresh_ = steady_clock::now() + kIdleTopicRefreshInterval;
  return status;
}

absl::Status Subscription::RefreshMatching() {
  next_refresh_ =
      steady_clock::now() + (matched_.empty() ? kIdleTopicRefreshInterval : kTopicRefreshInterval);
  std::vector<std::string> topics;
  for (const auto& [topic, error] :
       RequestTopics(handle_, /*all_topics=*/true).value_or(TopicErrors())) {
    const bool is_internal = std::ranges::contains(kInternalTopics, topic);
    if (is_internal && settings_.excludes_internal_topics) continue;
    if (matches_(topic)) topics.push_back(topic);
  }
  if (topics == matched_ || topics.empty()) return absl::OkStatus();
  // The group's coordinator may not know a new topic yet: librdkafka would take it for one
  // without partitions, and not ask again for minutes.
  if (topics != std::exchange(candidates_, topics)) {
    next_refresh_ = steady_clock::now() + kTopicPropagationDelay;
    return absl::OkStatus();
  }
  matched_ = topics;
  return Subscribe(topics);
}

absl::Status Subscription::RefreshMissing() {
  kafka::MetadataRequest request;
  request.allow_auto_topic_creation = settings_.creates_topics;
  for (const std::string& topic : missing_) request.topics->push_back({{}, topic});
  // librdkafka assigns the partitions that the group's coordinator knows.
  const auto response =
      client_.Send<kafka::MetadataResponse>(client::Target::Group(settings_.group), request);
  if (!response.ok()) return absl::OkStatus();
  std::vector<std::string> found;
  for (const auto& topic : response->topics) {
    const absl::Status status = client::ErrorOf(topic);
    if (status.ok()) {
      found.push_back(topic.name.value_or(""));
    } else if (topic.error_code == kafka::ErrorCode::kInvalidTopicException) {
      return client::InvalidTopicError(topic.name.value_or(""));
    } else if (!kafka::IsRetriable(topic.error_code)) {
      owner_.OnError({}, fmt::format("Topic {} cannot be created: {}", topic.name.value_or(""),
                                     std::string(status.message())));
    }
  }
  if (found.empty()) return absl::OkStatus();
  // The response also updates librdkafka's view of the subscription.
  const std::optional<TopicErrors> known = RequestTopics(handle_, /*all_topics=*/true);
  for (const std::string& topic : found) {
    if (known && known->contains(topic)) missing_.erase(topic);
  }
  return absl::OkStatus();
}

// librdkafka would request this metadata up to a second later, would report a missing topic only
// after 30 s, and would never report a denied one.
absl::Status Subscription::RefreshAssigned() {
  const std::optional<TopicErrors> topics = RequestTopics(handle_, /*all_topics=*/false);
  if (!topics) return absl::OkStatus();
  lacks_assigned_topics_ = false;
  for (const auto& [topic, error] : *topics) {
    if (error == RD_KAFKA_RESP_ERR_TOPIC_AUTHORIZATION_FAILED) {
      return client::TopicAuthorizationError(topic);
    }
    if (error != RD_KAFKA_RESP_ERR_UNKNOWN_TOPIC_OR_PART) continue;
    owner_.OnError({}, fmt::format("Assigned topic not available: {}", topic));
    lacks_assigned_topics_ = true;
  }
  return absl::OkStatus();
}

}  // namespace garam::rdkafka
