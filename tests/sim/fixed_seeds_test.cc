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

TEST(FixedSeedsTest, PrintingTheLogsDoesNotChangeARun) {
  Options options = Options::Draw(1);
  options.length = Millis(4000);
  SetLogLevel(LogLevel::kInfo);
  const Outcome with_logs = sim::Run(options, false);
  SetLogLevel(LogLevel::kOff);
  const Outcome without_logs = sim::Run(options, false);
  EXPECT_EQ(with_logs.trace_hash, without_logs.trace_hash);
  EXPECT_EQ(with_logs.events, without_logs.events);
}

// Each of these seeds has exposed the bug that its entry describes.
TEST(FixedSeedsTest, PastBugsStayFixed) {
  SetLogLevel(LogLevel::kOff);
  struct Case {
    uint64_t seed;
    std::string_view profile;
    std::string_view bug;
  };
  constexpr Case kRegressions[] = {
      {3, "", "a broker reported that it had stopped while jobs were still running"},
      {14, "", "a broker that joined while there was no controller never found the next one"},
      {993, "", "a founder that lost its disk could not find a controller that joined later"},
      {9463, "", "a dead process's late response overrode its successor's first messages"},
      {4448, "", "a partition was closed with a batch proposed that was not in its log"},
      {9436, "", "a log was compacted while it was being restored from another log"},
      {282, "", "two consecutive log start changes lost producer state"},
      {372, "", "a copy of a log arrived without its producer state"},
      {1909, "", "a log dropped batches while the producer state was still loading"},
      {16186, "", "a log dropped entries that its Raft core did not know to be committed"},
      {16379, "", "a log that rejected writes stored producer state for entries that it lacked"},
      {156, "", "a segment that a log created while it received a copy existed twice"},
      {67838, "", "a replica that was removed in a newer term never learned the leader again"},
      {1007, "", "a leader with a full disk remained unknown"},
      {40315, "", "a leader rejected fetches for records that it had not written yet"},
      {50861, "", "producer state was read from a log that had been closed"},
      {74094, "", "a replica that had been silent was read twice at once"},
      {411, "", "a replica that had left a Raft group was reported as its leader forever"},
      {322, "recovery-changes", "a lost disk registered before it had applied its metadata log"},
      {1000, "recovery-changes", "a node that had joined the lost brokers never left them"},
      {208, "trims", "a leader waited for a read that was no longer needed"},
      {76, "trims", "an older metadata snapshot replaced a newer one"},
      {268, "trims", "a manifest lacked its members after a restart"},
      {1034, "trims", "a newly elected leader sent a manifest without members"},
      {2359, "trims", "a replica that had left a Raft group voted in it, using stale metadata"},
      {119, "transactions",
       "a record that arrived after its marker became part of the next transaction"},
      {2472, "transactions-mixed",
       "a transaction was open again once its marker was compacted away"},
      {1035, "transactions", "a new leader returned the high watermark as the last stable offset"},
      {71, "tiered-unclean",
       "an abandoned leader deleted objects, and the log start offset stayed"},
      {459, "tiered-unclean", "an upload took a footer that was not written yet for damage"},
      {100186, "tiered-unclean",
       "a store that had lost its only segment was taken for a wrong one"},
      {100996, "tiered-unclean",
       "the marker of a lost history's higher generation stayed in effect"},
      {303338, "tiered-unclean", "a restarted replica read above its high watermark"},
      {406923, "tiered", "an idle replica kept deleted segments after a restart"},
  };
  for (const Case& regression : kRegressions) {
    Options options = *Options::Draw(regression.seed, regression.profile);
    options.faults[static_cast<size_t>(Fault::kStale)] = false;
    options.faults[static_cast<size_t>(Fault::kShares)] = false;
    // The other bugs were found without transactions.
    if (!regression.profile.starts_with("transactions")) {
      options.faults[static_cast<size_t>(Fault::kTransactions)] = false;
    }
    const Outcome outcome = sim::Run(options, false);
    EXPECT_EQ(outcome.failure, "") << regression.bug;
  }
}

// In this seed a follower with a full disk is behind a leader whose segments have a configuration.
TEST(FixedSeedsTest, AnEmptiedLogGetsNoLaterConfiguration) {
  SetLogLevel(LogLevel::kOff);
  EXPECT_EQ(sim::Run(Options::Draw(2554968476), false).failure, "");
}

// In this seed a leader without a no-op truncates a follower's log while the log is being opened.
TEST(FixedSeedsTest, TheOracleAcceptsATruncationDuringARestart) {
  SetLogLevel(LogLevel::kOff);
  Options options = Options::Draw(1541965324);
  options.faults[static_cast<size_t>(Fault::kShares)] = false;
  EXPECT_EQ(sim::Run(options, false).failure, "");
}

// In this seed a broker is killed, starts, and stops before it has opened its unsynced logs.
TEST(FixedSeedsTest, AMachineWithUnsyncedLogsStaysOnAfterAStop) {
  SetLogLevel(LogLevel::kOff);
  EXPECT_EQ(sim::Run(*Options::Draw(33657, "shares"), false).failure, "");
}

// In this seed an uncommitted upload of a compacted segment sorts before the committed objects.
TEST(FixedSeedsTest, AnUncommittedUploadDoesNotShortenTheRetention) {
  SetLogLevel(LogLevel::kOff);
  EXPECT_EQ(sim::Run(*Options::Draw(1214963972, "tiered-changes"), false).failure, "");
}

// The sums show that the schedules reach read-only replicas and recoveries.
TEST(FixedSeedsTest, AClusterSurvivesTheLossOfAMajority) {
  SetLogLevel(LogLevel::kOff);
  for (const std::string_view profile : {"outage", "recovery", "recovery-changes", "unclean"}) {
    size_t read_only_reads = 0;
    size_t recoveries = 0;
    for (uint64_t seed = 1; seed <= 20; ++seed) {
      const Outcome outcome = sim::Run(*Options::Draw(seed, profile), false);
      EXPECT_EQ(outcome.failure, "") << "./dev sim --profile " << profile << " --seed " << seed;
      read_only_reads += outcome.read_only_reads;
      recoveries += outcome.recoveries;
    }
    EXPECT_GT(read_only_reads, 0U) << profile;
    EXPECT_EQ(recoveries > 0, profile != "outage") << profile;
  }
}

// The sums show that the consumers make progress between the faults.
TEST(FixedSeedsTest, ShareGroupsLoseAndRepeatNothing) {
  SetLogLevel(LogLevel::kOff);
  size_t accepted = 0;
  size_t dead_letters = 0;
  for (uint64_t seed = 1; seed <= 200; ++seed) {
    const Outcome outcome = sim::Run(*Options::Draw(seed, "shares"), false);
    EXPECT_EQ(outcome.failure, "") << "./dev sim --profile shares --seed " << seed;
    accepted += outcome.accepted;
    dead_letters += outcome.dead_letters;
  }
  EXPECT_GT(accepted, 2000U);
  EXPECT_GT(dead_letters, 200U);
}

TEST(FixedSeedsTest, ShareGroupsDeliverNoRecordBeforeItsDelayHasEnded) {
  SetLogLevel(LogLevel::kOff);
  size_t accepted = 0;
  for (uint64_t seed = 1; seed <= 60; ++seed) {
    const Outcome outcome = sim::Run(*Options::Draw(seed, "shares-backoff"), false);
    EXPECT_EQ(outcome.failure, "") << "./dev sim --profile shares-backoff --seed " << seed;
    accepted += outcome.accepted;
  }
  EXPECT_GT(accepted, 600U);
}

TEST(FixedSeedsTest, ShareGroupsGetEveryRecordOfATruncatedLog) {
  SetLogLevel(LogLevel::kOff);
  size_t recoveries = 0;
  for (uint64_t seed = 1; seed <= 20; ++seed) {
    const Outcome outcome = sim::Run(*Options::Draw(seed, "shares-truncated"), false);
    EXPECT_EQ(outcome.failure, "") << "./dev sim --profile shares-truncated --seed " << seed;
    recoveries += outcome.recoveries;
  }
  EXPECT_GT(recoveries, 0U);
}

// The sums show that segments are uploaded, and read from the store.
TEST(FixedSeedsTest, TieredTopicsKeepTheirRecordsWhileTheStoreFails) {
  SetLogLevel(LogLevel::kOff);
  for (const std::string_view profile : {"tiered", "tiered-changes", "tiered-unclean"}) {
    size_t uploads = 0;
    size_t remote_reads = 0;
    for (uint64_t seed = 1; seed <= 15; ++seed) {
      const Outcome outcome = sim::Run(*Options::Draw(seed, profile), false);
      EXPECT_EQ(outcome.failure, "") << "./dev sim --profile " << profile << " --seed " << seed;
      uploads += outcome.uploads;
      remote_reads += outcome.remote_reads;
    }
    EXPECT_GT(uploads, 100U) << profile;
    EXPECT_GT(remote_reads, 500U) << profile;
  }
}

TEST(FixedSeedsTest, EveryPartitionCommitsBesideADegradedBroker) {
  SetLogLevel(LogLevel::kOff);
  for (uint64_t seed = 1; seed <= 30; ++seed) {
    EXPECT_EQ(sim::Run(*Options::Draw(seed, "degraded"), false).failure, "")
        << "./dev sim --profile degraded --seed " << seed;
  }
}

TEST(FixedSeedsTest, EachDiscoveryMethodFormsOneCluster) {
  SetLogLevel(LogLevel::kOff);
  for (const std::string_view profile : {"zookeeper", "bootstrap", "controllers", "emptied"}) {
    for (uint64_t seed = 1; seed <= 20; ++seed) {
      EXPECT_EQ(sim::Run(*Options::Draw(seed, profile), false).failure, "")
          << "./dev sim --profile " << profile << " --seed " << seed;
    }
  }
}

}  // namespace
}  // namespace garam::sim
