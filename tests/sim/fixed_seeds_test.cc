// Seeds whose runs must stay repeatable and free of violations.
#include <gtest/gtest.h>

#include <string_view>

#include "common/logging.h"
#include "tests/sim/simulation.h"

namespace garam::sim {
namespace {

TEST(FixedSeedsTest, TheSameSeedGivesTheSameRun) {
  SetLogLevel(LogLevel::kOff);
  for (uint64_t seed : {1, 2, 3, 4, 5, 6, 7, 8}) {
    Options options = Options::Draw(seed);
    options.length = Millis(4000);
    const Outcome once = sim::Run(options, false);
    const Outcome again = sim::Run(options, false);
    EXPECT_EQ(once.trace_hash, again.trace_hash) << "seed " << seed;
    EXPECT_EQ(once.events, again.events) << "seed " << seed;
  }
}

// Seeds that found something once; each names what.
TEST(FixedSeedsTest, WhatWasFoundStaysMended) {
  SetLogLevel(LogLevel::kOff);
  struct Case {
    uint64_t seed;
    std::string_view profile;
    std::string_view what;
  };
  constexpr Case kFound[] = {
      {3, "", "a core said that it had stopped while its last jobs were under way"},
      {14, "", "a broker that joined while there was no controller never found the next one"},
      {993, "", "a founder without a disk could not find a controller that came later"},
      {9463, "", "the late answer of a process that was gone outlived the first words of the next"},
      {4448, "", "a partition was closed with a batch proposed that was not in its log"},
      {9436, "", "a log was compacted while it was being brought up from another one"},
      {282, "", "two log starts in a row forgot producers"},
      {372, "", "a copy of a log came without its producers"},
      {1909, "", "a log dropped what producers had sent while their state was still being read"},
      {16186, "", "a log dropped what its core did not know to be committed"},
      {16379, "", "a log that took no writes stored producers as of entries that it lacked"},
      {156, "", "a segment that a log had made by itself while it was copied was there twice"},
      {67838, "", "who was taken out of a group in a newer term never knew its leader again"},
      {1007, "", "a leader with a full disk was never known again"},
      {40315, "", "a leader sent readers away who asked for what it had not written yet"},
      {50861, "", "producers were read from a log that had been closed"},
      {74094, "", "a replica that had been silent was read twice at once"},
      {411, "", "who had left a group was named as its leader for ever"},
      {208, "trims", "a leader waited for a read that nobody needed any more"},
      {76, "trims", "an older metadata snapshot replaced a newer one"},
      {268, "trims", "a manifest lacked its members after a restart"},
      {1034, "trims", "a leader just elected gave a manifest without members"},
      {2359, "trims", "who had left a group voted in it by an older image"},
      {119, "transactions", "a record behind its marker became part of the next transaction"},
      {2472, "transactions-mixed",
       "a transaction was open again once its marker was compacted away"},
      {1035, "transactions", "a new leader gave the high watermark for the last stable offset"},
  };
  for (const Case& found : kFound) {
    Options options = *Options::Draw(found.seed, found.profile);
    options.faults[static_cast<size_t>(Fault::kStale)] = false;
    // What shows the others has none.
    if (!found.profile.starts_with("transactions")) {
      options.faults[static_cast<size_t>(Fault::kTransactions)] = false;
    }
    const Outcome outcome = sim::Run(options, false);
    EXPECT_EQ(outcome.failure, "") << found.what;
  }
}

TEST(FixedSeedsTest, EachWayToFindTheOthersFormsOneCluster) {
  SetLogLevel(LogLevel::kOff);
  for (const std::string_view profile : {"zookeeper", "bootstrap", "controllers"}) {
    for (uint64_t seed = 1; seed <= 20; ++seed) {
      EXPECT_EQ(sim::Run(*Options::Draw(seed, profile), false).failure, "")
          << "./dev sim --profile " << profile << " --seed " << seed;
    }
  }
}

}  // namespace
}  // namespace garam::sim
