// One shard: its event loop's executor, the replicas that live on it, and what their turns share:
// one synced write of hard states, one message per peer, one timer.
//
// A turn: inputs (client requests, messages, completions) change cores and mark replicas dirty; at
// its end each dirty replica is drained, then what they sent leaves, batched per peer.
//
// Threads:   the executor's, but for the accessors of what never changes.
// Ownership: outlives its replicas; the environment outlives it.
#pragma once

#include <atomic>
#include <deque>
#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <set>
#include <string>
#include <vector>

#include "absl/container/btree_map.h"
#include "absl/container/flat_hash_set.h"
#include "broker/peers/peers.h"
#include "broker/replica/batch_cache.h"
#include "broker/replica/catch_up_windows.h"
#include "broker/replica/commit_points.h"
#include "broker/replica/copy_pacer.h"
#include "broker/replica/copy_slots.h"
#include "broker/replica/early_messages.h"
#include "broker/replica/hard_state_writer.h"
#include "broker/replica/limited_pool.h"
#include "broker/replica/replica.h"
#include "broker/replica/replication_throttle.h"
#include "broker/replica/tail_memory.h"
#include "broker/replica/witnesses.h"
#include "broker/replica/write_load.h"
#include "common/background/scheduler.h"
#include "common/clock.h"
#include "common/executor.h"
#include "common/lifetime.h"
#include "common/metrics/metrics.h"
#include "common/random.h"
#include "common/types/transaction.h"
#include "raft/group_table.h"
#include "storage/files/file_system.h"
#include "storage/kv/kv_store.h"
#include "storage/log/append_journal.h"
#include "storage/log/hard_state_store.h"

namespace garam {

class EventLog;

struct ShardEnv {
  size_t id = 0;
  NodeId self;
  Executor& executor;
  BlockingPool& pool;
  const Clock& clock;
  storage::FileSystem& files;
  storage::KvStore& kv;
  PeerStreams& streams;
  PeerControl& control;
  ReplicationThrottle& throttle;        // Of all shards.
  BackgroundBudget& background_budget;  // All shards share it.
  uint64_t random_seed = 0;
  std::string boot_id;  // Of this run of the machine.
  size_t batch_cache_bytes = 0;
  int64_t copy_bytes_per_second = 0;  // 0: as fast as it goes.
  // A hard state could not be stored: this process may promise nothing any more.
  std::function<void(absl::Status)> on_fatal;
  Incarnation incarnation{};  // Of this broker's data.
  // Whether the metadata here have the group. Any thread.
  std::function<bool(RaftGroupId)> exists{};
  TransactionLimits transaction_limits{};
  TailMemory::Limits tail_limits{};
  // Names the group's partition in log lines (`orders-3`). Any thread.
  std::function<std::string(RaftGroupId)> partition_name{};
  std::string data_directory{};
  storage::JournalOptions journal{};
  EventLog* event_log = nullptr;
  BlockingPool* compute_pool = nullptr;  // For heavy jobs. Null: they use `pool`.
  size_t range_bytes_min = 64 << 10;     // As in storage::LogEnv.
};

class Shard {
 public:
  // Threads of the pool that may be busy with its heavy jobs. More would take processors from it.
  static constexpr size_t kHeavyJobsMax = 2;

  explicit Shard(ShardEnv env);
  ~Shard();
  Shard(const Shard&) = delete;
  Shard& operator=(const Shard&) = delete;

  size_t id() const { return env_.id; }
  NodeId self() const { return env_.self; }
  Executor& executor() { return env_.executor; }
  BlockingPool& pool() { return env_.pool; }
  // For what keeps a processor busy. Its jobs must not use the disk.
  BlockingPool& heavy_pool() { return heavy_pool_; }
  const Clock& clock() const { return env_.clock; }
  EventLog* event_log() const { return env_.event_log; }  // May be null.
  MonoTime now() const { return env_.clock.Mono(); }
  Random& random() { return random_; }
  size_t range_bytes_min() const { return env_.range_bytes_min; }
  const std::string& boot_id() const { return env_.boot_id; }
  BatchCache& batch_cache() { return batch_cache_; }
  CommitPoints& commit_points() { return commit_points_; }
  BackgroundScheduler& background() { return background_; }
  BackgroundBudget& background_budget() { return env_.background_budget; }
  CopyPacer& copy_pacer() { return copy_pacer_; }
  CopySlots& copy_slots() { return copy_slots_; }
  CopySlots& urgent_copy_slots() { return urgent_copy_slots_; }
  // Whoever makes room in these two must have the turn end: it resumes what waits.
  TailMemory& tail_memory() { return tail_memory_; }
  CatchUpWindows& catch_up_windows() { return catch_up_windows_; }
  ReplicationThrottle& throttle() { return env_.throttle; }
  // producer.id.expiration.ms, which may change while this runs.
  Duration producer_expiration() const { return producer_expiration_; }
  void SetProducerExpiration(Duration expiration) { producer_expiration_ = expiration; }
  const TransactionLimits& transaction_limits() const { return env_.transaction_limits; }
  PeerControl& control() { return env_.control; }
  storage::LogEnv log_env() {
    return {env_.files, env_.kv,   env_.pool,    env_.executor,
            env_.clock, &journal_, &background_, env_.range_bytes_min};
  }

  void Add(Replica* replica);
  void Remove(Replica* replica);

  void ScheduleTurnEnd();
  // Asks for a Drain at the end of this turn.
  // False if this turn has too much to do. The shard calls Replica::MarkDirty again later.
  bool MarkDirty(Replica* replica);
  // Makes `state` durable with the others of this turn.
  void SaveHardState(RaftGroupId group, HardState state, Task durable);
  // Likewise notes that the group's log is not flushed.
  void SaveUnflushed(RaftGroupId group, Task durable);
  // Deletes that flag, then runs `done` on this shard. `name` is the partition's, for the log.
  void ClearUnflushed(RaftGroupId group, std::string name, bool sync, Task done);
  // Queues a message for the end of the turn: entries and their answers on the streams, the rest on
  // the control plane. Nobody is told when it is lost.
  void Send(RaftGroupId group, raft::Outgoing outgoing);
  // The core's next deadline may have changed.
  void Touch(RaftGroupId group) { table_.Touch(group); }

  // Messages of groups on this shard; those of a group not here (yet) wait briefly.
  void Deliver(NodeId from, std::vector<GroupMessage> messages);

  // Deleted groups, of which this broker may have been the witness.
  void ForgetWitnesses(std::vector<RaftGroupId> groups) { witnesses_.Forget(std::move(groups)); }
  void StopWitnesses() { witnesses_.Stop(); }

  // What the node manager says of a peer; fans out to every group that has it as a member.
  void NodeUp(NodeId node);
  void NodeSuspect(NodeId node);
  void NodeDown(NodeId node);
  void NodeDegraded(NodeId node, raft::Degradation degradation);
  // Another process answers under this id.
  void NodeRestarted(NodeId node);
  void PeerReset(NodeId node);
  // Its process, which answers now, runs since `at`.
  void NodeStarted(NodeId node, MonoTime at) { table_.NodeStarted(node, at); }
  // `node` is alive but does not lead what this shard's groups believe that it leads.
  void LeaderLost(NodeId node, RaftGroupId group, Term term);
  // From now on hands over what this shard's replicas lead, or come to lead; `done` runs once,
  // when that is nothing.
  void HandOverLeaderships(Task done);
  // Whether there was something to be handed over. Any thread.
  bool gave_leaderships() const { return gave_leaderships_.load(std::memory_order_relaxed); }

  // A replica has appended entries. `are_committed`: it is a follower that catches up.
  void NoteWrite(size_t bytes, bool are_committed, MonoTime at);
  const WriteLoad& write_load() const { return write_load_; }
  // A write of producers' records that began at `began` is stored here, or committed.
  void NoteProducerWrite(MonoTime began);

  // Elections that replicas of this shard stood for. Any thread.
  uint64_t elections() const { return elections_.load(std::memory_order_relaxed); }
  // Messages to witnesses on other brokers. Any thread.
  uint64_t sent_to_witnesses() const { return sent_to_witnesses_.load(std::memory_order_relaxed); }
  // Bytes of log entries that were sent to other brokers, and that came from them. Any thread.
  uint64_t replicated_out() const { return replicated_out_.load(std::memory_order_relaxed); }
  uint64_t replicated_in() const { return replicated_in_.load(std::memory_order_relaxed); }
  // Bytes of entries that came to the logs of this shard. Any thread.
  uint64_t appended() const { return appended_.load(std::memory_order_relaxed); }
  // From appends of leaders here until they were committed. Any thread.
  Histogram& append_times() { return append_times_; }
  void CountElection() { elections_.fetch_add(1, std::memory_order_relaxed); }
  bool IsUp(NodeId node) const { return table_.StateOf(node) == raft::NodeState::kUp; }
  bool is_degraded() const { return table_.IsDegraded(self()); }
  // Null when the group is not on this shard.
  Replica* Find(RaftGroupId group) const;
  const absl::btree_map<RaftGroupId, Replica*>& replicas() const { return replicas_; }

 private:
  absl::Status Store(const HardStateWriter::Records& records);
  void EndTurn();
  bool ResumeNextWaiting();
  void ScheduleEviction();
  void EvictTails();
  void Flush();
  void ArmTimer();
  void OnTimer();
  void KeepEarly(NodeId from, GroupMessage message);
  void GiveAway(Replica& replica);
  void MarkDirty(const std::vector<RaftGroupId>& groups);
  void TakeFromBacklog();
  void TellNode(NodeId node, bool reachable);

  ShardEnv env_;
  LimitedPool heavy_pool_{env_.compute_pool != nullptr ? *env_.compute_pool : env_.pool,
                          kHeavyJobsMax};
  SeededRandom random_;
  storage::AppendJournal journal_{{env_.files, env_.kv, env_.pool, env_.executor, env_.clock},
                                  env_.data_directory,
                                  env_.id,
                                  env_.journal,
                                  ~env_.random_seed};
  BackgroundScheduler background_{env_.background_budget, env_.executor, env_.clock};
  BatchCache batch_cache_;
  CommitPoints commit_points_{env_.executor, env_.pool, env_.kv};
  CopyPacer copy_pacer_;
  CopySlots copy_slots_{env_.executor};
  CopySlots urgent_copy_slots_{env_.executor};
  TailMemory tail_memory_;
  CatchUpWindows catch_up_windows_;
  storage::HardStateStore hard_state_store_;
  HardStateWriter hard_states_;
  absl::btree_map<RaftGroupId, Replica*> replicas_;  // Ordered: walks over it show outside.
  raft::GroupTable table_;
  std::vector<Replica*> dirty_;
  std::deque<RaftGroupId> backlog_;  // To be marked dirty in a later turn.
  absl::flat_hash_set<RaftGroupId> in_backlog_;
  size_t idle_in_turn_ = 0;  // Replicas that are not active, and have asked for a Drain.
  std::map<NodeId, std::vector<GroupMessage>> to_streams_;
  std::map<NodeId, std::vector<GroupMessage>> to_control_;
  EarlyMessages early_;
  TimerId timer_ = kNoTimer;
  MonoTime timer_for_;
  bool turn_end_scheduled_ = false;
  bool ending_turn_ = false;
  bool eviction_scheduled_ = false;
  WriteLoad write_load_;
  size_t unreported_bytes_ = 0;  // Producers have written these since the last NoteProducerWrite.
  bool handing_over_ = false;
  Task handed_over_;                 // Runs when the next is empty.
  std::set<RaftGroupId> still_led_;  // While handing over: drained, and led by replicas here.
  std::atomic<bool> gave_leaderships_{false};
  Duration producer_expiration_ = std::chrono::hours(24);
  std::atomic<uint64_t> elections_{0};
  std::atomic<uint64_t> sent_to_witnesses_{0};
  std::atomic<uint64_t> replicated_out_{0};
  std::atomic<uint64_t> replicated_in_{0};
  std::atomic<uint64_t> appended_{0};
  Histogram append_times_;
  Witnesses witnesses_;
  Lifetime lifetime_;
};

}  // namespace garam
