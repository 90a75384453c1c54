#include "client/backup/requests.h"

#include <fmt/format.h>

#include <algorithm>

#include "client/core/hint.h"
#include "client/requests/configs.h"
#include "common/records/restore.h"

namespace garam::backup {
namespace {

client::OffsetsAt ListAvailableOffsets(client::Client& client,
                                       std::vector<client::TopicPartition> partitions, int64_t time,
                                       client::Isolation isolation,
                                       std::set<client::TopicPartition>& skipped) {
  std::erase_if(partitions, [&](const auto& each) { return skipped.contains(each); });
  client::OffsetsAt offsets = client::ListOffsets(client, partitions, time, isolation);
  for (const auto& [each, offset] : offsets) {
    if (kafka::IsRetriable(client::CodeOf(offset.status()))) skipped.insert(each);
  }
  for (const client::TopicPartition& each : skipped) offsets[each] = int64_t{0};
  return offsets;
}

}  // namespace

absl::Status ErrorAbout(const std::string& subject, const absl::Status& error) {
  absl::Status result(error.code(), fmt::format("{}: {}", subject, std::string(error.message())));
  error.ForEachPayload(
      [&](absl::string_view type, const absl::Cord& payload) { result.SetPayload(type, payload); });
  return result;
}

absl::Status GroupHasMembers(const std::string& id) {
  return client::ErrorWithHint(
      fmt::format("group {} has members in the destination cluster, so its offsets cannot be set",
                  id),
      "Stop its consumers and run the command again, or add --no-groups.");
}

absl::StatusOr<std::map<std::string, TopicConfigs>> DescribeTopicConfigs(
    client::Client& client, const std::vector<Topic>& topics) {
  constexpr size_t kTopicsPerRequest = 200;
  constexpr int8_t kSetOnTopic = 1;
  std::map<std::string, TopicConfigs> found;
  for (size_t first = 0; first < topics.size(); first += kTopicsPerRequest) {
    kafka::DescribeConfigsRequest request;
    for (size_t i = first; i < std::min(first + kTopicsPerRequest, topics.size()); ++i) {
      request.resources.push_back(
          {static_cast<int8_t>(client::ResourceType::kTopic), topics[i].name, std::nullopt});
    }
    const auto check = [&](const kafka::DescribeConfigsResponse& response) {
      for (const auto& result : response.results) {
        if (result.error_code == kafka::ErrorCode::kUnknownTopicOrPartition) continue;
        const absl::Status status = client::ErrorOf(result);
        if (!status.ok()) return ErrorAbout(result.resource_name, status);
      }
      return response.results.size() < request.resources.size() ? client::IncompleteResponse()
                                                                : absl::OkStatus();
    };
    // Garam's controller has every change that has been acknowledged.
    ASSIGN_OR_RETURN(const auto response, client.Send<kafka::DescribeConfigsResponse>(
                                              client::Target::Controller(), request, check));
    for (const auto& result : response.results) {
      if (result.error_code != kafka::ErrorCode::kNone) continue;
      TopicConfigs& configs = found[result.resource_name];
      for (const client::Config& config : result.configs) {
        if (!config.value) continue;
        (config.config_source == kSetOnTopic ? configs.own : configs.defaults)[config.name] =
            *config.value;
      }
    }
  }
  return found;
}

absl::StatusOr<Positions> ListPositions(client::Client& client, const std::vector<Topic>& topics,
                                        int64_t time, client::Isolation isolation,
                                        std::set<client::TopicPartition>* skipped) {
  std::vector<client::TopicPartition> partitions;
  for (const Topic& topic : topics) {
    for (int32_t i = 0; i < std::ssize(topic.partitions); ++i)
      partitions.push_back({topic.name, i});
  }
  const client::OffsetsAt offsets =
      skipped == nullptr ? client::ListOffsets(client, partitions, time, isolation)
                         : ListAvailableOffsets(client, partitions, time, isolation, *skipped);
  Positions positions = BeginningsOf(topics);
  auto partition = partitions.begin();
  for (std::vector<Position>& of_topic : positions) {
    for (Position& position : of_topic) {
      const absl::StatusOr<int64_t>& offset = offsets.at(*partition);
      if (!offset.ok()) return ErrorAbout(partition->ToString(), offset.status());
      if (*offset < 0 || *offset >= kRestoredOffsetMax) {
        return absl::OutOfRangeError(
            fmt::format("{}: the broker reports offset {}", partition->ToString(), *offset));
      }
      position.offset = *offset;
      ++partition;
    }
  }
  return positions;
}

std::optional<client::TopicPartition> FirstBelow(const std::vector<Topic>& topics,
                                                 const Positions& positions,
                                                 const Positions& limits) {
  for (size_t t = 0; t < topics.size(); ++t) {
    for (size_t i = 0; i < positions[t].size(); ++i) {
      if (positions[t][i].offset >= limits[t][i].offset) continue;
      return client::TopicPartition{topics[t].name, static_cast<int32_t>(i)};
    }
  }
  return std::nullopt;
}

}  // namespace garam::backup
