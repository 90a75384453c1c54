#include "coordinator/groups/streams/task_assignor.h"

#include <algorithm>
#include <optional>
#include <utility>

namespace garam {
namespace {

// The number of least loaded processes that are searched for one with different tags.
constexpr size_t kCandidatesMax = 100;

class StickyTaskAssignor {
 public:
  StickyTaskAssignor(std::span<const TaskAssignorMember> members,
                     const std::map<std::string, TopologyPlan::Subtopology>& subtopologies) {
    for (const TaskAssignorMember& member : members) threads_.push_back({&member});
    std::sort(threads_.begin(), threads_.end(),
              [](const Thread& a, const Thread& b) { return a.member->id < b.member->id; });
    std::map<std::string, size_t> numbers;
    for (size_t i = 0; i < threads_.size(); ++i) {
      const auto [process, is_new] =
          numbers.emplace(threads_[i].member->process_id, processes_.size());
      if (is_new) processes_.emplace_back();
      processes_[process->second].threads.push_back(i);
      threads_[i].process = process->second;
    }
    for (const auto& [id, subtopology] : subtopologies) {
      for (int32_t i = 0; i < subtopology.tasks; ++i) {
        tasks_.push_back({{id, i}, subtopology.is_stateful});
      }
    }
    IndexLocalState();
  }

  // Assigns the stateful or the stateless tasks. Tasks assigned by an earlier call count too, so
  // that the members' totals are balanced.
  void AssignActive(bool stateful) {
    std::vector<Task*> unassigned;
    for (Task& task : tasks_) {
      if (task.is_stateful == stateful) unassigned.push_back(&task);
    }
    active_count_ += unassigned.size();
    base_quota_ = active_count_ / threads_.size();
    LimitSurplus(active_count_ % threads_.size());
    std::erase_if(unassigned, [this](Task* task) {
      const auto before = previous_owner_.find(task->id);
      return before != previous_owner_.end() && TryAssignActive(*task, before->second);
    });
    std::erase_if(unassigned, [this](Task* task) {
      for (const size_t process : task->processes_with_state) {
        for (const size_t thread : processes_[process].threads) {
          if (TryAssignActive(*task, thread)) return true;
        }
      }
      return false;
    });
    AssignRoundRobin(unassigned);
  }

  void AssignStandby(const StandbyTasks& standby) {
    size_t total = tasks_.size();
    for (const Task& task : tasks_) total += task.is_stateful ? standby.replicas : 0;
    load_max_ = (total + threads_.size() - 1) / threads_.size();
    for (size_t i = 0; i < processes_.size(); ++i) by_load_.emplace(processes_[i].load(), i);
    // First place the standby tasks whose state already exists, before other tasks fill those
    // processes.
    for (const bool only_with_state : {true, false}) {
      for (Task& task : tasks_) {
        if (!task.is_stateful) continue;
        while (task.copies.size() <= static_cast<size_t>(standby.replicas)) {
          const std::optional<size_t> process =
              ChooseStandbyProcess(task, standby.tags, only_with_state);
          if (!process) break;
          AddStandby(task, *process);
        }
      }
    }
  }

  TaskAssignment Take() {
    TaskAssignment assignment;
    for (Thread& thread : threads_) assignment[thread.member->id] = std::move(thread.tasks);
    return assignment;
  }

 private:
  struct Thread {
    const TaskAssignorMember* member;
    size_t process = 0;
    TaskSet tasks{};
    size_t count() const { return tasks.active.size() + tasks.standby.size(); }
  };
  struct Process {
    std::vector<size_t> threads{};
    size_t tasks = 0;
    size_t surplus = 0;  // Its members with one active task more than `base_quota_`.
    double PerThread(size_t count) const {
      return static_cast<double>(count) / static_cast<double>(threads.size());
    }
    double load() const { return PerThread(tasks); }
  };
  struct Task {
    TaskId id;
    bool is_stateful;
    std::vector<size_t> processes_with_state{};  // The previous active owner is first.
    std::vector<size_t> copies{};                // Processes that it has been assigned to.
  };

  void IndexLocalState() {
    std::map<TaskId, std::vector<size_t>> states;
    for (size_t i = 0; i < threads_.size(); ++i) {
      for (const TaskId& task : threads_[i].member->current.active) {
        previous_owner_.emplace(task, i);
        states[task].push_back(threads_[i].process);
      }
    }
    for (const auto& tasks_of :
         {+[](const TaskAssignorMember& member) { return &member.current.standby; },
          +[](const TaskAssignorMember& member) { return &member.tasks_on_disk; }}) {
      for (const Thread& thread : threads_) {
        for (const TaskId& task : *tasks_of(*thread.member)) states[task].push_back(thread.process);
      }
    }
    for (Task& task : tasks_) {
      if (task.is_stateful) task.processes_with_state = std::move(states[task.id]);
    }
  }

  // `count` members get one active task more than the others. If each such task went to the process
  // with the least surplus per thread, all processes would reach `surplus_limit_`, and some would
  // get one task at that limit. Sets both, so that tasks can be given out in any order.
  void LimitSurplus(size_t count) {
    std::vector<double> steps;
    for (const Process& process : processes_) {
      for (size_t i = 0; i < process.threads.size(); ++i) steps.push_back(process.PerThread(i));
    }
    std::sort(steps.begin(), steps.end());
    surplus_limit_ = steps[count];
    const auto first_at_limit = std::lower_bound(steps.begin(), steps.end(), surplus_limit_);
    left_at_limit_ = count - static_cast<size_t>(first_at_limit - steps.begin());
    for (Process& process : processes_) {
      process.surplus = 0;
      for (const size_t thread : process.threads) {
        if (threads_[thread].tasks.active.size() > base_quota_) TakeSurplus(process);
      }
    }
  }

  // Returns false if the process has reached its quota.
  bool TakeSurplus(Process& process) {
    const double current = process.PerThread(process.surplus);
    if (current > surplus_limit_ || (current == surplus_limit_ && left_at_limit_ == 0))
      return false;
    if (current == surplus_limit_) --left_at_limit_;
    ++process.surplus;
    return true;
  }

  // Returns false if the member or its process has reached its quota.
  bool TryAssignActive(Task& task, size_t to) {
    Thread& thread = threads_[to];
    const size_t current = thread.tasks.active.size();
    if (current > base_quota_ ||
        (current == base_quota_ && !TakeSurplus(processes_[thread.process])))
      return false;
    thread.tasks.active.insert(task.id);
    task.copies.push_back(thread.process);
    ++processes_[thread.process].tasks;
    return true;
  }

  // Assigns round-robin, alternating between processes, to spread the tasks of each subtopology.
  void AssignRoundRobin(const std::vector<Task*>& unassigned) {
    std::vector<std::pair<double, size_t>> round;  // Position in its process, and thread.
    for (const Process& process : processes_) {
      for (size_t i = 0; i < process.threads.size(); ++i)
        round.emplace_back(process.PerThread(i), process.threads[i]);
    }
    std::sort(round.begin(), round.end());
    size_t at = 0;
    for (Task* const task : unassigned) {
      while (!TryAssignActive(*task, round[at].second)) {
        round.erase(round.begin() + static_cast<std::ptrdiff_t>(at));
        at %= round.size();
      }
      at = (at + 1) % round.size();
    }
  }

  bool HasCopy(const Task& task, size_t process) const {
    return std::ranges::contains(task.copies, process);
  }

  // The number of `tags` whose value `process` shares with a process that already has a copy.
  size_t SharedTags(const Task& task, size_t process, const std::vector<std::string>& tags) const {
    const auto value_at = [this](size_t index, const std::string& tag) -> const std::string* {
      const auto& known = threads_[processes_[index].threads.front()].member->tags;
      const auto found = known.find(tag);
      return found == known.end() ? nullptr : &found->second;
    };
    return static_cast<size_t>(std::count_if(tags.begin(), tags.end(), [&](const std::string& tag) {
      const std::string* const value = value_at(process, tag);
      return value != nullptr &&
             std::any_of(task.copies.begin(), task.copies.end(), [&](size_t other) {
               const std::string* const other_value = value_at(other, tag);
               return other_value != nullptr && *other_value == *value;
             });
    }));
  }

  // Chooses the process for another copy of `task`: the one that shares the fewest tags, preferring
  // processes that have the task's state, and then the least loaded. With `only_with_state`, it
  // must have the state and share no tag.
  std::optional<size_t> ChooseStandbyProcess(const Task& task, const std::vector<std::string>& tags,
                                             bool only_with_state) const {
    std::optional<size_t> best;
    size_t shared = tags.size() + 1;
    const auto consider = [&](size_t process) {
      if (HasCopy(task, process)) return;
      const size_t with_this = SharedTags(task, process, tags);
      if (with_this < shared) best = process;
      shared = std::min(shared, with_this);
    };
    for (const size_t process : task.processes_with_state) {
      if (processes_[process].load() < static_cast<double>(load_max_)) consider(process);
    }
    if (only_with_state) return shared == 0 ? best : std::nullopt;
    size_t considered = 0;
    for (const auto& [load, process] : by_load_) {
      if (shared == 0 || ++considered > kCandidatesMax + task.copies.size()) break;
      consider(process);
    }
    return best;
  }

  void AddStandby(Task& task, size_t to) {
    Process& process = processes_[to];
    const auto was_standby = [&](size_t thread) {
      return threads_[thread].member->current.standby.contains(task.id);
    };
    const size_t thread =
        *std::min_element(process.threads.begin(), process.threads.end(), [&](size_t a, size_t b) {
          return std::pair(!was_standby(a), threads_[a].count()) <
                 std::pair(!was_standby(b), threads_[b].count());
        });
    threads_[thread].tasks.standby.insert(task.id);
    task.copies.push_back(to);
    by_load_.erase({process.load(), to});
    ++process.tasks;
    by_load_.emplace(process.load(), to);
  }

  std::vector<Thread> threads_;  // Sorted by member id.
  std::vector<Process> processes_;
  std::vector<Task> tasks_;
  std::map<TaskId, size_t> previous_owner_;  // The thread that had each active task.
  size_t active_count_ = 0;                  // Including those that are being assigned.
  size_t base_quota_ = 0;                    // The minimum of active tasks per member.
  double surplus_limit_ = 0;                 // Per thread of a process.
  size_t left_at_limit_ = 0;                 // Processes at the limit that may still get one more.
  size_t load_max_ = 0;
  std::set<std::pair<double, size_t>> by_load_;  // The load and index of each process.
};

}  // namespace

TaskAssignment AssignTasks(std::span<const TaskAssignorMember> members,
                           const std::map<std::string, TopologyPlan::Subtopology>& subtopologies,
                           const StandbyTasks& standby) {
  if (members.empty()) return {};
  StickyTaskAssignor assignor(members, subtopologies);
  assignor.AssignActive(/*stateful=*/true);
  assignor.AssignActive(/*stateful=*/false);
  if (standby.replicas > 0) assignor.AssignStandby(standby);
  return assignor.Take();
}

}  // namespace garam
