#include "coordinator/groups/streams/task_assignor.h"

#include <gtest/gtest.h>

#include <algorithm>
#include <utility>

#include "common/random.h"
#include "common/testing/seeds.h"

namespace garam {
namespace {

using TaskCounts = std::map<std::string, size_t>;

class TaskAssignorTest : public ::testing::Test {
 protected:
  TaskAssignorMember& Member(const std::string& id, const std::string& process) {
    TaskAssignorMember& member = members_.emplace_back();
    member.id = id;
    member.process_id = process;
    return member;
  }
  void Subtopology(const std::string& id, int32_t tasks, bool is_stateful) {
    subtopologies_[id] = {tasks, is_stateful, {}};
  }
  void Assign() {
    assigned_ = AssignTasks(members_, subtopologies_, standby_);
    ExpectValid();
  }
  void Reassign() {
    for (TaskAssignorMember& member : members_) member.current = assigned_[member.id];
    Assign();
  }

  static size_t CountStateful(const std::set<TaskId>& tasks, const std::string& stateless) {
    return static_cast<size_t>(std::count_if(tasks.begin(), tasks.end(), [&](const TaskId& task) {
      return !task.subtopology.starts_with(stateless);
    }));
  }

  std::map<std::string, size_t> ActiveByProcess(const std::string& subtopology = "") const {
    std::map<std::string, size_t> counts;
    for (const TaskAssignorMember& member : members_) {
      size_t& count = counts[member.process_id];
      for (const TaskId& task : assigned_.at(member.id).active) {
        count += task.subtopology.starts_with(subtopology) ? 1 : 0;
      }
    }
    return counts;
  }
  void Threads(const std::string& process, int count) {
    for (int i = 0; i < count; ++i) Member(process + std::to_string(i), process);
  }

  // Without its last task, no process has more tasks per thread than another one.
  void ExpectProcessesEven() const {
    std::map<std::string, size_t> threads;
    for (const TaskAssignorMember& member : members_) ++threads[member.process_id];
    const std::map<std::string, size_t> active = ActiveByProcess();
    for (const auto& [busy, most] : active) {
      for (const auto& [idle, least] : active) {
        EXPECT_LE(most * threads[idle], least * threads[busy] + threads[idle])
            << busy << ", " << idle;
      }
    }
  }

  // Checks the guarantees that hold for every assignment.
  void ExpectValid() const {
    ASSERT_EQ(assigned_.size(), members_.size());
    std::map<TaskId, int> active;
    std::map<std::pair<TaskId, std::string>, int> copies;
    std::vector<size_t> counts;
    std::vector<size_t> stateful;
    for (const TaskAssignorMember& member : members_) {
      const TaskSet& tasks = assigned_.at(member.id);
      counts.push_back(tasks.active.size());
      stateful.push_back(CountStateful(tasks.active, "less"));
      for (const TaskId& task : tasks.active) ++active[task];
      for (const auto* const each : {&tasks.active, &tasks.standby}) {
        for (const TaskId& task : *each) {
          EXPECT_EQ(++copies[std::pair(task, member.process_id)], 1) << "twice in a process";
        }
      }
    }
    for (const std::vector<size_t>& each : {counts, stateful}) {
      const auto [least, most] = std::minmax_element(each.begin(), each.end());
      EXPECT_LE(*most - *least, 1u);
    }
    ExpectProcessesEven();
    std::set<std::string> processes;
    for (const TaskAssignorMember& member : members_) processes.insert(member.process_id);
    size_t wanted = 0;
    size_t wanted_copies = 0;
    for (const auto& [id, subtopology] : subtopologies_) {
      const auto tasks = static_cast<size_t>(subtopology.tasks);
      const size_t standby = subtopology.is_stateful ? static_cast<size_t>(standby_.replicas) : 0;
      wanted += tasks;
      wanted_copies += tasks * std::min(1 + standby, processes.size());
    }
    EXPECT_EQ(active.size(), wanted);
    EXPECT_EQ(copies.size(), wanted_copies);
  }

  std::vector<TaskAssignorMember> members_;
  std::map<std::string, TopologyPlan::Subtopology> subtopologies_;
  StandbyTasks standby_;
  TaskAssignment assigned_;
};

TEST_F(TaskAssignorTest, ANewMemberTakesItsShareAndNothingElseMoves) {
  Subtopology("full", 6, true);
  Subtopology("less", 6, false);
  Member("a", "p");
  Member("b", "q");
  Assign();
  const TaskAssignment before = assigned_;
  Member("c", "r");
  Reassign();
  EXPECT_EQ(assigned_["c"].active.size(), 4u);
  for (const char* const id : {"a", "b"}) {
    for (const TaskId& task : assigned_[id].active) {
      EXPECT_TRUE(before.at(id).active.contains(task)) << id << " has got " << task.partition;
    }
  }
}

TEST_F(TaskAssignorTest, TasksSpreadOverProcessesBeforeThreads) {
  Subtopology("full", 4, true);
  Subtopology("less", 2, false);
  Threads("p", 4);
  Threads("q", 4);
  Assign();
  EXPECT_EQ(ActiveByProcess("full"), (TaskCounts{{"p", 2}, {"q", 2}}));
  EXPECT_EQ(ActiveByProcess("less"), (TaskCounts{{"p", 1}, {"q", 1}}));
}

TEST_F(TaskAssignorTest, AProcessWithMoreThreadsGetsMoreTasks) {
  Subtopology("less", 4, false);
  Threads("p", 2);
  Threads("q", 6);
  Assign();
  EXPECT_EQ(ActiveByProcess(), (TaskCounts{{"p", 1}, {"q", 3}}));
}

TEST_F(TaskAssignorTest, ANewProcessGetsTasksAlthoughNoThreadHasTwo) {
  Subtopology("full", 4, true);
  Threads("p", 4);
  Assign();
  Threads("q", 4);
  Reassign();
  EXPECT_EQ(ActiveByProcess(), (TaskCounts{{"p", 2}, {"q", 2}}));
}

TEST_F(TaskAssignorTest, ATaskGoesToItsStandbyWhenItsMemberIsGone) {
  Subtopology("full", 6, true);
  standby_.replicas = 1;
  for (const char* const id : {"a", "b", "c"}) Member(id, id);
  Assign();
  const TaskSet gone = assigned_["a"];
  const TaskAssignment before = assigned_;
  members_.erase(members_.begin());
  Reassign();
  for (const TaskId& task : gone.active) {
    const bool was_standby_of_b = before.at("b").standby.contains(task);
    EXPECT_TRUE(assigned_[was_standby_of_b ? "b" : "c"].active.contains(task)) << task.partition;
  }
}

TEST_F(TaskAssignorTest, AReturningMemberGetsTheTasksOnItsDisk) {
  Subtopology("full", 8, true);
  Member("a", "p");
  Member("b", "q").tasks_on_disk = {{"full", 1}, {"full", 3}, {"full", 5}, {"full", 7}};
  Assign();
  EXPECT_EQ(assigned_["b"].active, members_[1].tasks_on_disk);
}

TEST_F(TaskAssignorTest, StandbyTasksAreInOtherZones) {
  Subtopology("full", 12, true);
  standby_ = {1, {"zone"}};
  std::map<std::string, std::string> zone_of;
  for (const char* const id : {"a", "b", "c", "d", "e", "f"}) {
    zone_of[id] = id[0] < 'd' ? "1" : "2";
    Member(id, id).tags["zone"] = zone_of[id];
  }
  Assign();
  std::map<TaskId, std::set<std::string>> zones;
  for (const auto& [id, tasks] : assigned_) {
    for (const TaskId& task : tasks.active) zones[task].insert(zone_of[id]);
    for (const TaskId& task : tasks.standby) zones[task].insert(zone_of[id]);
  }
  for (const auto& [task, in] : zones) EXPECT_EQ(in.size(), 2u) << task.partition;
}

// Random members with random previous tasks, some of which no longer exist.
TEST_F(TaskAssignorTest, AssignmentsAreBalancedAndSticky) {
  const uint64_t seeds = SeedsToRun(500);
  for (uint64_t seed = 1; seed <= seeds && !HasFailure(); ++seed) {
    SCOPED_TRACE(seed);
    SeededRandom random(seed);
    members_.clear();
    subtopologies_.clear();
    standby_ = {static_cast<int32_t>(random.Below(3)), {}};
    if (random.Below(2) == 0) standby_.tags = {"zone"};
    for (uint64_t i = 0; i <= random.Below(4); ++i) {
      const bool is_stateful = random.Below(2) == 0;
      Subtopology((is_stateful ? "full" : "less") + std::to_string(i),
                  static_cast<int32_t>(random.Below(20)), is_stateful);
    }
    for (uint64_t i = 0; i <= random.Below(9); ++i) {
      TaskAssignorMember& member =
          Member("m" + std::to_string(i), "p" + std::to_string(random.Below(6)));
      member.tags["zone"] = std::to_string(std::hash<std::string>()(member.process_id) % 3);
      for (const auto& [id, subtopology] : subtopologies_) {
        for (int32_t task = 0; task < subtopology.tasks + 2; ++task) {
          if (random.Below(4) == 0) member.current.active.insert({id, task});
          if (random.Below(6) == 0) member.current.standby.insert({id, task});
          if (random.Below(9) == 0) member.tasks_on_disk.insert({id, task});
        }
      }
    }
    Assign();
    const TaskAssignment before = assigned_;
    Reassign();
    for (const auto& [id, tasks] : before) {
      EXPECT_EQ(assigned_.at(id).active, tasks.active) << id << ": nothing had changed";
    }
    std::reverse(members_.begin(), members_.end());
    const TaskAssignment in_order = assigned_;
    Assign();
    EXPECT_EQ(assigned_, in_order) << "the order of members does not count";
  }
}

}  // namespace
}  // namespace garam
