// GroupCoordinator's handling of streams groups.
#include <utility>

#include "common/status.h"
#include "coordinator/groups/base/group_errors.h"
#include "coordinator/groups/group_coordinator.h"

namespace garam {

StreamsGroup::Env GroupCoordinator::StreamsEnvOf(const std::string& group) const {
  StreamsGroup::Env env{group, env_.limits, env_.topics, {}, env_.memory};
  if (env_.streams_settings) env.settings = [this, group] { return env_.streams_settings(group); };
  return env;
}

void GroupCoordinator::Heartbeat(const std::string& group, const StreamsHeartbeat& request,
                                 StreamsDone done) {
  const absl::StatusOr<Group*> found = Find(group);
  if (!found.ok()) return std::move(done)(found.status());
  // A heartbeat that fails must not create a group, so a new group is installed only afterwards.
  std::unique_ptr<StreamsGroup> created;
  if (*found == nullptr || !(*found)->streams) {
    const bool may_create = *found == nullptr || (*found)->IsUnused();
    if (!may_create) return std::move(done)(WrongGroupType(group, "streams"));
    if (request.epoch != kJoinEpoch) return std::move(done)(NoSuchGroup(group));
    if (*found == nullptr) {
      if (absl::Status status = CheckRoom(); !status.ok()) return std::move(done)(status);
    }
    created = std::make_unique<StreamsGroup>(StreamsEnvOf(group));
  }
  StreamsGroup& streams = created ? *created : *(*found)->streams;
  std::vector<GroupRecord> records;
  absl::StatusOr<StreamsHeartbeatResult> result = streams.Heartbeat(request, env_.now(), records);
  if (!result.ok()) return std::move(done)(result.status());
  Group& entry = created ? Vacate(group, records) : **found;
  if (created) entry.streams = std::move(created);
  AnswerAfter(group, entry, std::move(records), *std::move(result), std::move(done));
}

absl::StatusOr<StreamsGroupDescription> GroupCoordinator::DescribeStreams(
    const std::string& group) const {
  ASSIGN_OR_RETURN(const Group* const found, FindNamed(group));
  if (found == nullptr) return NoSuchGroup(group);
  if (!found->streams) return WrongGroupType(group, "streams");
  return found->streams->Describe();
}

}  // namespace garam
