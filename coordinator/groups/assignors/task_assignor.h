// Who works on what in a streams group (KIP-1071): the assignor `sticky`.
//
// Every task is active on one member. Any two members differ by one at most in how many they have,
// and so they do in the stateful ones alone. Within that, tasks stay where they are, or go to where
// their state is. Processes get active tasks in proportion to their threads: with more threads than
// tasks, no process stays idle while another one has two.
//
// A stateful task has as many standby tasks as asked for, each in a process of its own, as far as
// there are processes. Processes are loaded by how many threads they have.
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
  TaskSet current{};            // Its target until now.
  std::set<TaskId> restored{};  // Whose state is on the disk of its process.
};

struct StandbyTasks {
  int32_t replicas = 0;
  // Copies of a task go where as few of these tags of their processes are the same as can be.
  std::vector<std::string> tags{};
};

TaskAssignment AssignTasks(std::span<const TaskAssignorMember> members,
                           const std::map<std::string, TopologyPlan::Subtopology>& subtopologies,
                           const StandbyTasks& standby);

}  // namespace garam
