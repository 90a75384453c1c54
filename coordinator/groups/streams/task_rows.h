// Tasks as messages and records have them: a row for each subtopology.
//
// Threads: any; no state.
#pragma once

#include <set>
#include <string>
#include <vector>

#include "coordinator/groups/streams/streams_types.h"

namespace garam {

// The row of the task's subtopology; tasks come in their order.
template <class Row>
Row& RowOf(std::vector<Row>& rows, const TaskId& task) {
  if (rows.empty() || rows.back().subtopology_id != task.subtopology) {
    rows.emplace_back().subtopology_id = task.subtopology;
  }
  return rows.back();
}

template <class Row>
void ToRows(const std::set<TaskId>& tasks, std::vector<Row>& rows) {
  for (const TaskId& task : tasks) RowOf(rows, task).partitions.push_back(task.partition);
}

template <class Row>
std::set<TaskId> FromRows(const std::vector<Row>& rows) {
  std::set<TaskId> tasks;
  for (const Row& row : rows) {
    for (const int32_t partition : row.partitions) {
      tasks.insert({std::string(row.subtopology_id), partition});
    }
  }
  return tasks;
}

}  // namespace garam
