// Keeps the leader tables of all nodes equal. A node pushes the changes of its own leaderships, and
// its heartbeats carry their digests. A peer whose table has other digests has missed a push, and
// fetches the full state (docs/design/replication.md#leaders-reach-every-broker).
//
// Threads:   executor 0, including the callbacks.
// Ownership: the objects that Options refers to outlive it, and the control plane outlives Stop.
// Errors:    none. If a fetch fails, later heartbeats cause another one.
#pragma once

#include <cstdint>
#include <functional>
#include <map>
#include <utility>
#include <vector>

#include "broker/cluster/nodes/leader_table.h"
#include "broker/peers/peers.h"
#include "common/executor.h"
#include "common/ids.h"
#include "common/lifetime.h"

namespace garam {

class LeaderExchange {
 public:
  struct Options {
    Executor& executor;
    LeaderTable& leaders;
    // A peer's full state has the address of the controller.
    std::function<void(const PeerAddress&)> on_controller;
    // The table agrees with `node` on the groups that it leads.
    std::function<void(NodeId node)> on_confirmed;
    // `node` no longer leads these groups, and the table has no other leader for them.
    std::function<void(NodeId node, const std::vector<LeaderState>&)> on_not_leading;
    // The table has a new list of the replicas of `node` that cannot append.
    std::function<void(NodeId node)> on_failed_list;
  };

  explicit LeaderExchange(Options options) : options_(std::move(options)) {}

  void Start(PeerControl& control) { control_ = &control; }
  void Stop() { lifetime_.End(); }

  // Call them after Start. CompareDigests and FetchFullState ignore a node that is not a peer.
  void AddPeer(NodeId node) { peers_.try_emplace(node); }
  void RemovePeer(NodeId node) { peers_.erase(node); }

  // Sends `state` to all peers, in one message with the other states of this turn.
  void Push(LeaderState state);
  void OnPushed(NodeId from, const std::vector<LeaderState>& states);
  // Call it for each heartbeat.
  void CompareDigests(NodeId from, const HeartbeatDigests& digests);
  // Does nothing while a fetch from `node` is in progress.
  void FetchFullState(NodeId node);
  // Discards what the previous process of `node` has reported. Call it before the node is live.
  void OnRestarted(NodeId node) { ReplaceReports(node, {}); }

 private:
  struct Peer {
    bool fetching = false;
    int digest_mismatches = 0;
    uint64_t beats_until_prompt_fetch = 0;  // See CompareDigests.
    // The digests of the last heartbeat, and those of the table at that time.
    std::pair<HeartbeatDigests, HeartbeatDigests> compared;
  };

  void SendPushes();
  void OnFetched(NodeId node, const absl::StatusOr<FullState>& state);
  void ReplaceReports(NodeId node, const FullState& state);

  const Options options_;
  PeerControl* control_ = nullptr;
  std::map<NodeId, Peer> peers_;
  std::vector<LeaderState> pushes_;  // SendPushes is posted unless this is empty.
  Lifetime lifetime_;
};

}  // namespace garam
