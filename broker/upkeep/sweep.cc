#include "broker/upkeep/sweep.h"

#include "common/shared_instant.h"

namespace garam {

void Sweep::StepAt(MonoTime when) {
  const MonoTime time = now();
  if (!next_.set()) next_.ArmNoLaterThan(SharedInstant(time, when - time));
}

void Sweep::Visit(const PartitionPtr& partition,
                  absl::AnyInvocable<void(DataPartition&) &&> work) const {
  env_.executors[partition->shard()]->Post(
      [partition, work = std::move(work)]() mutable { std::move(work)(*partition); });
}

}  // namespace garam
