#include "client/backup/copy_check.h"

#include <fmt/format.h>

#include <algorithm>
#include <map>
#include <set>
#include <utility>

#include "client/backup/deleted_keys.h"
#include "client/backup/fetcher.h"
#include "client/backup/log_sample.h"
#include "client/backup/plan.h"
#include "client/core/hint.h"
#include "client/requests/offsets.h"

namespace garam::backup {
namespace {

constexpr int64_t kComparedOffsets = 32;

// By the index of the topic, and the partition.
using LogSamples = std::map<std::pair<size_t, size_t>, LogSample>;

absl::Status SourceWasTruncated(const std::string& topic) {
  return client::ErrorWithHint(
      fmt::format("the source has truncated topic {}, so its copy has records that the source "
                  "no longer has",
                  topic),
      "Delete the topic from the destination cluster, and run the command again.");
}

absl::StatusOr<LogSamples> ReadSamples(client::Client& client, client::Network& network,
                                       const std::vector<Topic>& topics, Positions& positions,
                                       absl::FunctionRef<bool(const Topic&)> may_be_compacted) {
  Meter unreported(network, 0, {[](const Progress&) {}, [](const std::string&) {}});
  LogSamples samples;
  RETURN_IF_ERROR(FetchChunks(client, topics, positions, unreported, [&](Chunk& chunk) {
    chunk.is_compacted = chunk.is_compacted && may_be_compacted(topics[chunk.topic]);
    const std::pair key(chunk.topic, static_cast<size_t>(chunk.partition));
    return samples[key].Add(chunk);
  }));
  return samples;
}

// Gives `topics` the ids that they have in the cluster of `client`.
absl::Status ReplaceTopicIds(client::Client& client, std::vector<Topic>& topics) {
  std::vector<std::string> names;
  for (const Topic& topic : topics) names.push_back(topic.name);
  ASSIGN_OR_RETURN(const kafka::MetadataResponse metadata, client.Metadata(&names));
  std::map<std::string, Uuid> ids;
  for (const auto& topic : metadata.topics) ids[*topic.name] = topic.topic_id;
  for (Topic& topic : topics) topic.id = ids[topic.name];
  return absl::OkStatus();
}

absl::Status CompareLastRecords(client::Client& source, Destination& destination,
                                client::Network& network, std::vector<Topic> topics,
                                Positions& positions) {
  Positions in_source = positions;
  for (size_t t = 0; t < topics.size(); ++t) {
    for (size_t i = 0; i < topics[t].partitions.size(); ++i) {
      Partition& partition = topics[t].partitions[i];
      const Position& end = positions[t][i];
      partition.start_offset = std::min(partition.start_offset, end.offset);
      if (end.leader_epoch < 0) {
        if (partition.end.offset < end.offset) return SourceWasTruncated(topics[t].name);
        in_source[t][i].offset = std::max(partition.start_offset, end.offset - kComparedOffsets);
      }
      partition.end = end;
    }
  }
  if (in_source == positions) return absl::OkStatus();
  Positions in_copy = in_source;
  const auto always = [](const Topic&) { return true; };
  // A copy also has gaps in place of aborted records.
  const auto compacts = [&](const Topic& topic) { return destination.Compacts(topic); };
  ASSIGN_OR_RETURN(const LogSamples originals,
                   ReadSamples(source, network, topics, in_source, always));
  RETURN_IF_ERROR(ReplaceTopicIds(destination.client(), topics));
  ASSIGN_OR_RETURN(LogSamples copies,
                   ReadSamples(destination.client(), network, topics, in_copy, compacts));
  for (const auto& [key, original] : originals) {
    if (!original.Matches(copies[key])) return SourceWasTruncated(topics[key.first].name);
  }
  positions = std::move(in_source);
  return absl::OkStatus();
}

// An empty copy has no records to compare. If the source has records below its end that the copy's
// retention would have kept, the source's log has been truncated below an earlier start offset.
absl::Status CheckEmptyCopies(client::Client& source, Destination& destination,
                              const std::vector<Topic>& topics, const Positions& positions) {
  Positions copy_starts;
  for (size_t t = 0; t < topics.size(); ++t) {
    for (size_t i = 0; i < topics[t].partitions.size(); ++i) {
      const Position& end = positions[t][i];
      if (end.leader_epoch >= 0 || end.offset <= topics[t].partitions[i].start_offset) continue;
      if (copy_starts.empty()) {
        ASSIGN_OR_RETURN(copy_starts,
                         ListPositions(destination.client(), topics, client::kEarliest));
      }
      if (copy_starts[t][i].offset < end.offset) continue;
      const client::TopicPartition each{topics[t].name, static_cast<int32_t>(i)};
      const absl::StatusOr<int64_t> kept =
          client::ListOffsets(source, {each}, destination.RetainedSinceMs(topics[t])).at(each);
      if (!kept.ok()) return ErrorAbout(each.ToString(), kept.status());
      if (*kept < 0 || *kept >= end.offset) continue;
      return client::ErrorWithHint(
          fmt::format("{}: the copy begins at offset {}, but the source has unexpired records from "
                      "offset {}. The source was truncated, or the copy had a shorter retention",
                      each.ToString(), end.offset, *kept),
          "Delete the topic from the destination cluster, and run the command again. If the topic "
          "has a retention.bytes of 0, add --config retention.bytes=-1.");
    }
  }
  return absl::OkStatus();
}

}  // namespace

absl::Status CheckCopiesMatch(client::Client& source, Destination& destination,
                              client::Network& network, const std::vector<Topic>& topics,
                              Positions& positions) {
  ASSIGN_OR_RETURN(const std::set<size_t> truncated,
                   FindTruncatedTopics(source, topics, positions));
  if (!truncated.empty()) return SourceWasTruncated(topics[*truncated.begin()].name);
  RETURN_IF_ERROR(CheckEmptyCopies(source, destination, topics, positions));
  return CompareLastRecords(source, destination, network, topics, positions);
}

absl::Status CheckNoDeletedKeys(Source& source, Destination& destination, const Topic& topic,
                                const Meter& meter) {
  if (!TombstoneRetentionMs(topic)) return absl::OkStatus();
  std::vector<Topic> copy{topic};
  RETURN_IF_ERROR(ReplaceTopicIds(destination.client(), copy));
  Meter unreported = meter.Unreported();
  const auto read_copy = [&](LiveKeys& keys) {
    Positions positions = BeginningsOfCovered(topic, keys);
    return FetchChunks(destination.client(), copy, positions, unreported,
                       [&](const Chunk& chunk) { return keys.AddCopied(chunk); });
  };
  ASSIGN_OR_RETURN(const bool keeps, KeepsDeletedKeys(source, topic, meter, read_copy));
  if (!keeps) return absl::OkStatus();
  return client::ErrorWithHint(
      fmt::format("the copy of topic {} has keys that the source has deleted, because their "
                  "tombstones expired before they were copied",
                  topic.name),
      "Delete the topic from the destination cluster, and run the command again. Do not pause it "
      "for longer than the topic's delete.retention.ms.");
}

}  // namespace garam::backup
