#include "broker/partition/partition_context.h"

#include <utility>

#include "common/status.h"
#include "coordinator/metadata/controller/replica_view.h"

namespace garam {

PartitionContext::PartitionContext(Shard& home_shard, PartitionIdentity partition,
                                   std::shared_ptr<const TopicConfig> settings,
                                   ReplicaEvents& events)
    : shard(home_shard),
      identity(std::move(partition)),
      config(std::move(settings)),
      replica(home_shard, identity.group, events) {}

absl::Status PartitionContext::CheckEpoch(std::optional<Term> current_leader_epoch) const {
  if (deleted) return MakeError(Errc::kUnknownTopic, "the partition was deleted");
  if (!open) return NotLeader();
  if (replica.failed()) {
    return MakeError(Errc::kStorage, "the partition's log failed; see the broker's log");
  }
  const Term term = replica.core().term();
  if (current_leader_epoch.value_or(term) < term) {
    return MakeError(Errc::kFencedLeaderEpoch,
                     "the client's leader epoch is older than the broker's");
  }
  if (current_leader_epoch.value_or(term) > term) {
    return MakeError(Errc::kUnknownLeaderEpoch,
                     "the client's leader epoch is newer than the broker's");
  }
  return absl::OkStatus();
}

absl::Status PartitionContext::CheckLeader(std::optional<Term> current_leader_epoch) const {
  RETURN_IF_ERROR(CheckEpoch(current_leader_epoch));
  if (replica.leads()) return absl::OkStatus();
  if (!read_only()) return NotLeader();
  return MakeError(Errc::kNotEnoughReplicas,
                   "the partition is read-only: " + BrokersAreDown(missing) +
                       ", so it has no majority of its replicas");
}

absl::Status PartitionContext::CheckReadable(std::optional<Term> current_leader_epoch) const {
  return read_only() ? CheckEpoch(std::nullopt) : CheckLeader(current_leader_epoch);
}

TermRows PartitionContext::Epochs() const {
  const storage::Log& log = replica.log();
  if (log.tier() == nullptr || !log.tier()->has_remote_only()) return log.terms();
  return log.tier()->EpochsWith(log.terms());
}

absl::Status PartitionContext::HungDiskError() const {
  return replica.leads() ? LeaderDiskHangs() : NotLeader();
}

absl::Status NotLeader() {
  return MakeError(Errc::kNotLeader, "this broker does not lead the partition; refresh metadata");
}

absl::Status LeaderDiskHangs() { return MakeError(Errc::kStorage, "the leader's disk hangs"); }

}  // namespace garam
