// How a member of a streams group comes from the tasks that it has to those that it is to have
// (KIP-1071): the same steps as a consumer's (member_reconciler.h).
//
// A standby task that is to become active stays what it is until the active one is free, and then
// changes its role without being given up: its state is there.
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
  // What the member says that it has; null: it says nothing.
  const TaskSet* owned = nullptr;
  // Whether no other member keeps this one from having the task in that role.
  absl::FunctionRef<bool(const TaskId&, TaskRole)> is_free;
};

// The member after the step; nothing when it stays as it is.
std::optional<StreamsMember> Reconcile(const StreamsMember& member, const TaskStep& step);

// What is held, without saying since when.
TaskSet WithoutEpochs(const HeldTasks& held);

}  // namespace garam
