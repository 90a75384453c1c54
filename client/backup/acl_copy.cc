#include "client/backup/acl_copy.h"

#include <fmt/format.h>

#include <array>
#include <string>
#include <string_view>
#include <utility>

#include "client/backup/acl_plan.h"
#include "client/core/current_reads.h"
#include "client/core/hint.h"
#include "client/requests/acls.h"

namespace garam::backup {
namespace {

// Whether the source has no authorizer, or lacks the API.
bool HasNoSecurityItems(const absl::Status& status) {
  const kafka::ErrorCode code = client::CodeOf(status);
  return code == kafka::ErrorCode::kSecurityDisabled ||
         code == kafka::ErrorCode::kUnsupportedVersion;
}

bool IsDeniedOnCluster(const absl::Status& status) {
  return client::CodeOf(status) == kafka::ErrorCode::kClusterAuthorizationFailed;
}

template <class Items>
std::optional<Items> ItemsOrWarning(absl::StatusOr<Items> items, std::string_view subject,
                                    Meter& meter) {
  if (items.ok()) return *std::move(items);
  if (IsDeniedOnCluster(items.status())) {
    meter.Warn(fmt::format("skipping the source's {}: reading them needs Describe on the cluster",
                           subject));
  } else if (!HasNoSecurityItems(items.status())) {
    meter.Warn(fmt::format("skipping the source's {}: {}", subject,
                           std::string(items.status().message())));
  }
  return std::nullopt;
}

std::string CauseOfSkippedAcls(const absl::Status& status) {
  const kafka::ErrorCode code = client::CodeOf(status);
  if (code == kafka::ErrorCode::kSecurityDisabled) {
    return "the destination has no authorizer; set authorizer.class.name on its brokers";
  }
  if (code == kafka::ErrorCode::kClusterAuthorizationFailed) {
    return "adding them needs Alter on the destination cluster";
  }
  return std::string(status.message());
}

// The order is Deny, Allow, and last the ACLs of the cluster, because those can take the right to
// add more away from the caller.
std::array<std::vector<Acl>, 3> AclsInStages(const std::vector<Acl>& acls) {
  std::array<std::vector<Acl>, 3> stages;
  for (const Acl& acl : acls) {
    const size_t stage = acl.permission == AclPermission::kDeny ? 0 : 1;
    stages[acl.resource_type == AclResourceType::kCluster ? 2 : stage].push_back(acl);
  }
  return stages;
}

}  // namespace

std::optional<std::vector<Acl>> ReadSourceAcls(client::Client& source, Meter& meter) {
  return ItemsOrWarning(client::DescribeAcls(source), "ACLs", meter);
}

std::optional<std::vector<client::User>> ReadSourceUsers(client::Client& source, Meter& meter) {
  return ItemsOrWarning(client::DescribeUsers(source), "users", meter);
}

absl::StatusOr<std::optional<std::vector<Acl>>> ReadCurrentSourceAcls(client::Client& source,
                                                                      Meter& meter) {
  const absl::Status confirmed = client::AwaitCurrentMetadata(source);
  absl::StatusOr<std::vector<Acl>> acls = confirmed.ok() ? client::DescribeAcls(source) : confirmed;
  if (acls.ok() || IsDeniedOnCluster(acls.status()) || HasNoSecurityItems(acls.status())) {
    return ItemsOrWarning(std::move(acls), "ACLs", meter);
  }
  return client::ErrorWithHint(
      fmt::format("the topics are open, but have no ACLs, because the source's current ACLs cannot "
                  "be read: {}",
                  std::string(acls.status().message())),
      "Add them with --only-acls when the source is healthy, or with garam acl.");
}

std::vector<client::User> FindMissingCredentials(client::Client& destination,
                                                 const std::vector<client::User>& users) {
  if (users.empty()) return {};
  const absl::StatusOr<std::vector<client::User>> present = client::DescribeUsers(destination);
  return present.ok() ? MissingCredentials(users, *present) : users;
}

size_t AddAcls(client::Client& destination, const std::vector<Acl>& acls, Meter& meter) {
  size_t added = 0;
  absl::Status first_error;
  for (const std::vector<Acl>& stage : AclsInStages(acls)) {
    const absl::StatusOr<std::vector<absl::Status>> results =
        client::CreateEachAcl(destination, stage);
    first_error.Update(results.status());
    if (!results.ok()) break;
    bool lacks_denial = false;
    for (size_t i = 0; i < stage.size(); ++i) {
      const absl::Status& result = (*results)[i];
      first_error.Update(result);
      if (result.ok()) ++added;
      if (!result.ok() && stage[i].permission == AclPermission::kDeny) lacks_denial = true;
    }
    if (lacks_denial) break;
  }
  if (!first_error.ok()) {
    meter.Warn(fmt::format("skipping {} of {} ACLs: {}", acls.size() - added, acls.size(),
                           CauseOfSkippedAcls(first_error)));
  }
  return added;
}

}  // namespace garam::backup
