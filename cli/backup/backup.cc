#include "cli/backup/backup.h"

#include <fmt/format.h>

#include <algorithm>
#include <set>
#include <utility>

#include "cli/backup/acl_copy.h"
#include "cli/backup/acl_plan.h"
#include "cli/backup/backup_reader.h"
#include "cli/backup/backup_writer.h"
#include "cli/backup/fetcher.h"
#include "cli/backup/plan.h"
#include "cli/backup/share_groups.h"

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

absl::Status SaveRecords(client::Client& client, client::Network& network,
                         const std::vector<Topic>& topics, const std::vector<size_t>& indexes,
                         BackupWriter& writer, Meter& meter) {
  Positions positions = SavedPositions(writer.manifest(), topics);
  client::Time next_commit = network.Now() + kCommitInterval;
  return FetchChunks(client, topics, positions, meter, [&](Chunk& chunk) -> absl::Status {
    const Position& reached = positions[chunk.topic][static_cast<size_t>(chunk.partition)];
    chunk.topic = indexes[chunk.topic];
    const Topic& saved = writer.manifest().topics[chunk.topic];
    if (chunk.is_deleted && (chunk.from > 0 || saved.saved_ms > 0)) {
      meter.WarnOfDeleted(saved.name, chunk);
    }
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
  ASSIGN_OR_RETURN(std::vector<Topic> topics, DescribeSourceTopics(client, options.matches, meter));
  RETURN_IF_ERROR(ReadGroupOffsets(client, topics));
  RETURN_IF_ERROR(ReadLogOffsets(client, client::Isolation::kReadCommitted, topics));
  ASSIGN_OR_RETURN(const std::set<size_t> truncated,
                   FindTruncatedTopics(client, topics, SavedPositions(manifest, topics)));
  const Merged merged = MergeTopics(topics, truncated, manifest);
  for (const std::string& warning : merged.warnings) meter.Warn(warning);
  WarnOfMissingTopics(manifest, merged, options.matches, meter);
  RETURN_IF_ERROR(UpdateShareGroupConfigs(client, manifest, merged, topics, meter));
  RETURN_IF_ERROR(SaveRecords(client, network, topics, merged.indexes, *writer, meter));
  // The groups' offsets are saved last, so that they never refer to records that are missing.
  for (size_t t = 0; t < topics.size(); ++t) {
    Topic& saved = manifest.topics[merged.indexes[t]];
    saved.saved_ms = options.now_ms;
    saved.share_groups = topics[t].share_groups;
    for (size_t i = 0; i < topics[t].partitions.size(); ++i) {
      saved.partitions[i].groups = topics[t].partitions[i].groups;
      saved.partitions[i].share_starts = topics[t].partitions[i].share_starts;
    }
  }
  Saved result{std::move(topics)};
  if (auto acls = ReadSourceAcls(client, meter)) {
    result.acls = acls->size();
    ReplaceAcls(*std::move(acls), {merged.indexes.begin(), merged.indexes.end()}, manifest);
  }
  if (auto users = ReadSourceUsers(client, meter)) {
    result.users = users->size();
    manifest.users = *std::move(users);
  }
  RETURN_IF_ERROR(writer->Commit());
  return result;
}

absl::StatusOr<Manifest> Verify(const std::string& directory, Meter& meter) {
  ASSIGN_OR_RETURN(Manifest manifest, ReadManifest(directory));
  RETURN_IF_ERROR(CheckFileSizes(directory, manifest));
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
