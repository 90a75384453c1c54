// Has the partitions of this broker compacted: asks all that want it how dirty they are, has the
// dirtiest ones cleaned, a few at a time, and rests while there is nothing to do. Each replica is
// compacted where it is and waits for no other (docs/design/compaction.md).
//
// Threads, ownership: as Sweep. A pass that is under way when this is destroyed ends with its
// partition.
#pragma once

#include <atomic>
#include <cstddef>
#include <cstdint>
#include <deque>
#include <map>
#include <mutex>
#include <optional>
#include <set>
#include <string>
#include <vector>

#include "absl/status/statusor.h"
#include "broker/config/cleaner_settings.h"
#include "broker/upkeep/sweep.h"
#include "common/random.h"

namespace garam {

// What compaction has done since the start. Any thread.
struct CleanerCounts {
  // A log that is to be compacted, and which part of it no pass has looked at.
  struct Dirt {
    std::string topic;
    double ratio = 0;
  };

  std::atomic<uint64_t> passes{0};
  std::atomic<uint64_t> failures{0};
  std::atomic<uint64_t> bytes_read{0};
  std::atomic<uint64_t> bytes_written{0};
  std::atomic<uint64_t> records_dropped{0};
  mutable std::mutex mutex;
  std::map<RaftGroupId, Dirt> dirt;  // As last asked for. Guarded by mutex.
};

class Cleaner {
 public:
  // Keys are hashed under secrets from `random`.
  Cleaner(const Sweep::Env& env, const CleanerSettings& settings, Random& random,
          CleanerCounts& counts);

  // They apply from the next pass on. A shorter backoff also replaces the running one.
  void SetSettings(const CleanerSettings& settings);

 private:
  struct Offered {
    Sweep::PartitionPtr partition;
    storage::CleaningChoice choice;
  };

  void Rest();
  void Look();
  void AskFrom(RaftGroupId first);
  void Ask(const Sweep::PartitionPtr& partition);
  void OnOffer(const Sweep::PartitionPtr& partition,
               const std::optional<storage::CleaningChoice>& choice);
  void EndLookIfComplete();
  void CleanOffered();
  void Clean(const Sweep::PartitionPtr& partition);
  void OnCleaned(RaftGroupId group, const std::string& name,
                 const absl::StatusOr<CompactionDone>& done);

  CleanerSettings settings_;
  Random& random_;
  CleanerCounts& counts_;
  size_t unheard_ = 0;  // Partitions that have not responded, plus 1 while more are to be asked.
  std::set<RaftGroupId> compacted_;  // The compacted partitions that this look has found.
  std::deque<Offered> offered_;      // Due at the last look, and not begun yet.
  std::set<RaftGroupId> under_way_;
  std::map<RaftGroupId, MonoTime> held_back_;  // After an error, until then.
  Sweep sweep_;
};

}  // namespace garam
