// What one run of the simulator is like. Every seed draws its own: which classes of faults there
// are and how often, how slow the network and the disks are, how large things are (swarm testing).
#pragma once

#include <array>
#include <cstddef>
#include <cstdint>
#include <string>
#include <string_view>
#include <vector>

#include "absl/status/statusor.h"
#include "broker/config/share_settings.h"
#include "broker/config/tiering_settings.h"
#include "common/clock.h"
#include "storage/log/append_journal.h"

namespace garam::sim {

// Classes of faults that a run may have, or be denied when a failure is made smaller.
enum class Fault {
  kKill,       // Processes end and start again.
  kPowerLoss,  // Machines lose what was not synced.
  kCut,        // Links lose everything, one way or both.
  kReset,      // Connections break.
  kPause,      // Processes are stopped for a while.
  kSlowDisk,   // Disks stall.
  kDiskError,  // A write or a sync fails.
  kDiskFull,
  kClock,   // Clocks run fast or slow, and the wall clock jumps.
  kTopics,  // Topics come and go.
  kMoves,   // Partitions move to other nodes.
  kWipe,    // Nodes lose their disks, one at a time, and come back without.
  kStop,    // Processes are asked to stop, do so, and start again.
  kTrims,   // Log starts move.
  kStick,   // Control connections swallow what is said one way, until somebody dials anew.
  kRot,     // Bits flip in what one replica of a partition has on its disk.
  kDepose,  // A leader is paused and cut off, and resumes without knowing of its successor.
  // What a world is like, rather than what happens in it:
  kReorder,    // A loss of power keeps any sectors of what was not synced, not the first ones.
  kDuplicate,  // Messages between replicas arrive twice.
  kJoin,       // The last node is no founder and comes when the cluster is at work.
  kRetry,      // Idempotent producers are among the clients, and send again what is not answered.
  kGroups,     // Consumer groups are among the clients.
  kRetention,  // Old records go by themselves.
  kCompact,    // Topics are compacted.
  kTransactions,  // Transactional producers are among the clients, and readers of what they commit.
  kStale,         // Brokers that coordinate transactions lack the newest metadata for seconds.
  kShares,        // Share consumers are among the clients.
  // The schedules of MajorityLoss. A run has at most one.
  kOutage,    // Most nodes are down for some seconds.
  kRecovery,  // Nodes are lost for good, and an operator recovers the cluster.
  kUnclean,   // One partition loses its majority, and gets a leader by an unclean election.
  kDegraded,  // The episodes of DegradedBroker.
  // Tiered storage. The others have no effect without the first.
  kTiered,       // The brokers have an object store, and the topics use it.
  kStore,        // The store fails, is slow, loses responses and applies writes late.
  kLostObjects,  // The store loses objects whose segments are still local.
  kTierChanges,  // Tiering is turned on and off, and a tiered topic is deleted.
};
inline constexpr size_t kFaults = 35;
inline constexpr size_t kEvents =
    static_cast<size_t>(Fault::kReorder);  // The others are no events.

std::string_view NameOf(Fault fault);
absl::StatusOr<Fault> FaultOf(std::string_view name);

// How the nodes find each other.
enum class Discovery { kVoters, kBootstrapServers, kZooKeeper };

// When the share group's dead-letter topic, if it has one, is created.
enum class LetterTopic { kAtStart, kLate, kOnDemand };

struct Options {
  uint64_t seed = 1;
  std::string_view profile;                    // One of Profiles(), or "".
  Duration length = std::chrono::seconds(20);  // Until everything is healed.

  int nodes = 3;
  int controllers = 0;  // So many of the nodes, the first ones, are dedicated controllers.
  // Under kRecovery, the listed nodes lose their disks, and may form a second cluster.
  bool empties_voters = false;
  Discovery discovery = Discovery::kVoters;
  Duration start_within = Millis(50);  // The founders start within this time.
  size_t shards = 1;
  int topics = 1;
  int partitions = 2;      // Of each topic.
  int replicas = 3;        // Of each partition; an even number has a witness.
  bool unflushed = false;  // Mode P.
  int min_isr = 1;
  bool changes_before_loss = false;  // Under kRecovery: a disk is replaced, or a partition moves.
  bool checks_progress = false;      // Under kDegraded, which must then be the only fault.
  bool unclean_election = false;     // The topics set unclean.leader.election.enable.

  Duration link_delay = Micros(100);
  Duration disk_latency = Micros(200);
  Duration produce_every = Millis(10);  // Each producer; there is one for each partition.
  Duration idle_every = Millis(0);      // So often, producers rest for a while; 0: never.
  Duration fault_every = Millis(500);
  Duration faults_from = Duration(0);
  Duration failure_timeout = Millis(400);  // garam.suspect.ms and garam.election.ms
  int fault_speedup = 1;  // Crashes, cuts, pauses and stalls end so many times sooner.
  int value_bytes_max = 100;
  int segment_bytes = 0;               // 0: the default.
  int metadata_segment_bytes = 0;      // The same of group 0's log.
  Duration segment_age = Duration(0);  // 0: the default. By the wall clock, which may jump.
  size_t append_bytes_max = 1 << 20;   // As raft::CoreOptions has them.
  size_t inflight_bytes_max = 8 << 20;
  int64_t memory_budget_bytes = 16 << 20;
  Duration leader_settle = Millis(5000);
  storage::JournalOptions journal;
  int64_t retention_ms = -1;     // In force under kRetention, as the next; -1: none.
  int64_t retention_bytes = -1;  // The same.
  // How long producers are remembered that send nothing, and so they sometimes rest; 0: for good.
  Duration producer_expiration = Duration(0);
  // Transactions are often aborted, and no later record replaces theirs.
  bool lasting_aborts = false;
  // With a limit a log stays compacted up to the middle of a segment for a while.
  int64_t cleaner_bytes_per_second = 0;  // 0: no limit.
  // In effect under kShares.
  ShareSettings shares;
  LetterTopic letter_topic = LetterTopic::kAtStart;
  Duration share_step_every = Millis(50);  // The time between two requests of a consumer.
  // In effect under kTiered.
  TieringSettings tiering;
  int64_t local_retention_ms = -2;  // -2: the total retention, as in the next one.
  int64_t local_retention_bytes = -2;
  Duration store_latency = Millis(1);  // Before a job's requests, and again after them.
  double store_failure_chance = 0;     // It applies to each request, under kStore.

  std::array<bool, kFaults> faults{};

  bool has(Fault fault) const { return faults[static_cast<size_t>(fault)]; }
  bool has_recoveries() const { return has(Fault::kRecovery) || has(Fault::kUnclean); }
  bool has_pauses() const {
    return has(Fault::kPause) || has(Fault::kDepose) || has(Fault::kDegraded);
  }
  // Such a topic has the broker's defaults, and its letters may not fit in small segments.
  bool creates_letter_topic_on_demand() const {
    return letter_topic == LetterTopic::kOnDemand && segment_bytes == 0;
  }
  int founders() const { return has(Fault::kJoin) ? nodes - 1 : nodes; }
  // The nodes that the configuration lists.
  int listed() const {
    if (controllers > 0) return controllers;
    return empties_voters ? nodes / 2 + 1 : founders();
  }
  std::string ToString() const;

  // As the seed has it, then bent by the profile where one is named. kInvalidArgument: there is
  // none of this name.
  static Options Draw(uint64_t seed);
  static absl::StatusOr<Options> Draw(uint64_t seed, std::string_view profile);
};

// Names of ways to bend options towards where rare bugs show.
std::vector<std::string_view> Profiles();
// The profile "memory", which every eighth seed has too. Entries are evicted before they are
// committed, and batches wait for room.
void ShortOfMemory(Options& options);
// Makes the topics tiered, with small segments, blocks, pages and caches. Only profiles call it.
void DrawTiering(Options& options);

}  // namespace garam::sim
