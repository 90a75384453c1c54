// AlterClientQuotas: passed on to the controller, wherever it is. The request names no time limit.
#include <fmt/format.h>

#include <string>
#include <utility>
#include <vector>

#include "absl/strings/str_join.h"
#include "broker/gateway/error_map.h"
#include "broker/gateway/handlers/handlers.h"
#include "proto/kafka/alter_client_quotas.h"

namespace garam {
namespace {

using kafka::AlterClientQuotasRequest;
using kafka::AlterClientQuotasResponse;

QuotaChange ChangeOf(const AlterClientQuotasRequest::EntryData& entry) {
  QuotaChange change;
  for (const auto& part : entry.entity) {
    auto& [type, name] = change.entity.emplace_back();
    type = part.entity_type;
    if (part.entity_name.has_value()) name = std::string(*part.entity_name);
  }
  for (const auto& asked : entry.ops) {
    QuotaOp& op = change.ops.emplace_back();
    op.key = asked.key;
    if (!asked.remove) op.value = asked.value;
  }
  return change;
}

// For the audit log.
std::string DescribeQuotaChange(const QuotaChange& change) {
  std::vector<std::string> entity;
  for (const auto& [type, name] : change.entity) {
    entity.push_back(fmt::format("{}={}", type, name.value_or("<default>")));
  }
  std::vector<std::string> keys;
  for (const QuotaOp& op : change.ops) keys.push_back(op.key);
  return fmt::format("altered quotas of {}: {}", absl::StrJoin(entity, ","),
                     absl::StrJoin(keys, ","));
}

void RespondToAlterQuotas(Request& request, const AlterQuotas& asked,
                          const std::vector<absl::Status>& results) {
  AlterClientQuotasResponse response;
  for (size_t i = 0; i < results.size(); ++i) {
    auto& answer = response.entries.emplace_back();
    for (const auto& [type, name] : asked.changes[i].entity) answer.entity.push_back({type, name});
    answer.error_code = ToErrorCode(results[i]);
    answer.error_message = std::nullopt;
    if (!results[i].ok()) {
      answer.error_message = std::string(results[i].message());
    } else if (!asked.validate_only) {
      AuditChange(request, DescribeQuotaChange(asked.changes[i]));
    }
  }
  request.Answer(response);
}

}  // namespace

void HandleAlterClientQuotas(RequestPtr request) {
  const auto message = request->Decode<AlterClientQuotasRequest>();
  if (!message.has_value()) return;
  std::vector<QuotaChange> changes;
  for (const auto& entry : message->entries) changes.push_back(ChangeOf(entry));
  const AlterQuotas asked{std::move(changes), message->validate_only};
  const absl::Status access =
      CheckAccess(*request, AclOperation::kAlterConfigs, AclResource::Cluster());
  if (!access.ok()) {
    return RespondToAlterQuotas(*request, asked, std::vector(asked.changes.size(), access));
  }
  Broker& broker = request->broker();
  broker.AskController(asked, broker.clock().Mono() + kTimeLimit, request->services().shard,
                       [request, asked](const std::vector<absl::Status>& results) {
                         RespondToAlterQuotas(*request, asked, results);
                       });
}

}  // namespace garam
