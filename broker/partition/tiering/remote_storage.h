// A broker's tiered partitions share this: the object store, its threads, the memory for downloads
// and the metrics (docs/design/tiered-storage.md).
//
// Threads:   any.
// Ownership: shared with the partitions and with waiting downloads, because their charges refer to
//            its budgets. What Env refers to outlives the jobs of its pools.
#pragma once

#include <cstddef>
#include <functional>
#include <map>
#include <memory>
#include <string_view>
#include <type_traits>
#include <utility>

#include "absl/functional/any_invocable.h"
#include "broker/config/tiering_settings.h"
#include "broker/partition/tiering/remote_stats.h"
#include "common/clock.h"
#include "common/executor.h"
#include "common/memory_budget.h"
#include "common/mutex.h"
#include "common/types/disk_level.h"
#include "coordinator/metadata/image/metadata_image.h"
#include "storage/remote/object_store.h"

namespace garam {

class RemoteStorage : public std::enable_shared_from_this<RemoteStorage> {
 public:
  using StatusDone = absl::AnyInvocable<void(absl::Status) &&>;

  struct Env {
    NodeId self;
    TieringSettings settings;
    storage::ObjectStore* store = nullptr;  // Null if the broker has none.
    BlockingPool& read_pool;                // For downloads and listings.
    BlockingPool& write_pool;               // For uploads and deletions.
    const Clock& clock;
    size_t memory_bytes = 0;
    std::function<std::shared_ptr<const MetadataImage>()> image;
    std::function<std::map<NodeId, DiskLevel>()> disk_levels;
    std::function<bool()> has_backlog;  // On any broker; see TieringCondition.
    // As CatchUpMetadata.
    std::function<void(size_t shard, StatusDone)> catch_up;
    // Sends ClaimRemoteStore to the controller.
    std::function<void(size_t shard, StatusDone)> claim_store;
  };

  enum class Lane { kRead, kWrite };

  explicit RemoteStorage(Env env);

  const Env& env() const { return env_; }
  const TieringSettings& settings() const { return env_.settings; }
  MemoryBudget& block_memory() { return block_memory_; }
  MemoryBudget& index_memory() { return index_memory_; }
  RemoteStatsRegistry& stats() { return stats_; }

  // Applies the dynamic rates of uploads and downloads.
  void ApplyConfig(const MetadataImage& image);

  // Returns `part` of a block, for a response. A slow client would keep the whole block in memory,
  // so only a few responses share their blocks at a time, and the others get a copy.
  Bytes ForResponse(const Bytes& part, size_t block_bytes);

  // Runs `work(store)` on a pool, and posts `then` with its result to `home`. Without a store, the
  // result is an error.
  template <class Work, class Then>
  void Run(Lane lane, Executor& home, Work work, Then then) {
    using Result = std::invoke_result_t<Work&, storage::ObjectStore&>;
    if (env_.store == nullptr) {
      return home.Post(
          [then = std::move(then), error = NoStore()]() mutable { then(Result(error)); });
    }
    (lane == Lane::kRead ? env_.read_pool : env_.write_pool)
        .Submit([&store = *env_.store, &home, work = std::move(work),
                 then = std::move(then)]() mutable {
          home.Post([then = std::move(then), result = work(store)]() mutable {
            then(std::move(result));
          });
        });
  }

  // Checks that this broker has the store of its cluster, and calls `done` on `home`, the executor
  // of `shard`. The first check in a cluster makes the broker's store that of the cluster.
  void CheckStore(size_t shard, Executor& home, StatusDone done);
  // The time until the next attempt, after this many failures in a row.
  Duration Backoff(int failures) const;
  // Logs that `subject` cannot do `action`. An outage affects all partitions, so the broker logs at
  // most one such line in ten seconds.
  void Warn(std::string_view subject, std::string_view action, const absl::Status& error);

 private:
  absl::Status NoStore() const;
  void ClaimStore(size_t shard, Executor& home, StatusDone done);

  const Env env_;
  MemoryBudget block_memory_;
  MemoryBudget index_memory_;
  MemoryBudget response_memory_;
  RemoteStatsRegistry stats_;
  Mutex mutex_;
  MonoTime quiet_until_ ABSL_GUARDED_BY(mutex_){};
  size_t omitted_warnings_ ABSL_GUARDED_BY(mutex_) = 0;
};

}  // namespace garam
