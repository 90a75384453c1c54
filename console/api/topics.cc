// The routes that list, describe and change topics.
#include "client/requests/topics.h"

#include <algorithm>
#include <boost/json/array.hpp>

#include "client/admin/group_status.h"
#include "client/admin/key_partition.h"
#include "client/admin/partition_sizes.h"
#include "client/admin/tier_offsets.h"
#include "client/admin/topic_changes.h"
#include "console/api/json_values.h"
#include "console/api/route.h"
#include "console/api/topic_contents.h"

namespace garam::console {
namespace {

namespace json = boost::json;

// The sizes from the brokers that respond. A caller without Describe on the cluster gets none.
admin::PartitionSizes AvailablePartitionSizes(client::Client& client,
                                              const admin::Topic* only = nullptr) {
  admin::PartitionSizes largest;
  kafka::DescribeClusterRequest request;
  request.include_cluster_authorized_operations = true;
  const auto cluster = client.Send<kafka::DescribeClusterResponse>(client::Target::Any(), request);
  if (!cluster.ok() ||
      !admin::IncludesOperation(cluster->cluster_authorized_operations, AclOperation::kDescribe)) {
    return largest;
  }
  for (const auto& broker : cluster->brokers) {
    const auto sizes = admin::ReadPartitionSizes(client, {broker.broker_id}, only);
    if (!sizes.ok()) continue;
    for (const auto& [partition, bytes] : *sizes) {
      largest[partition] = std::max(largest[partition], bytes);
    }
  }
  return largest;
}

std::optional<int64_t> BytesOfTopic(const admin::Topic& topic, const admin::PartitionSizes& sizes) {
  std::optional<int64_t> sum;
  for (auto it = sizes.lower_bound({*topic.name, 0});
       it != sizes.end() && it->first.topic == *topic.name; ++it) {
    sum = sum.value_or(0) + it->second;
  }
  return sum;
}

json::object TopicSummaryJson(const admin::Topic& topic, bool is_tiered,
                              const client::ReadOnlyState& read_only, const admin::Moving& moving,
                              const admin::PartitionSizes& sizes) {
  const admin::PartitionCounts counts = admin::CountPartitions(topic, read_only, moving);
  return {{"name", *topic.name},
          {"is_internal", admin::IsShownAsInternal(topic)},
          {"is_tiered", is_tiered},
          {"partitions", counts.partitions},
          {"replicas", admin::ReplicationFactorOf(topic, moving)},
          {"offline", counts.leaderless - counts.read_only},
          {"read_only", counts.read_only},
          {"under_replicated", counts.under_replicated},
          {"bytes", ExactOrNull(BytesOfTopic(topic, sizes))}};
}

absl::StatusOr<admin::PartitionSizes> RequestedSizes(const Call& call) {
  ASSIGN_OR_RETURN(const bool is_wanted, call.input.Or<bool>("sizes", false));
  return is_wanted ? AvailablePartitionSizes(call.client) : admin::PartitionSizes();
}

Result GetTopics(const Call& call) {
  ASSIGN_OR_RETURN(const admin::PartitionSizes sizes, RequestedSizes(call));
  ASSIGN_OR_RETURN(const std::vector<admin::Topic> topics, admin::ReadTopics(call.client));
  ASSIGN_OR_RETURN(const client::ReadOnlyState read_only, client::DescribeReadOnly(call.client));
  ASSIGN_OR_RETURN(const admin::Moving moving, admin::ReadMovingForCounts(call.client, topics));
  json::array list;
  for (const admin::Topic& topic : topics) {
    list.push_back(TopicSummaryJson(topic, call.is_tiered(*topic.name), read_only, moving, sizes));
  }
  json::object result;
  result["topics"] = std::move(list);
  return result;
}

// Adds the groups that have an offset in `topic`, with their offsets in the partitions `shown`.
void AddGroupsOfTopic(client::Client& client, const std::string& topic,
                      const std::set<client::TopicPartition>& shown, json::object& result) {
  constexpr size_t kGroupsMax = 20;
  absl::StatusOr<admin::ListedGroups> read = admin::ListAvailableGroups(client);
  admin::ListedGroups listed =
      read.ok() ? *std::move(read) : admin::ListedGroups{{}, read.status()};
  admin::ReadCommittedOffsets(client, listed.groups);
  json::array groups;
  size_t count = 0;
  for (const admin::GroupStatus& group : listed.groups) {
    listed.error.Update(group.error);
    const auto first = group.committed.lower_bound({topic, 0});
    if (first == group.committed.end() || first->first.topic != topic) continue;
    if (++count > kGroupsMax) continue;
    json::array offsets;
    for (const client::TopicPartition& each : shown) {
      const auto found = group.committed.find(each);
      if (found == group.committed.end()) continue;
      offsets.push_back(
          json::object{{"partition", each.partition}, {"offset", Exact(found->second.offset)}});
    }
    groups.push_back(json::object{{"id", group.description.id},
                                  {"ref", PercentEncoded(group.description.id)},
                                  {"offsets", std::move(offsets)}});
  }
  result["groups"] = std::move(groups);
  result["group_count"] = count;
  result["cluster_group_count"] = listed.groups.size();
  result["groups_error"] = ErrorOrNull(listed.error);
}

json::value TiersOrNull(const std::map<client::TopicPartition, admin::TierOffsets>& tiers,
                        const client::TopicPartition& partition) {
  const auto found = tiers.find(partition);
  if (found == tiers.end()) return nullptr;
  return json::object{{"local_start", Exact(found->second.local_start)},
                      {"uploaded_end", Exact(found->second.uploaded_end)}};
}

Result GetTopic(const Call& call) {
  ASSIGN_OR_RETURN(const auto name, call.input.Required<std::string>("topic"));
  ASSIGN_OR_RETURN(const admin::TopicsByName topics, admin::ReadTopicsByName(call.client, {name}));
  const admin::Topic& topic = topics.at(name);
  RETURN_IF_ERROR(client::ErrorOf(topic));
  ASSIGN_OR_RETURN(const auto page, RequestedPage(call.input, topic.partitions));
  ASSIGN_OR_RETURN(const auto read_only, client::DescribeReadOnly(call.client, {name}));
  ASSIGN_OR_RETURN(const auto moving,
                   admin::ReadMovingForCounts(call.client, std::span(&topic, 1)));
  const admin::PartitionSizes sizes = AvailablePartitionSizes(call.client, &topic);
  std::set<client::TopicPartition> shown;
  for (const auto& partition : page) shown.insert({name, partition.partition_index});
  // Offsets only grow, so reading them in this order keeps each at or below the next.
  const auto starts = admin::ListAvailableOffsets(call.client, topics, shown, client::kEarliest);
  const bool is_tiered = call.is_tiered(name);
  std::map<client::TopicPartition, admin::TierOffsets> tiers;
  if (is_tiered) tiers = admin::ListTierOffsets(call.client, starts);
  json::object result;
  AddGroupsOfTopic(call.client, name, shown, result);
  const auto stables = admin::ListAvailableOffsets(call.client, topics, shown, client::kLatest,
                                                   client::Isolation::kReadCommitted);
  const auto ends = admin::ListAvailableOffsets(call.client, topics, shown, client::kLatest);
  json::array partitions;
  for (const auto& partition : page) {
    const client::TopicPartition key{name, partition.partition_index};
    const auto size = sizes.find(key);
    partitions.push_back(json::object{
        {"partition", key.partition},
        {"leader", partition.leader_id},
        {"replicas", json::array(partition.replica_nodes.begin(), partition.replica_nodes.end())},
        {"isr", json::array(partition.isr_nodes.begin(), partition.isr_nodes.end())},
        {"is_read_only", read_only.partitions.contains(key)},
        {"start", ExactOrNull(starts.at(key))},
        {"stable", ExactOrNull(stables.at(key))},
        {"end", ExactOrNull(ends.at(key))},
        {"bytes", ExactOrNull(size == sizes.end() ? std::nullopt : std::optional(size->second))},
        {"error", ErrorOrNull(ends.at(key).status())}});
    if (is_tiered) partitions.back().as_object()["tiers"] = TiersOrNull(tiers, key);
  }
  result["topic"] = TopicSummaryJson(topic, is_tiered, read_only, moving, sizes);
  result["partitions"] = std::move(partitions);
  return result;
}

json::value TopicConfigValue(const std::optional<std::string>& value) {
  return value ? json::value(*value) : json::value();
}

json::object TopicConfigJson(const client::Config& config) {
  constexpr int8_t kTopicSource = 1;
  // The synonyms are in the order of their precedence.
  const auto inherited = std::ranges::find_if(
      config.synonyms, [](const auto& synonym) { return synonym.source != kTopicSource; });
  const bool is_override = config.config_source == kTopicSource;
  std::optional<std::string> fallback = config.value;
  if (is_override) fallback = inherited == config.synonyms.end() ? std::nullopt : inherited->value;
  return {{"name", config.name},
          {"value", TopicConfigValue(config.value)},
          {"default", TopicConfigValue(fallback)},
          {"is_override", is_override},
          {"documentation", config.documentation.value_or("")}};
}

Result GetTopicConfigs(const Call& call) {
  ASSIGN_OR_RETURN(const auto name, call.input.Required<std::string>("topic"));
  kafka::DescribeConfigsRequest request;
  request.include_synonyms = true;
  request.include_documentation = true;
  request.resources.push_back(
      {static_cast<int8_t>(client::ResourceType::kTopic), name, std::nullopt});
  // The check comes afterwards, because the client would wait for an unknown topic.
  ASSIGN_OR_RETURN(auto response, call.client.Send<kafka::DescribeConfigsResponse>(
                                      client::Target::Any(), request));
  RETURN_IF_ERROR(client::FirstError(response.results));
  std::vector<client::Config>& configs = response.results[0].configs;
  std::ranges::sort(configs, {}, &client::Config::name);
  json::array list;
  for (const client::Config& config : configs) list.push_back(TopicConfigJson(config));
  return json::object{{"configs", std::move(list)}};
}

absl::StatusOr<std::vector<client::ConfigChange>> RequestedTopicConfigs(const Input& input,
                                                                        std::string_view member) {
  ASSIGN_OR_RETURN(const std::vector<Input> items, input.List<Input>(member));
  std::vector<client::ConfigChange> changes;
  for (const Input& item : items) {
    client::ConfigChange& change = changes.emplace_back();
    ASSIGN_OR_RETURN(change.name, item.Required<std::string>("name"));
    ASSIGN_OR_RETURN(change.value, item.Required<std::string>("value"));
  }
  return changes;
}

Result PatchTopicConfigs(const Call& call) {
  ASSIGN_OR_RETURN(const auto name, call.input.Required<std::string>("topic"));
  ASSIGN_OR_RETURN(auto changes, RequestedTopicConfigs(call.input, "set"));
  ASSIGN_OR_RETURN(const auto resets, call.input.List<std::string>("reset"));
  for (const std::string& key : resets) changes.push_back({key, std::nullopt});
  if (changes.empty()) return absl::InvalidArgumentError("set or reset is required");
  RETURN_IF_ERROR(client::AlterConfigs(call.client, {client::ResourceType::kTopic, name}, changes));
  return json::object();
}

Result PostTopic(const Call& call) {
  admin::TopicToCreate topic;
  ASSIGN_OR_RETURN(topic.name, call.input.Required<std::string>("name"));
  ASSIGN_OR_RETURN(topic.partitions, call.input.Or<int32_t>("partitions", -1));
  ASSIGN_OR_RETURN(topic.replicas, call.input.Or<int32_t>("replicas", -1));
  ASSIGN_OR_RETURN(topic.configs, RequestedTopicConfigs(call.input, "configs"));
  ASSIGN_OR_RETURN(const admin::TopicSize size, admin::CreateTopic(call.client, topic));
  return json::object{{"partitions", size.partitions}, {"replicas", size.replicas}};
}

Result PostTopicPartitions(const Call& call) {
  ASSIGN_OR_RETURN(const auto name, call.input.Required<std::string>("topic"));
  ASSIGN_OR_RETURN(const int32_t count, call.input.Required<int32_t>("count"));
  RETURN_IF_ERROR(admin::AddPartitions(call.client, name, count));
  return json::object();
}

Result PostRecordDeletion(const Call& call) {
  ASSIGN_OR_RETURN(const auto name, call.input.Required<std::string>("topic"));
  ASSIGN_OR_RETURN(const std::vector<Input> items, call.input.List<Input>("partitions"));
  if (items.empty()) return call.input.Invalid("partitions", "a list that is not empty");
  std::map<client::TopicPartition, int64_t> offsets;
  for (const Input& item : items) {
    ASSIGN_OR_RETURN(const int32_t partition, item.Required<int32_t>("partition"));
    ASSIGN_OR_RETURN(const int64_t before, item.Required<int64_t>("before"));
    if (!offsets.try_emplace({name, partition}, before).second) {
      return item.Invalid("partition", "unique");
    }
  }
  json::array results;
  for (const auto& [partition, start] : admin::DeleteRecords(call.client, offsets)) {
    results.push_back(json::object{{"partition", partition.partition},
                                   {"start", ExactOrNull(start)},
                                   {"error", ErrorOrNull(start.status())}});
  }
  return json::object{{"partitions", std::move(results)}};
}

Result DeleteOneTopic(const Call& call) {
  ASSIGN_OR_RETURN(const auto name, call.input.Required<std::string>("topic"));
  RETURN_IF_ERROR(client::DeleteTopics(call.client, {name}));
  return json::object();
}

Result GetKeyPartitions(const Call& call) {
  constexpr size_t kCountsMax = 16;
  ASSIGN_OR_RETURN(const auto key, call.input.Required<std::string>("key"));
  ASSIGN_OR_RETURN(const auto counts, call.input.List<int32_t>("count"));
  if (counts.empty() || counts.size() > kCountsMax || std::ranges::min(counts) < 1) {
    return call.input.Invalid("count", "1 to 16 positive numbers");
  }
  json::array results;
  for (const int32_t count : counts) {
    json::value librdkafka;
    if (!key.empty()) librdkafka = admin::LibrdkafkaPartitionOfKey(key, count);
    results.push_back(json::object{{"count", count},
                                   {"java", admin::JavaPartitionOfKey(key, count)},
                                   {"librdkafka", std::move(librdkafka)}});
  }
  return json::object{{"results", std::move(results)}};
}

}  // namespace

std::vector<Route> TopicRoutes() {
  using enum ConsoleMode;
  return {
      {"GET", "/topics", kMetadata, GetTopics},
      {"POST", "/topics", kReadWrite, PostTopic},
      {"GET", "/topics/{topic}", kMetadata, GetTopic},
      {"DELETE", "/topics/{topic}", kReadWrite, DeleteOneTopic},
      {"GET", "/topics/{topic}/configs", kMetadata, GetTopicConfigs},
      {"PATCH", "/topics/{topic}/configs", kReadWrite, PatchTopicConfigs},
      {"POST", "/topics/{topic}/partitions", kReadWrite, PostTopicPartitions},
      {"POST", "/topics/{topic}/delete-records", kReadWrite, PostRecordDeletion},
      {"GET", "/topic-contents", kMetadata, GetTopicContents},
      {"GET", "/key-partitions", kMetadata, GetKeyPartitions},
  };
}

}  // namespace garam::console
