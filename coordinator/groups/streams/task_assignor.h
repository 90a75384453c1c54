// The `sticky` task assignor of streams groups (KIP-1071).
//
// Every task is active on one member. Any two members differ by at most one in their number of
// active tasks, and also in their number of stateful active tasks. Within these limits, a task
// stays on its member or moves to a process that has its state. Processes get active tasks in
// proportion to their threads: with more threads than tasks, no process stays idle while another
// one has two.
//
// A stateful task gets the requested number of standby tasks, each in a different process, if there
// are enough processes. A process's load is its number of tasks per thread.
//
// Pure: the same members in any order give the same assignment.
//
// Threads: any.
#pragma once

#include <map>
#include <set>
#include <span>
#include <string>
#include <vector>

#include "coordinator/groups/streams/streams_topology.h"
#include "coordinator/groups/streams/streams_types.h"

namespace garam {

struct TaskAssignorMember {
  std::string id{};  // Unique in the group.
  std::string process_id{};
  std::map<std::string, std::string> tags{};
  TaskSet current{};                 // Its previous target assignment.
  std::set<TaskId> tasks_on_disk{};  // Tasks whose state is on the process's disk.
};

struct StandbyTasks {
  int32_t replicas = 0;
  // The copies of a task go to processes that share as few values of these tags as possible.
  std::vector<std::string> tags{};
};

TaskAssignment AssignTasks(std::span<const TaskAssignorMember> members,
                           const std::map<std::string, TopologyPlan::Subtopology>& subtopologies,
                           const StandbyTasks& standby);

}  // namespace garam
