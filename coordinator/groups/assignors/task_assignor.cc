#include "coordinator/groups/assignors/task_assignor.h"

#include <algorithm>
#include <optional>
#include <utility>

namespace garam {
namespace {

// Where tags decide, so many of the processes with the least load are looked at.
constexpr size_t kCandidatesMax = 100;

class Dealer {
 public:
  Dealer(std::span<const TaskAssignorMember> members,
         const std::map<std::string, TopologyPlan::Subtopology>& subtopologies) {
    for (const TaskAssignorMember& member : members) seats_.push_back({&member});
    std::sort(seats_.begin(), seats_.end(),
              [](const Seat& a, const Seat& b) { return a.member->id < b.member->id; });
    std::map<std::string, size_t> numbers;
    for (size_t i = 0; i < seats_.size(); ++i) {
      const auto [process, is_new] =
          numbers.emplace(seats_[i].member->process_id, processes_.size());
      if (is_new) processes_.emplace_back();
      processes_[process->second].seats.push_back(i);
      seats_[i].process = process->second;
    }
    for (const auto& [id, subtopology] : subtopologies) {
      for (int32_t i = 0; i < subtopology.tasks; ++i) {
        tasks_.push_back({{id, i}, subtopology.is_stateful});
      }
    }
    FindStates();
  }

  // After those that were dealt before, so that members are even in both together.
  void DealActive(bool stateful) {
    std::vector<Task*> open;
    for (Task& task : tasks_) {
      if (task.is_stateful == stateful) open.push_back(&task);
    }
    active_ += open.size();
    least_ = active_ / seats_.size();
    LimitSurplus(active_ % seats_.size());
    std::erase_if(open, [this](Task* task) {
      const auto before = active_before_.find(task->id);
      return before != active_before_.end() && GiveActive(*task, before->second);
    });
    std::erase_if(open, [this](Task* task) {
      return std::any_of(task->state_at.begin(), task->state_at.end(), [&](size_t process) {
        const std::vector<size_t>& seats = processes_[process].seats;
        return std::any_of(seats.begin(), seats.end(),
                           [&](size_t seat) { return GiveActive(*task, seat); });
      });
    });
    DealRound(open);
  }

  void DealStandby(const StandbyTasks& wanted) {
    size_t all = tasks_.size();
    for (const Task& task : tasks_) all += task.is_stateful ? wanted.replicas : 0;
    load_max_ = (all + seats_.size() - 1) / seats_.size();
    for (size_t i = 0; i < processes_.size(); ++i) by_load_.emplace(processes_[i].load(), i);
    // First all that can stay where they are: later the place may be taken.
    for (const bool only_known : {true, false}) {
      for (Task& task : tasks_) {
        if (!task.is_stateful) continue;
        while (task.copies.size() <= static_cast<size_t>(wanted.replicas)) {
          const std::optional<size_t> process = FindPlace(task, wanted.tags, only_known);
          if (!process) break;
          GiveStandby(task, *process);
        }
      }
    }
  }

  TaskAssignment Take() {
    TaskAssignment assignment;
    for (Seat& seat : seats_) assignment[seat.member->id] = std::move(seat.tasks);
    return assignment;
  }

 private:
  struct Seat {
    const TaskAssignorMember* member;
    size_t process = 0;
    TaskSet tasks{};
    size_t count() const { return tasks.active.size() + tasks.standby.size(); }
  };
  struct Process {
    std::vector<size_t> seats{};
    size_t tasks = 0;
    size_t surplus = 0;  // Its members that have one active task more than `least_`.
    double PerThread(size_t count) const {
      return static_cast<double>(count) / static_cast<double>(seats.size());
    }
    double load() const { return PerThread(tasks); }
  };
  struct Task {
    TaskId id;
    bool is_stateful;
    std::vector<size_t> state_at{};  // Processes, the one that was at work on it first.
    std::vector<size_t> copies{};    // Processes that have it now.
  };

  void FindStates() {
    std::map<TaskId, std::vector<size_t>> states;
    for (size_t i = 0; i < seats_.size(); ++i) {
      for (const TaskId& task : seats_[i].member->current.active) {
        active_before_.emplace(task, i);
        states[task].push_back(seats_[i].process);
      }
    }
    for (const auto& of :
         {+[](const TaskAssignorMember& member) { return &member.current.standby; },
          +[](const TaskAssignorMember& member) { return &member.restored; }}) {
      for (const Seat& seat : seats_) {
        for (const TaskId& task : *of(*seat.member)) states[task].push_back(seat.process);
      }
    }
    for (Task& task : tasks_) {
      if (task.is_stateful) task.state_at = std::move(states[task.id]);
    }
  }

  // `count` members get one active task more than the others. If each such task went to the process
  // with the least surplus per thread, all processes would reach `surplus_limit_`, and some would
  // get one task at that limit. Sets both, so that tasks can be given out in any order.
  void LimitSurplus(size_t count) {
    std::vector<double> steps;
    for (const Process& process : processes_) {
      for (size_t i = 0; i < process.seats.size(); ++i) steps.push_back(process.PerThread(i));
    }
    std::sort(steps.begin(), steps.end());
    surplus_limit_ = steps[count];
    const auto first_at_limit = std::lower_bound(steps.begin(), steps.end(), surplus_limit_);
    left_at_limit_ = count - static_cast<size_t>(first_at_limit - steps.begin());
    for (Process& process : processes_) {
      process.surplus = 0;
      for (const size_t seat : process.seats) {
        if (seats_[seat].tasks.active.size() > least_) TakeSurplus(process);
      }
    }
  }

  // False if the process has its share.
  bool TakeSurplus(Process& process) {
    const double has = process.PerThread(process.surplus);
    if (has > surplus_limit_ || (has == surplus_limit_ && left_at_limit_ == 0)) return false;
    if (has == surplus_limit_) --left_at_limit_;
    ++process.surplus;
    return true;
  }

  // Unless the member, or its process, has its share.
  bool GiveActive(Task& task, size_t to) {
    Seat& seat = seats_[to];
    const size_t has = seat.tasks.active.size();
    if (has > least_ || (has == least_ && !TakeSurplus(processes_[seat.process]))) return false;
    seat.tasks.active.insert(task.id);
    task.copies.push_back(seat.process);
    ++processes_[seat.process].tasks;
    return true;
  }

  // One member after the other, with alternating processes, so that the tasks of a subtopology
  // spread.
  void DealRound(const std::vector<Task*>& open) {
    std::vector<std::pair<double, size_t>> round;  // Position in its process, and seat.
    for (const Process& process : processes_) {
      for (size_t i = 0; i < process.seats.size(); ++i)
        round.emplace_back(process.PerThread(i), process.seats[i]);
    }
    std::sort(round.begin(), round.end());
    size_t at = 0;
    for (Task* const task : open) {
      while (!GiveActive(*task, round[at].second)) {
        round.erase(round.begin() + static_cast<std::ptrdiff_t>(at));
        at %= round.size();
      }
      at = (at + 1) % round.size();
    }
  }

  bool Has(const Task& task, size_t process) const {
    return std::find(task.copies.begin(), task.copies.end(), process) != task.copies.end();
  }

  // How many of the tags `process` has in common with one that has a copy already.
  size_t SharedTags(const Task& task, size_t process, const std::vector<std::string>& tags) const {
    const auto value_at = [this](size_t of, const std::string& tag) -> const std::string* {
      const auto& known = seats_[processes_[of].seats.front()].member->tags;
      const auto found = known.find(tag);
      return found == known.end() ? nullptr : &found->second;
    };
    return static_cast<size_t>(std::count_if(tags.begin(), tags.end(), [&](const std::string& tag) {
      const std::string* const value = value_at(process, tag);
      return value != nullptr &&
             std::any_of(task.copies.begin(), task.copies.end(), [&](size_t other) {
               const std::string* const there = value_at(other, tag);
               return there != nullptr && *there == *value;
             });
    }));
  }

  // For one more copy: where its state is, else where the least is to do. Nothing: there is none.
  std::optional<size_t> FindPlace(const Task& task, const std::vector<std::string>& tags,
                                  bool only_known) const {
    std::optional<size_t> best;
    size_t shared = tags.size() + 1;
    const auto look = [&](size_t process) {
      if (Has(task, process)) return;
      const size_t with_this = SharedTags(task, process, tags);
      if (with_this < shared) best = process;
      shared = std::min(shared, with_this);
    };
    for (const size_t process : task.state_at) {
      if (processes_[process].load() < static_cast<double>(load_max_)) look(process);
    }
    if (only_known) return shared == 0 ? best : std::nullopt;
    size_t looked_at = 0;
    for (const auto& [load, process] : by_load_) {
      if (shared == 0 || ++looked_at > kCandidatesMax + task.copies.size()) break;
      look(process);
    }
    return best;
  }

  void GiveStandby(Task& task, size_t to) {
    Process& process = processes_[to];
    const auto had_it = [&](size_t seat) {
      return seats_[seat].member->current.standby.contains(task.id);
    };
    const size_t seat =
        *std::min_element(process.seats.begin(), process.seats.end(), [&](size_t a, size_t b) {
          return std::pair(!had_it(a), seats_[a].count()) <
                 std::pair(!had_it(b), seats_[b].count());
        });
    seats_[seat].tasks.standby.insert(task.id);
    task.copies.push_back(to);
    by_load_.erase({process.load(), to});
    ++process.tasks;
    by_load_.emplace(process.load(), to);
  }

  std::vector<Seat> seats_;  // By member id.
  std::vector<Process> processes_;
  std::vector<Task> tasks_;
  std::map<TaskId, size_t> active_before_;  // The member's seat.
  size_t active_ = 0;                       // Active tasks, dealt or being dealt.
  size_t least_ = 0;                        // Of them for each member.
  double surplus_limit_ = 0;                // Per thread of a process.
  size_t left_at_limit_ = 0;                // Processes at the limit that may still get one more.
  size_t load_max_ = 0;
  std::set<std::pair<double, size_t>> by_load_;  // Processes.
};

}  // namespace

TaskAssignment AssignTasks(std::span<const TaskAssignorMember> members,
                           const std::map<std::string, TopologyPlan::Subtopology>& subtopologies,
                           const StandbyTasks& standby) {
  if (members.empty()) return {};
  Dealer dealer(members, subtopologies);
  dealer.DealActive(/*stateful=*/true);
  dealer.DealActive(/*stateful=*/false);
  if (standby.replicas > 0) dealer.DealStandby(standby);
  return dealer.Take();
}

}  // namespace garam
