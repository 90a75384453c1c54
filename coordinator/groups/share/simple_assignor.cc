#include "coordinator/groups/share/simple_assignor.h"

#include <algorithm>
#include <cstddef>
#include <deque>
#include <map>
#include <utility>
#include <vector>

#include "common/status.h"
#include "coordinator/groups/base/group_view.h"

namespace garam {
namespace {

// Assigns the topics that have the same subscribers. It numbers their partitions consecutively.
class SimpleAssignment {
 public:
  // `subscribers` and `topics` are indexes into `view`. There is at least one partition.
  SimpleAssignment(const GroupView& view, const std::vector<size_t>& subscribers,
                   const std::vector<int32_t>& topics) {
    for (const size_t subscriber : subscribers) members_.push_back({subscriber});
    for (const int32_t index : topics) {
      const AssignorTopic& topic = *view.topics[index];
      for (Member& member : members_)
        AddCurrent(view.members[member.index]->current, topic, member);
      for (int32_t i = 0; i < topic.partition_count; ++i) partitions_.push_back({topic.id, i});
    }
    sharing_ = (members_.size() + partitions_.size() - 1) / partitions_.size();
    quota_ = sharing_ * partitions_.size() / members_.size();
    extras_ = sharing_ * partitions_.size() % members_.size();
  }

  // `loads` has the number of partitions of each member of the view, and is updated.
  void Run(std::vector<TopicPartitions>& assignments, std::vector<size_t>& loads) {
    std::ranges::stable_sort(members_, {},
                             [&](const Member& member) { return loads[member.index]; });
    for (Member& member : members_) Keep(member, quota_);
    for (Member& member : members_) {
      if (extras_ == 0) break;
      Keep(member, quota_ + 1);
      if (member.assigned.size() > quota_) --extras_;
    }
    std::deque<size_t> vacancies = Vacancies();
    Fill(quota_, vacancies);
    Fill(quota_ + 1, vacancies);
    for (Member& member : members_) {
      std::ranges::sort(member.assigned);
      for (const size_t partition : member.assigned) {
        assignments[member.index][partitions_[partition].topic].push_back(
            partitions_[partition].index);
      }
      loads[member.index] += member.assigned.size();
    }
  }

 private:
  struct Member {
    size_t index;
    std::vector<size_t> current{};
    size_t examined = 0;  // The number of examined elements of `current`.
    std::vector<size_t> assigned{};
  };
  struct SharedPartition {
    TopicId topic;
    int32_t index;
    size_t member_count = 0;
  };

  // Call it before the topic's partitions are numbered.
  void AddCurrent(const TopicPartitions& current, const AssignorTopic& topic,
                  Member& member) const {
    const auto found = current.find(topic.id);
    if (found == current.end()) return;
    for (const int32_t index : found->second) {
      if (index >= 0 && index < topic.partition_count) {
        member.current.push_back(partitions_.size() + static_cast<size_t>(index));
      }
    }
  }

  void Keep(Member& member, size_t count) {
    while (member.assigned.size() < count && member.examined < member.current.size()) {
      const size_t partition = member.current[member.examined++];
      if (partitions_[partition].member_count == sharing_) continue;
      ++partitions_[partition].member_count;
      member.assigned.push_back(partition);
    }
  }

  // Each partition once for every member that it lacks.
  std::deque<size_t> Vacancies() const {
    std::deque<size_t> vacancies;
    for (size_t count = 0; count < sharing_; ++count) {
      for (size_t partition = 0; partition < partitions_.size(); ++partition) {
        if (partitions_[partition].member_count <= count) vacancies.push_back(partition);
      }
    }
    return vacancies;
  }

  // Gives vacancies in turn to the members that have fewer than `count` partitions.
  void Fill(size_t count, std::deque<size_t>& vacancies) {
    std::deque<Member*> waiting;
    for (Member& member : members_) {
      if (member.assigned.size() < count) waiting.push_back(&member);
    }
    while (!waiting.empty() && !vacancies.empty()) {
      Member& member = *waiting.front();
      waiting.pop_front();
      // With sharing, the quota is 1, so a waiting member has at most one partition. More members
      // wait for a second partition than share any one, so one of them can take the vacancy.
      const bool has_it = !member.assigned.empty() && member.assigned[0] == vacancies.front();
      if (!has_it) {
        member.assigned.push_back(vacancies.front());
        vacancies.pop_front();
      }
      if (member.assigned.size() < count) waiting.push_back(&member);
    }
  }

  std::vector<Member> members_;
  std::vector<SharedPartition> partitions_;
  size_t sharing_ = 0;  // Members per partition.
  size_t quota_ = 0;    // Partitions per member, at least.
  size_t extras_ = 0;   // The number of members that may still keep one more.
};

}  // namespace

absl::StatusOr<GroupAssignment> AssignSimple(std::span<const AssignorMember> members,
                                             std::span<const AssignorTopic> topics) {
  ASSIGN_OR_RETURN(const GroupView view, GroupView::Of(members, topics));
  std::vector<std::vector<size_t>> subscribers(view.topics.size());
  for (size_t member = 0; member < view.members.size(); ++member) {
    for (const int32_t topic : view.TopicsOf(member)) subscribers[topic].push_back(member);
  }
  std::map<std::vector<size_t>, std::vector<int32_t>> topics_by_subscribers;
  for (size_t topic = 0; topic < view.topics.size(); ++topic) {
    if (subscribers[topic].empty() || view.topics[topic]->partition_count == 0) continue;
    topics_by_subscribers[std::move(subscribers[topic])].push_back(static_cast<int32_t>(topic));
  }
  std::vector<TopicPartitions> assignments(view.members.size());
  std::vector<size_t> loads(view.members.size());
  for (const auto& [their_members, their_topics] : topics_by_subscribers) {
    SimpleAssignment(view, their_members, their_topics).Run(assignments, loads);
  }
  GroupAssignment result;
  for (size_t member = 0; member < view.members.size(); ++member) {
    result[view.members[member]->member_id] = std::move(assignments[member]);
  }
  return result;
}

}  // namespace garam
