#include "client/dead_letters/share_letter_topics.h"

#include <span>
#include <vector>

#include "client/admin/topic_offsets.h"
#include "client/dead_letters/coordinated_groups.h"
#include "client/requests/configs.h"
#include "common/status.h"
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
        admin::IncludesOperation(group.authorized_operations, AclOperation::kDescribeConfigs)) {
      request.resources.push_back({static_cast<int8_t>(client::ResourceType::kGroup),
                                   group.group_id, std::vector<std::string_view>{kLetterTopicKey}});
    }
  }
  return request;
}

absl::Status AddLetterTopics(client::Client& client, const client::Target& target,
                             std::span<const std::string> groups, ShareLetterTopics& topics) {
  kafka::ShareGroupDescribeRequest describe;
  describe.group_ids.assign(groups.begin(), groups.end());
  describe.include_authorized_operations = true;
  // In a request to a node, one group's error must not hide the other groups.
  const auto check = [&](const kafka::ShareGroupDescribeResponse& each) {
    return target.kind == client::Target::Kind::kGroup ? client::FirstError(each.groups)
                                                       : absl::OkStatus();
  };
  ASSIGN_OR_RETURN(const auto described,
                   client.Send<kafka::ShareGroupDescribeResponse>(target, describe, check));
  const kafka::DescribeConfigsRequest request = LetterTopicsRequest(described);
  if (request.resources.empty()) return absl::OkStatus();
  ASSIGN_OR_RETURN(const auto response,
                   client.Send<kafka::DescribeConfigsResponse>(target, request));
  for (const auto& result : response.results) {
    for (const auto& config : result.configs) {
      if (config.name == kLetterTopicKey && config.value && !config.value->empty()) {
        topics[*config.value].insert(result.resource_name);
      }
    }
  }
  return client::FirstError(response.results);
}

absl::StatusOr<std::string> LetterTopicAt(client::Client& client, const client::Target& target,
                                          const std::string& group) {
  ShareLetterTopics topics;
  RETURN_IF_ERROR(AddLetterTopics(client, target, {&group, 1}, topics));
  return topics.empty() ? std::string() : topics.begin()->first;
}

}  // namespace

ShareLetterTopics ReadShareLetterTopics(client::Client& client) {
  ShareLetterTopics topics;
  ForEachGroupBatch(client, [&](const GroupBatch& batch) {
    if (!batch.are_share_groups) return;
    // A group that is left out only lacks its label in a listing, and is not trusted in a redrive.
    AddLetterTopics(client, client::Target::Node(batch.coordinator), batch.groups, topics)
        .IgnoreError();
  });
  return topics;
}

std::string ReadLetterTopicOf(client::Client& client, int32_t coordinator,
                              const std::string& group) {
  return LetterTopicAt(client, client::Target::Node(coordinator), group).value_or("");
}

absl::StatusOr<std::string> AwaitLetterTopicOf(client::Client& client, const std::string& group) {
  return LetterTopicAt(client, client::Target::Group(group), group);
}

}  // namespace garam::dead_letters
