#include "client/backup/backup.h"

#include <fmt/format.h>

#include <algorithm>
#include <optional>
#include <set>
#include <utility>

#include "client/backup/acl_copy.h"
#include "client/backup/acl_plan.h"
#include "client/backup/backup_reader.h"
#include "client/backup/backup_writer.h"
#include "client/backup/cut.h"
#include "client/backup/deleted_keys.h"
#include "client/backup/fetcher.h"
#include "client/backup/plan.h"
#include "client/backup/share_groups.h"
#include "client/core/hint.h"

namespace garam::backup {
namespace {

// The value of Topic::started_ms if tombstones may have been missed at any time.
constexpr int64_t kLongAgoMs = 1;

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
        fmt::format("--allow-stale could replace newer offsets in {}", options.location.name),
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
  } else if (entry.started_ms == 0 && !entry.are_keys_checked && TombstoneRetentionMs(entry)) {
    entry.started_ms = kLongAgoMs;
  }
  if (options.freshness == Freshness::kMayBeStale) entry.is_stale = true;
}

void FinishEntry(const BackupOptions& options, const Topic& topic, Topic& entry) {
  entry.saved_ms = options.now_ms;
  entry.started_ms = 0;
  entry.is_stale = options.freshness == Freshness::kMayBeStale;
  entry.are_keys_checked = !entry.is_stale && TombstoneRetentionMs(topic).has_value();
  entry.share_groups = topic.share_groups;
  for (size_t i = 0; i < topic.partitions.size(); ++i) {
    entry.partitions[i].groups = topic.partitions[i].groups;
    entry.partitions[i].share_starts = topic.partitions[i].share_starts;
  }
}

// Reads the partitions' ends, and gives each topic an entry in the manifest that its log continues.
absl::StatusOr<Merged> PlanEntries(Source& source, std::vector<Topic>& topics, Manifest& manifest,
                                   const Meter& meter) {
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
    ASSIGN_OR_RETURN(auto refilled, FindRefilledTopics(source.client(), topics, saved, meter));
    truncated.merge(refilled);
    return absl::OkStatus();
  };
  RETURN_IF_ERROR(source.ReadFromLeaders(topics, read));
  truncated.merge(FindTopicsWithEarlierStart(manifest, topics, saved));
  return MergeTopics(topics, truncated, manifest);
}

// The manifest keeps the result, so that the run after an interrupted one checks the keys too.
void NoteCompaction(Topic& entry) {
  if (entry.started_ms == 0) entry.started_ms = std::max(entry.saved_ms, kLongAgoMs);
  if (entry.is_stale) entry.started_ms = kLongAgoMs;  // The age of a stale replica is unknown.
}

absl::Status SaveRecords(Source& source, client::Network& network, const BackupOptions& options,
                         std::vector<Topic>& topics, const std::vector<size_t>& indexes,
                         BackupWriter& writer, Meter& meter) {
  Positions positions = SavedPositions(writer.manifest(), topics);
  client::Time next_commit = network.Now() + writer.commit_interval();
  const auto sink = [&](Chunk& chunk) -> absl::Status {
    const Position& reached = positions[chunk.topic][static_cast<size_t>(chunk.partition)];
    chunk.topic = indexes[chunk.topic];
    Topic& saved = writer.manifest().topics[chunk.topic];
    if (chunk.is_deleted && (chunk.from > 0 || saved.saved_ms > 0)) {
      meter.WarnOfDeleted(saved.name, chunk);
    }
    if (chunk.is_compacted) NoteCompaction(saved);
    RETURN_IF_ERROR(writer.Append(chunk, reached.leader_epoch));
    const client::Time begin = network.Now();
    if (begin < next_commit) return absl::OkStatus();
    RETURN_IF_ERROR(writer.Commit());
    // Commits take at most a tenth of the time.
    next_commit = begin + writer.commit_interval() + 10 * (network.Now() - begin);
    return absl::OkStatus();
  };
  if (options.freshness == Freshness::kMayBeStale) {
    return FetchChunksWithAllKeys(source, topics, positions, meter, sink);
  }
  return FetchChunksWithAllOutput(source, network, options.transaction_wait, topics, positions,
                                  meter, sink);
}

// The indexes in `topics` of those whose entries keep keys that the source has deleted.
absl::StatusOr<std::set<size_t>> FindTopicsWithDeletedKeys(
    Source& source, const Location& location, int64_t now_ms, const std::vector<Topic>& topics,
    const std::vector<size_t>& indexes, BackupWriter& writer, const Meter& meter) {
  const Manifest& manifest = writer.manifest();
  std::set<size_t> found;
  for (size_t t = 0; t < topics.size(); ++t) {
    const int64_t since_ms = manifest.topics[indexes[t]].started_ms;
    const std::optional<int64_t> retention_ms = TombstoneRetentionMs(topics[t]);
    if (!retention_ms || since_ms == 0 || now_ms - since_ms < *retention_ms) continue;
    RETURN_IF_ERROR(writer.MakeReadable());
    const auto read_copy = [&](LiveKeys& keys) {
      const auto is_wanted = [&](const Chunk& chunk) {
        return chunk.topic == indexes[t] && keys.Covers(chunk.partition);
      };
      return ReadChunks(location, manifest, {is_wanted},
                        [&](const Chunk& chunk) { return keys.AddCopied(chunk); });
    };
    ASSIGN_OR_RETURN(const bool keeps, KeepsDeletedKeys(source, topics[t], meter, read_copy));
    if (keeps) found.insert(t);
  }
  return found;
}

// Saves the topics again whose entries keep deleted keys. The run has begun at the time `begin`.
absl::Status DropDeletedKeys(Source& source, client::Network& network, const BackupOptions& options,
                             client::Time begin, std::vector<Topic>& topics, Merged& merged,
                             BackupWriter& writer, Meter& meter) {
  const auto find = [&] {
    const auto elapsed = std::chrono::ceil<std::chrono::milliseconds>(network.Now() - begin);
    return FindTopicsWithDeletedKeys(source, options.location, options.now_ms + elapsed.count(),
                                     topics, merged.indexes, writer, meter);
  };
  ASSIGN_OR_RETURN(std::set<size_t> found, find());
  if (found.empty()) return absl::OkStatus();
  // The earlier entries lack only tombstones, and `restore --until` needs to know when they end.
  for (const size_t t : found) {
    FinishEntry(options, topics[t], writer.manifest().topics[merged.indexes[t]]);
  }
  merged = MergeTopics(topics, found, writer.manifest(),
                       "had tombstones that expired before they were saved");
  for (const size_t t : found) BeginEntry(options, writer.manifest().topics[merged.indexes[t]]);
  for (const std::string& warning : merged.warnings) meter.Warn(warning);
  RETURN_IF_ERROR(SaveRecords(source, network, options, topics, merged.indexes, writer, meter));
  ASSIGN_OR_RETURN(found, find());
  if (found.empty()) return absl::OkStatus();
  return client::ErrorWithHint(
      fmt::format("the tombstones of topic {} expire faster than they are copied, so a restore "
                  "would bring deleted keys back",
                  topics[*found.begin()].name),
      "Raise --rate or the topic's delete.retention.ms, and run the command again.");
}

}  // namespace

absl::StatusOr<Saved> Backup(client::Client& client, client::Network& network,
                             const BackupOptions& options, Meter& meter) {
  const client::Time begin = network.Now();
  ASSIGN_OR_RETURN(const kafka::MetadataResponse cluster, client.Cluster());
  ASSIGN_OR_RETURN(const std::unique_ptr<BackupWriter> writer,
                   BackupWriter::Open(options.location, cluster.cluster_id.value_or("")));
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
  ASSIGN_OR_RETURN(Merged merged, PlanEntries(source, topics, manifest, meter));
  for (const size_t index : merged.indexes) BeginEntry(options, manifest.topics[index]);
  for (const std::string& warning : merged.warnings) meter.Warn(warning);
  WarnOfMissingTopics(manifest, merged, options.matches, meter);
  RETURN_IF_ERROR(UpdateShareGroupConfigs(client, manifest, merged, topics, meter));
  RETURN_IF_ERROR(SaveRecords(source, network, options, topics, merged.indexes, *writer, meter));
  if (blocked) {
    RETURN_IF_ERROR(writer->Commit());
    return TransactionStaysOpen(*blocked);
  }
  if (!may_be_stale) {
    RETURN_IF_ERROR(
        DropDeletedKeys(source, network, options, begin, topics, merged, *writer, meter));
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

absl::StatusOr<Manifest> Verify(const Location& location, Meter& meter) {
  ASSIGN_OR_RETURN(Manifest manifest, ReadManifest(location));
  RETURN_IF_ERROR(CheckFileSizes(location, manifest));
  for (const Topic& topic : manifest.topics) meter.WarnIfStale(topic);
  meter.Expect(manifest.topics, BeginningsOf(manifest.topics));
  const auto all = [](const Chunk&) { return true; };
  RETURN_IF_ERROR(
      ReadChunks(location, manifest, {.is_wanted = all, .checks_records = true}, [&](Chunk& chunk) {
        meter.Add(chunk);
        return absl::OkStatus();
      }));
  return manifest;
}

}  // namespace garam::backup
