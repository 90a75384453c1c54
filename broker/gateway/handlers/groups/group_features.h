// Checks the features that streams groups and share groups depend on, and raises the cluster level
// on their first use (docs/design/versions.md).
//
// Threads: the request's shard; completions run on it.
#pragma once

#include <string_view>

#include "absl/functional/any_invocable.h"
#include "absl/status/status.h"
#include "broker/gateway/request.h"

namespace garam {

// kUnsupportedVersion if share.version is 0. Every share group API checks this first.
absl::Status CheckShareGroupsEnabled(Request& request);

// Puts the cluster level of the enabled `feature` into effect. Call it before a request that may
// create a group, because older releases cannot read the group's records. `done` runs once, and
// before the call returns if the level is in effect already. Its error is kCoordinatorNotAvailable,
// which clients retry.
void EnsureFeatureClusterLevel(const RequestPtr& request, std::string_view feature,
                               absl::AnyInvocable<void(absl::Status) &&> done);

}  // namespace garam
