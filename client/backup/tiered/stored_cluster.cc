#include "client/backup/tiered/stored_cluster.h"

#include <fmt/format.h>

#include <algorithm>
#include <iterator>
#include <map>
#include <optional>
#include <set>
#include <span>
#include <utility>

#include "client/backup/plan.h"
#include "client/backup/source.h"
#include "client/backup/tiered/lost_history.h"
#include "client/backup/tiered/segment_reader.h"
#include "client/backup/tiered/snapshots.h"
#include "client/backup/tiered/store_listing.h"
#include "common/crc32c.h"
#include "common/status.h"
#include "storage/remote/marker_contents.h"
#include "storage/remote/partition_objects.h"

namespace garam::backup {
namespace {

absl::Status ReadNewestSnapshot(storage::ObjectStore& store, const std::string& prefix,
                                StoredCluster& cluster) {
  const Snapshots snapshots(store, prefix);
  ASSIGN_OR_RETURN(const SnapshotListing listing, snapshots.List());
  for (auto each = listing.snapshots.rbegin(); each != listing.snapshots.rend(); ++each) {
    absl::StatusOr<Manifest> manifest = snapshots.Read(*each);
    if (absl::IsDataLoss(manifest.status())) {
      cluster.faults.emplace_back(manifest.status().message());
      continue;
    }
    ASSIGN_OR_RETURN(cluster.source.manifest, std::move(manifest));
    cluster.snapshot_ms = each->current_ms;
    return absl::OkStatus();
  }
  cluster.faults.push_back(
      fmt::format("{}/{}{} has no intact snapshot", store.name(), prefix, kSnapshotPrefix));
  return absl::OkStatus();
}

void AddUnknownTopics(const std::map<Uuid, ListedTopic>& listed, const RestoreOptions& options,
                      StoredCluster& cluster) {
  constexpr int32_t kReplicasOfUnknownTopic = 3;
  std::vector<Topic>& topics = cluster.source.manifest.topics;
  std::set<Uuid> known;
  for (const Topic& topic : topics) known.insert(topic.id);
  const auto has_records = [](const auto& each) { return !each.second.segments.empty(); };
  for (const auto& [id, partitions] : listed) {
    if (known.contains(id) || std::ranges::none_of(partitions, has_records)) continue;
    if (!options.renames.contains(id.ToString())) {
      cluster.unknown_topics.push_back(id.ToString());
      continue;
    }
    // The topic's retention is unknown, and the default could delete its records.
    topics.push_back({.name = id.ToString(),
                      .id = id,
                      .replicas = kReplicasOfUnknownTopic,
                      .configs = {{kTieringConfig, "true"}, {"retention.ms", "-1"}}});
  }
}

class StoredTopicPlanner {
 public:
  StoredTopicPlanner(storage::ObjectStore& store, std::string prefix, StoredCluster& cluster)
      : store_(store), prefix_(std::move(prefix)), cluster_(cluster) {}

  absl::Status Plan(size_t index, ListedTopic listed) {
    Topic& topic = cluster_.source.manifest.topics[index];
    const size_t earlier = cluster_.missing.size();
    DropLostPartitions(topic, listed);
    // Partitions may have been added since the snapshot, also in the place of lost ones.
    for (const auto& [directory, objects] : listed) {
      const auto i = static_cast<size_t>(directory.partition);
      topic.partitions.resize(std::max(topic.partitions.size(), i + 1));
      if (topic.partitions[i].group_in_keys == directory.group) continue;
      topic.partitions[i] = {.group_in_keys = directory.group};
    }
    for (int32_t i = 0; i < std::ssize(topic.partitions); ++i) {
      const storage::PartitionDirectory directory{
          i, topic.partitions[static_cast<size_t>(i)].group_in_keys};
      planned_.push_back(
          {index, i, fmt::format("{}{}/{}/", prefix_, topic.id.ToString(), NameOf(directory))});
      RETURN_IF_ERROR(PlanPartition(topic, listed[directory], planned_.back()));
    }
    // A continued restore could not fill the offsets that an earlier run has left empty.
    for (const MissingOffsets& each : std::span(cluster_.missing).subspan(earlier)) {
      if (each.cause != Cause::kMissing) continue;
      topic.missing_checksum =
          Crc32c(fmt::format("{}:{}-{}", each.partition, each.offsets.from, each.offsets.to),
                 topic.missing_checksum);
    }
    return absl::OkStatus();
  }

  std::vector<StoredPartition> TakePlanned() { return std::move(planned_); }

 private:
  using Cause = MissingOffsets::Cause;

  // A recovery can lose the change that added a partition, or that enabled its tiering.
  void DropLostPartitions(const Topic& topic, ListedTopic& listed) {
    for (auto each = listed.begin(); each != listed.end();) {
      const auto& [directory, objects] = *each;
      const auto next = std::next(each);
      const bool is_replaced = next != listed.end() && next->first.partition == directory.partition;
      if (is_replaced || IsFromLostHistory(topic, directory, objects.marker)) {
        AddAbandoned(topic, directory.partition, objects.segments);
        listed.erase(each);
      }
      each = next;
    }
  }

  // It replaces the snapshot's offsets with those that will be restored.
  absl::Status PlanPartition(Topic& topic, const ListedPartition& listed, StoredPartition& stored) {
    Partition& partition = topic.partitions[static_cast<size_t>(stored.partition)];
    const std::optional<storage::StartMarker> marker = MarkerOf(topic, listed, stored);
    int64_t listed_end = 0;
    if (marker) {
      ASSIGN_OR_RETURN(const std::optional<TermRows> epochs, marker == listed.marker
                                                                 ? ReadEpochs(topic, listed, stored)
                                                                 : std::optional<TermRows>());
      for (const auto& [group, offset] : ForgetLostOffsets(*marker, epochs, partition)) {
        cluster_.lowered_offsets.push_back(
            LoweredOffsetText(group, {topic.name, stored.partition}, offset));
      }
      std::vector<storage::RemoteSegment> own =
          SegmentsOfLog(topic, listed, *marker, epochs, stored);
      // The marker may lag, and disabling raises the log start offset without one.
      stored.start_offset = std::max(marker->start.value(), partition.start_offset);
      listed_end = ChooseSegments(topic, listed, std::move(own), stored);
    }
    const int64_t from = std::max(listed_end, partition.start_offset);
    AddMissing(topic, stored, {from, partition.uploaded_end});
    const bool is_tiered = marker || HasTrueConfig(topic, kTieringConfig);
    AddOffsets(is_tiered ? Cause::kNotUploaded : Cause::kNotTiered, topic, stored,
               {std::max(from, partition.uploaded_end), partition.end.offset});
    partition.start_offset = stored.start_offset;
    partition.end = {stored.start_offset};
    for (const storage::RemoteSegment& segment : stored.segments) {
      partition.end.offset = std::max(partition.end.offset, segment.end.value());
    }
    return absl::OkStatus();
  }

  // A leader stores a marker before its first segment, and before the first of a generation.
  std::optional<storage::StartMarker> MarkerOf(const Topic& topic, const ListedPartition& listed,
                                               const StoredPartition& stored) {
    if (!HasTrueConfig(topic, kTieringConfig)) return listed.marker;
    CheckMarkerIsCurrent(topic, listed, stored);
    if (listed.segments.empty()) return listed.marker;
    const int64_t generation =
        std::ranges::max(listed.segments, {}, &storage::RemoteSegment::generation).generation;
    const Term epoch = std::ranges::max(listed.segments, {}, &storage::RemoteSegment::epoch).epoch;
    if (listed.marker && !listed.marker->Precedes(generation) && epoch <= listed.marker->term) {
      return listed.marker;
    }
    cluster_.faults.push_back(fmt::format(
        "{}-{}: the object {}/{}{}{:020}-* with the log start offset is missing", topic.name,
        stored.partition, store_.name(), stored.prefix, storage::kStartMarkerPrefix, generation));
    const Partition& partition = topic.partitions[static_cast<size_t>(stored.partition)];
    storage::StartMarker assumed{epoch, generation, Offset(partition.start_offset)};
    for (const storage::RemoteSegment& segment : listed.segments) {
      if (segment.generation == generation) assumed.start = std::min(assumed.start, segment.base);
    }
    return assumed;
  }

  void CheckMarkerIsCurrent(const Topic& topic, const ListedPartition& listed,
                            const StoredPartition& stored) {
    const Partition& partition = topic.partitions[static_cast<size_t>(stored.partition)];
    if (!listed.marker || !PrecedesLoss(*listed.marker, partition)) return;
    if (listed.segments.empty() && listed.marker->start.value() <= partition.start_offset) return;
    cluster_.faults.push_back(
        fmt::format("{}-{}: no leader has written to the store since an unclean election or a "
                    "recovery, so the objects may have records that the cluster had lost",
                    topic.name, stored.partition));
  }

  // Nothing if the marker is damaged.
  absl::StatusOr<std::optional<TermRows>> ReadEpochs(const Topic& topic,
                                                     const ListedPartition& listed,
                                                     const StoredPartition& stored) {
    constexpr int64_t kMarkerBytesMax = 64 << 20;
    const std::string key = stored.prefix + NameOf(*listed.marker);
    if (listed.marker_bytes > 0 && listed.marker_bytes <= kMarkerBytesMax) {
      const absl::StatusOr<Bytes> bytes =
          store_.Get(key, 0, static_cast<size_t>(listed.marker_bytes));
      if (!bytes.ok()) return WithStoreHint(bytes.status());
      std::optional<TermRows> epochs = storage::DecodeMarkerContents(bytes->view());
      if (epochs && epochs->RowOf(listed.marker->term)) return epochs;
    }
    cluster_.faults.push_back(
        fmt::format("{}-{}: the object {}/{} with the leader epochs is damaged", topic.name,
                    stored.partition, store_.name(), key));
    return std::optional<TermRows>();
  }

  // Returns the end of the chain, which may be that of a truncated object.
  int64_t ChooseSegments(const Topic& topic, const ListedPartition& listed,
                         std::vector<storage::RemoteSegment> own, StoredPartition& stored) {
    const Offset start(stored.start_offset);
    const SegmentChain chain = ChainSegments(std::move(own), start);
    for (const OffsetRange& offsets : chain.missing) AddMissing(topic, stored, offsets);
    for (const storage::RemoteSegment& segment : chain.segments) {
      const auto wrong = listed.wrong_sizes.find(segment);
      if (wrong == listed.wrong_sizes.end()) {
        stored.segments.push_back(segment);
        continue;
      }
      const OffsetRange offsets{std::max(segment.base, start).value(), segment.end.value()};
      AddOffsets(Cause::kMissing, topic, stored, offsets);
      cluster_.faults.push_back(
          fmt::format("{}-{}: the object {}/{}{} with offsets {} to {} has {} bytes instead of {}",
                      topic.name, stored.partition, store_.name(), stored.prefix, NameOf(segment),
                      offsets.from, offsets.to - 1, wrong->second, segment.object_bytes()));
    }
    return (chain.segments.empty() ? start : chain.segments.back().end).value();
  }

  // It reports the offsets of the other segments. An ordinary election can also exclude a segment
  // that depends on later offsets, and the next leader uploads that one again.
  std::vector<storage::RemoteSegment> SegmentsOfLog(const Topic& topic,
                                                    const ListedPartition& listed,
                                                    const storage::StartMarker& marker,
                                                    const std::optional<TermRows>& epochs,
                                                    const StoredPartition& stored) {
    std::vector<storage::RemoteSegment> own;
    std::vector<storage::RemoteSegment> lost;
    for (const storage::RemoteSegment& segment : listed.segments) {
      if (segment.end <= marker.start) continue;
      if (segment.generation == marker.generation && (!epochs || IsOfHistory(segment, *epochs))) {
        own.push_back(segment);
      } else if (segment.generation != marker.generation || segment.later_offsets == 0 ||
                 epochs->TermOfOffset(segment.end - 1) > segment.epoch) {
        lost.push_back(segment);
      }
    }
    AddAbandoned(topic, stored.partition, lost);
    return own;
  }

  void AddAbandoned(const Topic& topic, int32_t partition,
                    const std::vector<storage::RemoteSegment>& segments) {
    if (segments.empty()) return;
    const OffsetRange offsets{
        std::ranges::min(segments, {}, &storage::RemoteSegment::base).base.value(),
        std::ranges::max(segments).end.value()};
    cluster_.missing.push_back({Cause::kAbandoned, topic.name, partition, offsets});
  }

  // A key begins with its segment's end offset.
  void AddMissing(const Topic& topic, const StoredPartition& stored, OffsetRange offsets) {
    if (offsets.from >= offsets.to) return;
    AddOffsets(Cause::kMissing, topic, stored, offsets);
    cluster_.faults.push_back(
        fmt::format("{}-{}: the objects with offsets {} to {} are missing; the last was "
                    "{}/{}{:020}-*.log",
                    topic.name, stored.partition, offsets.from, offsets.to - 1, store_.name(),
                    stored.prefix, offsets.to));
  }

  void AddOffsets(Cause cause, const Topic& topic, const StoredPartition& stored,
                  OffsetRange offsets) {
    if (offsets.from >= offsets.to) return;
    cluster_.missing.push_back({cause, topic.name, stored.partition, offsets});
  }

  storage::ObjectStore& store_;
  const std::string prefix_;
  StoredCluster& cluster_;
  std::vector<StoredPartition> planned_;
};

}  // namespace

absl::StatusOr<StoredCluster> OpenStoredCluster(const Location& location, const std::string& prefix,
                                                const RestoreOptions& options, bool with_records) {
  storage::ObjectStore& store = *location.store;
  StoredCluster cluster;
  cluster.source.name = location.name;
  if (!prefix.empty()) cluster.source.name += "/" + prefix.substr(0, prefix.size() - 1);
  // The listing follows, so it has every object that the snapshot counts as uploaded.
  RETURN_IF_ERROR(ReadNewestSnapshot(store, prefix, cluster));
  std::map<Uuid, ListedTopic> listed;
  if (with_records) {
    ASSIGN_OR_RETURN(listed, ListStoredTopics(store, prefix));
  }
  AddUnknownTopics(listed, options, cluster);
  StoredTopicPlanner planner(store, prefix, cluster);
  std::vector<Topic>& topics = cluster.source.manifest.topics;
  for (size_t t = 0; t < topics.size(); ++t) {
    topics[t].saved_ms = std::max<int64_t>(cluster.snapshot_ms, 1);
    const bool is_stale = std::exchange(topics[t].is_stale, false);
    if (!with_records || !options.matches(topics[t].name)) continue;
    cluster.has_stale_ends |= is_stale;
    RETURN_IF_ERROR(planner.Plan(t, std::move(listed[topics[t].id])));
  }
  if (!options.with_groups) cluster.lowered_offsets.clear();
  cluster.source.read = [objects = location.store, partitions = planner.TakePlanned()](
                            const Manifest& /*manifest*/, ChunkFilter is_wanted, ChunkSink sink) {
    return ReadStoredChunks(*objects, partitions, is_wanted, sink);
  };
  return cluster;
}

}  // namespace garam::backup
