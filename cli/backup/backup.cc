#include "cli/backup/backup.h"

#include <fmt/format.h>

#include <algorithm>
#include <optional>
#include <set>
#include <utility>

#include "cli/backup/acl_copy.h"
#include "cli/backup/acl_plan.h"
#include "cli/backup/backup_reader.h"
#include "cli/backup/backup_writer.h"
#include "cli/backup/cut.h"
#include "cli/backup/fetcher.h"
#include "cli/backup/plan.h"
#include "cli/backup/share_groups.h"
#include "cli/client/hint.h"

namespace garam::backup {
namespace {

// An interrupted backup loses the chunks since its last commit. Commits are this far apart, or
// further if they would otherwise take more than a tenth of the time.
constexpr std::chrono::seconds kCommitInterval{1};

void WarnOfMissingTopics(const Manifest& manifest, const Merged& merged,
                         const TopicMatcher& matches, Meter& meter) {
  const std::set<size_t> present(merged.indexes.begin(), merged.indexes.end());
  for (size_t i = 0; i < manifest.topics.size(); ++i) {
    const std::string& name = manifest.topics[i].name;
    if (present.contains(i) || IsReplaced(name) || !matches(name)) continue;
    meter.Warn(fmt::format("topic {} is no longer in the cluster; the backup keeps it", name));
  }
}

// A share group keeps its saved configuration if this run may not read it.
absl::Status UpdateShareGroupConfigs(client::Client& client, const Manifest& manifest,
                                     const Merged& merged, std::vector<Topic>& topics,
                                     Meter& meter) {
  for (size_t t = 0; t < topics.size(); ++t) {
    for (const auto& [id, configs] : manifest.topics[merged.indexes[t]].share_groups) {
      if (topics[t].share_groups.contains(id)) topics[t].share_groups[id] = configs;
    }
  }
  return ReadShareGroupConfigs(client, topics, meter);
}

absl::Status AcceptStaleSource(const BackupOptions& options, const Manifest& manifest,
                               Meter& meter) {
  if (std::ranges::any_of(manifest.topics, [](const Topic& topic) { return topic.saved_ms > 0; })) {
    return client::ErrorWithHint(
        fmt::format("--allow-stale could replace newer offsets in {}", options.directory),
        "Name a new directory.");
  }
  meter.Warn("with --allow-stale, the backup may lack topics, records and offsets");
  return absl::OkStatus();
}

// A stale source may be unable to end its transactions, so the run names them instead of waiting.
absl::Status WarnOfOpenTransactions(Source& source, std::vector<Topic> topics, Meter& meter) {
  RETURN_IF_ERROR(source.ReadLogOffsets(client::Isolation::kReadUncommitted, topics));
  const Positions ends = EndsOf(topics);
  RETURN_IF_ERROR(source.ReadLogOffsets(client::Isolation::kReadCommitted, topics));
  for (size_t t = 0; t < topics.size(); ++t) {
    for (size_t i = 0; i < ends[t].size(); ++i) {
      const int64_t stable = topics[t].partitions[i].end.offset;
      if (stable >= ends[t][i].offset) continue;
      meter.Warn(
          fmt::format("{}-{} has an open transaction, so offsets {} to {} are not saved; a "
                      "read_uncommitted consumer can read them",
                      topics[t].name, i, stable, ends[t][i].offset - 1));
    }
  }
  return absl::OkStatus();
}

void BeginEntry(const BackupOptions& options, Topic& entry) {
  const auto is_empty = [](const Partition& partition) { return partition.end.offset == 0; };
  if (entry.saved_ms == 0 && std::ranges::all_of(entry.partitions, is_empty)) {
    entry.started_ms = options.now_ms;
  }
  if (options.freshness == Freshness::kMayBeStale) entry.is_stale = true;
}

void FinishEntry(const BackupOptions& options, const Topic& topic, Topic& entry) {
  entry.saved_ms = options.now_ms;
  entry.started_ms = 0;
  entry.is_stale = options.freshness == Freshness::kMayBeStale;
  entry.share_groups = topic.share_groups;
  for (size_t i = 0; i < topic.partitions.size(); ++i) {
    entry.partitions[i].groups = topic.partitions[i].groups;
    entry.partitions[i].share_starts = topic.partitions[i].share_starts;
  }
}

// Reads the partitions' ends, and gives each topic an entry in the manifest that its log continues.
absl::StatusOr<Merged> PlanEntries(Source& source, std::vector<Topic>& topics, Manifest& manifest) {
  RETURN_IF_ERROR(source.ReadLogOffsets(client::Isolation::kReadCommitted, topics));
  Positions saved = SavedPositions(manifest, topics);
  for (size_t t = 0; t < topics.size(); ++t) {
    for (size_t i = 0; i < saved[t].size(); ++i) {
      if (source.skipped().contains({topics[t].name, static_cast<int32_t>(i)})) saved[t][i] = {};
    }
  }
  std::set<size_t> truncated;
  const auto read = [&]() -> absl::Status {
    ASSIGN_OR_RETURN(truncated, FindTruncatedTopics(source.client(), topics, saved));
    return absl::OkStatus();
  };
  RETURN_IF_ERROR(source.ReadFromLeaders(topics, read));
  return MergeTopics(topics, truncated, manifest);
}

// For a topic that was compacted after the records that the backup has.
void WarnOfMissedTombstones(const Topic& saved, int64_t now_ms, Meter& meter) {
  // The age of a stale replica is unknown.
  const int64_t since_ms = saved.is_stale ? 0 : std::max(saved.saved_ms, saved.started_ms);
  const std::optional<int64_t> retention_ms = TombstoneRetentionMs(saved);
  if (!retention_ms || now_ms - since_ms <= *retention_ms) return;
  meter.Warn(
      fmt::format("topic {} was not saved within its delete.retention.ms={}, so a restore may "
                  "bring deleted keys back; to prevent that, back up to a new directory",
                  saved.name, *retention_ms));
}

absl::Status SaveRecords(Source& source, client::Network& network, int64_t now_ms,
                         std::vector<Topic>& topics, const std::vector<size_t>& indexes,
                         BackupWriter& writer, Meter& meter) {
  Positions positions = SavedPositions(writer.manifest(), topics);
  const Positions first = positions;
  client::Time next_commit = network.Now() + kCommitInterval;
  return FetchChunksWithAllKeys(
      source, topics, positions, meter, [&](Chunk& chunk) -> absl::Status {
        const Position& reached = positions[chunk.topic][static_cast<size_t>(chunk.partition)];
        const bool continues = first[chunk.topic][static_cast<size_t>(chunk.partition)].offset > 0;
        chunk.topic = indexes[chunk.topic];
        const Topic& saved = writer.manifest().topics[chunk.topic];
        if (chunk.is_deleted && (chunk.from > 0 || saved.saved_ms > 0)) {
          meter.WarnOfDeleted(saved.name, chunk);
        }
        if (chunk.is_compacted && continues) WarnOfMissedTombstones(saved, now_ms, meter);
        RETURN_IF_ERROR(writer.Append(chunk, reached.leader_epoch));
        const client::Time begin = network.Now();
        if (begin < next_commit) return absl::OkStatus();
        RETURN_IF_ERROR(writer.Commit());
        next_commit = begin + kCommitInterval + 10 * (network.Now() - begin);
        return absl::OkStatus();
      });
}

}  // namespace

absl::StatusOr<Saved> Backup(client::Client& client, client::Network& network,
                             const BackupOptions& options, Meter& meter) {
  ASSIGN_OR_RETURN(const kafka::MetadataResponse cluster, client.Cluster());
  ASSIGN_OR_RETURN(const std::unique_ptr<BackupWriter> writer,
                   BackupWriter::Open(options.directory, cluster.cluster_id.value_or("")));
  Manifest& manifest = writer->manifest();
  const bool may_be_stale = options.freshness == Freshness::kMayBeStale;
  if (may_be_stale) RETURN_IF_ERROR(AcceptStaleSource(options, manifest, meter));
  Source source(client, options.matches, meter, options.freshness);
  ASSIGN_OR_RETURN(std::vector<Topic> topics, source.DescribeWithGroups(manifest.topics));
  // The source has just confirmed its metadata. It may have no controller when the copy ends.
  auto acls = ReadSourceAcls(client, meter);
  auto users = ReadSourceUsers(client, meter);
  std::optional<client::TopicPartition> blocked;
  if (may_be_stale) {
    RETURN_IF_ERROR(WarnOfOpenTransactions(source, topics, meter));
  } else {
    ASSIGN_OR_RETURN(blocked, AwaitTransactions(source, network, topics, options.transaction_wait));
  }
  ASSIGN_OR_RETURN(const Merged merged, PlanEntries(source, topics, manifest));
  for (const size_t index : merged.indexes) BeginEntry(options, manifest.topics[index]);
  for (const std::string& warning : merged.warnings) meter.Warn(warning);
  WarnOfMissingTopics(manifest, merged, options.matches, meter);
  RETURN_IF_ERROR(UpdateShareGroupConfigs(client, manifest, merged, topics, meter));
  RETURN_IF_ERROR(
      SaveRecords(source, network, options.now_ms, topics, merged.indexes, *writer, meter));
  if (blocked) {
    RETURN_IF_ERROR(writer->Commit());
    return TransactionStaysOpen(*blocked);
  }
  // The groups' offsets are saved last, so that they never refer to records that are missing.
  for (size_t t = 0; t < topics.size(); ++t) {
    FinishEntry(options, topics[t], manifest.topics[merged.indexes[t]]);
  }
  Saved result{std::move(topics)};
  if (acls) {
    result.acls = acls->size();
    ReplaceAcls(*std::move(acls), {merged.indexes.begin(), merged.indexes.end()}, manifest);
  }
  if (users) {
    result.users = users->size();
    manifest.users = *std::move(users);
  }
  RETURN_IF_ERROR(writer->Commit());
  return result;
}

absl::StatusOr<Manifest> Verify(const std::string& directory, Meter& meter) {
  ASSIGN_OR_RETURN(Manifest manifest, ReadManifest(directory));
  RETURN_IF_ERROR(CheckFileSizes(directory, manifest));
  for (const Topic& topic : manifest.topics) meter.WarnIfStale(topic);
  meter.Expect(manifest.topics, BeginningsOf(manifest.topics));
  const auto all = [](const Chunk&) { return true; };
  RETURN_IF_ERROR(ReadChunks(directory, manifest, {.is_wanted = all, .checks_records = true},
                             [&](Chunk& chunk) {
                               meter.Add(chunk);
                               return absl::OkStatus();
                             }));
  return manifest;
}

}  // namespace garam::backup
