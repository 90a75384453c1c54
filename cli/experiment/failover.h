// The failover experiment: ends a broker under traffic, waits until all is well again, and so on;
// what it measures is plain data.
//
// Threads: one. Times are nanoseconds of NowNs().
#pragma once

#include <cstdint>
#include <functional>
#include <string>
#include <string_view>
#include <vector>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "cli/experiment/brokers.h"
#include "cli/experiment/traffic.h"

namespace garam::experiment {

enum class Role { kLeader, kRandom, kController, kCoordinator };

struct FailoverPlan {
  Role role = Role::kLeader;  // Of the broker that is ended.
  int signal = 9;
  int rounds = 5;
  // Without any fault, at the beginning of each round.
  int64_t quiet_ns = 500'000'000;
  // How long the broker stays away at least.
  int64_t away_ns = 1'500'000'000;
  // How long anything may take before the experiment is given up.
  int64_t patience_ns = 120'000'000'000;
};

struct Round {
  struct Partition {
    bool was_led = false;     // By the broker that was ended.
    int64_t elected_ns = -1;  // When it had another leader; -1 where it needed none.
    Ledger::Gaps gaps;        // From just before the end of the broker until all was whole.
  };

  int32_t broker = -1;
  int64_t ended_ns = 0;    // When it got the signal; estimated if a command sent that.
  int64_t back_ns = 0;     // When it was started again.
  int64_t in_sync_ns = 0;  // When every replica was in sync again.
  std::vector<Partition> partitions;
  GapTracker::Window commits;

  size_t led() const;
  // Over the partitions that the broker led, or over all where it led none.
  GapTracker::Window LongestGap(GapTracker::Window Ledger::Gaps::*kind) const;
  // When the last of them had another leader; -1 where none needed one.
  int64_t elected_ns() const;
};

struct Findings {
  int64_t began_ns = 0;
  int64_t done_ns = 0;  // With the last round.
  std::vector<Round> rounds;
  std::vector<Traffic::Partition> partitions;
  Account account;
  // Why it ended early. What was measured until then counts.
  absl::Status trouble;
};

struct FailoverHooks {
  std::function<void(std::string_view text)> tell;
  std::function<bool()> is_cancelled;
  // Which broker is the controller now.
  std::function<absl::StatusOr<int32_t>()> controller;
};

// The broker that has the role. Of several that lead as much, the one that was ended least often.
int32_t ChooseLeader(const std::vector<int32_t>& leaders, const std::vector<Round>& before);

Findings RunFailover(const FailoverPlan& plan, Brokers& brokers, Traffic& traffic,
                     const FailoverHooks& hooks);

}  // namespace garam::experiment
