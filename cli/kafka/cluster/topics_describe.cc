// kafka-topics --describe.
#include <fmt/format.h>
#include <fmt/ranges.h>

#include <algorithm>
#include <map>
#include <ostream>
#include <set>
#include <tuple>

#include "cli/kafka/cluster/reassignment.h"
#include "cli/kafka/cluster/topics.h"
#include "common/text/numbers.h"
#include "common/uuid.h"
#include "proto/kafka/describe_configs.h"
#include "proto/kafka/describe_topic_partitions.h"

namespace garam::cli {
namespace {

using client::Target;
using Topic = kafka::DescribeTopicPartitionsResponse::DescribeTopicPartitionsResponseTopic;
using Partition = kafka::DescribeTopicPartitionsResponse::DescribeTopicPartitionsResponsePartition;
using Config = kafka::DescribeConfigsResponse::DescribeConfigsResourceResult;
using Configs = std::map<std::string, std::vector<Config>>;

constexpr int8_t kTopicResource = 2;
constexpr int8_t kDefaultSource = 5;
constexpr int32_t kPartitionsPerResponse = 2'000;

// Uses DescribeTopicPartitions, which includes the eligible leader replicas, and follows its cursor
// to the last page.
absl::StatusOr<std::vector<Topic>> DescribeByName(client::Client& client,
                                                  const std::vector<std::string>& names,
                                                  int32_t limit) {
  std::vector<Topic> topics;
  std::optional<kafka::DescribeTopicPartitionsResponseCursor> next;
  do {
    kafka::DescribeTopicPartitionsRequest request;
    request.response_partition_limit = limit;
    for (const std::string& name : names) {
      if (!next || name >= next->topic_name) request.topics.push_back({name});
    }
    if (next) request.cursor = {next->topic_name, next->partition_index};
    ASSIGN_OR_RETURN(auto response,
                     client.Send<kafka::DescribeTopicPartitionsResponse>(Target::Any(), request));
    RETURN_IF_ERROR(client::FirstError(response.topics));
    for (Topic& topic : response.topics) {
      if (!topic.name) return client::IncompleteResponse();
      if (!topics.empty() && topics.back().name == topic.name) {
        std::move(topic.partitions.begin(), topic.partitions.end(),
                  std::back_inserter(topics.back().partitions));
      } else {
        topics.push_back(std::move(topic));
      }
    }
    const auto& cursor = response.next_cursor;
    if (next && cursor &&
        std::tie(cursor->topic_name, cursor->partition_index) <=
            std::tie(next->topic_name, next->partition_index)) {
      return client::KafkaError(kafka::ErrorCode::kUnknownServerError,
                                "The broker's responses repeat: their cursor does not advance.");
    }
    next = std::move(response.next_cursor);
  } while (next);
  if (topics.size() < names.size()) return client::IncompleteResponse();
  return topics;
}

// Uses Metadata, which does not include the eligible leader replicas.
absl::StatusOr<std::vector<Topic>> DescribeById(client::Client& client, const Uuid& id) {
  ASSIGN_OR_RETURN(kafka::MetadataResponse metadata, client.Metadata(nullptr));
  std::vector<Topic> topics;
  for (auto& found : metadata.topics) {
    if (found.topic_id != id) continue;
    Topic& topic = topics.emplace_back();
    topic.name = found.name;
    topic.topic_id = id;
    for (auto& partition : found.partitions) {
      Partition& one = topic.partitions.emplace_back();
      one.partition_index = partition.partition_index;
      one.leader_id = partition.leader_id;
      one.replica_nodes = std::move(partition.replica_nodes);
      one.isr_nodes = std::move(partition.isr_nodes);
    }
  }
  return topics;
}

absl::StatusOr<std::vector<Topic>> TopicsToDescribe(client::Client& client,
                                                    const Options& options) {
  const std::optional<std::string> text = options.Text("topic-id");
  const std::optional<Uuid> id = text ? Uuid::Parse(*text) : std::nullopt;
  if (text && !id) {
    return absl::InvalidArgumentError(
        fmt::format("Input string `{}` decoded as something that is not 16 bytes long", *text));
  }
  if (id && !id->IsZero()) {
    ASSIGN_OR_RETURN(std::vector<Topic> topics, DescribeById(client, *id));
    if (topics.empty() && !options.Has("if-exists")) {
      return absl::InvalidArgumentError(
          fmt::format("TopicId '{}' does not exist as expected", *text));
    }
    return topics;
  }
  ASSIGN_OR_RETURN(const std::vector<std::string> names, ChosenTopics(client, options));
  if (names.empty()) return std::vector<Topic>();
  return DescribeByName(
      client, names,
      static_cast<int32_t>(
          options.Number("partition-size-limit-per-response").value_or(kPartitionsPerResponse)));
}

absl::StatusOr<Configs> ConfigsOf(client::Client& client, const std::vector<Topic>& topics) {
  kafka::DescribeConfigsRequest request;
  for (const Topic& topic : topics) {
    request.resources.push_back({kTopicResource, *topic.name, std::nullopt});
  }
  ASSIGN_OR_RETURN(auto response, client.Send<kafka::DescribeConfigsResponse>(
                                      Target::Any(), request, [](const auto& each) {
                                        return client::FirstError(each.results);
                                      }));
  Configs configs;
  for (auto& result : response.results) configs[result.resource_name] = std::move(result.configs);
  for (const Topic& topic : topics) {
    if (!configs.contains(*topic.name)) return client::IncompleteResponse();
  }
  return configs;
}

class TopicsReport {
 public:
  TopicsReport(const Options& options, std::set<int32_t> live_brokers, Configs configs, Moves moves,
               std::ostream& out)
      : options_(options),
        live_brokers_(std::move(live_brokers)),
        configs_(std::move(configs)),
        moves_(std::move(moves)),
        out_(out) {}

  void Print(const Topic& topic) {
    const bool has_filter =
        options_.Has("under-replicated-partitions") || options_.Has("unavailable-partitions") ||
        options_.Has("under-min-isr-partitions") || options_.Has("at-min-isr-partitions");
    if (!has_filter) PrintTopic(topic);
    if (options_.Has("topics-with-overrides")) return;
    for (const Partition& partition : topic.partitions) {
      if (!has_filter || MatchesFilter(topic, partition)) PrintPartition(topic, partition);
    }
  }

 private:
  const Move* MoveOf(const Topic& topic, const Partition& partition) const {
    const auto found = moves_.find({*topic.name, partition.partition_index});
    return found == moves_.end() ? nullptr : &found->second;
  }

  // During a reassignment, the replicas being added do not count.
  size_t ReplicationFactor(const Topic& topic, const Partition& partition) const {
    const Move* move = MoveOf(topic, partition);
    const auto changes = [&](int32_t node) {
      return std::count(move->adding.begin(), move->adding.end(), node) > 0 ||
             std::count(move->removing.begin(), move->removing.end(), node) > 0;
    };
    const std::vector<int32_t>& replicas = partition.replica_nodes;
    if (move == nullptr || std::none_of(replicas.begin(), replicas.end(), changes)) {
      return replicas.size();
    }
    return move->replicas.size() - move->adding.size();
  }

  bool MatchesFilter(const Topic& topic, const Partition& partition) const {
    const auto in_sync = partition.isr_nodes.size();
    const bool has_leader = partition.leader_id >= 0;
    return (options_.Has("under-replicated-partitions") &&
            ReplicationFactor(topic, partition) > in_sync) ||
           (options_.Has("unavailable-partitions") &&
            !live_brokers_.contains(partition.leader_id)) ||
           (options_.Has("under-min-isr-partitions") &&
            (!has_leader || in_sync < MinInSync(topic))) ||
           (options_.Has("at-min-isr-partitions") && in_sync == MinInSync(topic));
  }

  size_t MinInSync(const Topic& topic) const {
    for (const Config& config : configs_.at(*topic.name)) {
      size_t count = 0;
      if (config.name == "min.insync.replicas" && ParseNumber(config.value.value_or(""), count))
        return count;
    }
    return 1;
  }

  void PrintTopic(const Topic& topic) {
    std::vector<std::string> overrides;
    for (const Config& config : configs_.at(*topic.name)) {
      if (config.config_source != kDefaultSource) {
        overrides.push_back(fmt::format("{}={}", config.name, config.value.value_or("null")));
      }
    }
    if (options_.Has("topics-with-overrides") && overrides.empty()) return;
    out_ << fmt::format(
        "Topic: {}\tTopicId: {}\tPartitionCount: {}\tReplicationFactor: {}\tConfigs: {}\n",
        *topic.name, topic.topic_id.ToString(), topic.partitions.size(),
        topic.partitions.empty() ? 0 : ReplicationFactor(topic, topic.partitions.front()),
        fmt::join(overrides, ","));
  }

  void PrintPartition(const Topic& topic, const Partition& partition) {
    const auto nodes = [](const std::optional<std::vector<int32_t>>& list) {
      return list ? fmt::format("{}", fmt::join(*list, ",")) : "N/A";
    };
    out_ << fmt::format("\tTopic: {}\tPartition: {}\tLeader: {}\tReplicas: {}\tIsr: {}",
                        *topic.name, partition.partition_index,
                        partition.leader_id < 0 ? "none" : std::to_string(partition.leader_id),
                        nodes(partition.replica_nodes), nodes(partition.isr_nodes));
    if (const Move* move = MoveOf(topic, partition)) {
      out_ << fmt::format("\tAdding Replicas: {}\tRemoving Replicas: {}", nodes(move->adding),
                          nodes(move->removing));
    }
    out_ << fmt::format("\tElr: {}\tLastKnownElr: {}\n", nodes(partition.eligible_leader_replicas),
                        nodes(partition.last_known_elr));
  }

  const Options& options_;
  const std::set<int32_t> live_brokers_;
  const Configs configs_;
  const Moves moves_;
  std::ostream& out_;
};

}  // namespace

absl::Status DescribeTopics(client::Client& client, const Options& options, std::ostream& out) {
  ASSIGN_OR_RETURN(std::vector<Topic> topics, TopicsToDescribe(client, options));
  if (topics.empty()) return absl::OkStatus();
  ASSIGN_OR_RETURN(Configs configs, ConfigsOf(client, topics));
  ASSIGN_OR_RETURN(Moves moves, ListMoves(client));
  ASSIGN_OR_RETURN(const kafka::MetadataResponse cluster, client.Cluster());
  std::set<int32_t> live_brokers;
  for (const auto& broker : cluster.brokers) live_brokers.insert(broker.node_id);
  TopicsReport report(options, std::move(live_brokers), std::move(configs), std::move(moves), out);
  for (const Topic& topic : topics) report.Print(topic);
  return absl::OkStatus();
}

}  // namespace garam::cli
