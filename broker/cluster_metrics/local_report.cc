#include "broker/cluster_metrics/local_report.h"

#include <algorithm>
#include <span>
#include <utility>

#include "absl/container/flat_hash_map.h"
#include "absl/container/flat_hash_set.h"
#include "common/run_in_steps.h"
#include "coordinator/groups/group_coordinator.h"
#include "coordinator/transactions/transaction_coordinator.h"

namespace garam {
namespace {

using PartitionPtr = std::shared_ptr<DataPartition>;

// Per shard. Unlike a committed offset, a subscription takes no memory for each partition, so the
// coordinators' memory limit does not bound these.
constexpr size_t kUncommittedPositionsMax = 100'000;

// One shard's share of a request.
struct ShardWork {
  std::vector<PartitionPtr> partitions{};                    // To be reported.
  std::vector<std::pair<size_t, PartitionPtr>> positions{};  // With their request indexes.
  BrokerReport report{};
  size_t uncommitted = 0;  // The sum over the report's groups.
  size_t pending = 1;      // Unfinished items, plus one until all have started.
};

struct LocalQuery {
  std::shared_ptr<const MetadataImage> image;
  std::function<bool(RaftGroupId)> is_chosen;
  MetricsRequest request;
  MetricsDone done;
  MetricsResponse response{};
  std::vector<ShardWork> shards{};
  size_t missing = 0;  // Shards that have not finished.
};

// Adds the offsets of existing partitions. Offsets that were committed for an earlier topic of the
// same name are skipped.
void AddCommitted(const MetadataImage& image, const GroupStore::Offsets& offsets,
                  GroupReport& group) {
  std::shared_ptr<const TopicImage> topic;
  group.committed.reserve(offsets.size());
  for (const auto& [topic_partition, committed] : offsets) {
    group.last_commit_ms = std::max(group.last_commit_ms, committed.commit_timestamp_ms);
    if (topic == nullptr || topic->name != topic_partition.first)
      topic = image.FindTopic(topic_partition.first);
    if (topic == nullptr || !committed.IsOf(topic->id) || committed.offset < Offset(0)) continue;
    const PartitionImage* const partition = topic->Find(topic_partition.second);
    if (partition != nullptr) group.committed.emplace_back(partition->group, committed.offset);
  }
}

// Adds the partitions of `topics` for which the group has committed no offset.
void AddUncommitted(const MetadataImage& image, const std::set<std::string>& topics,
                    GroupReport& group, ShardWork& work) {
  if (topics.empty()) return;
  absl::flat_hash_set<RaftGroupId> committed;
  for (const auto& [partition, offset] : group.committed) committed.insert(partition);
  for (const std::string& name : topics) {
    const std::shared_ptr<const TopicImage> topic = image.FindTopic(name);
    if (topic == nullptr) continue;
    if (work.uncommitted >= kUncommittedPositionsMax) {
      ++work.report.omitted_subscriptions;
      continue;
    }
    for (const PartitionImage& partition : topic->partitions) {
      if (committed.contains(partition.group)) continue;
      group.uncommitted.push_back(partition.group);
      ++work.uncommitted;
    }
  }
}

// Adds the share partitions that have a start offset and whose partition exists.
void AddShareStates(const MetadataImage& image, const GroupStore& store,
                    std::span<ShareGroupReport> groups) {
  absl::flat_hash_map<std::string_view, ShareGroupReport*> by_name;
  for (ShareGroupReport& group : groups) by_name[group.name] = &group;
  store.ForEachShareState([&](const SharePartitionKey& key, const ShareState& state) {
    const auto group = by_name.find(key.group);
    const std::shared_ptr<const TopicImage> topic = image.FindTopic(key.topic_id);
    const PartitionImage* const partition = topic ? topic->Find(key.partition) : nullptr;
    if (group == by_name.end() || partition == nullptr || state.start < Offset(0)) return;
    int64_t archiving = 0;
    for (const DeliveryRange& range : state.ranges) {
      if (range.state == DeliveryState::kArchiving) archiving += range.size();
    }
    group->second->partitions.push_back(
        {partition->group, state.start, state.finished_count(), archiving});
  });
}

void AddGroups(const MetadataImage& image, const GroupCoordinator& groups, ShardWork& work) {
  BrokerReport& report = work.report;
  const absl::StatusOr<std::vector<GroupListing>> listings = groups.List();
  if (!listings.ok()) return;
  const size_t first_share_group = report.share_groups.size();
  for (const GroupListing& listing : *listings) {
    if (listing.type == "share") {
      report.share_groups.push_back({listing.group, listing.state,
                                     static_cast<int64_t>(listing.members), listing.generation});
      continue;
    }
    GroupReport& group = report.groups.emplace_back();
    group.name = listing.group;
    group.state = listing.state;
    group.members = static_cast<int64_t>(listing.members);
    group.generation = listing.generation;
    group.offset_commits = listing.offset_commits;
    const auto offsets = groups.OffsetsOf(listing.group);
    if (offsets.ok() && *offsets != nullptr) AddCommitted(image, **offsets, group);
    AddUncommitted(image, groups.SubscriptionsOf(listing.group), group, work);
  }
  AddShareStates(image, groups.store(), std::span(report.share_groups).subspan(first_share_group));
}

void AddTransactions(const TransactionCoordinator& transactions, BrokerReport& report) {
  const TransactionCoordinator::Unfinished unfinished = transactions.CountUnfinished();
  report.unfinished_transactions += unfinished.count;
  report.oldest_transaction_ms = std::min(report.oldest_transaction_ms, unfinished.oldest_ms);
}

void AddPartition(const LocalQuery& query, DataPartition& partition, ShardWork& work) {
  BrokerReport& report = work.report;
  report.producers += partition.producers().state().size();
  const bool serves_reads = partition.read_only() && query.is_chosen(partition.group());
  if (partition.confirmed_term() == Term(0) && !serves_reads) return;
  const storage::Log& log = partition.replica().log();
  LedPartition& led = report.led.emplace_back(
      LedPartition{partition.group(), log.start_offset(), partition.high_watermark(),
                   log.next_offset(), log.size_bytes(), static_cast<int64_t>(log.Segments().size()),
                   static_cast<int32_t>(partition.leadership().MinIsr())});
  const raft::Core& core = partition.replica().core();
  for (const auto& [node, progress] : core.progress()) {
    const int64_t lag = core.commit_index() - core.MatchOf(node);
    if (lag > 0) led.behind.emplace_back(node, lag);
  }
  partition.WithGroups([&](GroupCoordinator& groups) { AddGroups(*query.image, groups, work); });
  partition.WithTransactions(
      [&](TransactionCoordinator& transactions) { AddTransactions(transactions, report); });
}

void FindUnread(DataPartition& partition, const MetricsRequest::Position& position,
                MetricsResponse::Unread& unread, Task done) {
  if (partition.confirmed_term() == Term(0) && !partition.read_only()) return std::move(done)();
  unread.start = partition.replica().log().start_offset();
  unread.end = partition.high_watermark();
  if (!position.timed || position.offset >= unread.end) return std::move(done)();
  partition.FindRecord(position.offset, [&unread, done = std::move(done)](
                                            const absl::StatusOr<FoundOffset>& found) mutable {
    if (found.ok()) {
      unread.timestamp_ms = found->offset < Offset(0) ? kNoUnreadRecord : found->timestamp_ms;
    }
    std::move(done)();
  });
}

void StartItem(LocalQuery& query, ShardWork& work, size_t item, Task done) {
  if (item < work.partitions.size()) {
    AddPartition(query, *work.partitions[item], work);
    return std::move(done)();
  }
  const auto& [index, partition] = work.positions[item - work.partitions.size()];
  FindUnread(*partition, query.request.positions[index], query.response.unread[index],
             std::move(done));
}

void Finish(LocalQuery& query) {
  if (--query.missing > 0) return;
  BrokerReport& report = query.response.report;
  for (ShardWork& work : query.shards) {
    std::move(work.report.led.begin(), work.report.led.end(), std::back_inserter(report.led));
    std::move(work.report.groups.begin(), work.report.groups.end(),
              std::back_inserter(report.groups));
    std::ranges::move(work.report.share_groups, std::back_inserter(report.share_groups));
    report.unfinished_transactions += work.report.unfinished_transactions;
    report.oldest_transaction_ms =
        std::min(report.oldest_transaction_ms, work.report.oldest_transaction_ms);
    report.producers += work.report.producers;
    report.omitted_subscriptions += work.report.omitted_subscriptions;
  }
  std::move(query.done)(std::move(query.response));
}

// Starts a few of the shard's items per iteration of its event loop, and calls Finish on `home`
// when all have completed.
void StartShard(Executor& executor, Executor& home, std::shared_ptr<LocalQuery> query,
                size_t shard) {
  RunInSteps(executor, [&home, query = std::move(query), shard, next = size_t{0}]() mutable {
    constexpr size_t kItemsPerStep = 16;
    ShardWork& work = query->shards[shard];
    const auto count_down = [&home, &work, query] {
      if (--work.pending == 0) home.Post([query] { Finish(*query); });
    };
    const size_t items = work.partitions.size() + work.positions.size();
    for (const size_t end = std::min(next + kItemsPerStep, items); next < end; ++next) {
      ++work.pending;
      StartItem(*query, work, next, count_down);
    }
    if (next == items) count_down();
    return next < items;
  });
}

}  // namespace

void ReportLocalMetrics(const std::vector<Executor*>& executors, const PartitionSet& partitions,
                        std::shared_ptr<const MetadataImage> image,
                        std::function<bool(RaftGroupId)> is_chosen, MetricsRequest request,
                        MetricsDone done) {
  const auto query = std::make_shared<LocalQuery>(
      LocalQuery{std::move(image), std::move(is_chosen), std::move(request), std::move(done)});
  query->shards.resize(executors.size());
  query->missing = executors.size();
  const std::vector<MetricsRequest::Position>& positions = query->request.positions;
  query->response.unread.resize(positions.size());
  for (size_t i = 0; i < positions.size(); ++i) {
    PartitionPtr partition = partitions.Find(positions[i].partition);
    if (partition == nullptr) continue;
    query->shards[partition->shard()].positions.emplace_back(i, std::move(partition));
  }
  if (query->request.report) {
    for (PartitionPtr& partition : partitions.All()) {
      query->shards[partition->shard()].partitions.push_back(std::move(partition));
    }
  }
  for (size_t shard = 0; shard < executors.size(); ++shard) {
    StartShard(*executors[shard], *executors[0], query, shard);
  }
}

}  // namespace garam
