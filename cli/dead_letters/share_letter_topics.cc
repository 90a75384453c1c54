#include "cli/dead_letters/share_letter_topics.h"

#include <span>
#include <vector>

#include "cli/admin/topic_offsets.h"
#include "cli/client/configs.h"
#include "cli/dead_letters/coordinated_groups.h"
#include "proto/kafka/share_group_describe.h"

namespace garam::dead_letters {
namespace {

constexpr char kLetterTopicKey[] = "errors.deadletterqueue.topic.name";

// Requests only the configurations that the user may describe: brokers log each denial.
kafka::DescribeConfigsRequest LetterTopicsRequest(
    const kafka::ShareGroupDescribeResponse& described) {
  kafka::DescribeConfigsRequest request;
  for (const auto& group : described.groups) {
    if (group.error_code == kafka::ErrorCode::kNone &&
        cli::IncludesOperation(group.authorized_operations, AclOperation::kDescribeConfigs)) {
      request.resources.push_back({static_cast<int8_t>(client::ResourceType::kGroup),
                                   group.group_id, std::vector<std::string_view>{kLetterTopicKey}});
    }
  }
  return request;
}

void AddLetterTopics(client::Client& client, int32_t coordinator,
                     std::span<const std::string> groups, ShareLetterTopics& topics) {
  const client::Target target = client::Target::Node(coordinator);
  kafka::ShareGroupDescribeRequest describe;
  describe.group_ids.assign(groups.begin(), groups.end());
  describe.include_authorized_operations = true;
  const auto described = client.Send<kafka::ShareGroupDescribeResponse>(target, describe);
  if (!described.ok()) return;
  const kafka::DescribeConfigsRequest request = LetterTopicsRequest(*described);
  if (request.resources.empty()) return;
  const auto response = client.Send<kafka::DescribeConfigsResponse>(target, request);
  if (!response.ok()) return;
  for (const auto& result : response->results) {
    for (const auto& config : result.configs) {
      if (config.name == kLetterTopicKey && config.value && !config.value->empty()) {
        topics[*config.value].insert(result.resource_name);
      }
    }
  }
}

}  // namespace

ShareLetterTopics ReadShareLetterTopics(client::Client& client) {
  ShareLetterTopics topics;
  ForEachGroupBatch(client, [&](const GroupBatch& batch) {
    if (batch.are_share_groups) AddLetterTopics(client, batch.coordinator, batch.groups, topics);
  });
  return topics;
}

std::string ReadLetterTopicOf(client::Client& client, int32_t coordinator,
                              const std::string& group) {
  ShareLetterTopics topics;
  AddLetterTopics(client, coordinator, {&group, 1}, topics);
  return topics.empty() ? std::string() : topics.begin()->first;
}

}  // namespace garam::dead_letters
