#include "coordinator/groups/streams/task_reconciler.h"

#include <algorithm>
#include <utility>

namespace garam {
namespace {

// Whether the member may still own one of `tasks`.
bool MayOwn(const TaskStep& step, const HeldTasks& tasks) {
  if (tasks.empty()) return false;
  if (step.owned == nullptr) return true;
  return std::any_of(tasks.active.begin(), tasks.active.end(),
                     [&](const auto& task) { return step.owned->active.contains(task.first); }) ||
         std::any_of(tasks.standby.begin(), tasks.standby.end(),
                     [&](const TaskId& task) { return step.owned->standby.contains(task); });
}

// Splits the member's tasks into those that it keeps under `target` and those that it must revoke.
void Split(const StreamsMember& member, const TaskSet& target, HeldTasks& kept,
           HeldTasks& revoked) {
  for (const auto& [task, epoch] : member.assigned.active) {
    (target.active.contains(task) ? kept : revoked).active[task] = epoch;
  }
  for (const TaskId& task : member.assigned.standby) {
    const bool keeps = target.standby.contains(task) || target.active.contains(task);
    (keeps ? kept : revoked).standby.insert(task);
  }
}

// Assigns the target tasks that are free. Returns whether the member then has its whole target.
bool AcquireFreeTasks(const TaskStep& step, HeldTasks& assigned) {
  bool complete = true;
  for (const TaskId& task : step.target.active) {
    if (assigned.active.contains(task)) continue;
    if (step.is_free(task, TaskRole::kActive)) {
      assigned.active[task] = step.target_epoch;
      assigned.standby.erase(task);
    } else {
      complete = false;
    }
  }
  for (const TaskId& task : step.target.standby) {
    if (assigned.standby.contains(task)) continue;
    if (step.is_free(task, TaskRole::kStandby)) {
      assigned.standby.insert(task);
    } else {
      complete = false;
    }
  }
  return complete;
}

}  // namespace

TaskSet WithoutEpochs(const HeldTasks& held) {
  TaskSet tasks{{}, held.standby};
  for (const auto& [task, epoch] : held.active) tasks.active.insert(task);
  return tasks;
}

std::optional<StreamsMember> Reconcile(const StreamsMember& member, const TaskStep& step) {
  const bool settled = member.state == MemberState::kStable && member.epoch == step.target_epoch;
  const bool revokes =
      member.state == MemberState::kUnrevokedPartitions && MayOwn(step, member.revoking);
  if (settled || revokes) return std::nullopt;
  StreamsMember next = member;
  next.assigned = next.revoking = HeldTasks();
  Split(member, step.target, next.assigned, next.revoking);
  if (MayOwn(step, next.revoking)) {
    next.state = MemberState::kUnrevokedPartitions;
    next.previous_epoch = member.epoch;
  } else {
    next.revoking = HeldTasks();
    const bool complete = AcquireFreeTasks(step, next.assigned);
    next.state = complete ? MemberState::kStable : MemberState::kUnreleasedPartitions;
    next.previous_epoch = std::exchange(next.epoch, step.target_epoch);
  }
  // An unchanged member needs no record.
  if (next.epoch == member.epoch && next.state == member.state &&
      next.assigned == member.assigned && next.revoking == member.revoking) {
    return std::nullopt;
  }
  return next;
}

}  // namespace garam
