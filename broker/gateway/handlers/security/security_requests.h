// Code that the handlers for ACLs and SCRAM users share.
//
// Threads: the request's shard, except where stated.
#pragma once

#include <algorithm>
#include <cstddef>
#include <cstdint>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "absl/status/status.h"
#include "broker/gateway/error_map.h"
#include "broker/gateway/request.h"
#include "security/acl.h"

namespace garam {

// Kafka's limit of the changes in one request.
inline constexpr size_t kSecurityItemsMax = 10'000;

// kClusterAuthorizationFailed, which is audited, unless the caller may do the operation on the
// cluster. Then kPolicyViolation if `items` is above the limit.
absl::Status AdmitSecurityRequest(Request& request, AclOperation operation, size_t items);

// For CreateAcls and DeleteAcls: kSecurityDisabled, or AdmitSecurityRequest for Alter.
absl::Status AdmitAclChange(Request& request, size_t items);

// kInvalidRequest if a number of the filter has no meaning. Any thread.
absl::Status CheckAclFilter(const AclFilter& filter);

// The ACL in words, for the audit log.
std::string AclInWords(const Acl& acl);

// DescribeAcls and DeleteAcls name the fields of a filter alike. Any thread.
template <class Message>
AclFilter AclFilterIn(const Message& message) {
  return {.resource_type = static_cast<AclResourceType>(message.resource_type_filter),
          .pattern_type = static_cast<AclPatternType>(message.pattern_type_filter),
          .resource_name = std::optional<std::string>(message.resource_name_filter),
          .principal = std::optional<std::string>(message.principal_filter),
          .host = std::optional<std::string>(message.host_filter),
          .operation = static_cast<AclOperation>(message.operation),
          .permission = static_cast<AclPermission>(message.permission_type)};
}

// Sets the error code and the error message of a response or of one of its items. Any thread.
template <class Result>
void SetSecurityResult(Result& result, const absl::Status& status) {
  result.error_code = ToErrorCode(status);
  result.error_message = std::nullopt;
  if (!status.ok()) result.error_message = std::string(status.message());
}

// Gives each result the error. Only kSecurityItemsMax of them get the message, so that the response
// is not much larger than the request. Any thread.
template <class Result>
void FailSecurityResults(std::vector<Result>& results, const absl::Status& status) {
  const kafka::ErrorCode code = ToErrorCode(status);
  for (Result& result : results) result.error_code = code;
  for (size_t i = 0; i < std::min(results.size(), kSecurityItemsMax); ++i) {
    results[i].error_message = std::string(status.message());
  }
}

// Runs `work` on the shard's heavy pool. Then calls `then` with its result on the shard, unless the
// client has disconnected. Both are destroyed on the shard.
template <class Work, class Then>
void OnHeavyPool(const RequestPtr& request, Work work, Then then) {
  struct Job {
    RequestPtr request;
    Work work;
    Then then;
  };
  ShardServices& services = request->services();
  auto job = std::make_unique<Job>(Job{request, std::move(work), std::move(then)});
  services.broker.heavy_pool(services.shard)
      .Submit([&home = services.executor(), running = std::move(job)]() mutable {
        auto result = running->work();
        home.Post([ended = std::move(running), outcome = std::move(result)]() mutable {
          if (!ended->request->finished()) ended->then(std::move(outcome));
        });
      });
}

}  // namespace garam
