// One simulated broker: the production core over a simulated disk, clock, pool and network. It can
// be started, killed, stopped for a while and robbed of its power, as often as one likes.
//
// Threads: the world's one. Ownership: what Env refers to outlives it.
#pragma once

#include <cstdint>
#include <functional>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "absl/functional/function_ref.h"
#include "broker/broker_core.h"
#include "broker/cluster/directory/data_folder.h"
#include "common/random.h"
#include "storage/testing/fake_file_system.h"
#include "storage/testing/fake_kv_store.h"
#include "tests/sim/options.h"
#include "tests/sim/world/fake_zookeeper.h"
#include "tests/sim/world/network.h"
#include "tests/sim/world/sim_executor.h"
#include "tests/sim/world/sim_store.h"
#include "tests/sim/world/world.h"

namespace garam::sim {

// What a node's planes let out, before it leaves.
using SentHook = std::function<void(NodeId from, const GroupMessage& message)>;

class SimNode final : public Endpoint {
 public:
  struct Env {
    World& world;
    Network& network;
    const Options& options;
    std::function<SimNode&(NodeId)> peer;
    std::function<void(SimNode&, size_t shard)> after_turn;
    // Called only where entries may be appended and evicted within one turn.
    std::function<void(SimNode&, size_t shard)> between_tasks;
    std::function<void(NodeId, bool power)> on_ended;
    std::function<void(NodeId)> on_wiped;
    std::function<bool(NodeId)> has_unopened_writes;  // See Oracle::HasUnopenedWrites.
    SentHook on_send;
    FakeZooKeeper& meeting_place;
    SimBucket& bucket;
  };

  SimNode(Env env, NodeId id);
  ~SimNode() override;

  NodeId id() const { return id_; }
  void Start();
  // The process is asked to stop: it hands over what it leads, closes its logs and ends; `stopped`
  // then. Not when it is killed before that.
  void Stop(Task stopped);
  // The process dies; the machine lives. What was under way on the disk may be half done.
  void Kill();
  // The machine stops, and forgets what was not synced.
  void LosePower();
  // The process dies, and the disk with it: the node comes back with nothing.
  void LoseDisk();
  // While set, Start does nothing.
  void SetHeldDown(bool held) { held_down_ = held; }
  // The cluster may fence the current data directory. The process then exits, and starts again.
  void ExpectFencing() { may_be_fenced_ = true; }
  void PauseUntil(MonoTime until);
  void PauseShardUntil(size_t shard, MonoTime until);
  // While set, the other nodes' entries and acknowledgements for group 0 do not reach this one.
  void SetMetadataWithheld(bool withheld) { metadata_withheld_ = withheld; }

  // Endpoint
  bool running() const override { return life_ != nullptr && !closing_; }
  bool powered() const override { return powered_; }
  uint64_t life() const override { return life_number_; }
  size_t shards() const override { return env_.options.shards; }
  bool Accepts(NodeId peer) const override;
  void Deliver(size_t shard, Task task) override;
  void ConnectionChanged(NodeId peer, size_t channel, bool open) override;

  // No process at all, not even one that is closing its logs.
  bool down() const { return life_ == nullptr; }

  // Whether the node has formed or joined a second cluster (Options::empties_voters). Clients and
  // the oracle ignore such a node: they check that it does not affect the first cluster.
  bool in_second_cluster() const { return in_second_cluster_; }
  // Such a node may be unable to tell that its cluster is unused.
  bool restarted_in_second_cluster() const {
    return in_second_cluster_ && joined_in_life_ != life_number_;
  }

  // Of a running node.
  BrokerCore& core() const;
  bool ready() const;
  MonoTime started_at() const { return started_at_; }
  // When the process last ended; it is not running.
  MonoTime ended_at() const { return ended_at_; }
  // Calls `visit` with each replica that is open here, or on one shard; group 0 first.
  void ForEachReplica(absl::FunctionRef<void(const Replica&)> visit) const;
  void ForEachReplica(size_t shard, absl::FunctionRef<void(const Replica&)> visit) const;

  SimClock& clock() { return clock_; }
  SimPool& pool();
  storage::FakeFileSystem& files() { return files_; }
  storage::FakeKvStore& kv() { return kv_; }

 private:
  struct Life;

  void ConnectStore(BrokerCore::Env& core_env);
  void OnSend(std::vector<GroupMessage>& messages);
  void AfterTurn(size_t shard);
  void NoteCluster();
  bool MayGiveUp() const;
  void DropRowsIfFenced();
  void OnFatal(const absl::Status& reason, uint64_t life);
  void Close(Task stopped);
  void Ended();
  void DropWork();
  void End(bool silent);
  void RunJobsIntoTheEnd();
  BrokerConfig Config() const;
  void ConfigureDiscovery(BrokerConfig& config) const;

  Env env_;
  const NodeId id_;
  SeededRandom random_;
  SimClock clock_;
  storage::FakeFileSystem files_;
  storage::FakeKvStore kv_;
  std::unique_ptr<Life> life_;
  uint64_t life_number_ = 0;
  std::optional<FormationProposal> first_cluster_;
  uint64_t joined_in_life_ = 0;  // The last one that began without a cluster.
  bool in_second_cluster_ = false;
  int boots_ = 1;
  bool powered_ = true;
  bool metadata_withheld_ = false;
  bool held_down_ = false;
  bool may_be_fenced_ = false;
  bool dying_ = false;  // The last calls of a process that is being ended.
  bool stopping_ = false;
  bool closing_ = false;  // Stopped, but for its logs.
  MonoTime started_at_{};
  MonoTime ended_at_{};
};

}  // namespace garam::sim
