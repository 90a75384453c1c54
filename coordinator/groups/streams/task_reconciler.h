// Moves a member of a streams group from its current tasks to its target assignment (KIP-1071), in
// the same steps as a consumer (member_reconciler.h).
//
// A standby task that is promoted stays a standby until the previous owner has revoked the active
// task. It then becomes active without being revoked, so it keeps its state.
//
// Pure. Threads: any.
#pragma once

#include <cstdint>
#include <optional>

#include "absl/functional/function_ref.h"
#include "coordinator/groups/streams/streams_types.h"

namespace garam {

enum class TaskRole { kActive, kStandby };

struct TaskStep {
  int32_t target_epoch = 0;
  const TaskSet& target;
  // The tasks that the member reports as owned; null if the heartbeat has none.
  const TaskSet* owned = nullptr;
  // Whether the other members' tasks allow this member to have the task in this role.
  absl::FunctionRef<bool(const TaskId&, TaskRole)> is_free;
};

// Returns the member after one step, or nothing if it is unchanged.
std::optional<StreamsMember> Reconcile(const StreamsMember& member, const TaskStep& step);

// Returns the tasks without their assignment epochs.
TaskSet WithoutEpochs(const HeldTasks& held);

}  // namespace garam
