#include "broker/gateway/handlers/topic_creation.h"

#include <fmt/format.h>

#include "broker/gateway/access.h"
#include "common/status.h"
#include "coordinator/metadata/controller/controller.h"
#include "coordinator/metadata/image/topic_name.h"

namespace garam {

bool MayCreateTopic(Request& request, std::string_view topic) {
  return AllowedQuietly(request, AclOperation::kCreate, AclResource::Cluster()) ||
         Allowed(request, AclOperation::kCreate, AclResource::Topic(topic));
}

absl::Status CreationErrorFor(Request& request, std::string_view topic, const absl::Status& error) {
  // A valid name is refused only for a collision, and that message names the other topic. Describe
  // on the cluster shows the names of all topics anyway, through DescribeLogDirs.
  const bool collides = ErrcOf(error) == Errc::kInvalidTopicName && CheckTopicName(topic).ok();
  if (!collides || AllowedQuietly(request, AclOperation::kDescribe, AclResource::Cluster())) {
    return error;
  }
  return MakeError(Errc::kInvalidTopicName,
                   fmt::format("Topic '{}' collides with an existing topic.", topic));
}

void AuditTopicCreation(Request& request, std::string_view topic) {
  AuditChange(request, fmt::format("created topic {}", topic));
}

}  // namespace garam
