// The transaction coordinator of one partition of __transaction_state. Connects a
// TransactionCoordinator to the partition's log and to the broker's services.
//
// Threads:   the partition's shard.
// Ownership: a part of DataPartition; the other parts outlive it.
#pragma once

#include <functional>
#include <memory>
#include <utility>
#include <vector>

#include "absl/functional/function_ref.h"
#include "broker/config/transaction_settings.h"
#include "broker/partition/coordinators/coordinator_host.h"
#include "broker/partition/coordinators/coordinator_times.h"
#include "common/lifetime.h"
#include "coordinator/metadata/image/metadata_image.h"
#include "coordinator/transactions/transaction_coordinator.h"

namespace garam {

class Transactions {
 public:
  // The broker's services that coordinators use. Callable on any thread.
  struct Services {
    // Returns this broker's current metadata image.
    std::function<std::shared_ptr<const MetadataImage>()> image;
    // See the methods of Broker. `done` runs on the executor of `shard`.
    std::function<void(size_t shard, TransactionCoordinator::IdDone done)> new_producer_id;
    std::function<void(const TransactionMarker&, std::vector<TopicPartition>, MonoTime deadline,
                       size_t shard, TransactionCoordinator::MarkersDone done)>
        write_markers;
    // See CatchUpMetadata.
    std::function<void(size_t shard, CoordinatorHost::StatusDone done)> catch_up;
    // Returns the term of the group's last known leader, or 0.
    std::function<Term(RaftGroupId)> leader_term;
  };

  Transactions(const CoordinatorHost::Parts& parts, const TransactionSettings& settings,
               const Services& services, CoordinatorTimes& times);

  // See CoordinatorHost.
  void Start() { host_.Start(); }
  void Stop() { host_.Stop(); }
  void Abandon() { host_.Abandon(); }
  void OnReplaced(Offset end) { host_.OnReplaced(end); }
  void Await(CoordinatorHost::StatusDone done) { host_.Await(std::move(done)); }
  void With(absl::FunctionRef<void(TransactionCoordinator&)> work) {
    host_.Run([&] { work(coordinator_); });
  }

 private:
  TransactionCoordinator::Env EnvOf(const CoordinatorHost::Parts& parts, const Services& services,
                                    CoordinatorTimes& times);
  // Wraps `done` so that it runs inside CoordinatorHost::Run, unless this object has been
  // destroyed.
  template <class Result>
  absl::AnyInvocable<void(Result) &&> OnHost(absl::AnyInvocable<void(Result) &&> done);

  const TransactionSettings settings_;
  TransactionCoordinator coordinator_;
  CoordinatorHost host_;
  Lifetime lifetime_;
};

}  // namespace garam
