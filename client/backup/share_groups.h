// Copies share groups: their start offsets and their configurations. The delivery states after a
// start offset cannot be set through Kafka's protocol, so they are not copied.
//
// Threads and errors are those of Client. PlanShareGroups is pure.
#pragma once

#include <cstdint>
#include <map>
#include <string>
#include <vector>

#include "absl/status/status.h"
#include "client/backup/meter.h"
#include "client/backup/topic.h"
#include "client/core/client.h"

namespace garam::backup {

// Reads the configurations of the groups in Topic::share_groups. If the user may not read a
// group's, it warns and leaves that entry as it is.
absl::Status ReadShareGroupConfigs(client::Client& client, std::vector<Topic>& topics,
                                   Meter& meter);

struct PlannedShareGroup {
  std::map<client::TopicPartition, int64_t> starts{};
  Configs configs{};
};
// By group id. A start offset past `ends` is lowered to it. A group gets the configuration that
// was saved last.
std::map<std::string, PlannedShareGroup> PlanShareGroups(const std::vector<Topic>& topics,
                                                         const Positions& ends);

// Sets the start offsets, and each configuration that the group does not have in the destination.
// A configuration that the cluster rejects is skipped with a warning.
absl::Status RestoreShareGroup(client::Client& client, const std::string& id,
                               const PlannedShareGroup& group, Meter& meter);

}  // namespace garam::backup
