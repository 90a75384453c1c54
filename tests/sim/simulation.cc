#include "tests/sim/simulation.h"

#include <algorithm>
#include <map>
#include <memory>
#include <set>
#include <utility>
#include <vector>

#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "broker/cluster/metadata/metadata_snapshot.h"
#include "raft/witness.h"
#include "tests/sim/checks/isr_check.h"
#include "tests/sim/checks/leader_check.h"
#include "tests/sim/checks/oracle.h"
#include "tests/sim/faults/degraded_broker.h"
#include "tests/sim/faults/majority_loss.h"
#include "tests/sim/faults/nemesis.h"
#include "tests/sim/faults/stale_metadata.h"
#include "tests/sim/groups/group_workload.h"
#include "tests/sim/records/read_only_clients.h"
#include "tests/sim/records/workload.h"
#include "tests/sim/shares/share_workload.h"
#include "tests/sim/tiers/tier_check.h"
#include "tests/sim/tiers/tier_workload.h"
#include "tests/sim/transactions/transaction_workload.h"
#include "tests/sim/world/network.h"
#include "tests/sim/world/node.h"
#include "tests/sim/world/world.h"

namespace garam::sim {
namespace {

constexpr Duration kSettleMax = std::chrono::seconds(15);
constexpr Duration kMajorityLossMax = std::chrono::seconds(30);
// Abandoned downloads hold a small cache for seconds each, and a sweep is repeated after a while.
constexpr Duration kTieringMax = std::chrono::seconds(90);
constexpr Duration kLook = Millis(20);
constexpr Duration kJoinLeast = Millis(1000);
constexpr Duration kJoinMost = Millis(12000);
constexpr Duration kWatch = Millis(200);
constexpr Duration kAloneMax = std::chrono::seconds(3);
constexpr Duration kDeadMax = std::chrono::seconds(3);

class Simulation {
 public:
  Simulation(const Options& options, bool trace)
      : options_(options),
        world_(options.seed),
        network_(world_, options.link_delay, 1 + options.shards),
        oracle_(world_, OracleOptions(options)),
        workload_(world_, options_, oracle_, nodes_),
        client_groups_(world_, oracle_, workload_, nodes_, options_),
        transactions_(world_, oracle_, workload_, options_),
        nemesis_(world_, options_, network_, workload_, nodes_,
                 [this](NodeId node, RaftGroupId group) { oracle_.OnRotten(node, group); }) {
    world_.SetTracing(trace);
    for (int i = 1; i <= options.nodes; ++i) AddNode(NodeId(i));
  }

  Outcome Run() {
    world_.Trace(options_.ToString());
    for (const auto& node : nodes_) {
      const bool late = node->id().value() > options_.founders();
      const Duration wait = late ? world_.Between(kJoinLeast, kJoinMost)
                                 : world_.Between(Millis(0), options_.start_within);
      world_.After(wait, [&node] { node->Start(); });
    }
    if (options_.has(Fault::kDuplicate)) network_.SetDuplicates(0.05);
    if (options_.discovery == Discovery::kZooKeeper) meeting_place_.Start();
    nemesis_.Start();
    workload_.Start();
    read_only_clients_.Start();
    majority_loss_.Start();
    degraded_broker_.Start();
    if (options_.has(Fault::kGroups)) client_groups_.Start();
    if (options_.has(Fault::kTransactions)) transactions_.Start();
    if (options_.has(Fault::kStale) && options_.has(Fault::kTransactions)) stale_metadata_.Start();
    if (options_.has(Fault::kShares)) shares_.Start();
    if (options_.has(Fault::kTiered)) {
      bucket_.Start();
      tier_workload_.Start();
    }
    // A process that is stopped knows nothing of the time that passes.
    if (!options_.has_pauses()) KeepWatching();
    const MonoTime end = world_.now() + options_.length;
    while (world_.RunNext(end)) {
    }
    Settle();
    return {world_.failure(),
            world_.now_us() / 1000,
            world_.trace_hash(),
            world_.events(),
            oracle_.committed_entries(),
            workload_.acknowledged(),
            workload_.reads(),
            nemesis_.faults(),
            healed_ms_,
            read_only_clients_.reads(),
            oracle_.recoveries(),
            shares_.accepted(),
            shares_.letters(),
            tier_check_.uploads(),
            tier_workload_.remote_reads()};
  }

 private:
  static Oracle::Options OracleOptions(const Options& options) {
    Oracle::Options told{options.nodes, options.unflushed};
    told.recoveries = options.has_recoveries();
    told.keeps_batches = options.has(Fault::kShares);
    told.compacted = options.has(Fault::kCompact);
    if (options.has(Fault::kRetention)) {
      told.retention_ms = options.retention_ms;
      told.retention_bytes = options.retention_bytes;
    }
    return told;
  }

  void AddNode(NodeId id) {
    SimNode::Env env{world_,
                     network_,
                     options_,
                     [this](NodeId node) -> SimNode& { return At(node); },
                     [this](SimNode& node, size_t shard) { AfterTurn(node, shard); },
                     [this](SimNode& node, size_t shard) { BetweenTasks(node, shard); },
                     [this](NodeId node, bool power) { oracle_.OnEnded(node, power); },
                     [this](NodeId node) { oracle_.OnWiped(node); },
                     [this](NodeId node) { return oracle_.HasUnopenedWrites(node); },
                     [this](NodeId from, const GroupMessage& message) { OnSend(from, message); },
                     meeting_place_,
                     bucket_};
    nodes_.push_back(std::make_unique<SimNode>(std::move(env), id));
    network_.Add(id, *nodes_.back());
  }

  SimNode& At(NodeId node) { return *nodes_[static_cast<size_t>(node.value() - 1)]; }

  void BetweenTasks(SimNode& node, size_t shard) {
    node.ForEachReplica(
        shard, [&](const Replica& replica) { oracle_.KeepNewEntries(node.id(), replica); });
  }

  void AfterTurn(SimNode& node, size_t shard) {
    world_.Note(static_cast<uint64_t>(world_.now_us()));
    world_.Note(static_cast<uint64_t>(node.id().value()));
    if (node.down()) return;
    if (!node.ready()) WatchClusterId(node);
    if (options_.has(Fault::kTiered)) tier_check_.FollowMetadata(node);
    open_groups_.clear();
    node.ForEachReplica(shard, [&](const Replica& replica) {
      open_groups_.push_back(replica.group());
      // What it still writes while it closes its logs counts, too.
      if (!world_.failed()) oracle_.Check(node.id(), replica);
      if (!world_.failed()) tier_check_.Check(node, replica);
      isr_check_.Check(node.id(), replica, node.core().config().replica_lag_time_max);
      if (!world_.failed() && node.running() && replica.leads()) {
        leader_check_.CheckSuccessor(node, replica.core());
        if (options_.has_recoveries()) leader_check_.CheckRecoveredTerm(node, replica.core());
      }
    });
    if (node.running()) NoteGroups(node, shard);
  }

  // A group that a process had and has no more is deleted, or has moved away from it.
  void NoteGroups(const SimNode& node, size_t shard) {
    const std::vector<RaftGroupId>& now = open_groups_;
    auto& [life, before] = groups_[{node.id(), shard}];
    if (life == node.life() && now == before) return;
    if (life == node.life()) {
      for (RaftGroupId group : before) {
        if (std::find(now.begin(), now.end(), group) != now.end()) continue;
        if (node.core().image()->FindGroup(group) == nullptr) {
          world_.Trace(absl::StrCat("node ", node.id().value(), " deletes group ", group.value()));
          oracle_.Forget(group);
        } else {
          oracle_.OnLeft(node.id(), group);
        }
      }
    }
    life = node.life();
    before = now;
  }

  // Who has lost its disk has forgotten what it said as a witness.
  void CheckWitness(NodeId from, const GroupMessage& message) {
    const auto* vote = std::get_if<raft::WitnessVoteReply>(&message.message);
    const auto* told = std::get_if<raft::WitnessUpdateReply>(&message.message);
    if (vote == nullptr && told == nullptr) return;
    const Incarnation speaks_for = vote != nullptr ? vote->from : told->from;
    if (speaks_for == At(from).core().identity().incarnation) return;
    world_.Fail(
        absl::StrCat("node ", from.value(), " responds as the witness of an earlier incarnation"));
  }

  void OnSend(NodeId from, const GroupMessage& message) {
    CheckWitness(from, message);
    world_.Note(message.group.value() * 8 + message.message.index());
    const bool is_hung = message.group == kMetadataGroup && IsMetadataReplicaHung(At(from));
    oracle_.OnSend(from, message, At(from).kv(), is_hung);
  }

  static bool IsMetadataReplicaHung(const SimNode& node) {
    const auto& replicas = node.core().replicas(0);
    const auto found = replicas.find(kMetadataGroup);
    return found != replicas.end() && found->second->core().IsHung(node.id());
  }

  // Where every replica of every node stands.
  void TraceState() {
    static constexpr const char* kRoles[] = {"follower", "pre-candidate", "candidate", "leader"};
    auto list = [](const std::vector<raft::Member>& members) {
      std::string text;
      for (const raft::Member& member : members) absl::StrAppend(&text, " ", member.node.value());
      return text;
    };
    auto seat = [](const std::optional<raft::WitnessSeat>& witness) {
      if (!witness) return std::string();
      return absl::StrCat(" (witness ", witness->node.value(), ", without ",
                          witness->excluded.value(), ")");
    };
    for (const auto& node : nodes_) {
      if (!node->running() || !world_.tracing()) continue;
      node->ForEachReplica([&](const Replica& replica) {
        const raft::Core& core = replica.core();
        const raft::Configuration& members = core.configuration();
        world_.Trace(absl::StrCat(
            "node ", node->id().value(), " group ", core.group().value(), " ",
            kRoles[static_cast<int>(core.role())], " term ", core.term().value(), " leader ",
            core.leader().value(), " last ", core.last_index().value(), " commit ",
            core.commit_index().value(), " voters", list(members.voters), seat(members.witness),
            " old", list(members.outgoing), seat(members.outgoing_witness), " learners",
            list(members.learners), " at ", core.configuration_index().value()));
      });
    }
  }

  // What may not last: a leader that no quorum can reach, and an ISR with a dead member.
  void KeepWatching() {
    world_.After(kWatch, [this] {
      if (healing_) return;
      for (const auto& node : nodes_) {
        if (!node->running()) continue;
        node->ForEachReplica([&](const Replica& replica) { WatchQuorum(*node, replica.core()); });
      }
      for (const Workload::Target& target : AllTargets()) WatchIsr(target);
      if (std::string wrong = client_groups_.WrongAtCoordinators(); !wrong.empty()) {
        world_.Fail(std::move(wrong));
      }
      KeepWatching();
    });
  }

  void WatchQuorum(const SimNode& node, const raft::Core& core) {
    std::set<NodeId> heard{node.id()};
    for (const auto& other : nodes_) {
      // A moment between two looks is enough for a leader to hear the other node.
      const MonoTime last_look = world_.now() - kWatch;
      const bool ran = other->running() || other->ended_at() > last_look;
      if (ran && !network_.IsCutSince(other->id(), node.id(), last_look)) heard.insert(other->id());
    }
    // Where a replica is left out, the witness may have said all that it has to say.
    raft::WitnessVotes witnesses{heard, {}};
    if (core.configuration().has_excluded()) {
      for (const auto& [witness, incarnation] : core.configuration().Witnesses()) {
        witnesses.yes.insert(witness);
      }
    }
    const bool alone = core.is_leader() &&
                       core.configuration().Count(heard, {}, witnesses) != raft::VoteResult::kWon;
    int& looks = alone_for_[{node.id(), core.group()}];
    looks = alone ? looks + 1 : 0;
    if (looks * kWatch > kAloneMax) {
      TraceState();
      world_.Fail(absl::StrCat("node ", node.id().value(), ", group ", core.group().value(),
                               ": has led for seconds without a reachable quorum"));
    }
  }

  // What was formed once is never formed again.
  void WatchClusterId(const SimNode& node) {
    const std::string id = node.core().identity().cluster_id;
    if (cluster_id_.empty()) cluster_id_ = id;
    if (id.empty() || id == cluster_id_) return;
    world_.Fail(absl::StrCat("node ", node.id().value(), " is in cluster ", id, ", but cluster ",
                             cluster_id_, " was formed earlier"));
  }

  void WatchIsr(const Workload::Target& target) {
    SimNode* leader = nullptr;
    if (workload_.LeaderOf(target, &leader) == nullptr) return;
    auto topic = leader->core().image()->FindTopic(target.topic);
    if (topic == nullptr) return;
    for (NodeId member : leader->core().StateOf(*topic, target.partition).isr) {
      const SimNode& node = At(member);
      if (node.running() || world_.now() - node.ended_at() < kDeadMax ||
          world_.now() - leader->started_at() < kDeadMax) {
        continue;
      }
      world_.Fail(absl::StrCat(target.topic, "-", target.partition, ": node ", member.value(),
                               " has long been dead, but is still in the ISR"));
    }
  }

  // Runs until `condition` holds, looking now and then; a violation named `what` when it does not.
  template <class Condition>
  void Await(const char* what, Condition condition, Duration more = Duration(0)) {
    if (options_.has(Fault::kTiered)) more += kTieringMax;
    const MonoTime end = world_.now() + kSettleMax + more;
    while (!condition() && !world_.failed()) {
      const MonoTime look = world_.now() + kLook;
      if (look > end) {
        TraceState();
        return world_.Fail(absl::StrCat("timed out waiting for ", what, "; ", missing_));
      }
      while (world_.RunNext(look)) {
      }
    }
  }

  void Settle() {
    if (world_.failed()) return;
    const MonoTime healed = world_.now();
    healing_ = true;
    workload_.Stop();
    client_groups_.Stop();
    transactions_.Stop();
    shares_.Stop();
    stale_metadata_.Stop();
    degraded_broker_.Stop();
    tier_workload_.Stop();
    bucket_.Heal();
    meeting_place_.Heal();
    nemesis_.StopAndHeal();
    EndMajorityLoss();
    if (world_.failed()) return;
    const auto ended = [this] {
      if (!options_.has(Fault::kTransactions)) return true;
      missing_ = transactions_.Waiting();
      return missing_.empty();
    };
    Await("every transaction to end", ended, CatchUpTime());
    // A record that was on its way may have opened one again.
    Await("all replicas to be equal", [&] { return ended() && Settled(); }, CatchUpTime());
    healed_ms_ = std::chrono::duration_cast<Millis>(world_.now() - healed).count();
    if (world_.failed()) return;  // Some nodes may be down.
    CompareMetadata();
    for (const Workload::Target& target : workload_.targets()) CompareProducers(target);
    if (!world_.failed() && options_.has(Fault::kTransactions)) {
      const std::string wrong = transactions_.Violation();
      if (!wrong.empty()) world_.Fail(wrong);
    }
    if (options_.has(Fault::kShares)) DrainShares();
    size_t written = 0;
    size_t read = 0;
    for (const Workload::Target& target : workload_.targets()) {
      workload_.ProduceOnce(target, [&written] { ++written; });
    }
    Await("a produce to every partition", [&] { return written == workload_.targets().size(); });
    if (world_.failed()) return;
    for (const Workload::Target& target : workload_.targets()) {
      workload_.ReadAll(target, [&read] { ++read; });
    }
    // Segments of one batch are read by one call of a slow disk each.
    const auto entries = static_cast<int>(oracle_.committed_entries());
    Await(
        "a read of every partition", [&] { return read == workload_.targets().size(); },
        2 * entries * options_.disk_latency);
    Await("every replica to have the acknowledged offset commits", [this] {
      missing_ = client_groups_.WrongAnywhere();
      return missing_.empty();
    });
    if (options_.has(Fault::kTiered)) {
      AwaitTiering();
    } else if (options_.has(Fault::kCompact)) {
      ReadReplicas(2 * entries * options_.disk_latency);
    }
    if (!world_.failed()) read_only_clients_.CheckNothingStored();
  }

  void AwaitTiering() {
    Await("tiered storage to finish its work", [this] {
      missing_ = bucket_.has_late_writes() ? "a late write has not arrived" : tier_check_.Waiting();
      return missing_.empty();
    });
  }

  // The consumers have been gone since the faults ended.
  void DrainShares() {
    const auto entries = static_cast<int>(oracle_.committed_entries());
    const Duration more = 10 * entries * (options_.disk_latency + options_.link_delay);
    const auto is_idle = [this] {
      missing_ = shares_.Waiting();
      return missing_.empty();
    };
    Await("dead letters without a consumer", is_idle, ShareWorkload::kResumeTime + more);
    if (world_.failed()) return;
    shares_.Drain();
    Await("the share group to drain", is_idle, more);
    shares_.Stop();
    if (!world_.failed()) shares_.CheckOutcomes();
  }

  void EndMajorityLoss() {
    read_only_clients_.Stop();
    majority_loss_.Stop();
    const auto ended = [this] {
      missing_ = majority_loss_.Waiting();
      return missing_.empty();
    };
    Await("the loss of a majority to end", ended, kMajorityLossMax + CatchUpTime());
  }

  // What a member that begins with nothing may take, where each entry takes a round trip: alone in
  // an append, or in a segment that is copied.
  Duration CatchUpTime() const {
    const bool alone = options_.append_bytes_max < 1000 || options_.inflight_bytes_max < 1000;
    const bool alone_in_segment =
        options_.segment_bytes > 0 && options_.segment_bytes < 4 * options_.value_bytes_max;
    if (!alone && !alone_in_segment) return Duration(0);
    const auto entries = static_cast<int>(oracle_.committed_entries());
    return 2 * entries * (options_.disk_latency + options_.link_delay);
  }

  static std::string DescribeProducers(const ProducerState& state) {
    std::string text;
    state.ForEach([&text](const ProducerState::Producer& producer) {
      absl::StrAppend(&text, " ", producer.id, " in epoch ", producer.epoch, " up to ",
                      producer.last_sequence, " in entry ", producer.last_index.value());
    });
    return text.empty() ? " none" : text;
  }

  // Brokers that have applied the same number of metadata entries have the same image.
  void CompareMetadata() {
    std::map<LogIndex, std::string> images;
    for (const auto& node : nodes_) {
      if (!node->running()) continue;
      const std::shared_ptr<const MetadataImage> image = node->core().image();
      const std::string bytes = EncodeMetadataSnapshot({image, Term(0)});
      if (images.try_emplace(image->applied_index(), bytes).first->second == bytes) continue;
      return world_.Fail(
          absl::StrCat("node ", node->id().value(), " has other metadata than the previous nodes"));
    }
  }

  // What a leader would hold a producer to must not depend on who leads.
  void CompareProducers(const Workload::Target& target) {
    constexpr LogIndex kAll{INT64_MAX};
    // Not everywhere at once, and with them who wrote them.
    const bool loses_markers = options_.has(Fault::kCompact) && options_.has(Fault::kTransactions);
    std::optional<std::pair<std::string, std::string>> first;
    for (const auto& node : nodes_) {
      auto here = node->core().Find(target.topic, target.partition);
      if (!here.ok()) continue;
      const ProducerKeeper& keeper = dynamic_cast<const DataPartition&>(**here).producers();
      if (!keeper.ready()) continue;
      const std::string text = DescribeProducers(keeper.state());
      std::string state = text;
      if (!loses_markers) {
        state = keeper.state().EncodeSnapshot(kAll);
        for (const AbortedTransaction& aborted : keeper.transactions().AbortedIn(
                 dynamic_cast<const DataPartition&>(**here).start_offset(), Offset(INT64_MAX))) {
          absl::StrAppend(&state, " ", aborted.first_offset.value());
        }
      }
      if (!first) first = {state, text};
      if (first->first == state) continue;
      world_.Fail(absl::StrCat(target.topic, "-", target.partition, ": node ", node->id().value(),
                               " has other producer state than the previous replicas:", text,
                               "; they have:", first->second));
    }
  }

  // Each replica's own log, to its end.
  void ReadReplicas(Duration more) {
    if (world_.failed()) return;
    size_t read = 0;
    for (const Workload::Target& target : workload_.targets()) {
      workload_.ReadReplicas(target, [&read] { ++read; });
    }
    Await(
        "a read of every replica",
        [&] { return read == workload_.targets().size() * nodes_.size(); }, more);
  }

  static Offset StartOf(const Partition& partition) {
    return dynamic_cast<const DataPartition&>(partition).start_offset();
  }

  bool Missing(std::string what) {
    missing_ = std::move(what);
    return false;
  }

  std::vector<Workload::Target> AllTargets() const {
    std::vector<Workload::Target> targets = workload_.targets();
    for (const auto* more :
         {&client_groups_.targets(), &transactions_.targets(), &shares_.targets()}) {
      targets.insert(targets.end(), more->begin(), more->end());
    }
    return targets;
  }

  bool Settled() {
    if (!workload_.settled()) return Missing("an idempotent producer is still waiting");
    if (!client_groups_.settled())
      return Missing("these groups have not settled:" + client_groups_.Waiting());
    for (const auto& node : nodes_) {
      if (!node->ready())
        return Missing(absl::StrCat("node ", node->id().value(), " is not ready"));
    }
    for (const Workload::Target& target : AllTargets()) {
      if (!Settled(target)) return false;
    }
    return true;
  }

  bool IsRestored(const MetadataImage& image, const PartitionImage& partition) const {
    const auto is_fenced = [&image](const ReplicaImage& replica) {
      return image.fenced().contains({replica.node, replica.incarnation});
    };
    return std::cmp_equal(partition.replicas.size(), options_.replicas) &&
           partition.replicas_wanted == 0 && std::ranges::none_of(partition.replicas, is_fenced);
  }

  bool Settled(const Workload::Target& target) {
    const std::string name = absl::StrCat(target.topic, "-", target.partition);
    auto leader = workload_.LeaderOf(target);
    if (leader == nullptr) return Missing(name + " has no leader");
    for (const auto& node : nodes_) {
      auto topic = node->core().image()->FindTopic(target.topic);
      if (topic == nullptr) return Missing(name + " is not known to every broker");
      const PartitionImage& partition = topic->partitions[static_cast<size_t>(target.partition)];
      if (!partition.target.empty()) return Missing(name + " is still being reassigned");
      if (options_.has_recoveries() && !IsRestored(*node->core().image(), partition)) {
        return Missing(name + " has not regained its replication factor");
      }
      const PartitionState state = node->core().StateOf(*topic, target.partition);
      if (state.leader == kNoNode) return Missing(name + ": not every broker knows the leader");
      if (state.isr.size() != state.replicas.size()) {
        const auto numbers = [](std::string* out, NodeId member) {
          absl::StrAppend(out, member.value());
        };
        return Missing(absl::StrCat(name, ": the ISR on node ", node->id().value(), " is ",
                                    absl::StrJoin(state.isr, ",", numbers), " of ",
                                    absl::StrJoin(state.replicas, ",", numbers)));
      }
      auto here = node->core().Find(target.topic, target.partition);
      if (here.ok() && !oracle_.Settled(node->id(), leader->group())) {
        return Missing(absl::StrCat(name, " is behind on node ", node->id().value()));
      }
      // A recovery can undo a deletion of records that some replicas have carried out.
      if (here.ok() && !options_.has_recoveries() && StartOf(**here) != leader->start_offset()) {
        return Missing(
            absl::StrCat(name, " has a different log start offset on node ", node->id().value()));
      }
    }
    return true;
  }

  Options options_;
  World world_;
  Network network_;
  FakeZooKeeper meeting_place_{world_};
  SimBucket bucket_{world_, options_};
  Oracle oracle_;
  std::vector<std::unique_ptr<SimNode>> nodes_;
  Workload workload_;
  GroupWorkload client_groups_;
  TransactionWorkload transactions_;
  ShareWorkload shares_{world_, oracle_, workload_, nodes_, options_};
  TierWorkload tier_workload_{{world_, options_, oracle_, workload_, nodes_}};
  TierCheck tier_check_{{world_, options_, oracle_, workload_, nodes_}, bucket_};
  StaleMetadata stale_metadata_{world_, network_, workload_, nodes_};
  Nemesis nemesis_;
  ReadOnlyClients read_only_clients_{world_, oracle_, workload_, nodes_};
  MajorityLoss majority_loss_{{world_, options_, network_, oracle_, workload_, nemesis_, nodes_}};
  DegradedBroker degraded_broker_{{world_, options_, network_, workload_, nodes_}};
  IsrCheck isr_check_{world_, options_.has_pauses()};
  LeaderCheck leader_check_{world_, oracle_, nodes_};
  // By node and shard: of which life.
  std::map<std::pair<NodeId, size_t>, std::pair<uint64_t, std::vector<RaftGroupId>>> groups_;
  std::vector<RaftGroupId> open_groups_;                     // Of the shard at hand.
  std::map<std::pair<NodeId, RaftGroupId>, int> alone_for_;  // In looks.
  std::string cluster_id_;
  bool healing_ = false;
  std::string missing_;
  int64_t healed_ms_ = 0;
};

}  // namespace

Outcome Run(const Options& options, bool trace) { return Simulation(options, trace).Run(); }

}  // namespace garam::sim
