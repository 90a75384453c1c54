#include "coordinator/groups/share/simple_assignor.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <algorithm>
#include <map>
#include <set>
#include <string>
#include <vector>

#include "common/testing/status_matchers.h"
#include "coordinator/groups/base/rebalance.h"
#include "coordinator/groups/share/share_group_types.h"
#include "tests/unit/coordinator/groups/fake_topics.h"

namespace garam {
namespace {

class SimpleAssignorTest : public ::testing::Test {
 protected:
  void AddMembers(size_t count, const std::vector<std::string>& topics) {
    for (size_t i = 0; i < count; ++i) {
      AssignorMember& member = members_.emplace_back();
      member.member_id = "m" + std::to_string(random_.Below(1'000'000'000));
      for (const std::string& topic : topics) member.topics.push_back(topics_.IdOf(topic));
      std::ranges::sort(member.topics);
    }
  }
  // Makes the result the current assignment, and returns the number of newly assigned partitions.
  int32_t Assign() {
    std::vector<AssignorTopic> topics;
    for (const auto& [name, topic] : topics_.all()) topics.push_back(topic);
    const GroupAssignment assignment = AssignSimple(members_, topics).value();
    int32_t gained = 0;
    for (AssignorMember& member : members_) {
      gained += CountGainedPartitions(member.current, assignment.at(member.member_id));
      member.current = assignment.at(member.member_id);
    }
    return gained;
  }
  // For members with the same subscription.
  void ExpectEven(size_t partition_count) const {
    std::map<TopicIdPartition, size_t> sharing;
    std::set<size_t> counts;
    for (const AssignorMember& member : members_) {
      size_t count = 0;
      for (const auto& [topic, partitions] : member.current) {
        ASSERT_EQ(std::ranges::adjacent_find(partitions, std::greater_equal()), partitions.end());
        for (const int32_t partition : partitions) ++sharing[{topic, partition}];
        count += partitions.size();
      }
      counts.insert(count);
    }
    ASSERT_GE(*counts.begin(), 1U);
    ASSERT_LE(*counts.rbegin() - *counts.begin(), 1U);
    ASSERT_EQ(sharing.size(), partition_count);
    for (const auto& [partition, count] : sharing) {
      ASSERT_EQ(count, (members_.size() + partition_count - 1) / partition_count);
    }
  }

  SeededRandom random_{5};
  FakeTopics topics_;
  std::vector<AssignorMember> members_;
};

TEST_F(SimpleAssignorTest, EveryChangeGivesAnEvenAssignmentThatThenStaysTheSame) {
  int32_t partitions = 1;
  topics_.Set("a", 1);
  topics_.Set("b", 1);
  for (int step = 0; step < 3000 && !HasFailure(); ++step) {
    if (random_.Below(4) == 0) {
      partitions = 1 + static_cast<int32_t>(random_.Below(9));
      topics_.Set("b", partitions);
    }
    for (uint64_t i = random_.Below(6); i > 0 && !members_.empty(); --i) {
      members_.erase(members_.begin() + static_cast<ptrdiff_t>(random_.Below(members_.size())));
    }
    AddMembers(members_.size() < 25 ? 1 + random_.Below(4) : 0, {"a", "b"});
    Assign();
    ExpectEven(static_cast<size_t>(partitions) + 1);
    EXPECT_EQ(Assign(), 0);
  }
}

TEST_F(SimpleAssignorTest, OnlyThePartitionsOfAJoiningOrLeavingMemberMove) {
  topics_.Set("a", 12);
  AddMembers(3, {"a"});
  Assign();
  AddMembers(1, {"a"});
  EXPECT_EQ(Assign(), 3);
  members_.erase(members_.begin());
  EXPECT_EQ(Assign(), 3);
}

TEST_F(SimpleAssignorTest, TenMembersShareOnePartition) {
  topics_.Set("a", 1);
  AddMembers(10, {"a"});
  EXPECT_EQ(Assign(), 10);
  ExpectEven(1);
}

TEST_F(SimpleAssignorTest, MembersGetOnlyTheTopicsThatTheySubscribeTo) {
  topics_.Set("a", 2);
  topics_.Set("b", 3);
  topics_.Set("unused", 1);
  const TopicId a = topics_.IdOf("a");
  const TopicId b = topics_.IdOf("b");
  AddMembers(1, {"a", "b"});
  AddMembers(1, {"b"});
  AddMembers(1, {});
  members_[1].current = {{a, {0}}, {b, {1, 2, 7}}};
  Assign();
  EXPECT_EQ(members_[0].current, (TopicPartitions{{a, {0, 1}}, {b, {0}}}));
  EXPECT_EQ(members_[1].current, (TopicPartitions{{b, {1, 2}}}));
  EXPECT_EQ(members_[2].current, TopicPartitions());
}

TEST_F(SimpleAssignorTest, TheOrderOfTheMembersDoesNotMatter) {
  topics_.Set("a", 3);
  AddMembers(7, {"a"});
  const std::vector<AssignorTopic> topics = {topics_.all().at("a")};
  const GroupAssignment first = AssignSimple(members_, topics).value();
  std::ranges::reverse(members_);
  EXPECT_EQ(AssignSimple(members_, topics).value(), first);
  EXPECT_THAT(AssignSimple(members_, {}), FailsWith(Errc::kUnknownTopicId));
}

TEST_F(SimpleAssignorTest, AssignsTenThousandPartitionsToAThousandMembers) {
  topics_.Set("a", 10'000);
  AddMembers(999, {"a"});
  Assign();
  AddMembers(1, {"a"});
  EXPECT_EQ(Assign(), 10);
  ExpectEven(10'000);
}

}  // namespace
}  // namespace garam
