// Hosts a coordinator on a partition of an internal topic. Feeds it the committed records, lets it
// lead while the partition leads here, appends what it wants kept, and sees to its timers.
//
// Threads:   the partition's shard.
// Ownership: a part of DataPartition; what it refers to outlives it.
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
#include "common/hosted_coordinator.h"
#include "common/keyed_record.h"

namespace garam {

class CoordinatorHost {
 public:
  using StatusDone = absl::AnyInvocable<void(absl::Status) &&>;

  // The parts of the partition that it works with.
  struct Parts {
    PartitionContext& context;
    const Leadership& leadership;
    PartitionReader& reader;
    PartitionWriter& writer;
  };
  struct Options {
    Duration append_timeout;
    Duration expire_every;
    // The leading coordinator expires nothing in a round in which this fails. May be null.
    std::function<void(StatusDone)> before_expiry{};
  };

  CoordinatorHost(const Parts& parts, HostedCoordinator& coordinator, const Options& options);

  // The partition is open: from now on it is followed.
  void Start();
  // The partition is being closed: nothing is coordinated here any more.
  void Stop();

  // The log has others of its batches below `end` now: a copy took its place, or it was compacted.
  // Tombstones and markers may be gone that were not applied here. Then all is applied anew.
  void OnReplaced(Offset end);

  // Every call into the coordinator is made inside `work`: its next deadline may have changed.
  void Run(absl::FunctionRef<void()> work);

  // As Partition::AwaitCoordinator.
  void Await(StatusDone done);

  // For the coordinator. `done` is called later, once the records are committed and applied here,
  // or will not be: kNotCoordinator, kCoordinatorNotAvailable, kRecordTooLarge. Appends are applied
  // in the order of the calls. With a producer they belong to its transaction, and need a permit.
  void Append(const std::vector<KeyedRecord>& records, StatusDone done,
              const ProducerIdentity& producer = {}, const TransactionPermit& permit = {});
  // The same without records: everything appended before is applied, or lost.
  void Drain(StatusDone done);

 private:
  void Pump();
  bool Step();
  void Take(absl::StatusOr<std::vector<Bytes>> batches);
  void Apply(const Bytes& batch);
  void FollowRole();
  bool IsTakingOver() const;
  void ResumeRequests(const absl::Status& status);
  void FinishLater(Offset end, absl::Status status, StatusDone done);
  void FailWithLaterAppends(const absl::Status& reason, StatusDone done);
  void ContinueDrains();
  void RunApplied();
  void FailWaiting();
  void Expire();
  void ArmTimer();

  const Parts parts_;
  HostedCoordinator& coordinator_;
  const Options options_;
  Partition::WatchId watch_ = 0;
  bool running_ = false;
  bool reading_ = false;
  bool stepping_ = false;  // In the call that reads.
  bool failed_ = false;    // The last read had nothing to give.
  Offset applied_;         // Everything below it.
  bool outdated_ = false;  // What was applied is not what the log says.
  Term leading_in_;        // The term in which the coordinator leads; 0: it does not.
  std::multimap<Offset, StatusDone> waiting_;  // For everything below the offset to be applied.
  // Appends without a result, by number. Such an append may still wait for its place in the log.
  std::set<uint64_t> appending_;
  uint64_t appends_ = 0;
  int unreported_failures_ = 0;  // Failed appends whose `done` has not been called yet.
  std::multimap<uint64_t, StatusDone> drains_;  // By the number of the last append before them.
  std::deque<StatusDone> requests_;             // They wait for the coordinator to take over.
  Alarm takeover_late_;
  Alarm deadline_;
  Alarm read_again_;
  Alarm expiry_;
  std::shared_ptr<bool> alive_ = std::make_shared<bool>(true);
};

}  // namespace garam
