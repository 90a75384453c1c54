// Reads for commands that store the result or write something derived from it. Metadata names a
// read-only replica as the leader, although it may be far behind
// (docs/design/backup.md#current-state).
//
// Threads: one.
// Errors:  those of Client and of `read`; kNotEnoughReplicas if a partition is read-only.
#pragma once

#include <set>
#include <string>
#include <vector>

#include "absl/functional/function_ref.h"
#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "client/core/client.h"

namespace garam::client {

inline constexpr char kGroupOffsetsTopic[] = "__consumer_offsets";

// It may be called several times, and must replace the result of an earlier call.
using RepeatableRead = absl::FunctionRef<absl::Status()>;

// Calls `read` until `partitions` have had the same elected leaders before and after a call.
absl::Status ReadFromLeaders(Client& client, const std::set<TopicPartition>& partitions,
                             RepeatableRead read);

// The same for the coordinators of all groups.
absl::Status ReadFromCoordinators(Client& client, RepeatableRead read);

// The same for one group. It watches all coordinators if the group's partition is unknown.
absl::Status ReadFromCoordinator(Client& client, const std::string& group, RepeatableRead read);

// Calls `read` until all groups have had the same coordinators before and after a call. It needs no
// right on __consumer_offsets, but Describe on the group ids that begin with `prefix`.
absl::Status ReadWhileCoordinated(Client& client, const std::string& prefix, RepeatableRead read);

// The metadata of `topics`, for a decision that depends on a topic's absence. Fails if the broker
// has no controller or has just started, because it may then lack a topic or partition that exists.
absl::StatusOr<kafka::MetadataResponse> CurrentMetadata(Client& client,
                                                        const std::vector<std::string>& topics);

// Waits until a broker has all metadata that a Garam cluster has committed, and pins it in the
// client. Fails if there is no controller. It needs Describe on the cluster, and does nothing for
// Apache Kafka.
absl::Status AwaitCurrentMetadata(Client& client);

}  // namespace garam::client
