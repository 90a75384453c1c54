// Sends the share calls of one shard to the leaders of their destinations. Each call is sent at
// most once.
//
// The calls of one turn that wait for a commit in the same partition share a message. They commit
// together, and a partition without a quorum delays no other. Calls that do not wait share one
// message per broker. Calls to this broker are not serialized.
//
// Threads:   the shard's executor. `done` runs there, once, and never before Call has returned.
// Ownership: the objects that Env refers to must outlive it.
// Errors:    kLeaderNotReady if the destination has no leader; kNotLeader if its leader changes
//            during the call; kTimedOut if the leader does not respond; kThrottled; kShuttingDown.
//            Except for the first and for kThrottled, the call may still take effect.
#pragma once

#include <cstddef>
#include <cstdint>
#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <utility>
#include <vector>

#include "broker/peers/peers.h"
#include "broker/share/cluster/share_call.h"
#include "common/alarm.h"
#include "common/clock.h"
#include "common/executor.h"
#include "common/lifetime.h"
#include "common/memory_budget.h"

namespace garam {

class ShareCaller {
 public:
  struct Env {
    Executor& executor;
    const Clock& clock;
    NodeId self;
    size_t shard;
    // A random number, so that a response to an earlier process matches no message of this one.
    uint64_t first_number;
    PeerStreams& streams;
    // For the calls in flight. All shards share it. It does not cover batches of dead letters,
    // which have their own limit.
    std::shared_ptr<MemoryBudget> memory;
    // Returns kNoNode if the partition has no leader, or if its leader is unreachable.
    std::function<NodeId(RaftGroupId)> leader_of;
    std::function<NodeId(RaftGroupId)> serving_broker_of;  // Also a read-only replica.
    // Serves calls to this broker. Its completion may run on any thread.
    std::function<void(std::vector<ShareCall>, ShareCallsDone)> serve;
  };

  explicit ShareCaller(Env env);

  void Call(ShareCall call, ShareCallDone done);
  void OnResponse(NodeId from, const ShareMessage& response);
  // The broker that a call would be sent to now, or kLeaderNotReady.
  absl::StatusOr<NodeId> LeaderOf(RaftGroupId destination) const;
  // Fails all pending and future calls with kShuttingDown.
  void Stop();

 private:
  // The broker, and the partition whose commit the calls wait for.
  using Lane = std::pair<NodeId, std::optional<RaftGroupId>>;
  struct QueuedMessage {
    std::vector<MemoryBudget::Charge> charges{};
    std::vector<ShareCall> calls{};
    std::vector<ShareCallDone> completions{};
    size_t bytes = 0;
  };
  struct SentMessage {
    Lane lane;
    MonoTime deadline;
    std::vector<MemoryBudget::Charge> charges;
    std::vector<ShareCallDone> completions;
  };
  using Results = absl::StatusOr<std::vector<ShareCallResult>>;

  void FailLater(ShareCallDone done, absl::Status reason);
  void SendQueued();
  void Send(const Lane& lane, QueuedMessage message);
  void Finish(uint64_t number, Results results);
  void FailOverdue();

  const Env env_;
  std::map<Lane, std::vector<QueuedMessage>> queued_;  // Not empty while SendQueued is posted.
  std::map<uint64_t, SentMessage> sent_;
  uint64_t next_number_;
  Alarm overdue_check_;
  Lifetime lifetime_;  // Ended by Stop.
};

}  // namespace garam
