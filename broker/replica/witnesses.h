// This broker's witnesses for the Raft groups of one shard (docs/design/witness.md). A witness is
// loaded into memory when its first message arrives, and is stored in RocksDB when its state first
// changes. The stored state remains until the topic is deleted, like the vote of a removed replica.
//
// Threads:   the shard's executor only.
// Ownership: a member of Shard. The objects that Env refers to outlive it.
// Errors:    if the stored state cannot be read, the message is dropped. Its sender retries, which
//            repeats the read.
#pragma once

#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "broker/peers/peers.h"
#include "broker/replica/hard_state_writer.h"
#include "common/executor.h"
#include "common/ids.h"
#include "common/lifetime.h"
#include "raft/ready.h"
#include "raft/witness.h"
#include "storage/log/hard_state_store.h"

namespace garam {

class Witnesses {
 public:
  struct Env {
    Executor& executor;
    BlockingPool& pool;
    storage::HardStateStore& store;
    HardStateWriter& writer;
    Incarnation self;
    // Whether this broker's metadata image has the group.
    std::function<bool(RaftGroupId)> exists;
    std::function<void(RaftGroupId, raft::Outgoing)> send;
    // Names the group's partition in log lines.
    std::function<std::string(RaftGroupId)> partition_name{};
  };

  explicit Witnesses(Env env) : env_(std::move(env)) {}

  // Passes a message to the witness of its group.
  void Deliver(NodeId from, GroupMessage message);
  void Forget(std::vector<RaftGroupId> deleted);
  // Afterwards no message is handled and no further state is stored.
  void Stop();

 private:
  struct Entry {
    std::optional<raft::Witness> witness;  // Unset while its state is being loaded.
    std::vector<std::pair<NodeId, raft::Message>> waiting;
    size_t saving = 0;  // Writes of its state that are in progress.
  };
  using LoadResult = absl::StatusOr<std::optional<WitnessState>>;

  void Load(RaftGroupId group);
  void OnLoaded(RaftGroupId group, LoadResult loaded);
  void Step(RaftGroupId group, Entry& entry, NodeId from, const raft::Message& message);

  Env env_;
  std::map<RaftGroupId, Entry> entries_;
  Lifetime lifetime_;
};

}  // namespace garam
