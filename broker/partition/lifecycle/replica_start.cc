#include "broker/partition/lifecycle/replica_start.h"

#include <memory>
#include <utility>

#include "broker/partition/lifecycle/log_settings.h"
#include "broker/partition/lifecycle/partition_members.h"
#include "broker/replica/initial_state.h"
#include "common/logging.h"
#include "common/status.h"
#include "coordinator/metadata/controller/placement.h"
#include "raft/core.h"
#include "storage/log/hard_state_store.h"
#include "storage/log/log_identity.h"

namespace garam {
namespace {

raft::CoreOptions CoreOptionsOfReplica(const Shard& shard, const RaftSettings& settings,
                                       const ReplicaOpening& opening, const ReplicaFiles& files) {
  raft::CoreOptions options;
  options.group = opening.identity.group;
  options.self = shard.self();
  options.incarnation = MemberIdOf(opening.here);
  options.preferred = opening.image.replicas.front().node;
  options.stage = StageOf(*opening.config);
  options.in_doubt = files.unflushed_boot && files.unflushed_boot != shard.boot_id();
  options.damaged = files.unflushed_boot == storage::kDamagedLog;
  options.life = opening.life;
  options.unclean_election = opening.config->unclean_leader_election;
  // A coordinator responds from its state, so no entry of an earlier leader may appear later.
  options.may_omit_noop = !IsInternalTopic(opening.identity.topic);
  options.timing = settings.timing;
  options.append_bytes_max = settings.append_bytes_max;
  options.inflight_bytes_max = settings.inflight_bytes_max;
  return options;
}

absl::StatusOr<raft::InitialState> InitialStateOfReplica(const raft::CoreOptions& options,
                                                         const ReplicaOpening& opening,
                                                         const ReplicaFiles& files) {
  ASSIGN_OR_RETURN(
      raft::InitialState state,
      InitialStateOf(*files.log, files.hard_state,
                     FoundersFor(opening.image, opening.here, options.damaged), LogIndex(0)));
  if (LeadsRecovery(opening.image, opening.here)) {
    if (!options.damaged) StartRecovery(opening.image, opening.here, state);
  } else if (files.log->last_index() > LogIndex(0)) {
    TakeOwnPlace(opening.image, opening.here, options.self, state);
  }
  return state;
}

}  // namespace

absl::Status StartReplica(Shard& shard, const RaftSettings& settings, const ReplicaOpening& opening,
                          ReplicaFiles& files, DataPartition& partition) {
  const raft::CoreOptions options = CoreOptionsOfReplica(shard, settings, opening, files);
  if (options.in_doubt && !options.damaged) {
    LogWarn(
        "{}: the machine restarted before the log was flushed, so its end may be lost; this "
        "replica does not vote until it has caught up with the leader",
        storage::PartitionName(opening.identity));
  }
  ASSIGN_OR_RETURN(raft::InitialState state, InitialStateOfReplica(options, opening, files));
  auto core = std::make_unique<raft::Core>(options, std::move(state), shard.random(), shard.now());

  // A new group has no leader to disturb, and an only voter needs no other vote.
  const bool is_new = files.log->last_index() == LogIndex(0) && files.hard_state == HardState();
  const bool is_only_voter = core->configuration().voters.size() == 1;
  if (options.preferred == options.self &&
      ((is_new && !core->in_doubt() && !shard.is_degraded()) || is_only_voter)) {
    core->Campaign(shard.now());
  }
  const bool is_flagged_unflushed = files.unflushed_boot && !options.in_doubt;
  partition.Attach(std::move(core), std::move(files.log), is_flagged_unflushed, files.committed);
  // The leader's log may differ from an inherited one below its sealed end or log start offset,
  // where no truncation is possible. A replica that knows its commit index is then rebuilt.
  if (InheritsLog(opening.image, opening.here)) partition.RestoreCommit();
  return absl::OkStatus();
}

}  // namespace garam
