// Hosts a coordinator on a partition of an internal topic. Applies the committed records to it,
// activates it while this replica is the leader, appends its records, and runs its timers.
//
// Threads:   the partition's shard.
// Ownership: a part of DataPartition; the objects that it refers to must outlive it.
#pragma once

#include <deque>
#include <functional>
#include <map>
#include <memory>
#include <set>
#include <vector>

#include "absl/functional/any_invocable.h"
#include "absl/functional/function_ref.h"
#include "absl/status/statusor.h"
#include "broker/partition/leadership.h"
#include "broker/partition/partition_context.h"
#include "broker/partition/partition_reader.h"
#include "broker/partition/partition_writer.h"
#include "common/alarm.h"
#include "common/lifetime.h"
#include "common/types/hosted_coordinator.h"
#include "common/types/keyed_record.h"

namespace garam {

class CoordinatorHost {
 public:
  using StatusDone = absl::AnyInvocable<void(absl::Status) &&>;

  // The parts of the partition that the host uses.
  struct Parts {
    PartitionContext& context;
    const Leadership& leadership;
    PartitionReader& reader;
    PartitionWriter& writer;
  };
  struct Options {
    Duration append_timeout;
    Duration expire_every;
    // Runs on the leader before each round of expiration. If it fails, the round is skipped. May be
    // null.
    std::function<void(StatusDone)> before_expiry{};
  };

  CoordinatorHost(const Parts& parts, HostedCoordinator& coordinator, const Options& options);

  // Starts applying the log. Call it once the partition is open.
  void Start();
  // Makes the coordinator resign and fails all waiters. Call it when the partition closes.
  void Stop();
  // Destroys the waiters, which may own the partition, without running them.
  void Abandon();

  // A segment copy or compaction has replaced the log below `end`. If the host has not applied
  // everything below `end`, it may have missed tombstones and markers that are gone. It then clears
  // the coordinator and applies the whole log again.
  void OnReplaced(Offset end);

  // Runs `work` and then updates the coordinator's timer. Every call into the coordinator must go
  // through Run, because it may change the next deadline.
  void Run(absl::FunctionRef<void()> work);

  // See Partition::AwaitCoordinator.
  void Await(StatusDone done);

  // Appends the coordinator's records as one batch. `done` is called asynchronously, once they are
  // committed and applied on this replica, or with kNotCoordinator, kCoordinatorNotAvailable or
  // kRecordTooLarge. A failed append may still be committed. Appends are applied in call order. If
  // `producer` is given, the records belong to its transaction and need a permit.
  void Append(const std::vector<KeyedRecord>& records, StatusDone done,
              const ProducerIdentity& producer = {}, const TransactionPermit& permit = {});
  // Calls `done` once every earlier append has been either applied or lost.
  void Drain(StatusDone done);

 private:
  void ApplyCommitted();
  bool Step();
  void OnRead(absl::StatusOr<std::vector<Bytes>> batches);
  void Apply(const Bytes& batch);
  void UpdateRole();
  bool IsTakingOver() const;
  void ResumeRequests(const absl::Status& status);
  void FinishLater(Offset end, absl::Status status, StatusDone done);
  void FailWithLaterAppends(const absl::Status& reason, StatusDone done);
  void ContinueDrains();
  void CompleteApplied();
  void FailWaiting();
  void Expire();
  void ArmTimer();

  const Parts parts_;
  HostedCoordinator& coordinator_;
  const Options options_;
  Partition::WatchId watch_ = 0;
  bool running_ = false;
  bool reading_ = false;
  bool stepping_ = false;                      // True during Step's call to ReadCommitted.
  bool read_failed_ = false;                   // The last read failed or returned no batches.
  Offset applied_;                             // All records below this offset are applied.
  bool outdated_ = false;                      // The applied state may differ from the log's.
  Term leader_term_;                           // The term in which the coordinator leads, or 0.
  std::multimap<Offset, StatusDone> waiting_;  // Each waits until applied_ reaches its key.
  // The numbers of the appends that have no result yet. Such an append may still be queued in the
  // writer.
  std::set<uint64_t> appending_;
  uint64_t appends_ = 0;
  int unreported_failures_ = 0;  // Failed appends whose `done` has not been called yet.
  std::multimap<uint64_t, StatusDone> drains_;  // By the number of the last append before them.
  std::deque<StatusDone> requests_;  // Requests that wait for the coordinator to take over.
  Alarm takeover_timeout_;
  Alarm deadline_;
  Alarm read_retry_;
  Alarm expiry_;
  Lifetime lifetime_;
};

}  // namespace garam
