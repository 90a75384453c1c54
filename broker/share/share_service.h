// Delivers the records of the partitions that this broker leads to share groups. It owns the share
// partitions, each on the shard of its partition. Share sessions belong to the gateway.
//
// Threads:   call a method on the executor of `home`, where its `done` runs too. Methods without
//            `home` can be called on any thread. Calls from one thread reach a partition in order.
// Ownership: the objects that Env refers to must outlive it.
// Errors:    per partition, as each method says.
#pragma once

#include <cstddef>
#include <functional>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "absl/functional/any_invocable.h"
#include "absl/status/statusor.h"
#include "broker/partition/partition.h"
#include "broker/share/share_backend.h"
#include "broker/share/share_types.h"
#include "common/clock.h"
#include "common/executor.h"

namespace garam {

class MetricSink;
class ShareShard;
struct ShareResources;

using SharedPartitions = std::vector<std::shared_ptr<Partition>>;

struct ShareFetchPlan {
  ShareMember member{};
  // In the order in which they are tried. The caller rotates them, so that each gets its turn.
  SharedPartitions partitions{};
  AcquireLimits limits{};  // `records_max` and `bytes_max` apply to all partitions together.
  MonoTime deadline{};     // Until then, the fetch waits for records.
  // If the request also has acknowledgements: a time between its arrival and their submission.
  std::optional<MonoTime> acknowledged_at{};
  // Optional. It receives the size of the acquired batches before they wait for their confirmation.
  std::function<void(size_t bytes)> on_acquired{};
};

// A fetch in progress.
class PendingShareFetch {
 public:
  virtual ~PendingShareFetch() = default;
  // Ends the wait: `done` runs as soon as possible, with the records acquired so far.
  virtual void StopWaiting() = 0;
  // `done` is destroyed without a call. The records acquired so far become available again, and
  // their delivery does not count.
  virtual void Cancel() = 0;
};

class ShareService {
 public:
  struct Env {
    std::vector<Executor*> executors;  // One per shard.
    const Clock& clock;
    ShareBackend& backend;
    // The longest wait of an acknowledgement for its state to be stored.
    Duration write_timeout = Millis(5000);
    // The memory for all share partitions and their windows.
    size_t bytes_max = size_t{64} << 20;
  };

  explicit ShareService(Env env);
  ~ShareService();

  // Call it when a session adds partitions, before it fetches from them. An idle share partition
  // then checks that the group's offsets have not been reset.
  void Attach(const std::string& group, const SharedPartitions& partitions);

  // If the share partition is open, it delivers no record until it has checked that it still owns
  // the stored state. Otherwise it loads the state again.
  void CheckOwner(const std::string& group, const std::shared_ptr<Partition>& partition);

  // Acquires records for the member. `done` receives one result per partition of the plan. It runs
  // as soon as any partition has records or an error, and never before Fetch has returned.
  // Errors: those of Partition::Read; kNotLeader; kGroupNotFound; kThrottled.
  using FetchResults = std::vector<absl::StatusOr<AcquiredRecords>>;
  using FetchDone = absl::AnyInvocable<void(FetchResults) &&>;
  std::shared_ptr<PendingShareFetch> Fetch(ShareFetchPlan plan, size_t home, FetchDone done);

  struct PartitionAcknowledgements {
    std::shared_ptr<Partition> partition;
    std::vector<Acknowledgement> acknowledgements{};
  };
  // Applies all acknowledgements of a partition or none of them. `done` receives one status per
  // element, once the new states are stored.
  // kInvalidRequest: they are malformed or beyond the window. kInvalidRecordState: the member does
  // not hold a record, or renewals are disabled. kUnknownTopic: the share partition is not loaded.
  // kNotLeader, kCoordinatorNotAvailable: they were applied, but may not have been stored.
  using AcknowledgeDone = absl::AnyInvocable<void(std::vector<absl::Status>) &&>;
  void Acknowledge(const ShareMember& member, std::vector<PartitionAcknowledgements> requests,
                   size_t home, AcknowledgeDone done);

  // Releases all records that the member holds in `partitions`. Their deliveries count.
  void Release(const ShareMember& member, const SharedPartitions& partitions);

  // Loads the share partition, so that it fits its state to the log and writes its waiting dead
  // letters without any consumer.
  void ResumeDeadLetters(const std::string& group, const std::shared_ptr<Partition>& partition);

  // Returns one description per partition, each with at most `ranges_max` ranges.
  using DescribeDone = absl::AnyInvocable<void(std::vector<WindowDescription>) &&>;
  void Describe(const std::string& group, const SharedPartitions& partitions, size_t ranges_max,
                size_t home, DescribeDone done);

  ShareBackend& backend();
  void CollectMetrics(MetricSink& sink) const;

  // Closes all share partitions, and fails later requests with kNotLeader.
  void Stop();

 private:
  const std::unique_ptr<ShareResources> resources_;
  std::vector<std::unique_ptr<ShareShard>> shards_;
};

}  // namespace garam
