#include "coordinator/metadata/controller/config_change.h"

#include <algorithm>
#include <map>
#include <memory>

#include "absl/strings/ascii.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "absl/strings/str_split.h"
#include "common/records/restore.h"
#include "common/status.h"
#include "coordinator/metadata/controller/controller_messages.h"
#include "coordinator/metadata/image/config_level.h"
#include "coordinator/metadata/image/metadata_codec.h"
#include "coordinator/metadata/image/tiered_topics.h"
#include "proto/controller.pb.h"

namespace garam {
namespace {

using Configs = std::map<std::string, std::string>;

std::vector<std::string> Items(const std::string& list) {
  std::vector<std::string> items;
  for (absl::string_view item : absl::StrSplit(list, ',')) {
    item = absl::StripAsciiWhitespace(item);
    if (!item.empty()) items.emplace_back(item);
  }
  return items;
}

// The list with the items of the edit in it, or without them.
absl::StatusOr<std::string> EditList(const ControllerDefaults& defaults, ConfigScope scope,
                                     const Configs& configs, const ConfigEdit& edit) {
  std::optional<std::string> unset;
  if (defaults.list_default) unset = defaults.list_default(scope, edit.name);
  if (!unset.has_value()) {
    return MakeError(Errc::kInvalidConfig,
                     absl::StrCat("Can't ", edit.op == ConfigOp::kAppend ? "APPEND" : "SUBTRACT",
                                  " to key ", edit.name, " because its type is not LIST."));
  }
  const auto set = configs.find(edit.name);
  std::vector<std::string> items = Items(set == configs.end() ? *unset : set->second);
  for (const std::string& item : Items(edit.value)) {
    const auto found = std::find(items.begin(), items.end(), item);
    if (edit.op == ConfigOp::kSubtract) {
      if (found != items.end()) items.erase(found);
    } else if (found == items.end()) {
      items.push_back(item);
    }
  }
  // A longer value would not fit a string of DescribeConfigs.
  constexpr size_t kValueBytesMax = 32'767;
  std::string list = absl::StrJoin(items, ",");
  if (edit.op == ConfigOp::kSubtract || list.size() <= kValueBytesMax) return list;
  return MakeError(Errc::kInvalidConfig,
                   absl::StrCat("Can't APPEND to key ", edit.name,
                                " because its value would exceed ", kValueBytesMax, " bytes."));
}

absl::StatusOr<Configs> Edited(const ControllerDefaults& defaults, ConfigScope scope,
                               const Configs& before, const ConfigChange& change) {
  Configs configs = change.replaces ? Configs() : before;
  for (const ConfigEdit& edit : change.edits) {
    switch (edit.op) {
      case ConfigOp::kSet:
        configs[edit.name] = edit.value;
        break;
      case ConfigOp::kDelete:
        configs.erase(edit.name);
        break;
      case ConfigOp::kAppend:
      case ConfigOp::kSubtract: {
        ASSIGN_OR_RETURN(configs[edit.name], EditList(defaults, scope, configs, edit));
        break;
      }
    }
  }
  return configs;
}

bool HasRestoreId(const Configs& configs) {
  const auto id = configs.find(kRestoreIdConfig);
  return id != configs.end() && !id->second.empty();
}

absl::StatusOr<std::string> ChangeTopic(const MetadataImage& image,
                                        const ControllerDefaults& defaults,
                                        const ConfigChange& change) {
  const std::shared_ptr<const TopicImage> topic = image.FindTopic(change.topic);
  if (topic == nullptr) {
    return MakeError(Errc::kUnknownTopic,
                     absl::StrCat("The topic '", change.topic, "' does not exist."));
  }
  ASSIGN_OR_RETURN(Configs configs, Edited(defaults, ConfigScope::kTopic, topic->configs, change));
  if (defaults.take_configs) RETURN_IF_ERROR(defaults.take_configs(configs).status());
  if (configs == topic->configs) return std::string();
  // A restore must never write to a topic that producers have been able to write to.
  if (HasRestoreId(configs) && !HasRestoreId(topic->configs)) {
    return MakeError(Errc::kInvalidConfig,
                     absl::StrCat(kRestoreIdConfig, " can be set only when a topic is created."));
  }
  RETURN_IF_ERROR(CheckTieringChange(topic->name, topic->configs, configs));
  ASSIGN_OR_RETURN(const uint32_t level, LevelOfTopicConfigs(image, configs));
  metadata::Command command = NewCommand(level);
  command.mutable_alter_topic()->set_id(std::string(topic->id.raw()));
  *command.mutable_alter_topic()->mutable_configs() = ToProto(configs);
  return command.SerializeAsString();
}

absl::StatusOr<std::string> ChangeBroker(const MetadataImage& image,
                                         const ControllerDefaults& defaults,
                                         const ConfigChange& change) {
  if (change.broker != kNoNode && image.FindBroker(change.broker) == nullptr) {
    return MakeError(Errc::kBrokerIdNotRegistered,
                     absl::StrCat("No broker with id ", change.broker.value(), " found."));
  }
  const Configs& before = image.BrokerConfigs(change.broker);
  ASSIGN_OR_RETURN(Configs configs, Edited(defaults, ConfigScope::kBroker, before, change));
  if (defaults.take_broker_configs) {
    RETURN_IF_ERROR(defaults.take_broker_configs(change.broker, configs));
  }
  if (configs == before) return std::string();
  ASSIGN_OR_RETURN(const uint32_t level, LevelOfBrokerConfigs(image, configs));
  metadata::Command command = NewCommand(level);
  command.mutable_set_broker_configs()->set_node(change.broker.value());
  *command.mutable_set_broker_configs()->mutable_configs() = ToProto(configs);
  return command.SerializeAsString();
}

// They need not exist for their configs to be set, as in Kafka.
absl::StatusOr<std::string> ChangeResource(const MetadataImage& image,
                                           const ControllerDefaults& defaults, ConfiguredKind kind,
                                           const std::string& name, const ConfigChange& change) {
  constexpr size_t kResourceNameCharactersMax = 1024;
  if (name.size() > kResourceNameCharactersMax) {
    return MakeError(Errc::kInvalidRequest,
                     absl::StrCat("The name of a config resource must have at most ",
                                  kResourceNameCharactersMax, " characters."));
  }
  const ConfigMap& before = image.ConfigsOf(kind, name);
  const ConfigScope scope =
      kind == ConfiguredKind::kGroup ? ConfigScope::kGroup : ConfigScope::kClientMetrics;
  ASSIGN_OR_RETURN(Configs configs, Edited(defaults, scope, before, change));
  if (defaults.take_resource_configs) {
    RETURN_IF_ERROR(defaults.take_resource_configs(kind, configs));
  }
  if (configs == before) return std::string();
  uint32_t level = kMetadataFormatMin;
  if (kind == ConfiguredKind::kGroup) {
    ASSIGN_OR_RETURN(level, LevelOfGroupConfigs(image, configs));
  }
  metadata::Command command = NewCommand(level);
  *command.mutable_set_resource_configs() = ToProto(kind, name, configs);
  return command.SerializeAsString();
}

}  // namespace

absl::StatusOr<std::string> PlanConfigChange(const MetadataImage& image,
                                             const ControllerDefaults& defaults,
                                             const ConfigChange& change) {
  if (!change.topic.empty()) return ChangeTopic(image, defaults, change);
  if (!change.group.empty()) {
    return ChangeResource(image, defaults, ConfiguredKind::kGroup, change.group, change);
  }
  if (!change.client_metrics.empty()) {
    return ChangeResource(image, defaults, ConfiguredKind::kClientMetrics, change.client_metrics,
                          change);
  }
  return ChangeBroker(image, defaults, change);
}

absl::StatusOr<AlterConfigs::Reply> AlterConfigs::Plan(ControllerTurn& turn) const {
  return ProposeEach(turn, changes, validate_only, [&turn](const ConfigChange& change) {
    return PlanConfigChange(*turn.image, turn.defaults, change);
  });
}

void AlterConfigs::Write(controller::Request& to) const {
  controller::AlterConfigs& alter = *to.mutable_alter_configs();
  alter.set_validate_only(validate_only);
  for (const ConfigChange& from : changes) {
    controller::ConfigChange& change = *alter.add_changes();
    change.set_topic(from.topic);
    change.set_node(from.broker.value());
    change.set_group(from.group);
    change.set_client_metrics(from.client_metrics);
    change.set_replaces(from.replaces);
    for (const ConfigEdit& edit : from.edits) {
      controller::ConfigEdit& put = *change.add_edits();
      put.set_name(edit.name);
      put.set_op(static_cast<int32_t>(edit.op));
      put.set_value(edit.value);
    }
  }
}

absl::StatusOr<AlterConfigs> AlterConfigs::Read(const controller::Request& proto) {
  const controller::AlterConfigs& alter = proto.alter_configs();
  AlterConfigs request{.validate_only = alter.validate_only()};
  for (const controller::ConfigChange& from : alter.changes()) {
    ConfigChange& change = request.changes.emplace_back();
    change.topic = from.topic();
    change.broker = NodeId(from.node());
    change.group = from.group();
    change.client_metrics = from.client_metrics();
    change.replaces = from.replaces();
    for (const controller::ConfigEdit& edit : from.edits()) {
      if (edit.op() < 0 || edit.op() > static_cast<int32_t>(ConfigOp::kSubtract)) {
        return MakeError(Errc::kInvalidRequest, "unknown kind of configuration change");
      }
      change.edits.push_back({edit.name(), static_cast<ConfigOp>(edit.op()), edit.value()});
    }
  }
  return request;
}

}  // namespace garam
