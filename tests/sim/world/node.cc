#include "tests/sim/world/node.h"

#include <algorithm>
#include <cerrno>
#include <utility>

#include "absl/strings/str_cat.h"
#include "broker/cluster/directory/lost_rows.h"
#include "broker/cluster/formation/restart_request.h"
#include "broker/config/config_registry.h"
#include "broker/peers/same_cluster.h"
#include "common/check.h"
#include "common/status.h"
#include "storage/log/append_journal.h"
#include "tests/sim/groups/consumer_members.h"
#include "tests/sim/world/planes.h"

namespace garam::sim {

namespace {

constexpr Duration kHandOverMax = std::chrono::seconds(2);
constexpr Duration kRestartAfterFencing = Millis(300);

// As defaults of the broker, because a group may not configure such short times or small windows.
void ConfigureShares(const Options& options, BrokerConfig& config) {
  config.groups.shares.defaults = options.shares;
  // ShareWorkload sets these for the group, so a broker must learn them from the metadata.
  config.groups.shares.defaults.read_committed = false;
  config.groups.shares.defaults.dead_letter_topic.clear();
  config.groups.shares.defaults.backoff = {};
  config.groups.shares.write_timeout = Millis(1000);
  config.groups.limits.shares.session_timeout = Millis(1000);
  config.groups.limits.shares.assignment_interval = Millis(50);
  if (options.creates_letter_topic_on_demand()) {
    config.given[std::string(kDeadLetterAutoCreateKey)] = "true";
  }
}

void ConfigureTiering(const Options& options, BrokerConfig& config) {
  config.tiering = options.tiering;
  config.retention_check_every = Millis(200);
  config.topic_defaults["file.delete.delay.ms"] = "300";
}

}  // namespace

struct SimNode::Life {
  Life(World& world, const Clock& clock)
      : pool(world), probe(probe_files, pool.probes(), clock, "/data") {
    GARAM_CHECK(probe_files.MakeDirectory("/data").ok());
  }

  std::vector<std::shared_ptr<SimExecutor>> executors;
  SimPool pool;
  storage::FakeFileSystem probe_files;  // Separate, so that injected errors hit the logs.
  storage::DiskProbe probe;
  std::unique_ptr<DataFolder> folder;
  std::unique_ptr<Planes> planes;
  std::unique_ptr<DiscoveryService> discovery_service;
  std::unique_ptr<SimStore> store;  // Null without Fault::kTiered.
  std::unique_ptr<BrokerCore> core;
  bool ready = false;
  bool has_cluster = false;
};

SimNode::SimNode(Env env, NodeId id)
    : env_(std::move(env)),
      id_(id),
      random_(env_.options.seed * 1000 + static_cast<uint64_t>(id.value())),
      clock_(env_.world) {}

SimNode::~SimNode() {
  if (down()) return;
  DropWork();
  life_->core.reset();
}

void SimNode::ConfigureDiscovery(BrokerConfig& config) const {
  const Options& options = env_.options;
  config.control_address = ControlAddressOf(id_);
  if (options.empties_voters && options.seed % 7 != 0) config.cluster_id = "fixed";
  config.controller_only = id_.value() <= options.controllers;
  if (!config.controller_only) config.advertised_listeners.push_back({"PLAINTEXT", {"host", 9092}});
  if (options.discovery == Discovery::kZooKeeper) {
    config.zookeeper = {.several_brokers_key = "default.replication.factor"};
    return;
  }
  for (NodeId node(1); node <= NodeId(options.listed()); ++node) {
    if (options.discovery == Discovery::kVoters) {
      config.voters.push_back({node, ControlAddressOf(node)});
    } else {
      config.bootstrap_servers.push_back(ControlAddressOf(node));
    }
  }
}

BrokerConfig SimNode::Config() const {
  BrokerConfig config;
  config.node_id = id_;
  config.shards = env_.options.shards;
  config.memory_budget_bytes = env_.options.memory_budget_bytes;
  ConfigureDiscovery(config);
  config.suspect = config.election = env_.options.failure_timeout;
  config.replica_lag_time_max = Millis(1500);
  config.groups.limits.session_timeout_min = Millis(500);
  config.groups.limits.initial_rebalance_delay = Millis(100);
  config.groups.limits.consumers.session_timeout = ConsumerMembers::kSession;
  config.groups.limits.consumers.heartbeat_interval = Millis(50);
  config.groups.limits.consumers.assignment_interval = Millis(100);
  config.groups.commit_timeout = Millis(2000);
  if (env_.options.has(Fault::kShares)) ConfigureShares(env_.options, config);
  if (env_.options.has(Fault::kTiered)) ConfigureTiering(env_.options, config);
  if (env_.options.metadata_segment_bytes > 0) {
    config.metadata_segment_bytes = env_.options.metadata_segment_bytes;
  }
  config.journal_logs_min = env_.options.journal.logs_min;
  config.journal_file_bytes = env_.options.journal.file_bytes;
  config.leader_settle = env_.options.leader_settle;
  config.range_bytes_min = 64;
  config.append_bytes_max = env_.options.append_bytes_max;
  config.inflight_bytes_max = env_.options.inflight_bytes_max;
  // As defaults: a topic itself may not ask for segments as small as these.
  if (env_.options.segment_bytes > 0) {
    config.topic_defaults["segment.bytes"] = absl::StrCat(env_.options.segment_bytes);
    config.topic_defaults["index.interval.bytes"] = absl::StrCat(env_.options.segment_bytes / 8);
  }
  if (env_.options.segment_age > Duration(0)) {
    config.topic_defaults["segment.ms"] =
        absl::StrCat(std::chrono::duration_cast<Millis>(env_.options.segment_age).count());
  }
  if (env_.options.has(Fault::kRetention)) {
    config.retention_check_every = Millis(200);
    config.topic_defaults["retention.ms"] = absl::StrCat(env_.options.retention_ms);
    config.topic_defaults["retention.bytes"] = absl::StrCat(env_.options.retention_bytes);
    config.topic_defaults["file.delete.delay.ms"] = "300";
  }
  if (env_.options.producer_expiration > Duration(0)) {
    config.producer_expiration = env_.options.producer_expiration;
  }
  if (env_.options.has(Fault::kCompact)) {
    config.cleaner.backoff = Millis(100);
    config.cleaner.dedupe_bytes = 200;  // Seldom enough for a log at once.
    config.cleaner.bytes_per_second = env_.options.cleaner_bytes_per_second;
  }
  // The logs are small, so only a small budget delays copies and compaction. It would also delay
  // the scrubber, and the progress that some runs check.
  if (env_.options.seed % 5 == 1 && !env_.options.has(Fault::kRot) &&
      !env_.options.checks_progress) {
    config.background_bytes_per_second_min = 200'000;
  }
  // Where nothing rots there is nothing to be found.
  config.scrub_bytes_per_second = env_.options.has(Fault::kRot) ? 4 << 20 : 0;
  return config;
}

// The real store is a subdirectory, which DataFolder::Open sets aside with the other fenced files.
void SimNode::DropRowsIfFenced() {
  if (!may_be_fenced_ && !in_second_cluster_) return;
  const std::vector<std::string> names = files_.List("/data").value_or(std::vector<std::string>());
  const auto is_marker = [](const std::string& name) { return name.ends_with(".pending"); };
  if (std::ranges::none_of(names, is_marker)) return;
  env_.world.Trace(absl::StrCat("node ", id_.value(), " sets its files aside"));
  may_be_fenced_ = false;
  kv_.Wipe();
  env_.on_wiped(id_);
}

void SimNode::Start() {
  if (!down() || held_down_) return;
  env_.world.Trace(absl::StrCat("node ", id_.value(), " starts"));
  powered_ = true;
  ++life_number_;
  started_at_ = env_.world.now();
  DropRowsIfFenced();
  absl::StatusOr<std::unique_ptr<DataFolder>> folder =
      DataFolder::Open(files_, "/data", id_, random_);
  absl::Status opened = folder.status();
  if (opened.ok()) storage::EmptyJournals(files_, kv_, "/data");
  if (opened.ok()) opened = CheckForLostRows(files_, kv_, **folder, random_);
  if (!opened.ok()) {
    if (!MayGiveUp())
      env_.world.Fail(absl::StrCat("a broker failed to start: ", opened.ToString()));
    ended_at_ = env_.world.now();
    return;
  }
  life_ = std::make_unique<Life>(env_.world, clock_);
  life_->pool.SetLatency(env_.options.disk_latency);
  life_->folder = *std::move(folder);
  if (!life_->folder->identity().proposal) joined_in_life_ = life_number_;
  std::vector<Executor*> executors;
  for (size_t i = 0; i < env_.options.shards; ++i) {
    life_->executors.push_back(
        std::make_shared<SimExecutor>(env_.world, clock_, [this, i] { AfterTurn(i); }));
    executors.push_back(life_->executors.back().get());
    const bool evicts = env_.options.unflushed && env_.options.memory_budget_bytes < (1 << 20);
    life_->executors.back()->SetBetweenTasks([this, i, evicts] {
      if (evicts || !running()) env_.between_tasks(*this, i);
    });
  }
  life_->planes = std::make_unique<Planes>(Planes::Env{
      env_.network, id_, [this](NodeId node) -> BrokerCore& { return env_.peer(node).core(); },
      [this](std::vector<GroupMessage>& messages) { OnSend(messages); },
      [this](NodeId node) { return env_.peer(node).metadata_withheld_; }});
  BrokerCore::Env core_env{
      std::move(executors),
      life_->pool,
      clock_,
      random_,
      files_,
      kv_,
      *life_->folder,
      absl::StrCat("boot-", boots_),
      [this] { life_->ready = true; },
      [this, number = life_number_](absl::Status reason) { OnFatal(reason, number); }};
  core_env.disk_probe = &life_->probe;
  // Not in every run: the syncs of a small cache would hide syncs that the logs omit.
  if (env_.options.seed % 4 == 3) core_env.log_descriptors_max = [] { return size_t{2}; };
  if (env_.options.discovery == Discovery::kZooKeeper) {
    life_->discovery_service = env_.meeting_place.Connect(*this);
    core_env.discovery_service = life_->discovery_service.get();
  }
  if (env_.options.has(Fault::kTiered)) ConnectStore(core_env);
  life_->core = std::make_unique<BrokerCore>(Config(), std::move(core_env));
  life_->core->Start(*life_->planes, *life_->planes);
  NoteCluster();
  env_.network.Started(id_);
}

void SimNode::ConnectStore(BrokerCore::Env& core_env) {
  life_->store = std::make_unique<SimStore>(env_.bucket, id_, life_->executors);
  core_env.object_store = life_->store.get();
  core_env.remote_read_pool = &life_->store->read_pool();
  core_env.remote_write_pool = &life_->store->write_pool();
}

void SimNode::AfterTurn(size_t shard) {
  NoteCluster();
  if (!in_second_cluster_) env_.after_turn(*this, shard);
}

// The real transports also end a connection when a blank node has joined another cluster.
void SimNode::NoteCluster() {
  if (!env_.options.empties_voters || down() || life_->has_cluster) return;
  if (core().identity().cluster_id.empty()) return;
  life_->has_cluster = true;
  const std::optional<FormationProposal>& cluster = life_->folder->identity().proposal;
  if (!first_cluster_) first_cluster_ = cluster;
  in_second_cluster_ = cluster != first_cluster_;
  if (in_second_cluster_)
    env_.world.Trace(absl::StrCat("node ", id_.value(), " is in a second cluster"));
  for (NodeId peer(1); peer <= NodeId(env_.options.nodes); ++peer) {
    if (peer != id_ && env_.peer(peer).running() && !Accepts(peer)) env_.network.Reset(id_, peer);
  }
}

void SimNode::OnSend(std::vector<GroupMessage>& messages) {
  if (env_.network.Duplicates()) {
    const std::vector<GroupMessage> again = messages;
    messages.insert(messages.end(), again.begin(), again.end());
  }
  if (in_second_cluster_) return;
  for (const GroupMessage& message : messages) env_.on_send(id_, message);
}

void SimNode::OnFatal(const absl::Status& reason, uint64_t life) {
  env_.world.Trace(absl::StrCat("node ", id_.value(), " exits: ", reason.ToString()));
  const bool fenced = (may_be_fenced_ && ErrcOf(reason) == Errc::kBrokerIdNotRegistered) ||
                      (in_second_cluster_ && IsRestartRequest(reason));
  if (fenced) env_.world.After(kRestartAfterFencing, [this] { Start(); });
  if (!fenced && !MayGiveUp()) {
    return env_.world.Fail(
        absl::StrCat("node ", id_.value(), " exited unexpectedly: ", reason.ToString()));
  }
  // The process ends a bit later: nothing in the core may be destroyed from within.
  env_.world.After(Micros(1), [this, life] {
    if (!down() && life_number_ == life) Kill();
  });
}

void SimNode::Stop(Task stopped) {
  if (std::exchange(stopping_, true)) return;
  env_.world.Trace(absl::StrCat("node ", id_.value(), " is asked to stop"));
  core().HandOver(clock_.Mono() + kHandOverMax, [this, stopped = std::move(stopped)]() mutable {
    env_.world.After(Micros(1),
                     [this, life = life_number_, stopped = std::move(stopped)]() mutable {
                       if (running() && life_number_ == life) Close(std::move(stopped));
                     });
  });
}

// As broker/app does it: first the planes end, then the core.
void SimNode::Close(Task stopped) {
  closing_ = true;
  ended_at_ = env_.world.now();
  env_.network.Ended(id_, false);
  core().Stop([this, stopped = std::move(stopped)]() mutable {
    env_.world.After(
        Micros(1), [this, life = life_number_, stopped = std::move(stopped)]() mutable {
          if (down() || life_number_ != life) return;
          env_.world.Trace(absl::StrCat("node ", id_.value(), " has stopped"));
          if (!life_->pool.TakeJobs().empty() || (life_->store && !life_->store->is_idle()))
            env_.world.Fail("jobs are still running after the broker has stopped");
          // A stop flushes only the logs that are open.
          const bool flushed = !env_.has_unopened_writes(id_);
          End(false);
          Ended();
          // If nothing is left to be flushed, the machine may go off now.
          if (!MayGiveUp() && env_.world.Chance(0.3) && flushed) {
            files_.Crash(env_.world.random());
            kv_.Crash(0);
            ++boots_;
          }
          std::move(stopped)();
        });
  });
}

// A broker whose disk fails or is full may end, and may find it so when it starts again.
bool SimNode::MayGiveUp() const {
  return dying_ || env_.options.has(Fault::kDiskError) || env_.options.has(Fault::kDiskFull);
}

void SimNode::Kill() {
  env_.world.Trace(absl::StrCat("node ", id_.value(), " is killed"));
  RunJobsIntoTheEnd();
  End(false);
  Ended();
}

// What the machine takes back of a process.
void SimNode::Ended() {
  files_.KillProcess();
  kv_.KillProcess();
}

void SimNode::LosePower() {
  env_.world.Trace(absl::StrCat("node ", id_.value(), " loses power"));
  RunJobsIntoTheEnd();
  End(true);
  using Kept = storage::FakeFileSystem::Kept;
  files_.Crash(env_.world.random(),
               env_.options.has(Fault::kReorder) ? Kept::kAnySectors : Kept::kFirstBytes);
  kv_.Crash(env_.world.Below(4));
  ++boots_;
  powered_ = false;
}

void SimNode::LoseDisk() {
  env_.world.Trace(absl::StrCat("node ", id_.value(), " loses its disk"));
  End(false);
  files_.Wipe();
  in_second_cluster_ = false;
  files_.SetFaults(nullptr);  // The new disk is a good one.
  kv_.Wipe();
  env_.on_wiped(id_);
}

// Of the jobs that are under way, some have done their first few calls: those happen, and the
// process ends inside them.
void SimNode::RunJobsIntoTheEnd() {
  for (auto& executor : life_->executors) executor->Drop();
  for (Task& job : life_->pool.TakeJobs()) {
    if (!env_.world.Chance(0.5)) continue;
    auto left = std::make_shared<uint64_t>(env_.world.Below(6));
    auto dying = [left] {
      if (*left == 0) return true;
      --*left;
      return false;
    };
    files_.SetFaults([dying](auto, const std::string&) {
      return dying() ? storage::FakeFileSystem::kNotMade : 0;
    });
    kv_.SetFaults([dying](const storage::KvBatch&, bool) { return dying() ? EIO : 0; });
    dying_ = true;
    std::move(job)();
  }
  files_.SetFaults(nullptr);
  kv_.SetFaults(nullptr);
  dying_ = false;
}

// It may hold partitions, which do not outlive the core.
void SimNode::DropWork() {
  for (auto& executor : life_->executors) executor->Drop();
  life_->pool.TakeJobs().clear();
  if (life_->store != nullptr) life_->store->DropJobs();
}

void SimNode::End(bool silent) {
  if (life_->store != nullptr) life_->store->Crash();
  DropWork();
  life_->core.reset();
  life_.reset();
  stopping_ = closing_ = false;
  ended_at_ = env_.world.now();
  env_.network.Ended(id_, silent);
  env_.on_ended(id_, silent);
}

void SimNode::PauseUntil(MonoTime until) {
  for (auto& executor : life_->executors) executor->PauseUntil(until);
}

void SimNode::PauseShardUntil(size_t shard, MonoTime until) {
  life_->executors[shard]->PauseUntil(until);
}

// The real transports authenticate each connection, and reject another cluster or a fenced
// incarnation.
bool SimNode::Accepts(NodeId peer) const {
  if (!CheckSameCluster(core().identity(), env_.peer(peer).core().identity()).ok()) return false;
  const std::shared_ptr<const MetadataImage> image = core().image();
  return image->fenced().empty() ||
         !image->fenced().contains({peer, env_.peer(peer).core().identity().incarnation});
}

void SimNode::Deliver(size_t shard, Task task) { life_->executors[shard]->Post(std::move(task)); }

void SimNode::ConnectionChanged(NodeId peer, size_t channel, bool open) {
  Deliver(0, [this, peer, channel, open] {
    if (channel == kControlChannel) {
      core().events().OnControlStream(peer, open);
    } else {
      core().events().OnEntryStream(peer, channel - 1, open);
    }
  });
}

BrokerCore& SimNode::core() const { return *life_->core; }

bool SimNode::ready() const { return life_ != nullptr && life_->ready && !in_second_cluster_; }

SimPool& SimNode::pool() { return life_->pool; }

void SimNode::ForEachReplica(absl::FunctionRef<void(const Replica&)> visit) const {
  for (size_t shard = 0; shard < shards(); ++shard) ForEachReplica(shard, visit);
}

void SimNode::ForEachReplica(size_t shard, absl::FunctionRef<void(const Replica&)> visit) const {
  if (in_second_cluster_) return;
  for (const auto& [group, replica] : core().replicas(shard)) visit(*replica);
}

}  // namespace garam::sim
