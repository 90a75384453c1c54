// The things that have configs, as the requests about configs name them; and what AlterConfigs and
// IncrementalAlterConfigs have in common.
#pragma once

#include <algorithm>
#include <map>
#include <memory>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "absl/status/statusor.h"
#include "broker/gateway/access.h"
#include "broker/gateway/error_map.h"
#include "broker/gateway/handlers/admin/logger_configs.h"
#include "broker/gateway/request.h"
#include "common/status.h"
#include "coordinator/metadata/controller/config_change.h"

namespace garam {

// The numbers are Kafka's.
enum class ConfigResource : int8_t {
  kTopic = 2,
  kBroker = 4,
  kBrokerLogger = 8,
  kClientMetrics = 16,
  kGroup = 32,
};

// The resource whose ACLs govern these configs: the topic, the group, or else the cluster.
AclResource AclResourceOfConfigs(int8_t type, std::string_view name);

// For the audit log. The text has the keys of the edits, and never their values.
std::string DescribeConfigEdits(int8_t type, std::string_view name,
                                const std::vector<ConfigEdit>& edits, bool replaces);

// The change of that resource's configs, without its edits yet. kInvalidRequest for what has no
// configs that can be changed, or not here.
absl::StatusOr<ConfigChange> ChangeOf(const Broker& broker, int8_t type, std::string_view name);

// kInvalidRequest when two edits are of the same key.
absl::Status CheckEdits(const std::vector<ConfigEdit>& edits);

// What such a request that names no time limit waits for: half of what Kafka's clients do.
inline constexpr Duration kAlterConfigsLimit = Millis(15'000);

// A change that is sent to the controller.
struct PendingConfigChange {
  size_t answer;            // Its position in the response.
  std::string description;  // Empty if the request only validates.
};

template <class Response>
void RespondToConfigChanges(Request& request, Response& response,
                            const std::vector<PendingConfigChange>& pending,
                            const std::vector<absl::Status>& results) {
  for (size_t i = 0; i < pending.size(); ++i) {
    auto& answer = response.responses[pending[i].answer];
    answer.error_code = ToErrorCode(results[i]);
    if (!results[i].ok()) {
      answer.error_message = std::string(results[i].message());
    } else if (!pending[i].description.empty()) {
      AuditChange(request, pending[i].description);
    }
  }
  request.Answer(response);
}

// Has the changes made that the message asks for. `edits_of(resource)` says what is to be done with
// one of its resources, or why nothing can be.
template <class Message, class Response, class EditsOf>
void AlterConfigsAsAsked(const RequestPtr& request, bool replaces, EditsOf edits_of) {
  const auto message = request->Decode<Message>();
  if (!message.has_value()) return;
  Broker& broker = request->broker();
  std::map<std::pair<int8_t, std::string_view>, int> named;
  for (const auto& resource : message->resources) {
    ++named[{resource.resource_type, resource.resource_name}];
  }
  const auto checked_edits = [&](const auto& resource) -> absl::StatusOr<std::vector<ConfigEdit>> {
    // Authorization precedes every use of the values (CVE-2026-112375).
    RETURN_IF_ERROR(
        CheckAccess(*request, AclOperation::kAlterConfigs,
                    AclResourceOfConfigs(resource.resource_type, resource.resource_name)));
    if (named[{resource.resource_type, resource.resource_name}] > 1) {
      return InvalidRequest("Each resource must appear at most once.");
    }
    absl::StatusOr<std::vector<ConfigEdit>> requested = edits_of(resource);
    if (!requested.ok()) return requested;
    RETURN_IF_ERROR(CheckEdits(*requested));
    return requested;
  };
  auto response = std::make_shared<Response>();
  std::vector<ConfigChange> changes;
  std::vector<PendingConfigChange> pending;  // By change.
  const auto alter = [&](const auto& resource) -> absl::Status {
    absl::StatusOr<std::vector<ConfigEdit>> edits = checked_edits(resource);
    if (!edits.ok()) return edits.status();
    const int8_t type = resource.resource_type;
    const std::string_view name = resource.resource_name;
    std::string description;
    if (!message->validate_only) description = DescribeConfigEdits(type, name, *edits, replaces);
    if (type == static_cast<int8_t>(ConfigResource::kBrokerLogger) && !replaces) {
      RETURN_IF_ERROR(ChangeLoggers(broker.config().node_id, name, *edits, message->validate_only));
      if (!description.empty()) AuditChange(*request, description);
      return absl::OkStatus();
    }
    ASSIGN_OR_RETURN(ConfigChange change, ChangeOf(broker, type, name));
    change.edits = *std::move(edits);
    change.replaces = replaces;
    changes.push_back(std::move(change));
    pending.push_back({response->responses.size() - 1, std::move(description)});
    return absl::OkStatus();
  };
  for (const auto& resource : message->resources) {
    auto& answer = response->responses.emplace_back();
    answer.resource_type = resource.resource_type;
    answer.resource_name = resource.resource_name;
    answer.error_message = std::nullopt;
    const absl::Status status = alter(resource);
    answer.error_code = ToErrorCode(status);
    if (!status.ok()) answer.error_message = std::string(status.message());
  }
  if (changes.empty()) return request->Answer(*response);
  broker.AskController(
      AlterConfigs{std::move(changes), message->validate_only},
      broker.clock().Mono() + kAlterConfigsLimit, request->services().shard,
      [request, response, pending = std::move(pending)](const std::vector<absl::Status>& results) {
        RespondToConfigChanges(*request, *response, pending, results);
      });
}

}  // namespace garam
