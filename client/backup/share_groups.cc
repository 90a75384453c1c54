#include "client/backup/share_groups.h"

#include <fmt/format.h>

#include <algorithm>

#include "client/backup/requests.h"
#include "client/core/hint.h"
#include "client/requests/configs.h"
#include "client/requests/share_groups.h"

namespace garam::backup {
namespace {

// The values that are set on the group itself.
absl::StatusOr<Configs> ReadOwnGroupConfigs(client::Client& client, const std::string& id) {
  constexpr int8_t kSetOnGroup = 8;
  ASSIGN_OR_RETURN(const auto all,
                   client::DescribeConfigs(client, {client::ResourceType::kGroup, id}));
  Configs own;
  for (const client::Config& config : all) {
    if (config.config_source == kSetOnGroup && config.value) own[config.name] = *config.value;
  }
  return own;
}

absl::Status ExplainShareGroupError(const std::string& id, const absl::Status& status) {
  switch (client::CodeOf(status)) {
    case kafka::ErrorCode::kNone:
      return status;
    case kafka::ErrorCode::kNonEmptyGroup:
      return GroupHasMembers(id);
    case kafka::ErrorCode::kGroupIdNotFound:
      return client::ErrorWithHint(
          fmt::format("group {} is not a share group in the destination cluster", id),
          "Delete that group and run the command again, or add --no-groups.");
    case kafka::ErrorCode::kUnsupportedVersion:
      return client::ErrorWithHint(
          fmt::format("the destination cluster does not support share groups such as {}", id),
          "Upgrade all its brokers and run the command again, or add --no-groups.");
    default:
      return ErrorAbout("group " + id, status);
  }
}

absl::Status AddGroupConfigs(client::Client& client, const std::string& id, const Configs& configs,
                             Meter& meter) {
  ASSIGN_OR_RETURN(const Configs own, ReadOwnGroupConfigs(client, id));
  std::vector<client::ConfigChange> changes;
  for (const auto& [key, value] : configs) {
    const auto found = own.find(key);
    if (found == own.end()) {
      changes.push_back({key, value});
    } else if (found->second != value) {
      meter.Warn(
          fmt::format("group {} keeps {}={}; the source has {}", id, key, found->second, value));
    }
  }
  if (changes.empty()) return absl::OkStatus();
  const client::ConfigResource resource{client::ResourceType::kGroup, id};
  // Some values are valid only together, such as a session timeout and a heartbeat interval.
  absl::Status together = client::AlterConfigs(client, resource, changes);
  if (client::CodeOf(together) != kafka::ErrorCode::kInvalidConfig) return together;
  for (const client::ConfigChange& change : changes) {
    const absl::Status status = client::AlterConfigs(client, resource, {change});
    if (client::CodeOf(status) != kafka::ErrorCode::kInvalidConfig) {
      RETURN_IF_ERROR(status);
      continue;
    }
    meter.Warn(fmt::format("skipping {}={}, which Garam rejects for group {}: {}", change.name,
                           *change.value, id, std::string(status.message())));
  }
  return absl::OkStatus();
}

}  // namespace

absl::Status ReadShareGroupConfigs(client::Client& client, std::vector<Topic>& topics,
                                   Meter& meter) {
  std::map<std::string, std::vector<Configs*>> entries;
  for (Topic& topic : topics) {
    for (auto& [id, configs] : topic.share_groups) entries[id].push_back(&configs);
  }
  for (const auto& [id, of_group] : entries) {
    const absl::StatusOr<Configs> own = ReadOwnGroupConfigs(client, id);
    if (client::CodeOf(own.status()) == kafka::ErrorCode::kGroupAuthorizationFailed) {
      meter.Warn(fmt::format(
          "skipping the configuration of share group {}, which needs DescribeConfigs on it", id));
      continue;
    }
    if (!own.ok()) return ErrorAbout("group " + id, own.status());
    for (Configs* const configs : of_group) *configs = *own;
  }
  return absl::OkStatus();
}

std::map<std::string, PlannedShareGroup> PlanShareGroups(const std::vector<Topic>& topics,
                                                         const Positions& ends) {
  std::map<std::string, PlannedShareGroup> groups;
  std::map<std::string, int64_t> saved_ms;
  for (size_t t = 0; t < topics.size(); ++t) {
    const Topic& topic = topics[t];
    for (const auto& [id, configs] : topic.share_groups) {
      if (topic.saved_ms < saved_ms[id]) continue;
      saved_ms[id] = topic.saved_ms;
      groups[id].configs = configs;
    }
    for (size_t i = 0; i < topic.partitions.size(); ++i) {
      for (const auto& [id, start] : topic.partitions[i].share_starts) {
        groups[id].starts[{topic.name, static_cast<int32_t>(i)}] =
            std::min(start, ends[t][i].offset);
      }
    }
  }
  return groups;
}

absl::Status RestoreShareGroup(client::Client& client, const std::string& id,
                               const PlannedShareGroup& group, Meter& meter) {
  RETURN_IF_ERROR(ExplainShareGroupError(id, client::AlterShareOffsets(client, id, group.starts)));
  if (group.configs.empty()) return absl::OkStatus();
  return ExplainShareGroupError(id, AddGroupConfigs(client, id, group.configs, meter));
}

}  // namespace garam::backup
