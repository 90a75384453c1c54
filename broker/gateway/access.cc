#include "broker/gateway/access.h"

#include <fmt/format.h>

#include <map>
#include <memory>

#include "absl/strings/str_join.h"
#include "common/status.h"
#include "coordinator/metadata/image/authorizer.h"
#include "proto/kafka/api_key.h"

namespace garam {
namespace {

Access AccessBy(const Caller& caller, AclOperation operation, AclResource resource) {
  return {.user = caller.principal,
          .host = caller.address(),
          .operation = operation,
          .resource_type = resource.type,
          .resource_name = resource.name};
}

const AuthorizerSettings& AuthorizerOf(Request& request) {
  return request.broker().config().security.authorizer;
}

}  // namespace

bool access_internal::Decide(Request& request, AclOperation operation, AclResource resource,
                             bool reports_denial) {
  // The decision points into the image.
  const std::shared_ptr<const MetadataImage> image = request.broker().image();
  const Access access = AccessBy(request.caller(), operation, resource);
  const AccessDecision decision = Authorize(AuthorizerOf(request), *image, access);
  if (!decision.allowed && reports_denial) {
    request.services().audit.Denied(kafka::FindApi(request.api_key())->name, access, decision.acl);
  }
  return decision.allowed;
}

absl::Status AccessDenied(AclResourceType type) {
  switch (type) {
    case AclResourceType::kTopic:
      return MakeError(Errc::kTopicAuthorizationFailed, "Topic authorization failed.");
    case AclResourceType::kGroup:
      return MakeError(Errc::kGroupAuthorizationFailed, "Group authorization failed.");
    case AclResourceType::kTransactionalId:
      return MakeError(Errc::kTransactionalIdAuthorizationFailed,
                       "Transactional Id authorization failed.");
    default:
      return MakeError(Errc::kClusterAuthorizationFailed, "Cluster authorization failed.");
  }
}

absl::Status TopicChecks::Decide(std::string_view topic) {
  if (last_name_ == topic) return last_result_;
  last_name_ = topic;
  last_id_.reset();
  last_result_ = CheckAccess(request_, operation_, AclResource::Topic(topic));
  return last_result_;
}

absl::Status TopicChecks::Decide(const TopicId& id) {
  if (last_id_ == id) return last_result_;
  last_id_ = id;
  last_name_.reset();
  // The caller must not look up an unknown id again: the topic may have appeared by then.
  const std::shared_ptr<const TopicImage> topic = request_.broker().image()->FindTopic(id);
  last_result_ = topic == nullptr
                     ? MakeError(Errc::kUnknownTopicId, "there is no topic with this id")
                     : CheckAccess(request_, operation_, AclResource::Topic(topic->name));
  return last_result_;
}

std::function<bool(const std::string& topic)> TopicFilterFor(Request& request,
                                                             AclOperation operation) {
  if (!HasAuthorizer(request)) return nullptr;
  return
      [&broker = request.broker(), caller = request.caller(), operation](const std::string& topic) {
        return Authorize(broker.config().security.authorizer, *broker.image(),
                         AccessBy(caller, operation, AclResource::Topic(topic)))
            .allowed;
      };
}

bool AllowedOnAnyTopic(Request& request, AclOperation operation) {
  return !HasAuthorizer(request) ||
         AuthorizeOnAny(AuthorizerOf(request), *request.broker().image(),
                        AccessBy(request.caller(), operation, AclResource::Topic("")));
}

int32_t AuthorizedOperationsOn(Request& request, AclResource resource) {
  if (resource.type == AclResourceType::kCluster &&
      !AllowedQuietly(request, AclOperation::kDescribe, resource)) {
    return 0;
  }
  return AuthorizedOperations(AuthorizerOf(request), *request.broker().image(),
                              AccessBy(request.caller(), AclOperation::kUnknown, resource));
}

void AuditChange(Request& request, std::string_view change) {
  const Caller& caller = request.caller();
  request.services().audit.Changed(
      {.listener = caller.listener, .host = caller.address(), .user = caller.principal}, change);
}

void AuditIfTimedOut(Request& request, const absl::Status& outcome, std::string_view change) {
  if (ErrcOf(outcome) != Errc::kTimedOut) return;
  AuditChange(request, fmt::format("may have {}; the request timed out", change));
}

void AuditPartitionChanges(Request& request, std::string_view change,
                           const std::vector<TopicPartition>& partitions) {
  std::map<std::string_view, std::vector<int32_t>> by_topic;
  for (const auto& [topic, index] : partitions) by_topic[topic].push_back(index);
  for (const auto& [topic, indexes] : by_topic) {
    AuditChange(request, fmt::format("{} topic {}, partitions {}", change, topic,
                                     absl::StrJoin(indexes, ",")));
  }
}

}  // namespace garam
