// The profiles, which change a seed's options so that a rare bug becomes likely.
#include <algorithm>
#include <array>

#include "absl/strings/str_cat.h"
#include "tests/sim/options.h"

namespace garam::sim {

void ShortOfMemory(Options& options) {
  options.memory_budget_bytes = int64_t{4} * options.value_bytes_max;
}

namespace {

void Only(Options& options, std::initializer_list<Fault> faults) {
  options.faults = {};
  for (Fault fault : faults) options.faults[static_cast<size_t>(fault)] = true;
}

// Leaders come and go while writes are under way.
void Hectic(Options& options) {
  Only(options, {Fault::kKill, Fault::kReset, Fault::kCut});
  options.fault_every = Millis(150);
  options.disk_latency = Micros(5000);
  options.produce_every = Millis(20);
  options.unflushed = false;
}

// The same with two replicas of each partition, of which one is often behind.
void Pairs(Options& options) {
  Hectic(options);
  options.nodes = 3;
  options.replicas = 2;
  options.min_isr = 1;
  options.fault_every = Millis(600);  // A topic has its witness soon, not at once.
}

// The same for group 0: what is applied and saved there is changed all the time.
void Churn(Options& options) {
  Hectic(options);
  options.faults[static_cast<size_t>(Fault::kTopics)] = true;
  options.topics = options.partitions = 1;
  options.fault_every = Millis(60);
}

void LosingPower(Options& options) {
  Only(options, {Fault::kPowerLoss, Fault::kKill});
  options.fault_every = Millis(500);
  options.unflushed = false;
}

// Small appends go through the journal while leaders change and the power fails.
void Journaled(Options& options) {
  LosingPower(options);
  options.faults[static_cast<size_t>(Fault::kCut)] = true;
  options.fault_every = Millis(200);
  options.partitions = 4;
  options.journal.logs_min = 1;
}

// Writes are under way for so long that leaders change meanwhile.
void Stalls(Options& options) {
  Only(options, {Fault::kSlowDisk, Fault::kKill, Fault::kCut});
  options.fault_every = Millis(100);
  options.produce_every = Millis(5);
  options.unflushed = false;
}

// Processes end in the middle of a write, and power goes soon after they are back.
void Blackouts(Options& options) {
  LosingPower(options);
  options.fault_every = Millis(60);
  options.disk_latency = Micros(5000);
  options.produce_every = Millis(5);
}

// Leaders change while their entries are on their way: figure 8 of the Raft paper.
void FigureEight(Options& options) {
  Only(options, {Fault::kKill, Fault::kCut});
  options.nodes = 5;
  options.shards = options.topics = options.partitions = 1;
  options.link_delay = Micros(8000);
  options.disk_latency = Micros(50);
  options.produce_every = Millis(5);
  options.fault_every = Millis(200);
  options.unflushed = false;
}

// Disks are lost, and what was on them is learned again, while leaders come and go.
void Wipes(Options& options) {
  Only(options, {Fault::kWipe, Fault::kKill, Fault::kCut});
  options.fault_every = Millis(500);
  options.produce_every = Millis(20);
  options.length = std::chrono::seconds(30);
  options.unflushed = false;
}

// Logs lose what members that are away have not read yet.
void Trims(Options& options) {
  Only(options, {Fault::kTrims, Fault::kTopics, Fault::kKill, Fault::kPowerLoss, Fault::kCut,
                 Fault::kMoves});
  options.fault_every = Millis(150);
  options.produce_every = Millis(10);
  options.segment_bytes = 1024;
  options.metadata_segment_bytes = 1024;
  options.value_bytes_max = 200;
  options.unflushed = false;
}

// Records go because they are old or many, while leaders come and go and members are away.
void Retention(Options& options) {
  Only(options, {Fault::kRetention, Fault::kKill, Fault::kPowerLoss, Fault::kCut, Fault::kMoves,
                 Fault::kTopics});
  options.fault_every = Millis(300);
  options.produce_every = Millis(10);
  options.segment_bytes = 1024;
  options.value_bytes_max = 200;
  options.unflushed = false;
}

// Leaders change while batches are under way that are sent again.
void Retries(Options& options) {
  Only(options, {Fault::kRetry, Fault::kKill, Fault::kReset, Fault::kCut, Fault::kPowerLoss});
  options.fault_every = Millis(200);
  options.produce_every = Millis(10);
  options.unflushed = false;
}

// Producers rest for so long that they are forgotten, and go on.
void Expiry(Options& options) {
  Retries(options);
  options.fault_every = Millis(500);
  options.producer_expiration = Millis(3000);
}

// Logs lose what producers have sent, while leaders change and disks are slow.
void Forgetting(Options& options) {
  Retries(options);
  Only(options, {Fault::kRetry, Fault::kKill, Fault::kPowerLoss, Fault::kTrims});
  // A crash should often fall between the writes of a log start and of a producer snapshot.
  options.disk_latency = Millis(25);
  options.topics = 1;
  options.partitions = 1;
  options.segment_bytes = 1024;
  options.value_bytes_max = 200;
}

// Coordinators come and go while members join and commit.
void Groups(Options& options) {
  Only(options, {Fault::kGroups, Fault::kKill, Fault::kReset, Fault::kCut, Fault::kPowerLoss});
  options.topics = 1;
  options.partitions = 3;
  options.fault_every = Millis(400);
  options.produce_every = Millis(50);
  options.segment_bytes = 8192;
  options.unflushed = false;
}

// Coordinators and the partitions that transactions write to come and go.
void Transactional(Options& options) {
  Only(options, {Fault::kTransactions, Fault::kKill, Fault::kReset, Fault::kCut, Fault::kPowerLoss,
                 Fault::kPause});
  options.fault_every = Millis(400);
  options.produce_every = Millis(20);
  options.unflushed = false;
}

// Transactions write to topics that their coordinator's broker has not heard of.
void Stale(Options& options) {
  Transactional(options);
  options.faults[static_cast<size_t>(Fault::kStale)] = true;
  options.fault_every = Millis(2000);
}

// Transactions among whatever else the seed has.
void TransactionsAmongAll(Options& options) {
  options.faults[static_cast<size_t>(Fault::kTransactions)] = true;
}

// Logs are compacted while those who have them come and go.
void Compacted(Options& options) {
  Only(options, {Fault::kCompact, Fault::kRetry, Fault::kKill, Fault::kPowerLoss, Fault::kCut,
                 Fault::kReset});
  options.fault_every = Millis(200);
  options.produce_every = Millis(10);
  options.segment_bytes = 1024;
  options.value_bytes_max = 100;
  options.unflushed = false;
}

// Compaction stops inside segments, for its map of keys is full. Clean stops store snapshots there
// while transactions are open, and later crashes start from them.
void CompactedTransactions(Options& options) {
  Only(options, {Fault::kTransactions, Fault::kCompact, Fault::kStop, Fault::kKill});
  options.nodes = options.replicas = 3;
  options.topics = options.partitions = 1;
  options.link_delay = options.disk_latency = Micros(200);
  options.fault_every = Millis(600);
  options.produce_every = Millis(40);
  options.segment_bytes = 8192;
  options.cleaner_bytes_per_second = 50'000;
  options.segment_age = Duration(0);
  options.value_bytes_max = 20;
  options.lasting_aborts = true;
  options.unflushed = false;
}

// Logs rot, one after the other, and are copied again while leaders come and go.
void Rot(Options& options) {
  Only(options, {Fault::kRot, Fault::kKill, Fault::kReset});
  options.fault_every = Millis(300);
  options.produce_every = Millis(20);
  options.unflushed = false;
}

// Of two nodes that have the latest one loses its disk and the other one stops; the third, which
// lacks it, asks for votes.
void Blanks(Options& options) {
  Only(options, {Fault::kWipe});
  options.nodes = 5;
  options.shards = options.topics = 1;
  options.partitions = 2;
  options.link_delay = options.disk_latency = Micros(50);
  options.produce_every = Millis(5);
  options.fault_every = Millis(1000);
  options.idle_every = Millis(0);
  options.value_bytes_max = 20;
  options.unflushed = false;
}

// Disks are full for a while, also when replicas are to be opened or removed there.
void Full(Options& options) {
  Only(options, {Fault::kDiskFull, Fault::kMoves, Fault::kTopics, Fault::kKill, Fault::kCut});
  options.fault_every = Millis(150);
  options.produce_every = Millis(20);
}

// Members come and go while leaders do.
void Moves(Options& options) {
  Only(options, {Fault::kMoves, Fault::kKill, Fault::kReset, Fault::kCut});
  options.fault_every = Millis(100);
  options.unflushed = false;
}

// Nodes hear each other one way only, while leaders come and go.
void Stuck(Options& options) {
  Only(options, {Fault::kStick, Fault::kKill});
  options.fault_every = Millis(150);
  options.unflushed = false;
}

void LosingPowerUnflushed(Options& options) {
  LosingPower(options);
  options.unflushed = true;
  options.produce_every = Millis(20);
}

// Nodes start at different times, and fail while they form their cluster.
void Forming(Options& options) {
  const bool late_node = options.has(Fault::kJoin);
  Only(options, {Fault::kKill, Fault::kPowerLoss, Fault::kCut, Fault::kPause, Fault::kWipe});
  options.faults[static_cast<size_t>(Fault::kJoin)] = late_node;
  options.unflushed = false;
  options.start_within = Millis(options.seed % 2 == 0 ? 50 : 4000);
}

void ThroughZooKeeper(Options& options) {
  Forming(options);
  options.discovery = Discovery::kZooKeeper;
}

void ThroughBootstrapServers(Options& options) {
  Forming(options);
  options.discovery = Discovery::kBootstrapServers;
}

void DedicatedControllers(Options& options) {
  Forming(options);
  options.controllers = options.seed % 3 == 0 ? 1 : 3;
  options.nodes += options.controllers;
  if (options.seed % 5 < 2) options.discovery = Discovery::kBootstrapServers;
}

// The seed's workloads continue, and a few nodes crash between the losses of a majority.
void LosingMajority(Options& options, Fault schedule, std::initializer_list<Fault> workloads) {
  const Options drawn = options;
  Only(options, {schedule, Fault::kKill, Fault::kReset});
  for (const Fault fault : workloads) options.faults[static_cast<size_t>(fault)] = drawn.has(fault);
  options.faults[static_cast<size_t>(Fault::kPowerLoss)] = !options.unflushed;
  options.fault_every = Millis(2000);
  options.produce_every = std::max<Duration>(options.produce_every, Millis(20));
  options.idle_every = Millis(0);
  options.length = std::chrono::seconds(30);
}

void Outages(Options& options) {
  LosingMajority(options, Fault::kOutage,
                 {Fault::kRetry, Fault::kGroups, Fault::kTransactions, Fault::kCompact,
                  Fault::kTrims, Fault::kRetention});
}

// The other workloads do not tolerate the loss of acknowledged records.
void Recoveries(Options& options) {
  LosingMajority(options, Fault::kRecovery, {Fault::kCompact, Fault::kTrims});
  options.nodes = options.seed % 2 == 0 ? 3 : 5;
  // With five replicas, several survive with different logs.
  options.replicas = options.seed % 4 == 1 ? 5 : std::min(options.replicas, options.nodes);
  options.min_isr = 1;  // A recovery lowers a higher value for a while.
}

void RecoveriesAfterChanges(Options& options) {
  Recoveries(options);
  options.nodes = 5;
  options.replicas = 3;
  options.changes_before_loss = true;
}

// The metadata group keeps its majority while two replicas are down.
void UncleanElections(Options& options) {
  LosingMajority(options, Fault::kUnclean, {Fault::kCompact, Fault::kTrims});
  options.nodes = 5;
  options.unclean_election = options.seed % 2 == 0;
  // With a witness, the setting also allows elections that lose records without a recovery.
  if (options.unclean_election || options.replicas != 2) options.replicas = 3;
  options.min_isr = std::min(options.min_isr, 2);
}

// The layouts: one dedicated controller, three of them, or three listed brokers among five.
void EmptiedVoters(Options& options) {
  LosingMajority(options, Fault::kRecovery, {});
  options.empties_voters = true;
  options.controllers = std::array{0, 1, 3}[options.seed % 3];
  options.nodes = options.controllers == 0 ? 5 : 3 + options.controllers;
  if (options.seed % 5 == 0) options.discovery = Discovery::kBootstrapServers;
  options.replicas = 3;
  options.min_isr = 1;
  options.faults_from = std::chrono::seconds(3);
  options.length = std::chrono::seconds(12);
}

// Most nodes are not voters of the metadata group, and each has few of the replicas.
void ThirtyNodes(Options& options) {
  options.nodes = 30;
  options.partitions = 16;
}

// Short runs with brief faults, so that many seeds fit in a minute. The classes of faults and the
// other workloads are those that the seed has drawn, except the expensive ones.
void Shares(Options& options) {
  const auto set = [&options](Fault fault, bool on) {
    options.faults[static_cast<size_t>(fault)] = on;
  };
  for (const Fault fault : {Fault::kShares, Fault::kKill, Fault::kDepose}) set(fault, true);
  for (const Fault fault : {Fault::kTopics, Fault::kJoin, Fault::kGroups, Fault::kStale}) {
    set(fault, false);
  }
  set(Fault::kTransactions, options.has(Fault::kTransactions) && options.seed % 3 == 0);
  options.nodes = 3;
  options.topics = 1;
  options.partitions = options.seed % 5 == 0 ? 2 : 1;
  options.replicas = options.replicas == 3 ? 3 : 2;
  options.min_isr = std::min(options.min_isr, options.replicas - 1);
  options.length = Millis(1600);
  options.faults_from = Millis(300);
  options.fault_every = Millis(150);
  options.fault_speedup = 6;
  options.failure_timeout = Millis(200);
  options.produce_every = Millis(70) * options.partitions;
  options.idle_every = Millis(0);
  options.value_bytes_max = std::min(options.value_bytes_max, 200);
  if (options.segment_bytes > 0) options.segment_bytes = 1024;
  options.retention_ms = std::min<int64_t>(options.retention_ms, 500);
  options.leader_settle = Millis(500);
  options.shares.lock_duration /= 2;
  options.shares.record_locks_max = options.seed % 7 < 3 ? 8 : 30;
  options.share_step_every = Millis(40);
}

// A share group with a retry backoff. Some delays are shorter than a failover, and some longer.
void SharesWithBackoff(Options& options) {
  Shares(options);
  options.length = Millis(2500);
  options.shares.backoff = {.initial = Millis(std::array{30, 150, 400}[options.seed / 3 % 3]),
                            .multiplier = options.seed % 4 == 0 ? 1.5 : 3,
                            .max = Millis(800)};
}

// A share group that must get every record of a log that recoveries or unclean elections truncate.
void TruncatedShares(Options& options) {
  options.seed % 3 == 0 ? Recoveries(options) : UncleanElections(options);
  for (const Fault fault : {Fault::kCompact, Fault::kTrims})
    options.faults[static_cast<size_t>(fault)] = false;
  options.faults[static_cast<size_t>(Fault::kShares)] = true;
  options.topics = options.partitions = 1;
  options.length = std::chrono::seconds(15);
  options.produce_every = Millis(50);
  options.replicas = std::max(options.replicas, 3);  // As many as __consumer_offsets has.
  options.shares.offset_reset.kind = ShareOffsetReset::Kind::kEarliest;
  options.shares.delivery_count_limit = 5;
  options.shares.dead_letter_topic.clear();
}

// One broker of three is degraded, and nothing else fails.
void OneDegraded(Options& options) {
  Only(options, {Fault::kDegraded});
  options.checks_progress = true;
  options.nodes = 3;
  options.topics = 1;
  options.partitions = 3;
  options.replicas = options.replicas == 3 ? 3 : 2;
  options.min_isr = std::min(options.min_isr, options.replicas - 1);
  options.produce_every = Millis(100);
  options.value_bytes_max = std::min(options.value_bytes_max, 200);
  options.leader_settle = Millis(500);
  options.length = std::chrono::seconds(25);
}

// Degraded brokers among whatever else the seed has.
void DegradedAmongAll(Options& options) {
  options.faults[static_cast<size_t>(Fault::kDegraded)] = true;
  options.fault_every = std::max<Duration>(options.fault_every, Millis(1000));
}

// Tiered topics among the seed's other faults. Retention does not allow for wall clock jumps.
void Tiered(Options& options) {
  for (const Fault fault : {Fault::kClock, Fault::kTopics, Fault::kJoin, Fault::kGroups,
                            Fault::kStale, Fault::kCompact}) {
    options.faults[static_cast<size_t>(fault)] = false;
  }
  options.faults[static_cast<size_t>(Fault::kKill)] = true;
  options.faults[static_cast<size_t>(Fault::kDepose)] = options.seed % 3 == 0;
  options.fault_every = std::min<Duration>(options.fault_every, Millis(800));
  options.fault_speedup = 2;
  options.length = std::chrono::seconds(10);
  DrawTiering(options);
}

// The topic begins without tiering. In some seeds, a disabling ends before the faults do.
void TieredWithChanges(Options& options) {
  const bool compacts = options.seed % 2 == 0;
  Tiered(options);
  options.faults[static_cast<size_t>(Fault::kTierChanges)] = true;
  options.faults[static_cast<size_t>(Fault::kCompact)] = compacts;
  for (const Fault fault : {Fault::kPause, Fault::kDepose, Fault::kDiskError, Fault::kDiskFull}) {
    options.faults[static_cast<size_t>(fault)] = false;
  }
  options.fault_every = Millis(800);
  if (options.seed % 3 == 0) options.tiering.late_write_max = std::chrono::seconds(4);
}

void TieredWithLostRecords(Options& options) {
  options.seed % 3 == 0 ? Recoveries(options) : UncleanElections(options);
  options.faults[static_cast<size_t>(Fault::kCompact)] = false;
  options.length = std::chrono::seconds(12);
  DrawTiering(options);
}

struct Profile {
  std::string_view name;
  void (*bend)(Options&);
};

constexpr std::array kProfiles = {
    Profile{"memory", ShortOfMemory},
    Profile{"hectic", Hectic},
    Profile{"pairs", Pairs},
    Profile{"power", LosingPower},
    Profile{"journal", Journaled},
    Profile{"stalls", Stalls},
    Profile{"blackouts", Blackouts},
    Profile{"figure-8", FigureEight},
    Profile{"moves", Moves},
    Profile{"trims", Trims},
    Profile{"wipes", Wipes},
    Profile{"power-unflushed", LosingPowerUnflushed},
    Profile{"stuck", Stuck},
    Profile{"rot", Rot},
    Profile{"blanks", Blanks},
    Profile{"churn", Churn},
    Profile{"retries", Retries},
    Profile{"expiry", Expiry},
    Profile{"forgetting", Forgetting},
    Profile{"groups", Groups},
    Profile{"transactions", Transactional},
    Profile{"transactions-mixed", TransactionsAmongAll},
    Profile{"transactions-compacted", CompactedTransactions},
    Profile{"stale", Stale},
    Profile{"retention", Retention},
    Profile{"compaction", Compacted},
    Profile{"full", Full},
    Profile{"zookeeper", ThroughZooKeeper},
    Profile{"bootstrap", ThroughBootstrapServers},
    Profile{"controllers", DedicatedControllers},
    Profile{"outage", Outages},
    Profile{"recovery", Recoveries},
    Profile{"recovery-changes", RecoveriesAfterChanges},
    Profile{"unclean", UncleanElections},
    Profile{"emptied", EmptiedVoters},
    Profile{"thirty-nodes", ThirtyNodes},
    Profile{"shares", Shares},
    Profile{"shares-backoff", SharesWithBackoff},
    Profile{"shares-truncated", TruncatedShares},
    Profile{"degraded", OneDegraded},
    Profile{"degraded-mixed", DegradedAmongAll},
    Profile{"tiered", Tiered},
    Profile{"tiered-changes", TieredWithChanges},
    Profile{"tiered-unclean", TieredWithLostRecords},
};

}  // namespace

absl::StatusOr<Options> Options::Draw(uint64_t seed, std::string_view profile) {
  Options options = Draw(seed);
  if (profile.empty()) return options;
  for (const Profile& known : kProfiles) {
    if (known.name != profile) continue;
    const bool has_shares = options.has(Fault::kShares);
    known.bend(options);
    // With lost records, the checks of share groups need the settings of TruncatedShares.
    if (has_shares && !options.has_recoveries())
      options.faults[static_cast<size_t>(Fault::kShares)] = true;
    options.profile = known.name;
    return options;
  }
  return absl::InvalidArgumentError(absl::StrCat("unknown profile: ", std::string(profile)));
}

std::vector<std::string_view> Profiles() {
  std::vector<std::string_view> names;
  for (const Profile& profile : kProfiles) names.push_back(profile.name);
  return names;
}

}  // namespace garam::sim
