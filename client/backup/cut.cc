#include "client/backup/cut.h"

#include <fmt/format.h>

#include <algorithm>
#include <map>
#include <set>
#include <utility>

#include "client/backup/fetcher.h"
#include "client/backup/requests.h"
#include "client/browse/reader.h"
#include "client/core/hint.h"
#include "client/requests/offsets.h"
#include "proto/kafka/list_transactions.h"

namespace garam::backup {
namespace {

constexpr int kPassesMax = 10;

// The offsets of a partition that an open transaction keeps from read_committed fetches.
struct UnstableRange {
  Uuid topic_id{};
  int64_t from = 0;
  int64_t to = 0;
};
using UnstableRanges = std::map<client::TopicPartition, UnstableRange>;

// Shortens and removes the ranges as the last stable offsets advance.
absl::Status AwaitStable(client::Client& client, client::Network& network, client::Time deadline,
                         UnstableRanges& ranges) {
  constexpr std::chrono::milliseconds kPollInterval{200};
  while (!ranges.empty()) {
    std::vector<client::TopicPartition> partitions;
    for (const auto& [each, range] : ranges) partitions.push_back(each);
    for (const auto& [each, stable] : client::ListOffsets(client, partitions, client::kLatest,
                                                          client::Isolation::kReadCommitted)) {
      if (!stable.ok()) return ErrorAbout(each.ToString(), stable.status());
      ranges.at(each).from = *stable;
      if (*stable >= ranges.at(each).to) ranges.erase(each);
    }
    if (ranges.empty() || network.Now() >= deadline) break;
    network.Pause(kPollInterval);
  }
  return absl::OkStatus();
}

// The producers whose transactions are known to be undecided. The caller waits for all others, so
// an error or an ACL that hides a transaction only costs time.
std::set<int64_t> ListUndecidedProducers(client::Client& client) {
  std::set<int64_t> producers;
  const auto cluster = client.Cluster();
  if (!cluster.ok()) return producers;
  kafka::ListTransactionsRequest request;
  request.state_filters.emplace_back("Ongoing");
  for (const auto& broker : cluster->brokers) {
    const auto response =
        client.Send<kafka::ListTransactionsResponse>(client::Target::Node(broker.node_id), request);
    if (!response.ok()) break;
    for (const auto& state : response->transaction_states) producers.insert(state.producer_id);
  }
  return producers;
}

// Whether the log is known to hold only undecided records from `range.from` on. It reads to the
// current end, because a producer may have committed since `range.to` and begun again.
bool HoldsOnlyUndecided(client::Client& client, const client::TopicPartition& partition,
                        const UnstableRange& range, const std::set<int64_t>& undecided) {
  const absl::StatusOr<int64_t> end =
      client::ListOffsets(client, {partition}, client::kLatest).at(partition);
  if (!end.ok()) return false;
  const browse::Topic topic{
      .name = partition.topic, .id = range.topic_id, .limits = {.bytes_max = 0}};
  const browse::Range rest{partition.partition, range.from, std::max(*end, range.to)};
  bool are_undecided = true;
  const auto progress =
      browse::ReadRange(client, topic, rest, INT64_MAX, [&](const browse::Record& record) {
        are_undecided = record.transaction == browse::TransactionState::kOpen &&
                        undecided.contains(record.producer_id);
        return are_undecided;
      });
  return are_undecided && progress.ok() && progress->next == rest.to;
}

absl::Status CheckEndsHaveNotFallen(const Positions& before, const std::vector<Topic>& topics) {
  const std::optional<client::TopicPartition> fallen = FirstBelow(topics, EndsOf(topics), before);
  if (!fallen) return absl::OkStatus();
  return client::ErrorWithHint(
      fmt::format("{}: the log was truncated while it was being copied", fallen->ToString()),
      "Run the command again.");
}

absl::StatusOr<std::vector<Topic>> WithoutDeletedTopics(client::Client& client,
                                                        std::vector<Topic> topics) {
  std::vector<std::string> names;
  for (const Topic& topic : topics) names.push_back(topic.name);
  ASSIGN_OR_RETURN(const kafka::MetadataResponse metadata, client.Metadata(&names));
  std::set<Uuid> ids;
  for (const auto& topic : metadata.topics) {
    if (topic.error_code == kafka::ErrorCode::kUnknownTopicOrPartition) continue;
    RETURN_IF_ERROR(client::ErrorOf(topic));
    ids.insert(topic.topic_id);
  }
  std::erase_if(topics, [&](const Topic& topic) { return !ids.contains(topic.id); });
  return topics;
}

// A topic that has been deleted keeps its ends.
absl::StatusOr<std::vector<Topic>> WithCurrentEnds(Source& source, std::vector<Topic> topics) {
  ASSIGN_OR_RETURN(std::vector<Topic> existing, WithoutDeletedTopics(source.client(), topics));
  const Positions before = EndsOf(existing);
  RETURN_IF_ERROR(source.ReadLogOffsets(client::Isolation::kReadCommitted, existing));
  RETURN_IF_ERROR(CheckEndsHaveNotFallen(before, existing));
  auto next = existing.begin();
  for (Topic& topic : topics) {
    if (next != existing.end() && next->name == topic.name) topic = std::move(*next++);
  }
  return topics;
}

// Whether the offsets of `chunk` may have been deleted after the groups' offsets were read.
bool IsNewlyDeleted(const Chunk& chunk, const Partition& planned) {
  if (!chunk.is_deleted) return false;
  return chunk.to > planned.start_offset ||
         std::ranges::any_of(planned.groups,
                             [&](const auto& each) { return each.second.offset < chunk.to; }) ||
         std::ranges::any_of(planned.share_starts,
                             [&](const auto& each) { return each.second < chunk.to; });
}

}  // namespace

absl::StatusOr<std::optional<client::TopicPartition>> AwaitTransactions(
    Source& source, client::Network& network, std::vector<Topic> topics,
    std::chrono::milliseconds wait) {
  constexpr std::chrono::milliseconds kShortTransaction{400};
  client::Client& client = source.client();
  RETURN_IF_ERROR(source.ReadLogOffsets(client::Isolation::kReadUncommitted, topics));
  UnstableRanges ranges;
  for (const Topic& topic : topics) {
    for (size_t i = 0; i < topic.partitions.size(); ++i) {
      const Partition& partition = topic.partitions[i];
      if (partition.start_offset == partition.end.offset) continue;
      ranges[{topic.name, static_cast<int32_t>(i)}] = {topic.id, 0, partition.end.offset};
    }
  }
  const client::Time begin = network.Now();
  RETURN_IF_ERROR(AwaitStable(client, network, begin + std::min(wait, kShortTransaction), ranges));
  if (!ranges.empty()) {
    const std::set<int64_t> undecided = ListUndecidedProducers(client);
    std::erase_if(ranges, [&](const auto& entry) {
      return HoldsOnlyUndecided(client, entry.first, entry.second, undecided);
    });
    RETURN_IF_ERROR(AwaitStable(client, network, begin + wait, ranges));
  }
  return ranges.empty() ? std::nullopt : std::optional(ranges.begin()->first);
}

absl::Status TransactionStaysOpen(const client::TopicPartition& partition) {
  return client::ErrorWithHint(
      fmt::format("{} has an open transaction, so the records after it and the groups' offsets "
                  "were not copied",
                  partition.ToString()),
      "Run the command again with a longer --transaction-wait. `kafka-transactions find-hanging` "
      "finds transactions that never end.");
}

absl::Status FetchChunksWithAllKeys(Source& source, std::vector<Topic>& topics,
                                    Positions& positions, Meter& meter, ChunkSink sink) {
  for (int pass = 1;; ++pass) {
    std::set<std::pair<size_t, size_t>> compacted;
    RETURN_IF_ERROR(FetchChunks(source.client(), topics, positions, meter, [&](Chunk& chunk) {
      if (chunk.is_compacted) compacted.emplace(chunk.topic, static_cast<size_t>(chunk.partition));
      return sink(chunk);
    }));
    if (compacted.empty()) return absl::OkStatus();
    // Compaction stays below the last stable offset, so the replacing records do too.
    ASSIGN_OR_RETURN(std::vector<Topic> later, WithCurrentEnds(source, topics));
    const auto grown = std::ranges::find_if(compacted, [&](const auto& each) {
      const auto [t, i] = each;
      return later[t].partitions[i].end.offset > positions[t][i].offset;
    });
    if (grown == compacted.end()) return absl::OkStatus();
    if (pass == kPassesMax) {
      return client::ErrorWithHint(
          fmt::format("{}-{} is compacted faster than it is copied, so the copy may lack keys",
                      topics[grown->first].name, grown->second),
          "Raise --rate or the topic's min.compaction.lag.ms, and run the command again.");
    }
    topics = std::move(later);
  }
}

absl::Status FetchChunksWithAllOutput(Source& source, client::Network& network,
                                      std::chrono::milliseconds wait, std::vector<Topic>& topics,
                                      Positions& positions, Meter& meter, ChunkSink sink) {
  const std::vector<Topic> planned = topics;
  for (int pass = 1;; ++pass) {
    const Topic* purged = nullptr;
    RETURN_IF_ERROR(FetchChunksWithAllKeys(source, topics, positions, meter, [&](Chunk& chunk) {
      const Topic& topic = planned[chunk.topic];
      const Partition& partition = topic.partitions[static_cast<size_t>(chunk.partition)];
      if (IsNewlyDeleted(chunk, partition)) purged = &topic;
      if (chunk.is_deleted && chunk.to > partition.start_offset)
        meter.WarnOfDeleted(topic.name, chunk);
      return sink(chunk);
    }));
    if (purged == nullptr) return absl::OkStatus();
    if (pass == kPassesMax) {
      return client::ErrorWithHint(
          fmt::format("the records of topic {} are deleted faster than they are copied",
                      purged->name),
          "Raise --rate, or leave the topic out with --topic.");
    }
    ASSIGN_OR_RETURN(auto existing, WithoutDeletedTopics(source.client(), topics));
    ASSIGN_OR_RETURN(const auto blocked,
                     AwaitTransactions(source, network, std::move(existing), wait));
    if (blocked) return TransactionStaysOpen(*blocked);
    ASSIGN_OR_RETURN(topics, WithCurrentEnds(source, topics));
  }
}

}  // namespace garam::backup
