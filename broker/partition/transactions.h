// The transactional ids of one partition of __transaction_state: their coordinator, with what it
// needs of the broker, hosted on the partition's log.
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
#include "broker/partition/coordinator_host.h"
#include "broker/partition/coordinator_times.h"
#include "coordinator/metadata/metadata_image.h"
#include "coordinator/transactions/transaction_coordinator.h"

namespace garam {

class Transactions {
 public:
  // The rest of the broker, as it is seen from a partition. Any thread.
  struct Outside {
    // The cluster's metadata as applied here.
    std::function<std::shared_ptr<const MetadataImage>()> image;
    // As Broker's; `done` runs on executor `shard`.
    std::function<void(size_t shard, TransactionCoordinator::IdDone done)> new_producer_id;
    std::function<void(const TransactionMarker&, std::vector<TopicPartition>, MonoTime deadline,
                       size_t shard, TransactionCoordinator::MarkersDone done)>
        write_markers;
    // As CatchUpMetadata.
    std::function<void(size_t shard, CoordinatorHost::StatusDone done)> catch_up;
  };

  Transactions(const CoordinatorHost::Parts& parts, const TransactionSettings& settings,
               const Outside& outside, CoordinatorTimes& times);

  // As CoordinatorHost's.
  void Start() { host_.Start(); }
  void Stop() { host_.Stop(); }
  void OnReplaced(Offset end) { host_.OnReplaced(end); }
  void Await(CoordinatorHost::StatusDone done) { host_.Await(std::move(done)); }
  void With(absl::FunctionRef<void(TransactionCoordinator&)> work) {
    host_.Run([&] { work(coordinator_); });
  }

 private:
  TransactionCoordinator::Env EnvOf(const CoordinatorHost::Parts& parts, const Outside& outside,
                                    CoordinatorTimes& times);
  // `done` as a call by the host, while this is there.
  template <class Result>
  absl::AnyInvocable<void(Result) &&> Hosted(absl::AnyInvocable<void(Result) &&> done);

  const TransactionSettings settings_;
  TransactionCoordinator coordinator_;
  CoordinatorHost host_;
  std::shared_ptr<bool> alive_ = std::make_shared<bool>(true);
};

}  // namespace garam
