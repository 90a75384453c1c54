// The failover experiment. Each round kills a broker under load, restarts it, and waits until the
// cluster has recovered. With two brokers down, a round kills a second broker after the failover,
// and reads the topic from the surviving one. The measurements are returned as plain data.
//
// Threads: one. Times are nanoseconds of NowNs().
#pragma once

#include <cstdint>
#include <functional>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "cli/experiment/brokers.h"
#include "cli/experiment/majority_loss.h"
#include "cli/experiment/traffic.h"

namespace garam::experiment {

enum class Role { kLeader, kRandom, kController, kCoordinator };

struct FailoverPlan {
  Role role = Role::kLeader;     // Selects the broker to kill.
  Fault fault = Fault::kSignal;  // As the Brokers were set up.
  int signal = 9;
  int rounds = 5;
  // 1 or 2. With 2, the cluster must have three brokers, each with a replica of every partition.
  int brokers_down = 1;
  // The time without faults at the beginning of each round.
  int64_t quiet_ns = 500'000'000;
  // The minimum time before the broker is restarted.
  int64_t downtime_ns = 1'500'000'000;
  // A round continues after this time even if the partitions have not become read-only.
  int64_t read_only_timeout_ns = 15'000'000'000;
  // The experiment is aborted if a step takes longer than this.
  int64_t timeout_ns = 120'000'000'000;
};

struct Round {
  struct Partition {
    bool was_led = false;     // By the killed broker.
    int64_t elected_ns = -1;  // When a new leader was seen; -1 if none was needed.
    Ledger::Gaps gaps;        // From just before the kill until full recovery or the second kill.
  };

  int32_t broker = -1;
  int64_t killed_ns = 0;     // When the broker got the signal; estimated if a command sent it.
  int64_t restarted_ns = 0;  // When it was restarted.
  int64_t in_sync_ns = 0;    // When every replica was in sync again.
  std::vector<Partition> partitions;
  GapTracker::Window commits;
  std::optional<MajorityLoss> majority_loss{};  // Set if two brokers were down.

  // The number of partitions that the broker led.
  size_t led() const;
  // The longest stall among the partitions that the broker led, or among all if it led none.
  GapTracker::Window LongestGap(GapTracker::Window Ledger::Gaps::* kind) const;
  // When the last leader election ended; -1 if none was needed.
  int64_t elected_ns() const;
};

struct FailoverResult {
  Fault fault = Fault::kSignal;
  int brokers_down = 1;
  bool sees_rejections = true;  // See Traffic.
  int64_t began_ns = 0;
  int64_t done_ns = 0;  // When the last round ended.
  std::vector<Round> rounds;
  std::vector<Traffic::Partition> partitions;
  RecordCounts counts;
  bool is_verified = false;  // The topic was read back. Otherwise `counts` is all zeros.
  // The error that ended the experiment early. The measurements up to then are valid.
  absl::Status status;

  // True if an acknowledged record was lost. With two brokers down, also if a record disappeared
  // after it was read, or a survivor's log lacked a committed record.
  bool HasLostRecords() const;
};

struct FailoverHooks {
  std::function<void(std::string_view text)> show_progress;
  std::function<bool()> is_cancelled;
  // Returns the current controller.
  std::function<absl::StatusOr<int32_t>()> controller;
};

// Returns the broker that leads the most partitions. A tie goes to the broker that was killed least
// often in the rounds `before`.
int32_t ChooseLeader(const std::vector<int32_t>& leaders, const std::vector<Round>& before);

// True if the partition has acknowledged writes without `broker` since that failed at `failed_ns`.
bool HasResumed(const Traffic::Partition& partition, int32_t broker, Fault fault,
                int64_t failed_ns);

FailoverResult RunFailover(const FailoverPlan& plan, Brokers& brokers, Traffic& traffic,
                           const FailoverHooks& hooks);

}  // namespace garam::experiment
