#include "client/requests/configs.h"

#include "common/text/numbers.h"
#include "proto/kafka/incremental_alter_configs.h"

namespace garam::client {
namespace {

constexpr int8_t kSet = 0;
constexpr int8_t kDelete = 1;

// A request about one broker's configuration must go to that broker.
Target TargetOf(const ConfigResource& resource) {
  int32_t node = 0;
  const bool is_broker_resource =
      resource.type == ResourceType::kBroker || resource.type == ResourceType::kBrokerLogger;
  return is_broker_resource && ParseNumber(resource.name, node) ? Target::Node(node)
                                                                : Target::Any();
}

}  // namespace

absl::StatusOr<std::vector<Config>> DescribeConfigs(Client& client,
                                                    const ConfigResource& resource) {
  kafka::DescribeConfigsRequest request;
  request.include_synonyms = true;
  request.resources.push_back({static_cast<int8_t>(resource.type), resource.name, std::nullopt});
  ASSIGN_OR_RETURN(auto response, client.Send<kafka::DescribeConfigsResponse>(
                                      TargetOf(resource), request,
                                      [](const auto& each) { return FirstError(each.results); }));
  return std::move(response.results[0].configs);
}

absl::Status AlterConfigs(Client& client, const ConfigResource& resource,
                          const std::vector<ConfigChange>& changes) {
  kafka::IncrementalAlterConfigsRequest request;
  auto& altered = request.resources.emplace_back();
  altered.resource_type = static_cast<int8_t>(resource.type);
  altered.resource_name = resource.name;
  for (const ConfigChange& change : changes) {
    auto& config = altered.configs.emplace_back();
    config.name = change.name;
    config.config_operation = change.value ? kSet : kDelete;
    config.value.reset();
    if (change.value) config.value = *change.value;
  }
  return client
      .Send<kafka::IncrementalAlterConfigsResponse>(
          TargetOf(resource), request,
          [](const auto& response) { return FirstError(response.responses); })
      .status();
}

}  // namespace garam::client
