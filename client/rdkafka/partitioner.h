// Chooses the partition of a record as Kafka's producer does: by the hash of its key
// (client/admin/key_partition.h), or else by filling a batch for one partition before it switches
// to another.
//
// Threads: any.
#pragma once

#include <cstddef>
#include <cstdint>
#include <random>

#include "absl/functional/function_ref.h"
#include "absl/status/statusor.h"
#include "client/core/settings.h"
#include "client/rdkafka/settings.h"
#include "common/mutex.h"

namespace garam::rdkafka {

class Partitioner {
 public:
  enum class Kind { kSticky, kRoundRobin };
  struct Settings {
    Kind kind = Kind::kSticky;
    bool ignores_keys = false;
    size_t batch_bytes = kBatchBytes;  // Bytes for one partition before a switch.
  };

  // `properties` have the names of Kafka's producer. Fails for an unsupported partitioner.class.
  static absl::StatusOr<Settings> Read(const client::Properties& properties);

  Partitioner(Settings settings, uint32_t seed) : settings_(settings), random_(seed) {}

  bool NeedsKeyOf(bool has_key) const {
    return has_key && !settings_.ignores_keys && settings_.kind == Kind::kSticky;
  }
  // Chooses the partition for a record of `bytes` whose key is not used. It picks a partition
  // without a leader only if no partition has one.
  int32_t Choose(size_t bytes, int32_t count, absl::FunctionRef<bool(int32_t)> has_leader);

 private:
  const Settings settings_;
  Mutex mutex_;
  std::minstd_rand random_ ABSL_GUARDED_BY(mutex_);
  int32_t current_ ABSL_GUARDED_BY(mutex_) = -1;
  size_t current_bytes_ ABSL_GUARDED_BY(mutex_) = 0;
};

}  // namespace garam::rdkafka
