#include "tests/sim/tiers/tier_workload.h"

#include <algorithm>
#include <limits>
#include <set>
#include <utility>

#include "absl/strings/str_cat.h"
#include "broker/records/fetch.h"
#include "common/records/record_batch.h"
#include "common/status.h"

namespace garam::sim {
namespace {

constexpr size_t kTierConsumers = 2;  // Each partition has this many.
constexpr Duration kTierFetchInterval = Millis(40);
constexpr Duration kTierFetchWait = Millis(50);
constexpr Duration kTierRequestTimeout = Millis(1000);
constexpr double kSeekChance = 0.03;
constexpr Duration kTierSearchInterval = Millis(200);
constexpr Duration kTierChangeInterval = Millis(800);
constexpr Duration kDoomedStepInterval = Millis(40);
constexpr double kDoomChance = 0.02;

// The replica may join a later history while the request waits.
Source SourceOfWaiting(const Partition& partition) {
  Source source = SourceOf(partition);
  source.last_history = std::numeric_limits<int>::max();
  return source;
}

}  // namespace

void TierWorkload::Start() {
  for (const Workload::Target& target : env_.workload.targets()) {
    consumers_.insert(consumers_.end(), kTierConsumers, Consumer{target});
  }
  for (Consumer& consumer : consumers_) KeepFetching(consumer);
  KeepSearching();
  if (!env_.options.has(Fault::kTierChanges)) return;
  KeepChanging();
  KeepDeleting();
}

void TierWorkload::KeepFetching(Consumer& consumer) {
  World& world = env_.world;
  if (is_stopped_) return;
  world.After(world.Around(kTierFetchInterval) + Micros(100),
              [this, &consumer] { KeepFetching(consumer); });
  if (world.now() < consumer.retry_at) return;
  if (consumer.node == nullptr || !consumer.node->running()) consumer.node = &AnyNode();
  env_.workload.OnPartition(*std::exchange(consumer.node, nullptr), consumer.target,
                            [this, &consumer](SimNode& node, const auto& partition) {
                              SendFetch(consumer, node, partition);
                            });
}

// Some offsets are just below the log start offset.
void TierWorkload::Seek(Consumer& consumer, const DataPartition& partition) {
  World& world = env_.world;
  const int64_t start = partition.start_offset().value();
  const int64_t local = partition.replica().log().local_start_offset().value();
  const auto any = static_cast<int64_t>(world.Below(static_cast<uint64_t>(local - start) + 5)) - 2;
  consumer.next = Offset(std::max<int64_t>(0, world.Chance(0.3) ? start : start + any));
  consumer.last_epoch.reset();
  consumer.isolation = world.Chance(0.7) ? Isolation::kReadCommitted : Isolation::kReadUncommitted;
}

void TierWorkload::SendFetch(Consumer& consumer, SimNode& node,
                             const std::shared_ptr<Partition>& partition) {
  World& world = env_.world;
  const auto& data = dynamic_cast<const DataPartition&>(*partition);
  if (!node.core().replicas(data.shard()).contains(data.group())) return;
  if (!consumer.next || *consumer.next >= data.high_watermark()) Seek(consumer, data);
  if (*consumer.next >= data.high_watermark()) return;
  ReadSpec spec;
  spec.from = *consumer.next;
  spec.isolation = consumer.isolation;
  spec.bytes_max = world.Chance(0.5) ? 300 : 100'000;
  spec.nearby = std::make_shared<const std::set<NodeId>>(std::set{node.id()});
  if (data.confirmed() && !env_.options.has_recoveries()) {
    spec.last_fetched_epoch = consumer.last_epoch;
  }
  const Request request{++consumer.request, SourceOfWaiting(data), spec,
                        spec.from < data.replica().log().local_start_offset()};
  consumer.node = &node;
  consumer.retry_at = world.now() + kTierRequestTimeout;
  const MonoTime now = node.clock().Mono();
  FetchPlan plan{{{partition, spec}},
                 1,
                 spec.bytes_max,
                 now + kTierFetchWait,
                 now + env_.options.tiering.fetch_wait};
  Fetch::Start([&core = node.core()](size_t shard) -> Executor& { return core.executor(shard); },
               data.shard(), node.clock(), std::move(plan),
               [this, &consumer, request](Fetch::Results results) {
                 env_.world.After(Micros(10),
                                  [this, &consumer, request, result = std::move(results.front())] {
                                    OnFetched(consumer, request, result);
                                  });
               });
}

void TierWorkload::OnFetched(Consumer& consumer, const Request& request,
                             const absl::StatusOr<ReadResult>& result) {
  const Offset from = request.spec.from;
  const bool is_out_of_range = ErrcOf(result.status()) == Errc::kOffsetOutOfRange;
  if (is_out_of_range) env_.oracle.OnOutOfRange(request.source.group, from);
  if (result.ok()) {
    if (result->diverging) {
      return env_.world.Fail(absl::StrCat("group ", request.source.group.value(),
                                          ": a consumer at ", from.value(),
                                          " is told that its records are truncated"));
    }
    env_.oracle.OnFetched(request.source, from, *result);
    if (request.spec.isolation == Isolation::kReadCommitted) {
      env_.oracle.OnReadCommitted(request.source, *result);
    }
    if (request.is_remote) remote_reads_ += result->batches.size();
  }
  if (request.number != consumer.request) return;
  consumer.retry_at = env_.world.now();
  if (is_out_of_range) consumer.next.reset();
  if (!result.ok()) consumer.node = nullptr;
  if (!result.ok() || result->batches.empty()) return;
  const RecordBatchView last(result->batches.back().data());
  consumer.next = last.next_offset();
  consumer.last_epoch = last.leader_epoch();
  if (env_.world.Chance(kSeekChance)) consumer.node = nullptr;
  if (env_.world.Chance(kSeekChance)) consumer.next.reset();
}

void TierWorkload::KeepSearching() {
  World& world = env_.world;
  if (is_stopped_) return;
  world.After(world.Around(kTierSearchInterval) + Micros(100), [this] { KeepSearching(); });
  const Workload::Target& target = consumers_[world.Below(consumers_.size())].target;
  SimNode* const leader = env_.workload.BelievedLeader(target);
  if (leader == nullptr) return;
  env_.workload.OnPartition(*leader, target, [this, &world](SimNode&, const auto& partition) {
    const auto& data = dynamic_cast<const DataPartition&>(*partition);
    if (!data.confirmed()) return;
    Oracle::Search search{.start = data.start_offset(), .end = data.high_watermark()};
    if (world.Chance(0.8)) {
      const auto age_ms = static_cast<uint64_t>(world.now_us() / 1000);
      search.timestamp_ms = kWallStartMs + static_cast<int64_t>(world.Below(age_ms + 1));
    }
    auto done = [this, search,
                 source = SourceOfWaiting(data)](const absl::StatusOr<FoundOffset>& result) {
      if (!result.ok()) return;
      env_.world.After(Micros(10), [this, source, search, found = *result] {
        env_.oracle.OnFound(source, search, found);
      });
    };
    constexpr Isolation kAll = Isolation::kReadUncommitted;
    if (search.timestamp_ms) {
      partition->FindByTimestamp(*search.timestamp_ms, kAll, std::nullopt, std::move(done));
    } else {
      partition->FindSpecial(SpecialOffset::kMaxTimestamp, kAll, std::nullopt, std::move(done));
    }
  });
}

// With Fault::kCompact, the topic is compacted while it is not tiered.
void TierWorkload::KeepChanging() {
  World& world = env_.world;
  world.After(world.Around(kTierChangeInterval) + Millis(1), [this, &world] {
    if (is_stopped_) return;
    KeepChanging();
    SimNode& node = AnyNode();
    if (!node.running() || !node.ready()) return;
    const bool enables = world.Chance(0.7);
    const bool copies = world.Chance(0.85);
    const bool deletes_locally = copies && world.Chance(0.7);
    const bool compacts = !enables && env_.options.has(Fault::kCompact);
    ConfigChange change{.topic = consumers_.front().target.topic};
    const auto set = [&change](const char* name, const absl::AlphaNum& value) {
      change.edits.push_back({.name = name, .value = absl::StrCat(value)});
    };
    set("remote.storage.enable", enables ? "true" : "false");
    set("remote.log.delete.on.disable", enables ? "false" : "true");
    set("remote.log.copy.disable", copies ? "false" : "true");
    set("local.retention.ms", deletes_locally ? env_.options.local_retention_ms : -2);
    set("local.retention.bytes", deletes_locally ? env_.options.local_retention_bytes : -2);
    set("cleanup.policy", compacts ? "compact" : "delete");
    const std::string what = absl::StrCat("enable ", enables, ", copy ", copies, ": ");
    node.Deliver(0, [&world, &node, change, what] {
      node.core().AskController(AlterConfigs{{change}}, node.clock().Mono() + kTierRequestTimeout,
                                0, [&world, what](const std::vector<absl::Status>& results) {
                                  world.Trace(what + results.front().ToString());
                                });
    });
  });
}

void TierWorkload::KeepDeleting() {
  World& world = env_.world;
  if (is_stopped_) return;
  world.After(world.Around(kDoomedStepInterval) + Micros(100), [this] { KeepDeleting(); });
  SimNode& node = AnyNode();
  if (!node.running() || !node.ready()) return;
  const std::shared_ptr<const TopicImage> topic = node.core().image()->FindTopic(kDoomedTopic);
  if (topic == nullptr) {
    if (world.Chance(0.1)) env_.workload.CreateTopic(kDoomedTopic, 1);
  } else if (world.Chance(kDoomChance)) {
    node.Deliver(0, [&node, id = topic->id] {
      node.core().AskController(DeleteTopics{{id}}, node.clock().Mono() + kTierRequestTimeout, 0,
                                [](const auto&) {});
    });
  } else if (SimNode* const leader = env_.workload.BelievedLeader({kDoomedTopic, 0})) {
    // The oracle does not follow a deleted topic, so it cannot check acks=all.
    env_.workload.SendProduce(*leader, {kDoomedTopic, 0}, Acks::kLeader, [](bool) {});
  }
}

}  // namespace garam::sim
