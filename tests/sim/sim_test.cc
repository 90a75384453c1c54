// The simulator itself, and a few of its seeds.
#include "tests/sim/simulation.h"

#include <gtest/gtest.h>

#include <memory>

#include "common/logging.h"
#include "common/testing/seeds.h"
#include "tests/sim/world/sim_executor.h"
#include "tests/sim/world/world.h"

namespace garam::sim {
namespace {

class SimTest : public ::testing::Test {
 protected:
  void SetUp() override { SetLogLevel(LogLevel::kOff); }
  void TearDown() override { SetLogLevel(LogLevel::kInfo); }
};

// As the loop of a real shard: who sets a timer anew must not be called by the old one.
TEST_F(SimTest, WhatIsDueMayBeCancelledByWhatRunsBeforeIt) {
  World world(1);
  const SimClock clock(world);
  const auto executor = std::make_shared<SimExecutor>(world, clock, nullptr);
  bool first_ran = false;
  bool fired = false;
  const MonoTime due = world.now() + Millis(1);
  TimerId second = kNoTimer;
  executor->PostAt(due, [&] {
    first_ran = true;
    executor->Cancel(second);
  });
  second = executor->PostAt(due, [&] { fired = true; });
  while (world.RunNext(due + Millis(1))) {
  }
  EXPECT_TRUE(first_ran);
  EXPECT_FALSE(fired);
}

TEST_F(SimTest, EveryInvariantHoldsAndWorkIsDone) {
  const uint64_t seeds = SeedsToRun(20);
  for (uint64_t seed = 1; seed <= seeds; ++seed) {
    const Outcome outcome = sim::Run(Options::Draw(seed), false);
    EXPECT_EQ(outcome.failure, "") << "./dev sim --seed " << seed;
    EXPECT_GT(outcome.committed, 0U) << "seed " << seed;
  }
}

TEST_F(SimTest, WithoutFaultsEveryProduceIsAcknowledgedSoon) {
  Options options = Options::Draw(1);
  options.faults = {};
  options.length = Millis(5000);
  const Outcome outcome = sim::Run(options, false);
  EXPECT_EQ(outcome.failure, "");
  EXPECT_GT(outcome.acknowledged, 10U);
  EXPECT_EQ(outcome.faults, 0U);
  EXPECT_LT(outcome.healed_ms, 1000);
}

}  // namespace
}  // namespace garam::sim
