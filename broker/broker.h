// The core that every door shares: this broker's partitions, the cluster as it knows it, and the
// way to the controller.
//
// Threads: as each member says. Ownership: outlives every door. Errors: Errc in Status.
#pragma once

#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <set>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "absl/functional/any_invocable.h"
#include "absl/status/statusor.h"
#include "broker/config/broker_config.h"
#include "broker/partition/partition.h"
#include "common/clock.h"
#include "common/executor.h"
#include "common/ids.h"
#include "common/types/broker_event.h"
#include "common/types/stop_verdict.h"
#include "common/types/transaction_join.h"
#include "common/uuid.h"
#include "coordinator/metadata/controller/controller_messages.h"
#include "coordinator/metadata/controller/replica_view.h"
#include "coordinator/metadata/image/metadata_image.h"
#include "coordinator/metadata/image/partition_state.h"

namespace garam {

class EventLog;
class QuotaManager;
class ShareService;

// Where this broker keeps its logs.
struct LogFolder {
  std::string path;
  int64_t total_bytes = 0;
  int64_t usable_bytes = 0;
};

class Broker {
 public:
  virtual ~Broker() = default;

  virtual const BrokerConfig& config() const = 0;
  virtual const Clock& clock() const = 0;
  virtual size_t shard_count() const = 0;
  virtual Executor& executor(size_t shard) = 0;
  // For work that keeps a processor busy, which clients may ask for in any amount: few such jobs of
  // a shard run at once, the others wait in order. Any thread.
  virtual BlockingPool& heavy_pool(size_t shard) = 0;
  // For work that waits for the disk. Any thread.
  virtual BlockingPool& disk_pool() = 0;

  // The cluster's metadata as applied here. Any thread.
  virtual std::shared_ptr<const MetadataImage> image() const = 0;
  // Brokers alive and registered where they are, in this broker's view, itself too. Any thread.
  virtual std::set<NodeId> live_brokers() const = 0;
  // Whether this broker still serves the metadata that it had stored before its start, and expects
  // a controller to bring it up to date. Any thread.
  virtual bool is_catching_up() const { return false; }
  // Whether this broker is in its first attempt to catch up, which takes at most 2 s. Any thread.
  virtual bool is_starting() const { return false; }
  // Whether another broker has lost its connections so recently that its partitions are probably
  // still electing their leaders. Any thread.
  virtual bool is_failing_over() const { return false; }
  // Runs `done` on `shard` after a round trip to the other nodes, or after at most 100 ms. By then
  // is_failing_over normally reflects a crash that preceded this call. Call it on `shard`.
  virtual void PingPeers(size_t /*shard*/, Task done) { std::move(done)(); }
  // The live brokers, and those that have only just gone: what Metadata lists for clients that read
  // and write (broker/cluster/nodes/node_manager.h has the reason). Any thread.
  virtual std::set<NodeId> listed_brokers() const = 0;
  // The leader of group 0; kNoNode while there is none. Any thread.
  virtual NodeId controller() const = 0;
  // Describes, in one line, a cluster problem that the state of brokers and partitions does not
  // show. Empty if there is none. Any thread.
  virtual std::string cluster_problem() const = 0;
  // Why clients should prefer other brokers, such as a hung disk. Empty if they need not. Any
  // thread.
  virtual std::string degradation() const { return ""; }
  // What this broker has yet to catch up with since its start; empty if there is nothing. It names
  // no topic. Any thread.
  virtual std::string catch_up_problem() const { return ""; }
  // Finds out whether `node` can stop now. kBrokerIdNotRegistered. `done` runs on executor `shard`.
  // Any thread.
  using StopDone = absl::AnyInvocable<void(absl::StatusOr<StopVerdict>) &&>;
  virtual void CheckStop(NodeId node, size_t shard, StopDone done) = 0;
  // The nodes whose disk hangs. Any thread.
  virtual std::set<NodeId> hung_nodes() const { return {}; }
  // Leader, epoch, ISR and offline replicas as known here. Any thread.
  virtual PartitionState StateOf(const TopicImage& topic, int32_t partition) const = 0;

  // Whether other brokers may be running although this one cannot reach them. Any thread.
  virtual bool may_be_cut_off() const = 0;
  // Any thread. The view must not outlive the broker.
  virtual ReplicaView replica_view() const = 0;

  // Has the live replicas of these partitions elect a leader, even one that lacks committed
  // records (raft::Core::RequestUncleanElection). StateOf shows the outcome. Any thread.
  virtual void RequestUncleanElections(std::vector<RaftGroupId> groups) = 0;

  // The partition here. kUnknownTopic / kUnknownTopicId when the image has none, kNotLeader when it
  // lives on other brokers only. Any thread; use the result on its shard.
  virtual absl::StatusOr<std::shared_ptr<Partition>> Find(std::string_view topic,
                                                          int32_t partition) const = 0;
  virtual absl::StatusOr<std::shared_ptr<Partition>> Find(const TopicId& topic,
                                                          int32_t partition) const = 0;

  // The data folder and its disk; `done` runs on executor `shard`. Any thread.
  virtual void DescribeFolder(size_t shard,
                              absl::AnyInvocable<void(absl::StatusOr<LogFolder>) &&> done) = 0;

  // Has the controller do what `request` says
  // (coordinator/metadata/controller/controller_messages.h), wherever it is. `done` runs on
  // executor `shard` with the answer, after this broker's image has the result; at the deadline:
  // kTimedOut. Any thread.
  template <class Request>
  void AskController(Request request, MonoTime deadline, size_t shard,
                     absl::AnyInvocable<void(AnswerTo<Request>) &&> done) {
    size_t items = 0;
    if constexpr (requires { request.size(); }) items = request.size();
    CallController(
        std::move(request), deadline, shard,
        [items, done = std::move(done)](absl::StatusOr<ControllerResult> result) mutable {
          std::move(done)(AnswerFrom<Request>(std::move(result), items));
        });
  }
  // A producer id that nobody else in the cluster has; `done` runs on executor `shard`.
  virtual void NewProducerId(size_t shard,
                             absl::AnyInvocable<void(absl::StatusOr<int64_t>) &&> done) = 0;

  // Has the transaction's coordinator, wherever it is, add partitions to it, or say whether they
  // belong to it: one status each. Tries again until the deadline where the coordinator has moved
  // or cannot answer just then. kTimedOut, kThrottled, or what the coordinator says. `done` runs on
  // executor `shard`. Any thread.
  using EachDone = absl::AnyInvocable<void(std::vector<absl::Status>) &&>;
  virtual void JoinTransaction(TransactionJoin join, MonoTime deadline, size_t shard,
                               EachDone done) = 0;

  // What clients may do, and did. Any thread.
  virtual QuotaManager& quotas() = 0;

  // The records that this broker delivers to share groups. Any thread.
  virtual ShareService& shares() = 0;

  // Null if this broker records no events. Any thread.
  virtual const EventLog* event_log() const { return nullptr; }
  // Any thread.
  virtual BrokerTraffic traffic() const { return {}; }

 protected:
  using ControllerDone = absl::AnyInvocable<void(absl::StatusOr<ControllerResult>) &&>;
  // As AskController. Internal topics are made with their own settings, but for what a spec says.
  virtual void CallController(ControllerRequest request, MonoTime deadline, size_t shard,
                              ControllerDone done) = 0;
};

}  // namespace garam
