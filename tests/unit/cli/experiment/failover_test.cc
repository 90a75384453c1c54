#include "cli/experiment/failover.h"

#include <gtest/gtest.h>

namespace garam::experiment {
namespace {

Round RoundOf(int32_t broker) {
  Round round;
  round.broker = broker;
  return round;
}

TEST(FailoverTest, ChoosesTheLeaderOfTheMostPartitions) {
  EXPECT_EQ(ChooseLeader({1, 2, 2, 3}, {}), 2);
  EXPECT_EQ(ChooseLeader({1, 2, 2, 3}, {RoundOf(2), RoundOf(2)}), 2);
}

TEST(FailoverTest, BreaksATieByTheFewestKills) {
  EXPECT_EQ(ChooseLeader({1, 2, 3}, {RoundOf(1), RoundOf(3)}), 2);
  EXPECT_EQ(ChooseLeader({1, 2, 3}, {RoundOf(1), RoundOf(1), RoundOf(3), RoundOf(2), RoundOf(2)}),
            3);
  EXPECT_EQ(ChooseLeader({1, 1, 3, 3}, {RoundOf(3), RoundOf(2)}), 1);
}

TEST(FailoverTest, GapsAreThoseOfThePartitionsThatTheBrokerLed) {
  const auto partition = [](bool was_led, int64_t gap, int64_t elected) {
    Round::Partition result{.was_led = was_led, .elected_ns = elected, .gaps = {}};
    result.gaps.acknowledged.longest_ns = gap;
    return result;
  };
  Round round;
  round.partitions = {partition(true, 20, 12), partition(false, 90, -1), partition(true, 30, 15)};
  EXPECT_EQ(round.led(), 2u);
  EXPECT_EQ(round.LongestGap(&Ledger::Gaps::acknowledged).longest_ns, 30);
  EXPECT_EQ(round.elected_ns(), 15);
  // A controller or coordinator may lead none of them.
  round.partitions = {partition(false, 5, -1), partition(false, 7, -1)};
  EXPECT_EQ(round.LongestGap(&Ledger::Gaps::acknowledged).longest_ns, 7);
  EXPECT_EQ(round.elected_ns(), -1);
}

TEST(FailoverTest, ReadsCanFailARunOnlyWithTwoBrokersDown) {
  FailoverResult result;
  result.counts.vanished = 1;
  EXPECT_FALSE(result.HasLostRecords());
  result.brokers_down = 2;
  EXPECT_TRUE(result.HasLostRecords());
  result.counts.vanished = 0;
  result.rounds.push_back(RoundOf(1));
  result.rounds[0].majority_loss = MajorityLoss();
  result.rounds[0].majority_loss->records.withheld = 1;
  EXPECT_FALSE(result.HasLostRecords());
  result.rounds[0].majority_loss->records.missing = 1;
  EXPECT_TRUE(result.HasLostRecords());
}

TEST(HasResumedTest, WritesBeforeAHungDiskIsDetectedDoNotCount) {
  Traffic::Partition partition{Ledger(0), {{0, 2, 5, {1, 2, 3}}}};
  const auto acknowledge_twice = [&](int64_t ns) {
    for (const int64_t at : {ns, ns + 1})
      partition.ledger.OnAcknowledged({.offset = at, .first = at}, at);
  };
  acknowledge_twice(20);
  EXPECT_TRUE(HasResumed(partition, 1, Fault::kSignal, 10));
  EXPECT_FALSE(HasResumed(partition, 1, Fault::kDisk, 10));
  partition.changes.push_back({30, 2, 5, {2, 3}});
  EXPECT_FALSE(HasResumed(partition, 1, Fault::kDisk, 10));
  acknowledge_twice(40);
  EXPECT_TRUE(HasResumed(partition, 1, Fault::kDisk, 10));
}

}  // namespace
}  // namespace garam::experiment
