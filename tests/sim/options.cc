#include "tests/sim/options.h"

#include <algorithm>

#include "absl/strings/str_cat.h"
#include "common/random.h"

namespace garam::sim {
namespace {

constexpr std::array<std::string_view, kFaults> kNames = {
    "kill",         "power-loss", "cut",    "reset",        "pause",       "slow-disk",
    "disk-error",   "disk-full",  "clock",  "topics",       "moves",       "wipe",
    "stop",         "trims",      "stick",  "rot",          "depose",      "reorder",
    "duplicate",    "join",       "retry",  "groups",       "retention",   "compact",
    "transactions", "stale",      "shares", "outage",       "recovery",    "unclean",
    "degraded",     "tiered",     "store",  "lost-objects", "tier-changes"};

template <size_t kCount>
int64_t Pick(Random& random, const std::array<int64_t, kCount>& choices) {
  return choices[random.Below(kCount)];
}

// What came later is drawn later, so that seeds keep what they had.
void DrawTheLater(Random& random, Options& options) {
  options.faults[static_cast<size_t>(Fault::kTrims)] = random.Below(3) == 0;
  options.metadata_segment_bytes = static_cast<int>(Pick<3>(random, {0, 1024, 4096}));
  options.faults[static_cast<size_t>(Fault::kStick)] = random.Below(3) == 0;
  options.faults[static_cast<size_t>(Fault::kRetry)] = random.Below(4) == 0;
  options.faults[static_cast<size_t>(Fault::kGroups)] = random.Below(4) == 0;
  // What a coordinator writes together has to fit.
  if (options.has(Fault::kGroups) && options.segment_bytes > 0) {
    options.segment_bytes = std::max(options.segment_bytes, 8192);
  }
  // By the wall clock: where that jumps, anything may be old.
  options.faults[static_cast<size_t>(Fault::kRetention)] =
      random.Below(4) == 0 && !options.has(Fault::kClock);
  options.retention_ms = Pick<4>(random, {-1, 1000, 1000, 4000});
  options.retention_bytes = Pick<4>(random, {-1, 0, 3000, 20'000});
  // More partitions share what two would get: seeds are to be many, and none of them long.
  options.produce_every *= std::max(1, options.topics * options.partitions / 2);
  // The last values are compared from the first record on.
  options.faults[static_cast<size_t>(Fault::kCompact)] =
      random.Below(4) == 0 && !options.has(Fault::kTrims) && !options.has(Fault::kRetention);
  if (random.Below(3) == 0) {
    options.replicas = options.nodes >= 5 && random.Below(2) == 0 ? 4 : 2;
    options.min_isr = std::min(options.min_isr, options.replicas);
  }
  options.faults[static_cast<size_t>(Fault::kTransactions)] = random.Below(4) == 0;
  options.faults[static_cast<size_t>(Fault::kStale)] =
      random.Below(3) == 0 && options.has(Fault::kTransactions);
  options.journal.logs_min = static_cast<size_t>(Pick<4>(random, {1, 2, 8, 8}));
  options.journal.file_bytes = Pick<3>(random, {500, 5000, 1 << 20});
}

// It has its own random numbers, so a seed is the same without kShares as it was before.
void DrawShares(Options& options) {
  SeededRandom random(options.seed * 0x9e3779b97f4a7c15ULL + 2);
  options.faults[static_cast<size_t>(Fault::kShares)] = random.Below(6) == 0;
  ShareSettings& shares = options.shares;
  shares.delivery_count_limit = static_cast<int16_t>(Pick<3>(random, {2, 3, 5}));
  shares.record_locks_max = static_cast<int32_t>(Pick<3>(random, {30, 100, 100}));
  shares.lock_duration = Millis(Pick<3>(random, {150, 300, 600}));
  shares.read_committed = random.Below(3) != 0;
  if (random.Below(6) != 0) shares.offset_reset.kind = ShareOffsetReset::Kind::kEarliest;
  if (random.Below(5) != 0) shares.dead_letter_topic = "dlq.sharers";
  shares.dead_letter_copies_record = random.Below(2) == 0;
  options.letter_topic = static_cast<LetterTopic>(Pick<5>(random, {0, 0, 0, 1, 2}));
}

std::string DescribeShares(const Options& options) {
  static constexpr const char* kCreated[] = {"at the start", "late", "on demand"};
  const ShareSettings& shares = options.shares;
  const std::string letters =
      shares.dead_letter_topic.empty()
          ? "no dead-letter topic"
          : absl::StrCat("a dead-letter topic ",
                         kCreated[static_cast<size_t>(options.letter_topic)]);
  const std::string backoff =
      shares.backoff.enabled()
          ? absl::StrCat("a backoff from ", shares.backoff.initial / Millis(1), " ms, ")
          : "";
  return absl::StrCat(" (a share window of ", shares.record_locks_max, ", locks of ",
                      shares.lock_duration / Millis(1), " ms, ", shares.delivery_count_limit,
                      " deliveries, ", backoff, shares.read_committed ? "read_committed, " : "",
                      letters, ")");
}

std::string DescribeTiering(const Options& options) {
  const TieringSettings& tiering = options.tiering;
  return absl::StrCat(" (", options.local_retention_ms, " ms and ", options.local_retention_bytes,
                      " bytes kept locally, blocks of ", tiering.block_bytes,
                      " bytes in a cache of ", tiering.cache_bytes, ", pages of ",
                      tiering.page_keys, " keys, writes up to ", tiering.late_write_max / Millis(1),
                      " ms late)");
}

}  // namespace

void DrawTiering(Options& options) {
  SeededRandom random(options.seed * 0x9e3779b97f4a7c15ULL + 3);
  options.faults[static_cast<size_t>(Fault::kTiered)] = true;
  options.faults[static_cast<size_t>(Fault::kStore)] = random.Below(8) != 0;
  options.faults[static_cast<size_t>(Fault::kLostObjects)] = random.Below(3) == 0;
  options.faults[static_cast<size_t>(Fault::kTrims)] = random.Below(2) == 0;
  options.faults[static_cast<size_t>(Fault::kRetention)] = random.Below(2) == 0;
  options.retention_ms = Pick<3>(random, {-1, -1, 4000});
  options.retention_bytes = Pick<4>(random, {-1, 4000, 10'000, 20'000});
  options.local_retention_ms = Pick<4>(random, {-2, -2, 100, 1500});
  options.local_retention_bytes = Pick<3>(random, {0, 1500, 4000});
  if (options.local_retention_ms >= 0 && random.Below(2) == 0) options.local_retention_bytes = -2;
  options.topics = 1;
  options.partitions = static_cast<int>(Pick<3>(random, {1, 1, 2}));
  options.produce_every = Millis(Pick<2>(random, {20, 50})) * options.partitions;
  options.segment_bytes = static_cast<int>(Pick<3>(random, {1024, 1024, 4096}));
  options.value_bytes_max = std::min(options.value_bytes_max, 200);
  options.store_latency = Micros(Pick<3>(random, {200, 2000, 15'000}));
  options.store_failure_chance = static_cast<double>(Pick<3>(random, {0, 2, 10})) / 100;
  options.tiering = {.enabled = true,
                     .fetch_wait = Millis(200),
                     .search_timeout = Millis(2000),
                     .retry_backoff = Millis(50),
                     .retry_backoff_max = Millis(400),
                     .roll_after = Millis(Pick<2>(random, {1000, 3'600'000})),
                     .late_write_max = std::chrono::seconds(12),
                     .block_bytes = static_cast<size_t>(Pick<3>(random, {1, 400, 1 << 20})),
                     .page_keys = static_cast<size_t>(Pick<3>(random, {1, 3, 1000})),
                     .cache_bytes = static_cast<size_t>(Pick<3>(random, {6000, 20'000, 1 << 20}))};
}

std::string_view NameOf(Fault fault) { return kNames[static_cast<size_t>(fault)]; }

absl::StatusOr<Fault> FaultOf(std::string_view name) {
  for (size_t i = 0; i < kFaults; ++i) {
    if (kNames[i] == name) return static_cast<Fault>(i);
  }
  return absl::InvalidArgumentError(absl::StrCat("unknown class of faults: ", std::string(name)));
}

Options Options::Draw(uint64_t seed) {
  SeededRandom random(seed * 0x9e3779b97f4a7c15ULL + 1);
  Options options;
  options.seed = seed;
  options.nodes = static_cast<int>(Pick<5>(random, {3, 3, 3, 4, 5}));
  options.shards = static_cast<size_t>(Pick<2>(random, {1, 2}));
  options.topics = static_cast<int>(Pick<3>(random, {1, 1, 2}));
  options.partitions = static_cast<int>(Pick<4>(random, {1, 2, 2, 4}));
  options.unflushed = random.Below(3) == 0;
  options.min_isr = static_cast<int>(Pick<4>(random, {1, 2, 2, 3}));
  options.link_delay = Micros(Pick<4>(random, {50, 200, 1000, 8000}));
  options.disk_latency = Micros(Pick<4>(random, {50, 200, 1000, 5000}));
  options.produce_every = Millis(Pick<4>(random, {5, 20, 50, 200}));
  options.idle_every = Millis(Pick<3>(random, {0, 500, 2000}));
  options.fault_every = Millis(Pick<4>(random, {200, 500, 1500, 4000}));
  options.value_bytes_max = static_cast<int>(Pick<3>(random, {20, 200, 2000}));
  const uint64_t sizes = random.Below(24);
  if (sizes == 0) {  // Records that fill windows and segments; slow, so not often.
    options.segment_bytes = 1 << 20;
    options.value_bytes_max = 60'000;
  } else if (sizes <= 12) {  // Rolls are frequent, and some batches are too large for a segment.
    options.segment_bytes = 1024 << (sizes % 5);
    options.value_bytes_max = std::min(options.value_bytes_max, options.segment_bytes);
  }
  for (size_t i = 0; i <= static_cast<size_t>(Fault::kMoves); ++i) {
    options.faults[i] = random.Below(2) == 0;
  }
  // Most disks never fail, and a failed one leaves less to test.
  if (random.Below(3) != 0) {
    options.faults[static_cast<size_t>(Fault::kDiskError)] = false;
    options.faults[static_cast<size_t>(Fault::kDiskFull)] = false;
  }
  // In mode P a partition that has moved to one node is lost with that node's power.
  if (options.unflushed && options.has(Fault::kPowerLoss)) {
    options.faults[static_cast<size_t>(Fault::kMoves)] = false;
  }
  // Drawn last. What has moved to one or two nodes may be gone with one of their disks; and who is
  // in doubt after a loss of power waits for every voter, those without a disk too.
  const bool in_doubt = options.unflushed && options.has(Fault::kPowerLoss);
  if (!options.has(Fault::kMoves) && !in_doubt) {
    options.faults[static_cast<size_t>(Fault::kWipe)] = random.Below(2) == 0;
  }
  if (random.Below(5) == 0) options.segment_age = Millis(1000);
  options.append_bytes_max = static_cast<size_t>(Pick<4>(random, {1, 500, 1 << 20, 1 << 20}));
  options.inflight_bytes_max = static_cast<size_t>(Pick<4>(random, {300, 3000, 8 << 20, 8 << 20}));
  options.leader_settle = Millis(Pick<2>(random, {500, 5000}));
  for (Fault fault : {Fault::kStop, Fault::kReorder, Fault::kDuplicate}) {
    options.faults[static_cast<size_t>(fault)] = random.Below(3) == 0;
  }
  // A machine that goes off just after a clean stop may be in doubt as well.
  if (options.unflushed && options.has(Fault::kWipe)) {
    options.faults[static_cast<size_t>(Fault::kStop)] = false;
  }
  if (random.Below(4) == 0) {
    options.faults[static_cast<size_t>(Fault::kJoin)] = true;
    options.nodes = std::max(options.nodes, 4);
  }
  DrawTheLater(random, options);
  DrawShares(options);
  if (seed % 8 == 4) ShortOfMemory(options);
  return options;
}

std::string Options::ToString() const {
  auto ms = [](Duration duration) {
    return std::chrono::duration<double, std::milli>(duration).count();
  };
  std::string text = absl::StrCat(
      nodes, " nodes, ", shards, " shards, ", topics, "x", partitions, " partitions on ", replicas,
      ", acknowledged ", unflushed ? "before" : "after", " fsync", ", min.insync ", min_isr,
      ", links ", ms(link_delay), " ms, disks ", ms(disk_latency), " ms, a produce every ",
      ms(produce_every), " ms, a fault every ", ms(fault_every), " ms, values of ", value_bytes_max,
      " bytes, segments of ", segment_bytes, " bytes and ", ms(segment_age), " ms, appends of ",
      append_bytes_max, " bytes in windows of ", inflight_bytes_max, ", for ", ms(length),
      " ms; faults:");
  if (has(Fault::kRetention)) {
    absl::StrAppend(&text, " (", retention_ms, " ms and ", retention_bytes, " bytes kept)");
  }
  absl::StrAppend(&text, " (", memory_budget_bytes, " bytes of memory)");
  absl::StrAppend(&text, " (journals of ", journal.file_bytes, " bytes from ", journal.logs_min,
                  " logs)");
  if (producer_expiration > Duration(0)) {
    absl::StrAppend(&text, " (producers kept for ", ms(producer_expiration), " ms)");
  }
  if (has(Fault::kShares)) text += DescribeShares(*this);
  if (has(Fault::kTiered)) text += DescribeTiering(*this);
  if (unclean_election) absl::StrAppend(&text, " (unclean elections enabled)");
  for (size_t i = 0; i < kFaults; ++i) {
    if (faults[i]) absl::StrAppend(&text, " ", std::string(kNames[i]));
  }
  return text;
}

}  // namespace garam::sim
