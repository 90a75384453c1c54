#include "broker/gateway/handlers/admin/config_resources.h"

#include <fmt/format.h>

#include <set>

#include "absl/strings/numbers.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"

namespace garam {
namespace {

std::string_view KindOfConfigs(int8_t type) {
  switch (static_cast<ConfigResource>(type)) {
    case ConfigResource::kTopic:
      return "topic";
    case ConfigResource::kBroker:
      return "broker";
    case ConfigResource::kBrokerLogger:
      return "the loggers of broker";
    case ConfigResource::kClientMetrics:
      return "client metrics subscription";
    case ConfigResource::kGroup:
      return "group";
  }
  return "resource";
}

}  // namespace

AclResource AclResourceOfConfigs(int8_t type, std::string_view name) {
  if (type == static_cast<int8_t>(ConfigResource::kTopic)) return AclResource::Topic(name);
  if (type == static_cast<int8_t>(ConfigResource::kGroup)) return AclResource::Group(name);
  return AclResource::Cluster();
}

std::string DescribeConfigEdits(int8_t type, std::string_view name,
                                const std::vector<ConfigEdit>& edits, bool replaces) {
  std::vector<std::string> keys;
  for (const ConfigEdit& edit : edits) keys.push_back(edit.name);
  return fmt::format("{} configs of {} {}: {}", replaces ? "replaced all" : "altered",
                     KindOfConfigs(type), name.empty() ? std::string_view("<default>") : name,
                     absl::StrJoin(keys, ","));
}

absl::StatusOr<ConfigChange> ChangeOf(const Broker& broker, int8_t type, std::string_view name) {
  ConfigChange change;
  switch (static_cast<ConfigResource>(type)) {
    case ConfigResource::kTopic:
      if (name.empty()) return InvalidRequest("Default topic resources are not allowed.");
      change.topic = name;
      return change;
    case ConfigResource::kBroker: {
      if (name.empty()) return change;
      int32_t number = 0;
      const std::string text(name);
      if (!absl::SimpleAtoi(text, &number)) {
        return InvalidRequest(absl::StrCat("Node id must be an integer, but it is: ", text));
      }
      change.broker = broker.config().node_id;
      if (number == change.broker.value()) return change;
      return InvalidRequest(absl::StrCat("Unexpected broker id, expected ", change.broker.value(),
                                         ", but received ", text));
    }
    case ConfigResource::kBrokerLogger:
      break;  // Only their broker changes them, and not by the older request.
    case ConfigResource::kClientMetrics:
      if (name.empty()) return InvalidRequest("Subscription name can't be empty");
      change.client_metrics = name;
      return change;
    case ConfigResource::kGroup:
      if (name.empty()) return InvalidRequest("Default group resources are not allowed.");
      change.group = name;
      return change;
  }
  return InvalidRequest(absl::StrCat("Unknown resource type ", static_cast<int>(type)));
}

absl::Status CheckEdits(const std::vector<ConfigEdit>& edits) {
  std::set<std::string_view> keys;
  for (const ConfigEdit& edit : edits) {
    if (!keys.insert(edit.name).second) return InvalidRequest("Error due to duplicate config keys");
  }
  return absl::OkStatus();
}

}  // namespace garam
