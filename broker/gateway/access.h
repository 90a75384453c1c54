// The authorization checks that request handlers call, and their entries in the audit log
// (docs/design/security.md#authorization). docs/acls.md lists the rights that each API needs.
//
// Each check uses the broker's current ACLs. No check allocates unless it reports a denial.
//
// Threads: the request's shard.
#pragma once

#include <cstdint>
#include <functional>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "absl/status/status.h"
#include "broker/gateway/request.h"
#include "common/types/topic_partition.h"
#include "common/uuid.h"
#include "security/acl.h"

namespace garam {

// The name refers to the caller's string.
struct AclResource {
  static constexpr AclResource Topic(std::string_view topic) {
    return {AclResourceType::kTopic, topic};
  }
  static constexpr AclResource Group(std::string_view group_id) {
    return {AclResourceType::kGroup, group_id};
  }
  static constexpr AclResource TransactionalId(std::string_view id) {
    return {AclResourceType::kTransactionalId, id};
  }
  static constexpr AclResource Cluster() { return {AclResourceType::kCluster, kAclClusterName}; }

  AclResourceType type;
  std::string_view name;
};

namespace access_internal {
bool Decide(Request& request, AclOperation operation, AclResource resource, bool reports_denial);
}  // namespace access_internal

inline bool HasAuthorizer(Request& request) {
  return request.broker().config().security.authorizer.enabled;
}

// Whether the request's caller may do the operation. A denial goes to the audit log.
[[nodiscard]] inline bool Allowed(Request& request, AclOperation operation, AclResource resource) {
  return !HasAuthorizer(request) ||
         access_internal::Decide(request, operation, resource, /*reports_denial=*/true);
}

// As Allowed, but a denial is not reported. Use it to filter a list, and for each but the last of
// several rights of which one is enough.
[[nodiscard]] inline bool AllowedQuietly(Request& request, AclOperation operation,
                                         AclResource resource) {
  return !HasAuthorizer(request) ||
         access_internal::Decide(request, operation, resource, /*reports_denial=*/false);
}

// The error for a denial on a resource of this type. Its message does not name the resource.
absl::Status AccessDenied(AclResourceType type);

// As Allowed, with AccessDenied as the result of a denial.
inline absl::Status CheckAccess(Request& request, AclOperation operation, AclResource resource) {
  return Allowed(request, operation, resource) ? absl::OkStatus() : AccessDenied(resource.type);
}

// CheckAccess for the partitions of a request. Consecutive partitions of a topic take one decision.
// The request and the names must outlive this object.
class TopicChecks {
 public:
  TopicChecks(Request& request, AclOperation operation)
      : request_(request), operation_(operation), has_authorizer_(HasAuthorizer(request)) {}

  absl::Status Check(std::string_view topic) {
    return has_authorizer_ ? Decide(topic) : absl::OkStatus();
  }
  // With an authorizer, an id that this broker does not know is kUnknownTopicId.
  absl::Status Check(const TopicId& id) { return has_authorizer_ ? Decide(id) : absl::OkStatus(); }

 private:
  absl::Status Decide(std::string_view topic);
  absl::Status Decide(const TopicId& id);

  Request& request_;
  const AclOperation operation_;
  const bool has_authorizer_;
  // At most one of these two is set, and last_result_ belongs to it.
  std::optional<std::string_view> last_name_;
  std::optional<TopicId> last_id_;
  absl::Status last_result_;
};

// AllowedQuietly on topics, as a function that may run on any thread and outlive the request. It is
// empty if there is no authorizer.
std::function<bool(const std::string& topic)> TopicFilterFor(Request& request,
                                                             AclOperation operation);

// Whether the caller may do the operation on at least one topic. A denial is not reported.
[[nodiscard]] bool AllowedOnAnyTopic(Request& request, AclOperation operation);

// The value of a response's authorized operations field.
int32_t AuthorizedOperationsOn(Request& request, AclResource resource);

// Records a successful administrative change, such as "deleted topic orders". `change` must not
// contain a secret or a configuration value.
void AuditChange(Request& request, std::string_view change);

// Records the change if `outcome` is a timeout. It may still take effect, and the client has chosen
// the timeout.
void AuditIfTimedOut(Request& request, const absl::Status& outcome, std::string_view change);

// Records one change per topic: "<change> topic orders, partitions 0,1".
void AuditPartitionChanges(Request& request, std::string_view change,
                           const std::vector<TopicPartition>& partitions);

}  // namespace garam
