#include "tests/unit/broker/test_cluster.h"

#include <gtest/gtest.h>

#include <utility>

#include "absl/strings/str_cat.h"
#include "broker/cluster/directory/lost_rows.h"
#include "common/records/record_batch.h"
#include "common/status.h"
#include "coordinator/metadata/controller/placement.h"
#include "storage/files/file_reaper.h"
#include "tests/unit/broker/batch_builder.h"

namespace garam {

struct TestCluster::Node {
  Node(NodeId id_given, FakeClock& clock, uint64_t seed)
      : id(id_given), executor(clock), random(seed) {}

  NodeId id;
  FakeExecutor executor;
  FakeBlockingPool pool;
  FakeBlockingPool store_pool;
  std::unique_ptr<storage::FakeObjectStore> store;
  SeededRandom random;
  storage::FakeFileSystem files;
  storage::FakeKvStore kv;
  std::unique_ptr<DataFolder> folder;
  std::unique_ptr<sim::Planes> planes;
  std::unique_ptr<BrokerCore> core;
  bool ready = false;
  int boots = 1;
  int starts = 0;
  MonoTime stalled_until{};
  MonoTime store_stalled_until{};
};

TestCluster::TestCluster(int nodes, uint64_t seed) {
  for (int i = 1; i <= nodes; ++i) {
    nodes_.push_back(
        std::make_unique<Node>(NodeId(i), clock_, seed * 100 + static_cast<uint64_t>(i)));
  }
}

TestCluster::~TestCluster() {
  for (auto& node : nodes_) {
    if (node->core != nullptr) Kill(node->id);
  }
}

TestCluster::Node& TestCluster::at(NodeId node) {
  return *nodes_[static_cast<size_t>(node.value() - 1)];
}

BrokerCore& TestCluster::core(NodeId node) { return *at(node).core; }

storage::FakeFileSystem& TestCluster::files(NodeId node) { return at(node).files; }
storage::FakeKvStore& TestCluster::rows(NodeId node) { return at(node).kv; }

size_t TestCluster::WaitingJobs(NodeId node) { return at(node).pool.pending(); }

void TestCluster::LoseRows(NodeId node) { at(node).kv.Wipe(); }

void TestCluster::StallStore(NodeId node, MonoTime until) { at(node).store_stalled_until = until; }

void TestCluster::StallDisk(NodeId node, MonoTime until) { at(node).stalled_until = until; }

std::vector<NodeId> TestCluster::IsrOf(const std::string& topic) {
  const NodeId leader = LeaderOf(topic);
  if (leader == kNoNode) return {};
  return core(leader).StateOf(*core(leader).image()->FindTopic(topic), 0).isr;
}

std::vector<std::string> TestCluster::SegmentsOf(NodeId node, const std::string& topic) {
  storage::FakeFileSystem& disk = files(node);
  const std::vector<std::string> folders = *disk.List("/data");
  std::vector<std::string> paths;
  for (const std::string& folder : folders) {
    if (!folder.starts_with(topic + "-0.") || folder.ends_with(".damaged")) continue;
    if (folder.ends_with(storage::kGivenUpSuffix)) continue;
    const std::vector<std::string> names = *disk.List("/data/" + folder);
    for (const std::string& name : names) {
      if (name.ends_with(".log")) paths.push_back("/data/" + folder + "/" + name);
    }
  }
  return paths;
}

bool TestCluster::running(NodeId node) const {
  return nodes_[static_cast<size_t>(node.value() - 1)]->core != nullptr;
}

bool TestCluster::ready(NodeId node) { return at(node).ready; }

bool TestCluster::Send(NodeId, NodeId to, size_t, Task deliver) {
  if (!running(to)) return false;
  at(to).executor.Post(std::move(deliver));
  return true;
}

void TestCluster::Call(NodeId from, NodeId to, Duration timeout,
                       std::function<void(const Back&)> deliver,
                       std::function<void(bool refused)> lost) {
  Node& caller = at(from);
  if (!running(to)) return caller.executor.Post([lost] { lost(true); });
  caller.executor.PostAt(clock_.Mono() + timeout, [lost] { lost(false); });
  Back back = [&caller, start = caller.starts](Task answer) {
    if (caller.core != nullptr && caller.starts == start) caller.executor.Post(std::move(answer));
  };
  at(to).executor.Post([deliver, back] { deliver(back); });
}

void TestCluster::StartAll() {
  for (auto& node : nodes_) {
    if (node->core == nullptr) Start(node->id);
  }
}

void TestCluster::Start(NodeId id) {
  Node& node = at(id);
  node.ready = false;
  BrokerConfig config;
  config.node_id = id;
  config.memory_budget_bytes = 16 << 20;
  for (const auto& other : nodes_) {
    const HostPort address = sim::ControlAddressOf(other->id);
    config.voters.push_back({other->id, address});
    if (other->id == id) config.control_address = address;
  }
  config.advertised_listeners.push_back({"PLAINTEXT", {"host", 9092}});
  config.voter_dead_max = Millis(5000);
  if (adjust) adjust(config);
  auto folder = DataFolder::Open(node.files, "/data", id, node.random);
  ASSERT_TRUE(folder.ok()) << folder.status();
  node.folder = *std::move(folder);
  const absl::Status rows = CheckForLostRows(node.files, node.kv, *node.folder, node.random);
  ASSERT_TRUE(rows.ok()) << rows;
  BrokerCore::Env env{{&node.executor},
                      node.pool,
                      clock_,
                      node.random,
                      node.files,
                      node.kv,
                      *node.folder,
                      absl::StrCat("boot-", node.boots),
                      [&node] { node.ready = true; },
                      [](absl::Status reason) { FAIL() << reason; }};
  if (config.tiering.enabled) {
    node.store = std::make_unique<storage::FakeObjectStore>(bucket_);
    env.object_store = node.store.get();
    env.remote_read_pool = env.remote_write_pool = &node.store_pool;
  }
  ++node.starts;
  node.planes = std::make_unique<sim::Planes>(
      sim::Planes::Env{*this, id, [this](NodeId other) -> BrokerCore& { return core(other); },
                       [](auto&) {}, nullptr, /*delays_share_calls=*/false});
  node.core = std::make_unique<BrokerCore>(std::move(config), std::move(env));
  node.core->Start(*node.planes, *node.planes);
  TellStreams(id, true);
}

void TestCluster::TellStreams(NodeId id, bool open) {
  for (const auto& other : nodes_) {
    if (other->id == id || other->core == nullptr) continue;
    const auto tell = [this, open](NodeId told, NodeId peer) {
      at(told).executor.Post([this, told, peer, open] {
        core(told).events().OnControlStream(peer, open);
        core(told).events().OnEntryStream(peer, 0, open);
      });
    };
    tell(other->id, id);
    if (open) tell(id, other->id);
  }
}

void TestCluster::EndProcess(Node& node) {
  node.executor.Drop();
  node.pool.Drop();
  node.store_pool.Drop();
  node.core.reset();
  node.executor.Drop();  // A freed block may have granted memory to a download.
  node.folder.reset();
}

void TestCluster::Kill(NodeId id) {
  Node& node = at(id);
  EndProcess(node);
  node.files.KillProcess();
  node.kv.KillProcess();
  TellStreams(id, false);
}

void TestCluster::PowerLoss() {
  for (auto& node : nodes_) LosePower(*node);
}

void TestCluster::PowerLoss(NodeId id) {
  LosePower(at(id));
  TellStreams(id, false);
}

void TestCluster::LosePower(Node& node) {
  EndProcess(node);
  node.files.Crash();
  node.kv.Crash();
  ++node.boots;
}

TestCluster::Stepped TestCluster::Step() {
  for (size_t tried = 0; tried < nodes_.size(); ++tried) {
    Node& node = *nodes_[turn_++ % nodes_.size()];
    if (node.core == nullptr) continue;
    const bool stalled = clock_.Mono() < node.stalled_until;
    if (node.executor.RunOne()) return Stepped::kTask;
    if (!stalled && node.pool.RunOne()) return Stepped::kJob;
    if (clock_.Mono() >= node.store_stalled_until && node.store_pool.RunOne()) return Stepped::kJob;
  }
  clock_.Advance(Millis(1));
  return Stepped::kClock;
}

bool TestCluster::RunUntil(const std::function<bool()>& condition, int virtual_ms) {
  MonoTime end = clock_.Mono() + Millis(virtual_ms);
  while (clock_.Mono() < end) {
    if (condition()) return true;
    Step();
  }
  return condition();
}

bool TestCluster::CreateTopic(const std::string& name, std::map<std::string, std::string> configs) {
  // A replica on every node wants every node registered.
  auto all_ready = [this] {
    for (const auto& node : nodes_) {
      if (node->core != nullptr && !node->ready) return false;
    }
    return true;
  };
  if (!RunUntil(all_ready)) return false;
  TopicSpec spec;
  spec.name = name;
  for (auto& [key, value] : configs) spec.configs.push_back({key, value});
  bool done = false;
  bool created = false;
  BrokerCore& any = core(nodes_.front()->id);
  any.AskController(CreateTopics{{spec}}, clock_.Mono() + Millis(10000), 0,
                    [&](std::vector<absl::StatusOr<CreatedTopic>> results) {
                      done = true;
                      created = results.front().ok();
                    });
  RunUntil([&] { return done; });
  return created && RunUntil([&] { return LeaderOf(name) != kNoNode; });
}

std::vector<NodeId> TestCluster::ReplicasOf(const std::string& topic) {
  return NodesOf(core(nodes_.front()->id).image()->FindTopic(topic)->partitions[0].replicas);
}

bool TestCluster::Move(const std::string& topic, const std::vector<NodeId>& nodes) {
  BrokerCore& any = core(nodes_.front()->id);
  bool taken = false;
  any.AskController(
      MoveReplicas{{{topic, 0, nodes}}}, clock_.Mono() + Millis(10000), 0,
      [&taken](const std::vector<absl::Status>& results) { taken = results.front().ok(); });
  return RunUntil([&] { return taken && ReplicasOf(topic) == nodes; }) &&
         RunUntil([&] { return LeaderOf(topic) != kNoNode; });
}

BrokerCore& TestCluster::AnyRunning() {
  for (const auto& node : nodes_) {
    if (node->core != nullptr) return *node->core;
  }
  return core(nodes_.front()->id);
}

absl::Status TestCluster::Alter(const ConfigChange& change) {
  std::optional<absl::Status> result;
  AnyRunning().AskController(
      AlterConfigs{{change}}, clock_.Mono() + Millis(10000), 0,
      [&result](const std::vector<absl::Status>& results) { result = results.front(); });
  RunUntil([&] { return result.has_value(); });
  return result.value_or(absl::UnknownError("no answer"));
}

absl::Status TestCluster::Enlarge(const MorePartitionsSpec& spec) {
  std::optional<absl::Status> result;
  AnyRunning().AskController(
      CreatePartitions{{spec}}, clock_.Mono() + Millis(10000), 0,
      [&result](const std::vector<absl::Status>& results) { result = results.front(); });
  RunUntil([&] { return result.has_value(); });
  return result.value_or(absl::UnknownError("no answer"));
}

absl::Status TestCluster::Unregister(NodeId asked, NodeId node) {
  std::optional<absl::Status> result;
  core(asked).AskController(UnregisterBroker{node}, clock_.Mono() + Millis(10000), 0,
                            [&result](absl::Status status) { result = std::move(status); });
  RunUntil([&] { return result.has_value(); });
  return result.value_or(absl::UnknownError("no answer"));
}

raft::Configuration TestCluster::MetadataMembers() {
  for (const auto& node : nodes_) {
    const Replica* replica = node->core == nullptr ? nullptr : node->core->metadata_replica();
    if (replica == nullptr || !replica->confirmed()) continue;
    const raft::Core& core = replica->core();
    if (core.configuration_index() > core.commit_index() || core.configuration().joint()) break;
    return core.configuration();
  }
  return {};
}

std::shared_ptr<Partition> TestCluster::PartitionOn(NodeId node, const std::string& topic) {
  if (!running(node)) return nullptr;
  absl::StatusOr<std::shared_ptr<Partition>> found = core(node).Find(topic, 0);
  return found.ok() ? *found : nullptr;
}

NodeId TestCluster::LeaderOf(const std::string& topic) {
  for (const auto& node : nodes_) {
    auto partition = std::dynamic_pointer_cast<DataPartition>(PartitionOn(node->id, topic));
    if (partition != nullptr && partition->confirmed()) return node->id;
  }
  return kNoNode;
}

// A broker that has just restarted ranks last in an election, so `node` wins after a few kills.
bool TestCluster::LetLead(const std::string& topic, NodeId node) {
  constexpr int kKillsMax = 8;
  for (int kills = 0; kills < kKillsMax; ++kills) {
    const NodeId leader = LeaderOf(topic);
    Kill(leader);
    if (!RunUntil([&] { return LeaderOf(topic) != kNoNode; }, 60000)) return false;
    if (LeaderOf(topic) == node) return true;
    Start(leader);
    if (!RunUntil([&] { return IsrOf(topic).size() == 3; })) return false;
  }
  return false;
}

bool TestCluster::Produce(const std::string& topic, const std::string& value,
                          std::optional<Offset>* acked, std::optional<Errc>* failure) {
  NodeId leader = LeaderOf(topic);
  if (leader == kNoNode) return false;
  BatchBuilder builder;
  builder.records = {TestRecord{value}};
  PartitionOn(leader, topic)
      ->Produce(builder.Build(), Acks::kAll, clock_.Mono() + Millis(30000),
                [acked, failure](absl::StatusOr<ProduceResult> result) {
                  if (result.ok()) *acked = result->base_offset;
                  if (!result.ok() && failure != nullptr) *failure = ErrcOf(result.status());
                });
  return true;
}

bool TestCluster::DeleteRecords(const std::string& topic, Offset before) {
  std::shared_ptr<Partition> partition = PartitionOn(LeaderOf(topic), topic);
  if (partition == nullptr) return false;
  std::optional<absl::StatusOr<Offset>> start;
  partition->DeleteRecords(before, clock_.Mono() + Millis(10000),
                           [&start](absl::StatusOr<Offset> result) { start = result; });
  return RunUntil([&] { return start.has_value(); }) && start->ok() && **start == before;
}

std::map<Offset, std::string> TestCluster::ReadAll(const std::string& topic, Offset from) {
  std::map<Offset, std::string> values;
  for (bool more = true; more;) {
    std::shared_ptr<Partition> partition = PartitionOn(LeaderOf(topic), topic);
    ReadSpec spec;
    spec.from = values.empty() ? from : values.rbegin()->first + 1;
    spec.bytes_max = 1 << 20;
    bool done = false;
    more = false;
    partition->Read(spec, [&](absl::StatusOr<ReadResult> result) {
      done = true;
      ASSERT_TRUE(result.ok()) << result.status();
      for (const Bytes& batch : result->batches) {
        RecordBatchView view(batch.data());
        values[view.base_offset()] = std::string(view.records());
        more = true;
      }
    });
    RunUntil([&] { return done; });
  }
  return values;
}

}  // namespace garam
