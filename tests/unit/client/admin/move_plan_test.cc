#include "client/admin/move_plan.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <algorithm>
#include <numeric>
#include <random>
#include <set>

#include "client/core/hint.h"

namespace garam::admin {
namespace {

using testing::ElementsAre;
using testing::HasSubstr;
using testing::IsEmpty;
using Replicas = std::vector<int32_t>;

std::vector<Placement> TopicWith(const std::vector<Replicas>& partitions) {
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
  const auto moves = PlanMoves(TopicWith({{3, 1}, {1, 2}, {2, 3}, {1, 2}}), Brokers({1, 2, 4}));
  ASSERT_TRUE(moves.ok()) << moves.status();
  EXPECT_THAT(*moves, ElementsAre(Placement{"t", 0, {4, 1}}, Placement{"t", 2, {2, 4}}));
}

TEST(MovePlanTest, UnchangedPartitionsAreNotMoves) {
  const auto moves = PlanMoves(TopicWith({{1, 2}, {2, 1}}), Brokers({1, 2, 3}));
  ASSERT_TRUE(moves.ok()) << moves.status();
  EXPECT_THAT(*moves, IsEmpty());
}

TEST(MovePlanTest, ReplicasStayInDifferentRacks) {
  MoveGoal goal;
  goal.brokers = {{1, {"a"}}, {2, {"a"}}, {4, {"b"}}};
  // Broker 2 has no replicas, but it is in the same rack as broker 1.
  const auto moves = PlanMoves(TopicWith({{1, 3}, {4, 1}, {4, 1}}), goal);
  ASSERT_TRUE(moves.ok()) << moves.status();
  EXPECT_THAT(*moves, ElementsAre(Placement{"t", 0, {1, 4}}));
}

TEST(MovePlanTest, ADownBrokerKeepsItsReplicasAndGetsNoMore) {
  MoveGoal goal = Brokers({1, 2, 4});
  goal.brokers[2].is_up = false;
  const auto moves = PlanMoves(TopicWith({{3, 2}, {1, 3}}), goal);
  ASSERT_TRUE(moves.ok()) << moves.status();
  EXPECT_THAT(LoadAfter(TopicWith({{3, 2}, {1, 3}}), *moves),
              ElementsAre(testing::Pair(1, 1), testing::Pair(2, 1), testing::Pair(4, 2)));
}

TEST(MovePlanTest, TooFewBrokersAreAnError) {
  const absl::Status status = PlanMoves(TopicWith({{1, 2, 3}}), Brokers({1, 2})).status();
  EXPECT_THAT(std::string(status.message()), HasSubstr("partition 0 of topic t needs 3 brokers"));
  EXPECT_THAT(client::AttachedHint(status).value_or(""), HasSubstr("--replicas"));
}

TEST(MovePlanTest, ANewBrokerGetsItsShareAndNoMore) {
  const std::vector<Placement> before =
      TopicWith({{1, 2}, {2, 3}, {3, 1}, {1, 2}, {2, 3}, {3, 1}, {1, 2}, {2, 3}});
  MoveGoal goal = Brokers({1, 2, 3, 4});
  goal.is_even = true;
  const auto moves = PlanMoves(before, goal);
  ASSERT_TRUE(moves.ok()) << moves.status();
  for (const auto& [broker, load] : LoadAfter(before, *moves)) EXPECT_EQ(load, 4) << broker;
  size_t copied = 0;
  for (const Placement& move : *moves) {
    const Replicas& had = before[static_cast<size_t>(move.partition)].replicas;
    for (const int32_t each : move.replicas) {
      if (!std::ranges::contains(had, each)) ++copied;
    }
  }
  EXPECT_EQ(copied, 4u);
}

TEST(MovePlanTest, LeadershipsAreSpreadToo) {
  MoveGoal goal = Brokers({1, 2, 3});
  goal.is_even = true;
  const auto moves = PlanMoves(TopicWith({{1, 2, 3}, {1, 2, 3}, {1, 2, 3}}), goal);
  ASSERT_TRUE(moves.ok()) << moves.status();
  EXPECT_THAT(*moves, ElementsAre(Placement{"t", 0, {2, 1, 3}}, Placement{"t", 1, {3, 2, 1}}));
}

TEST(MovePlanTest, AddsAndRemovesReplicas) {
  MoveGoal goal = Brokers({1, 2, 3});
  goal.replicas = 3;
  EXPECT_THAT(*PlanMoves(TopicWith({{2}}), goal), ElementsAre(Placement{"t", 0, {2, 1, 3}}));
  goal.replicas = 1;
  EXPECT_THAT(*PlanMoves(TopicWith({{2, 1, 3}}), goal), ElementsAre(Placement{"t", 0, {2}}));
}

TEST(MovePlanTest, PinnedPartitionsCountAsLoad) {
  std::vector<Placement> placements = TopicWith({{1}, {1}, {3}});
  placements[0].may_move = placements[1].may_move = false;
  const auto moves = PlanMoves(placements, Brokers({1, 2}));
  ASSERT_TRUE(moves.ok()) << moves.status();
  EXPECT_THAT(*moves, ElementsAre(Placement{"t", 2, {2}}));
}

TEST(MovePlanTest, FewerReplicasStayInDifferentRacks) {
  MoveGoal goal;
  goal.brokers = {{1, {"a"}}, {2, {"b"}}, {3, {"a"}}};
  goal.replicas = 2;
  EXPECT_THAT(*PlanMoves(TopicWith({{1, 2, 3}}), goal), ElementsAre(Placement{"t", 0, {1, 2}}));
}

constexpr int64_t kMiB = 1 << 20;
using Loads = std::map<int32_t, int64_t>;

// Appends `count` partitions with these replicas and this size.
void Add(std::vector<Placement>& placements, int count, const Replicas& replicas, int64_t bytes) {
  for (int i = 0; i < count; ++i) {
    placements.push_back({"t", static_cast<int32_t>(placements.size()), replicas, true, bytes});
  }
}

// An even spread over the brokers 1 to `brokers`, which take turns in `racks` racks.
MoveGoal Even(int32_t brokers, int32_t racks = 1) {
  MoveGoal goal{.brokers = {}, .is_even = true};
  for (int32_t id = 1; id <= brokers; ++id) goal.brokers[id].rack = std::to_string(id % racks);
  return goal;
}

struct Outcome {
  std::vector<Placement> placements;
  Loads bytes;
  Loads replicas;
  Loads leaders;
  int64_t copied_bytes = 0;
  int64_t steps = 0;
};

// Plans and applies the moves.
Outcome After(const std::vector<Placement>& before, const MoveGoal& goal) {
  Outcome outcome;
  outcome.placements = before;
  const auto moves = PlanMoves(before, goal, &outcome.steps);
  EXPECT_TRUE(moves.ok()) << moves.status();
  for (const Placement& move : moves.value_or(std::vector<Placement>())) {
    Placement& placement = outcome.placements[static_cast<size_t>(move.partition)];
    for (const int32_t broker : move.replicas) {
      if (!std::ranges::contains(placement.replicas, broker)) outcome.copied_bytes += move.bytes;
    }
    placement = move;
  }
  for (const auto& [id, target] : goal.brokers) {
    outcome.bytes[id] = outcome.replicas[id] = outcome.leaders[id] = 0;
  }
  for (const Placement& placement : outcome.placements) {
    ++outcome.leaders[placement.replicas.front()];
    for (const int32_t broker : placement.replicas) {
      outcome.bytes[broker] += placement.bytes;
      ++outcome.replicas[broker];
    }
  }
  return outcome;
}

int64_t Most(const Loads& loads) {
  return std::ranges::max_element(loads, {}, &Loads::value_type::second)->second;
}

int64_t Spread(const Loads& loads) {
  return Most(loads) - std::ranges::min_element(loads, {}, &Loads::value_type::second)->second;
}

TEST(MovePlanTest, BytesDecideBeforeCounts) {
  std::vector<Placement> before;
  Add(before, 1, {1}, 600 * kMiB);
  Add(before, 6, {1}, 100 * kMiB);
  const Outcome after = After(before, Even(2));
  EXPECT_EQ(Spread(after.bytes), 0);
  EXPECT_EQ(after.copied_bytes, 600 * kMiB);
}

TEST(MovePlanTest, SmallPartitionsEvenOutTheCountsAndLeaders) {
  std::vector<Placement> before;
  Add(before, 4, {1, 2, 3}, 900 * kMiB);
  Add(before, 4, {1, 2, 3}, 2 * kMiB);  // Small beside the first four.
  Add(before, 12, {1, 2, 3}, 0);
  const Outcome after = After(before, Even(4));
  EXPECT_LE(Spread(after.bytes), 8 * kMiB);
  EXPECT_EQ(Spread(after.replicas), 0);
  EXPECT_EQ(Spread(after.leaders), 0);
}

TEST(MovePlanTest, SmallPartitionsDoNotCrowdTogetherToMakeUpForALargeOne) {
  std::vector<Placement> before;
  Add(before, 1, {1}, 100'000 * kMiB);
  Add(before, 49, {1}, 5 * kMiB);
  Add(before, 50, {2}, 5 * kMiB);
  EXPECT_THAT(*PlanMoves(before, Even(2)), IsEmpty());
}

TEST(MovePlanTest, PartitionsBelowAMebibyteAreSpreadByCount) {
  std::vector<Placement> before;
  Add(before, 1, {1}, kMiB - 1);
  Add(before, 9, {1}, 1'000);
  EXPECT_EQ(Spread(After(before, Even(2)).replicas), 0);
}

TEST(MovePlanTest, AMoveThatGainsLittleIsNotMade) {
  std::vector<Placement> before;
  Add(before, 2, {1}, 100 * kMiB);
  Add(before, 1, {2}, 90 * kMiB);
  EXPECT_THAT(*PlanMoves(before, Even(2)), IsEmpty());
}

TEST(MovePlanTest, BalancingStartsAboveFivePercentAndEndsAtOne) {
  std::vector<Placement> before;
  Add(before, 1'000, {1}, 10 * kMiB);
  Add(before, 955, {2}, 10 * kMiB);
  EXPECT_THAT(*PlanMoves(before, Even(2)), IsEmpty());
  Add(before, 10, {1}, 10 * kMiB);
  EXPECT_LE(Spread(After(before, Even(2)).replicas), 10);
}

TEST(MovePlanTest, BytesMoveOnlyWithinARackIfEveryRackHasAReplica) {
  std::vector<Placement> before;
  Add(before, 4, {1, 2, 3}, 100 * kMiB);
  const Outcome after = After(before, Even(4, 3));
  EXPECT_EQ(after.replicas, (Loads{{1, 2}, {2, 4}, {3, 4}, {4, 2}}));
}

TEST(MovePlanTest, PinnedPartitionsCountWithTheirBytes) {
  std::vector<Placement> before;
  Add(before, 1, {1}, 400 * kMiB);
  before[0].may_move = false;
  Add(before, 4, {1}, 100 * kMiB);
  EXPECT_EQ(After(before, Even(2)).replicas, (Loads{{1, 1}, {2, 4}}));
}

TEST(MovePlanTest, AddedAndRemovedReplicasEvenOutTheBytes) {
  std::vector<Placement> before;
  Add(before, 3, {1}, 100 * kMiB);
  Add(before, 1, {1}, 300 * kMiB);
  MoveGoal goal = Brokers({1, 2, 3});
  goal.replicas = 2;
  const Loads even{{1, 600 * kMiB}, {2, 300 * kMiB}, {3, 300 * kMiB}};
  EXPECT_EQ(After(before, goal).bytes, even);
  for (Placement& placement : before) placement.replicas = {1, 2, 3};
  EXPECT_EQ(After(before, goal).bytes, even);
}

class RandomCluster {
 public:
  explicit RandomCluster(uint32_t seed) : random_(seed) {}

  int32_t Between(int32_t low, int32_t high) {
    return low + static_cast<int32_t>(random_() % static_cast<uint32_t>(high - low + 1));
  }

  // A quarter of the partitions is empty. The others have between 1 and 2^`bits` MiB.
  std::vector<Placement> Partitions(int count, int32_t brokers, size_t replicas, int32_t bits) {
    Replicas ids(static_cast<size_t>(brokers));
    std::iota(ids.begin(), ids.end(), 1);
    std::vector<Placement> placements;
    for (int i = 0; i < count; ++i) {
      Replicas chosen;
      std::ranges::sample(ids, std::back_inserter(chosen), static_cast<int>(replicas), random_);
      std::ranges::shuffle(chosen, random_);
      const int64_t kibibytes = Between(1 << 10, 1 << (10 + Between(0, bits)));
      Add(placements, 1, chosen, Between(0, 3) == 0 ? 0 : kibibytes << 10);
    }
    return placements;
  }

 private:
  std::mt19937 random_;
};

size_t RacksOf(const Replicas& replicas, const MoveGoal& goal) {
  std::set<std::string> racks;
  for (const int32_t broker : replicas) {
    if (goal.brokers.contains(broker)) racks.insert(goal.brokers.at(broker).rack);
  }
  return racks.size();
}

void ExpectAllowed(const Placement& before, const Placement& after, const MoveGoal& goal) {
  if (!before.may_move) {
    EXPECT_EQ(after, before);
    return;
  }
  const size_t wanted = goal.replicas == 0 ? before.replicas.size() : goal.replicas;
  EXPECT_EQ(after.replicas.size(), wanted);
  EXPECT_EQ(std::set(after.replicas.begin(), after.replicas.end()).size(), wanted);
  EXPECT_GE(RacksOf(after.replicas, goal), std::min(wanted, RacksOf(before.replicas, goal)));
  for (const int32_t broker : after.replicas) {
    ASSERT_TRUE(goal.brokers.contains(broker));
    if (!goal.brokers.at(broker).is_up) {
      EXPECT_THAT(before.replicas, testing::Contains(broker));
    }
  }
}

TEST(MovePlanTest, RandomPlansKeepTheRulesAndAreFinal) {
  for (uint32_t seed = 0; seed < 1'000 && !HasFailure(); ++seed) {
    SCOPED_TRACE(seed);
    RandomCluster random(seed);
    const int32_t old_brokers = random.Between(3, 7);
    const int32_t brokers = std::max(5, old_brokers + random.Between(0, 3));
    const int count = random.Between(1, 80);
    const auto replicas = static_cast<size_t>(random.Between(1, 3));
    std::vector<Placement> before =
        random.Partitions(count, old_brokers, replicas, random.Between(0, 16));
    for (Placement& placement : before) placement.may_move = random.Between(0, 9) > 0;
    MoveGoal goal = Even(brokers, random.Between(1, 4));
    if (random.Between(0, 2) == 0) goal.brokers[random.Between(1, brokers)].is_up = false;
    if (random.Between(0, 2) == 0) goal.brokers.erase(random.Between(1, brokers));
    if (random.Between(0, 2) == 0) goal.replicas = static_cast<size_t>(random.Between(1, 3));
    const Outcome after = After(before, goal);
    for (size_t i = 0; i < before.size(); ++i) ExpectAllowed(before[i], after.placements[i], goal);
    EXPECT_THAT(*PlanMoves(after.placements, goal), IsEmpty());
  }
}

// Whether an empty partition could move to a broker that has at least two replicas fewer.
bool CanEvenOutCountsForFree(const Outcome& outcome) {
  for (const Placement& placement : outcome.placements) {
    if (placement.bytes > 0) continue;
    for (const auto& [to, count] : outcome.replicas) {
      if (std::ranges::contains(placement.replicas, to)) continue;
      for (const int32_t from : placement.replicas) {
        if (outcome.replicas.at(from) - count >= 2) return true;
      }
    }
  }
  return false;
}

TEST(MovePlanTest, RandomClustersGiveANewBrokerItsShareAndCopyLittleElse) {
  for (uint32_t seed = 0; seed < 100 && !HasFailure(); ++seed) {
    SCOPED_TRACE(seed);
    RandomCluster random(seed);
    const int32_t brokers = random.Between(3, 6);
    const int count = random.Between(200, 400);
    const std::vector<Placement> before =
        After(random.Partitions(count, brokers, 3, random.Between(0, 10)), Even(brokers))
            .placements;
    Outcome after = After(before, Even(brokers + 1));
    EXPECT_LE(Spread(after.bytes), Most(after.bytes) / 20);
    EXPECT_LE(after.copied_bytes, after.bytes[brokers + 1] * 11 / 10);
    EXPECT_FALSE(CanEvenOutCountsForFree(after));
    EXPECT_LE(Spread(after.leaders), 1);
  }
}

TEST(MovePlanTest, TheWorkForThirtyBrokersIsLinearInThePartitions) {
  for (const auto& [old_brokers, racks] : {std::pair(29, 1), std::pair(15, 3)}) {
    const MoveGoal goal = Even(30, racks);
    const Outcome few = After(RandomCluster(1).Partitions(5'000, old_brokers, 3, 12), goal);
    const Outcome many = After(RandomCluster(1).Partitions(50'000, old_brokers, 3, 12), goal);
    EXPECT_LE(many.steps, 20 * few.steps) << old_brokers;
    EXPECT_LE(Spread(many.bytes), Most(many.bytes) / 20) << old_brokers;
    EXPECT_LE(Spread(many.replicas), 1) << old_brokers;
    EXPECT_LE(Spread(many.leaders), 1) << old_brokers;
  }
}

}  // namespace
}  // namespace garam::admin
