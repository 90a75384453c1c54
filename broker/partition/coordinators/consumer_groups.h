// The group coordinator of one partition of __consumer_offsets. Connects a GroupCoordinator to the
// partition's log, the metadata image and the broker's configuration.
//
// Threads:   the partition's shard.
// Ownership: a part of DataPartition; the other parts outlive it.
#pragma once

#include <functional>
#include <memory>
#include <utility>

#include "absl/functional/function_ref.h"
#include "broker/config/group_settings.h"
#include "broker/partition/coordinators/coordinator_host.h"
#include "broker/partition/coordinators/coordinator_times.h"
#include "coordinator/groups/group_coordinator.h"
#include "coordinator/metadata/image/metadata_image.h"

namespace garam {

class ConsumerGroups {
 public:
  // Returns this broker's current metadata image. Callable on any thread.
  using Image = std::function<std::shared_ptr<const MetadataImage>()>;
  // See CatchUpMetadata.
  using CatchUp = std::function<void(size_t shard, CoordinatorHost::StatusDone done)>;

  ConsumerGroups(const CoordinatorHost::Parts& parts, const GroupSettings& settings,
                 const Image& image, const CatchUp& catch_up, CoordinatorTimes& times);

  // See CoordinatorHost.
  void Start() { host_.Start(); }
  void Stop() { host_.Stop(); }
  void Abandon() { host_.Abandon(); }
  void OnReplaced(Offset end) { host_.OnReplaced(end); }
  void Await(CoordinatorHost::StatusDone done) { host_.Await(std::move(done)); }
  void With(absl::FunctionRef<void(GroupCoordinator&)> work) {
    host_.Run([&] { work(coordinator_); });
  }

 private:
  GroupCoordinator::Env EnvOf(Shard& shard, const Image& image, CoordinatorTimes& times);

  const GroupSettings settings_;
  GroupCoordinator coordinator_;
  CoordinatorHost host_;
};

}  // namespace garam
