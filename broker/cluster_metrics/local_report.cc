#include "broker/cluster_metrics/local_report.h"

#include <algorithm>
#include <utility>

#include "broker/cluster_metrics/turns.h"
#include "coordinator/groups/group_coordinator.h"
#include "coordinator/transactions/transaction_coordinator.h"

namespace garam {
namespace {

using PartitionPtr = std::shared_ptr<DataPartition>;

// What one shard adds to the answer.
struct Part {
  std::vector<PartitionPtr> partitions{};                    // To be reported.
  std::vector<std::pair<size_t, PartitionPtr>> positions{};  // With their places in the question.
  BrokerReport report{};
};

struct Answering {
  std::shared_ptr<const MetadataImage> image;
  MetricsRequest question;
  MetricsDone done;
  MetricsResponse answer{};
  std::vector<Part> parts{};
  size_t missing = 0;  // Parts.
};

// Of partitions that exist; what was committed for another topic of that name does not count.
void AddCommitted(const MetadataImage& image, const GroupStore::Offsets& offsets,
                  GroupReport& group) {
  std::shared_ptr<const TopicImage> topic;
  group.committed.reserve(offsets.size());
  for (const auto& [place, committed] : offsets) {
    group.last_commit_ms = std::max(group.last_commit_ms, committed.commit_timestamp_ms);
    if (topic == nullptr || topic->name != place.first) topic = image.FindTopic(place.first);
    if (topic == nullptr || !committed.IsOf(topic->id)) continue;
    const PartitionImage* const partition = topic->Find(place.second);
    if (partition != nullptr) group.committed.emplace_back(partition->group, committed.offset);
  }
}

void AddGroups(const MetadataImage& image, const GroupCoordinator& groups, BrokerReport& report) {
  const absl::StatusOr<std::vector<GroupListing>> listings = groups.List();
  if (!listings.ok()) return;
  for (const GroupListing& listing : *listings) {
    GroupReport& group = report.groups.emplace_back();
    group.name = listing.group;
    group.state = listing.state;
    group.members = static_cast<int64_t>(listing.members);
    group.generation = listing.generation;
    group.offset_commits = listing.offset_commits;
    const auto offsets = groups.OffsetsOf(listing.group);
    if (offsets.ok() && *offsets != nullptr) AddCommitted(image, **offsets, group);
  }
}

void AddTransactions(const TransactionCoordinator& transactions, BrokerReport& report) {
  const TransactionCoordinator::Unfinished unfinished = transactions.CountUnfinished();
  report.unfinished_transactions += unfinished.count;
  report.oldest_transaction_ms = std::min(report.oldest_transaction_ms, unfinished.oldest_ms);
}

void AddPartition(const MetadataImage& image, DataPartition& partition, BrokerReport& report) {
  report.producers += partition.producers().state().size();
  if (partition.confirmed_term() == Term(0)) return;
  const storage::Log& log = partition.replica().log();
  LedPartition& led = report.led.emplace_back(
      LedPartition{partition.group(), log.start_offset(), partition.high_watermark(),
                   log.next_offset(), log.size_bytes(), static_cast<int64_t>(log.Segments().size()),
                   partition.config()->min_insync_replicas});
  const raft::Core& core = partition.replica().core();
  for (const auto& [node, progress] : core.progress()) {
    const int64_t lacks = core.commit_index() - core.MatchOf(node);
    if (lacks > 0) led.behind.emplace_back(node, lacks);
  }
  partition.WithGroups([&](GroupCoordinator& groups) { AddGroups(image, groups, report); });
  partition.WithTransactions(
      [&](TransactionCoordinator& transactions) { AddTransactions(transactions, report); });
}

void FindUnread(DataPartition& partition, const MetricsRequest::Position& position,
                MetricsResponse::Unread& unread, Task done) {
  if (partition.confirmed_term() == Term(0)) return std::move(done)();
  unread.end = partition.high_watermark();
  if (!position.timed || position.offset >= unread.end) return std::move(done)();
  partition.FindRecord(position.offset, [&unread, done = std::move(done)](
                                            const absl::StatusOr<FoundOffset>& found) mutable {
    if (found.ok()) unread.timestamp_ms = found->timestamp_ms;
    std::move(done)();
  });
}

void DoItem(Answering& answering, Part& part, size_t item, Task done) {
  if (item < part.partitions.size()) {
    AddPartition(*answering.image, *part.partitions[item], part.report);
    return std::move(done)();
  }
  const auto& [place, partition] = part.positions[item - part.partitions.size()];
  FindUnread(*partition, answering.question.positions[place], answering.answer.unread[place],
             std::move(done));
}

void Finish(Answering& answering) {
  if (--answering.missing > 0) return;
  BrokerReport& report = answering.answer.report;
  for (Part& part : answering.parts) {
    std::move(part.report.led.begin(), part.report.led.end(), std::back_inserter(report.led));
    std::move(part.report.groups.begin(), part.report.groups.end(),
              std::back_inserter(report.groups));
    report.unfinished_transactions += part.report.unfinished_transactions;
    report.oldest_transaction_ms =
        std::min(report.oldest_transaction_ms, part.report.oldest_transaction_ms);
    report.producers += part.report.producers;
  }
  std::move(answering.done)(std::move(answering.answer));
}

}  // namespace

void ReportLocalMetrics(const std::vector<Executor*>& executors, const PartitionSet& partitions,
                        std::shared_ptr<const MetadataImage> image, MetricsRequest question,
                        MetricsDone done) {
  const auto answering = std::make_shared<Answering>(
      Answering{std::move(image), std::move(question), std::move(done)});
  answering->parts.resize(executors.size());
  answering->missing = executors.size();
  const std::vector<MetricsRequest::Position>& positions = answering->question.positions;
  answering->answer.unread.resize(positions.size());
  for (size_t i = 0; i < positions.size(); ++i) {
    PartitionPtr partition = partitions.Find(positions[i].partition);
    if (partition == nullptr) continue;
    answering->parts[partition->shard()].positions.emplace_back(i, std::move(partition));
  }
  if (answering->question.report) {
    for (PartitionPtr& partition : partitions.All()) {
      answering->parts[partition->shard()].partitions.push_back(std::move(partition));
    }
  }
  for (size_t shard = 0; shard < executors.size(); ++shard) {
    const Part& part = answering->parts[shard];
    RunInTurns(
        *executors[shard], part.partitions.size() + part.positions.size(),
        [answering, shard](size_t item, Task begun) {
          DoItem(*answering, answering->parts[shard], item, std::move(begun));
        },
        [&home = *executors[0], answering] { home.Post([answering] { Finish(*answering); }); });
  }
}

}  // namespace garam
