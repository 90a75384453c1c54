// Builds the Raft core of a partition's replica from its opened files, and starts the replica.
//
// Threads: the partition's shard.
#pragma once

#include <cstddef>

#include "absl/status/status.h"
#include "broker/partition/lifecycle/data_partition.h"
#include "broker/partition/lifecycle/replica_files.h"
#include "broker/replica/shard.h"
#include "raft/types.h"

namespace garam {

// The fields of raft::CoreOptions that all partitions of a broker share.
struct RaftSettings {
  raft::Timing timing;
  size_t append_bytes_max = 0;
  size_t inflight_bytes_max = 0;
};

// `partition` takes the log out of `files`. Fails, and leaves the log there, if InitialStateOf
// does.
absl::Status StartReplica(Shard& shard, const RaftSettings& settings, const ReplicaOpening& opening,
                          ReplicaFiles& files, DataPartition& partition);

}  // namespace garam
