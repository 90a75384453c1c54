// Converts between sets of tasks and Kafka's TaskIds lists, which have one entry per subtopology.
//
// Threads: any; no state.
#pragma once

#include <set>
#include <string>
#include <vector>

#include "coordinator/groups/streams/streams_types.h"

namespace garam {

// Returns the entry of the task's subtopology, appending it if needed. Call in ascending task
// order.
template <class Entry>
Entry& EntryFor(std::vector<Entry>& entries, const TaskId& task) {
  if (entries.empty() || entries.back().subtopology_id != task.subtopology) {
    entries.emplace_back().subtopology_id = task.subtopology;
  }
  return entries.back();
}

template <class Entry>
void ToTaskIds(const std::set<TaskId>& tasks, std::vector<Entry>& entries) {
  for (const TaskId& task : tasks) EntryFor(entries, task).partitions.push_back(task.partition);
}

template <class Entry>
std::set<TaskId> FromTaskIds(const std::vector<Entry>& entries) {
  std::set<TaskId> tasks;
  for (const Entry& entry : entries) {
    for (const int32_t partition : entry.partitions) {
      tasks.insert({std::string(entry.subtopology_id), partition});
    }
  }
  return tasks;
}

}  // namespace garam
