// kafka-configs --describe.
#include <fmt/format.h>
#include <fmt/ranges.h>

#include <algorithm>
#include <ostream>
#include <set>

#include "cli/kafka/cluster/configs.h"
#include "cli/kafka/java_number.h"
#include "client/requests/users.h"
#include "common/text/topic_name.h"
#include "proto/kafka/describe_client_quotas.h"
#include "proto/kafka/list_config_resources.h"
#include "proto/kafka/list_groups.h"

namespace garam::cli {
namespace {

using client::Config;
using client::ResourceType;
using client::Target;
using Names = std::vector<std::string>;

constexpr std::string_view kSources[] = {"UNKNOWN",
                                         "DYNAMIC_TOPIC_CONFIG",
                                         "DYNAMIC_BROKER_CONFIG",
                                         "DYNAMIC_DEFAULT_BROKER_CONFIG",
                                         "STATIC_BROKER_CONFIG",
                                         "DEFAULT_CONFIG",
                                         "DYNAMIC_BROKER_LOGGER_CONFIG",
                                         "DYNAMIC_CLIENT_METRICS_CONFIG",
                                         "DYNAMIC_GROUP_CONFIG"};
constexpr int8_t kDynamicDefaultBroker = 3;

std::string SourceName(int8_t source) {
  const bool is_known = source > 0 && source < std::ssize(kSources);
  return std::string(kSources[is_known ? source : 0]);
}

// Lists the resources that have a configuration. This includes groups that no member has joined.
absl::StatusOr<Names> Configured(client::Client& client, ResourceType type) {
  kafka::ListConfigResourcesRequest request;
  request.resource_types.push_back(static_cast<int8_t>(type));
  ASSIGN_OR_RETURN(const auto response,
                   client.Send<kafka::ListConfigResourcesResponse>(Target::Any(), request));
  Names names;
  for (const auto& each : response.config_resources) names.push_back(each.resource_name);
  return names;
}

absl::StatusOr<Names> Groups(client::Client& client) {
  ASSIGN_OR_RETURN(Names names, Configured(client, ResourceType::kGroup));
  std::set<std::string> seen(names.begin(), names.end());
  ASSIGN_OR_RETURN(const kafka::MetadataResponse cluster, client.Cluster());
  for (const auto& broker : cluster.brokers) {
    ASSIGN_OR_RETURN(const auto response,
                     client.Send<kafka::ListGroupsResponse>(Target::Node(broker.node_id),
                                                            kafka::ListGroupsRequest()));
    for (const auto& group : response.groups) {
      if (seen.insert(group.group_id).second) names.push_back(group.group_id);
    }
  }
  return names;
}

absl::StatusOr<Names> Existing(client::Client& client, ResourceType type) {
  if (type == ResourceType::kGroup) return Groups(client);
  if (type == ResourceType::kClientMetrics) return Configured(client, type);
  Names names;
  if (type == ResourceType::kTopic) {
    ASSIGN_OR_RETURN(const kafka::MetadataResponse metadata, client.Metadata(nullptr));
    for (const auto& topic : metadata.topics) names.push_back(*topic.name);
    std::sort(names.begin(), names.end());
    return names;
  }
  ASSIGN_OR_RETURN(const kafka::MetadataResponse cluster, client.Cluster());
  for (const auto& broker : cluster.brokers) names.push_back(std::to_string(broker.node_id));
  names.emplace_back();
  return names;
}

absl::Status CheckTopicName(const std::string& name) {
  if (HasOnlyTopicNameCharacters(name)) return absl::OkStatus();
  return absl::InvalidArgumentError(
      fmt::format("Topic name is invalid: '{}' contains one or more characters other than ASCII "
                  "alphanumerics, '.', '_' and '-'",
                  name));
}

std::string Line(const Config& config) {
  std::vector<std::string> synonyms;
  for (const auto& each : config.synonyms) {
    synonyms.push_back(
        fmt::format("{}:{}={}", SourceName(each.source), each.name, each.value.value_or("null")));
  }
  return fmt::format("  {}={} sensitive={} synonyms={{{}}}\n", config.name,
                     config.value.value_or("null"), config.is_sensitive, fmt::join(synonyms, ", "));
}

absl::Status Print(client::Client& client, const EntityType& type, const std::string& name,
                   bool with_all, std::ostream& out) {
  const std::string_view singular = type.name.substr(0, type.name.size() - 1);
  out << (name.empty() ? fmt::format("Default configs for {} in the cluster are:\n", type.name)
                       : fmt::format("{} configs for {} {} are:\n", with_all ? "All" : "Dynamic",
                                     singular, name));
  ASSIGN_OR_RETURN(std::vector<Config> configs,
                   client::DescribeConfigs(client, {type.resource, name}));
  std::sort(configs.begin(), configs.end(),
            [](const Config& a, const Config& b) { return a.name < b.name; });
  const int8_t dynamic_source = name.empty() ? kDynamicDefaultBroker : type.dynamic_source;
  for (const Config& config : configs) {
    if (with_all || config.config_source == dynamic_source) out << Line(config);
  }
  return absl::OkStatus();
}

absl::Status DescribeResources(client::Client& client, const EntityType& type, const Names& names,
                               bool with_all, std::ostream& out) {
  if (type.resource == ResourceType::kTopic && !names.empty()) {
    RETURN_IF_ERROR(CheckTopicName(names[0]));
  }
  Names chosen = names;
  if (names.empty() || !with_all) {
    ASSIGN_OR_RETURN(const Names existing, Existing(client, type.resource));
    if (names.empty()) chosen = existing;
    if (!names.empty() && std::find(existing.begin(), existing.end(), names[0]) == existing.end()) {
      out << fmt::format("The {} '{}' doesn't exist and doesn't have dynamic config.\n",
                         type.name.substr(0, type.name.size() - 1), names[0]);
      return absl::OkStatus();
    }
  }
  for (const std::string& name : chosen) {
    RETURN_IF_ERROR(Print(client, type, name, with_all, out));
  }
  return absl::OkStatus();
}

std::string EntityText(const Quota& quota) {
  std::vector<std::string> parts;
  for (const std::string_view type : {"user", "client-id", "ip"}) {
    const std::string_view shown = type == "user" ? "user-principal" : type;
    for (const auto& [kind, name] : quota.entity) {
      if (kind != type) continue;
      parts.push_back(name.empty() ? fmt::format("the default {}", shown)
                                   : fmt::format("{} '{}'", shown, name));
    }
  }
  return fmt::format("{}", fmt::join(parts, ", "));
}

// Describes the user in `names`, or all users if it is empty.
absl::Status DescribeCredentials(client::Client& client, const Names& names, std::ostream& out) {
  std::vector<client::User> users;
  if (names.empty()) {
    ASSIGN_OR_RETURN(users, client::DescribeUsers(client));
  } else {
    const absl::StatusOr<client::User> named = client::DescribeUser(client, names[0]);
    if (client::CodeOf(named.status()) == kafka::ErrorCode::kResourceNotFound) {
      return absl::OkStatus();
    }
    RETURN_IF_ERROR(named.status());
    users.push_back(*named);
  }
  for (const client::User& user : users) {
    std::vector<std::string> parts;
    for (const auto& [mechanism, iterations] : user.iterations) {
      parts.push_back(fmt::format("{}=iterations={}", sasl::NameOf(mechanism), iterations));
    }
    out << fmt::format("SCRAM credential configs for user-principal '{}' are {}\n", user.name,
                       fmt::join(parts, ", "));
  }
  return absl::OkStatus();
}

}  // namespace

absl::StatusOr<std::vector<Quota>> DescribeQuotas(client::Client& client,
                                                  const Entities& entities) {
  kafka::DescribeClientQuotasRequest request;
  request.strict = true;
  for (size_t i = 0; i < entities.types.size(); ++i) {
    auto& component = request.components.emplace_back();
    component.entity_type = entities.types[i]->quota_entity;
    component.match_type = 2;
    component.match.reset();
    if (i >= entities.names.size()) continue;
    component.match_type = entities.names[i].empty() ? 1 : 0;
    if (!entities.names[i].empty()) component.match = entities.names[i];
  }
  ASSIGN_OR_RETURN(const auto response,
                   client.Send<kafka::DescribeClientQuotasResponse>(Target::Any(), request));
  std::vector<Quota> quotas;
  if (!response.entries) return quotas;
  for (const auto& entry : *response.entries) {
    Quota& quota = quotas.emplace_back();
    for (const auto& each : entry.entity) {
      quota.entity.emplace_back(each.entity_type, each.entity_name.value_or(""));
    }
    for (const auto& each : entry.values) quota.values[each.key] = each.value;
  }
  return quotas;
}

absl::Status DescribeEntities(client::Client& client, const Options& options,
                              const Entities& entities, std::ostream& out) {
  const EntityType& type = *entities.types[0];
  if (type.quota_entity.empty()) {
    return DescribeResources(client, type, entities.names, options.Has("all"), out);
  }
  ASSIGN_OR_RETURN(const std::vector<Quota> quotas, DescribeQuotas(client, entities));
  for (const Quota& quota : quotas) {
    std::vector<std::string> values;
    for (const auto& [name, value] : quota.values) {
      values.push_back(fmt::format("{}={}", name, JavaText(value)));
    }
    out << fmt::format("Quota configs for {} are {}\n", EntityText(quota), fmt::join(values, ", "));
  }
  const Names& names = entities.names;
  const bool is_users_alone = entities.types.size() == 1 && type.name == "users";
  if (!is_users_alone || std::find(names.begin(), names.end(), "") != names.end()) {
    return absl::OkStatus();
  }
  return DescribeCredentials(client, names, out);
}

}  // namespace garam::cli
