#include "cli/garam/move_plan.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <set>

#include "cli/garam/hints.h"

namespace garam::cli {
namespace {

using testing::ElementsAre;
using testing::HasSubstr;
using testing::IsEmpty;
using Replicas = std::vector<int32_t>;

std::vector<Placement> Topic(const std::vector<Replicas>& partitions) {
  std::vector<Placement> placements;
  for (const Replicas& replicas : partitions) {
    placements.push_back({"t", static_cast<int32_t>(placements.size()), replicas});
  }
  return placements;
}

MoveGoal Brokers(const std::set<int32_t>& brokers) {
  MoveGoal goal;
  for (const int32_t broker : brokers) goal.brokers[broker] = {};
  return goal;
}

// The number of replicas on each broker after the moves.
std::map<int32_t, int> LoadAfter(std::vector<Placement> placements,
                                 const std::vector<Placement>& moves) {
  for (const Placement& move : moves) placements[static_cast<size_t>(move.partition)] = move;
  std::map<int32_t, int> load;
  for (const Placement& placement : placements) {
    EXPECT_EQ(std::set<int32_t>(placement.replicas.begin(), placement.replicas.end()).size(),
              placement.replicas.size());
    for (const int32_t broker : placement.replicas) ++load[broker];
  }
  return load;
}

TEST(MovePlanTest, DrainedReplicasGoToTheLeastLoadedBroker) {
  const auto moves = PlanMoves(Topic({{3, 1}, {1, 2}, {2, 3}, {1, 2}}), Brokers({1, 2, 4}));
  ASSERT_TRUE(moves.ok()) << moves.status();
  EXPECT_THAT(*moves, ElementsAre(Placement{"t", 0, {4, 1}}, Placement{"t", 2, {2, 4}}));
}

TEST(MovePlanTest, UnchangedPartitionsAreNotMoves) {
  const auto moves = PlanMoves(Topic({{1, 2}, {2, 1}}), Brokers({1, 2, 3}));
  ASSERT_TRUE(moves.ok()) << moves.status();
  EXPECT_THAT(*moves, IsEmpty());
}

TEST(MovePlanTest, ReplicasStayInDifferentRacks) {
  MoveGoal goal;
  goal.brokers = {{1, {"a"}}, {2, {"a"}}, {4, {"b"}}};
  // Broker 2 has no replicas, but it is in the same rack as broker 1.
  const auto moves = PlanMoves(Topic({{1, 3}, {4, 1}, {4, 1}}), goal);
  ASSERT_TRUE(moves.ok()) << moves.status();
  EXPECT_THAT(*moves, ElementsAre(Placement{"t", 0, {1, 4}}));
}

TEST(MovePlanTest, ADownBrokerKeepsItsReplicasAndGetsNoMore) {
  MoveGoal goal = Brokers({1, 2, 4});
  goal.brokers[2].is_up = false;
  const auto moves = PlanMoves(Topic({{3, 2}, {1, 3}}), goal);
  ASSERT_TRUE(moves.ok()) << moves.status();
  EXPECT_THAT(LoadAfter(Topic({{3, 2}, {1, 3}}), *moves),
              ElementsAre(testing::Pair(1, 1), testing::Pair(2, 1), testing::Pair(4, 2)));
}

TEST(MovePlanTest, TooFewBrokersAreAnError) {
  const absl::Status status = PlanMoves(Topic({{1, 2, 3}}), Brokers({1, 2})).status();
  EXPECT_THAT(std::string(status.message()), HasSubstr("partition 0 of topic t needs 3 brokers"));
  EXPECT_THAT(HintFor(status), HasSubstr("--replicas"));
}

TEST(MovePlanTest, ANewBrokerGetsItsShareAndNoMore) {
  const std::vector<Placement> before =
      Topic({{1, 2}, {2, 3}, {3, 1}, {1, 2}, {2, 3}, {3, 1}, {1, 2}, {2, 3}});
  MoveGoal goal = Brokers({1, 2, 3, 4});
  goal.is_even = true;
  const auto moves = PlanMoves(before, goal);
  ASSERT_TRUE(moves.ok()) << moves.status();
  for (const auto& [broker, load] : LoadAfter(before, *moves)) EXPECT_EQ(load, 4) << broker;
  size_t copied = 0;
  for (const Placement& move : *moves) {
    const Replicas& had = before[static_cast<size_t>(move.partition)].replicas;
    for (const int32_t each : move.replicas) {
      if (std::find(had.begin(), had.end(), each) == had.end()) ++copied;
    }
  }
  EXPECT_EQ(copied, 4u);
}

TEST(MovePlanTest, LeadershipsAreSpreadToo) {
  MoveGoal goal = Brokers({1, 2, 3});
  goal.is_even = true;
  const auto moves = PlanMoves(Topic({{1, 2, 3}, {1, 2, 3}, {1, 2, 3}}), goal);
  ASSERT_TRUE(moves.ok()) << moves.status();
  EXPECT_THAT(*moves, ElementsAre(Placement{"t", 0, {2, 1, 3}}, Placement{"t", 1, {3, 2, 1}}));
}

TEST(MovePlanTest, AddsAndRemovesReplicas) {
  MoveGoal goal = Brokers({1, 2, 3});
  goal.replicas = 3;
  EXPECT_THAT(*PlanMoves(Topic({{2}}), goal), ElementsAre(Placement{"t", 0, {2, 1, 3}}));
  goal.replicas = 1;
  EXPECT_THAT(*PlanMoves(Topic({{2, 1, 3}}), goal), ElementsAre(Placement{"t", 0, {2}}));
}

TEST(MovePlanTest, PinnedPartitionsCountAsLoad) {
  std::vector<Placement> placements = Topic({{1}, {1}, {3}});
  placements[0].may_move = placements[1].may_move = false;
  const auto moves = PlanMoves(placements, Brokers({1, 2}));
  ASSERT_TRUE(moves.ok()) << moves.status();
  EXPECT_THAT(*moves, ElementsAre(Placement{"t", 2, {2}}));
}

}  // namespace
}  // namespace garam::cli
