#include <algorithm>
#include <iterator>
#include <string>

#include "absl/strings/str_cat.h"
#include "broker/cluster_metrics/pages.h"

namespace garam {
namespace {

using enum MetricKind;

const MetricFamily kLagRecords{
    kGauge,
    {"garam_group_lag_records", "records",
     "Records between a consumer group's committed offset (before its first commit, the log start) "
     "and the partition's high watermark; for a share group, the unfinished records between its "
     "start offset and the high watermark",
     "sum by (group, topic) (garam_group_lag_records)"}};
const MetricFamily kLagSeconds{kGauge,
                               {"garam_group_lag_seconds", "seconds",
                                "Age of the first record in a partition that a consumer group has "
                                "not read or a share group has not finished, or 0 if there is none",
                                "max by (group) (garam_group_lag_seconds)"}};
const MetricFamily kLagUncommitted{kGauge,
                                   {"garam_group_lag_uncommitted", "",
                                    "1 for a partition whose lag counts from the log start, "
                                    "because the group has committed no offset in it",
                                    "garam_group_lag_records unless garam_group_lag_uncommitted"}};
const MetricFamily kOmittedSubscriptions{
    kGauge,
    {"garam_group_lag_omitted_subscriptions", "topics",
     "Subscriptions whose partitions have no lag series before their first commit, because there "
     "are too many such partitions",
     "garam_group_lag_omitted_subscriptions > 0"}};
const MetricFamily kState{kGauge,
                          {"garam_group_state", "", "1 for the current state of a group",
                           "garam_group_state{state=\"PreparingRebalance\"}"}};
const MetricFamily kMembers{
    kGauge, {"garam_group_members", "members", "Members of a group", "garam_group_members"}};
const MetricFamily kRebalances{
    kCounter,
    {"garam_group_rebalances_total", "rebalances",
     "Rebalances since a group was created (its generation or group epoch)",
     "sum by (group) (increase(garam_group_rebalances_total[5m])) > 3"}};
const MetricFamily kCommits{
    kCounter,
    {"garam_group_offset_commits_total", "commits",
     "Successful offset commit requests of a consumer group at its current coordinator",
     "sum by (group) (rate(garam_group_offset_commits_total[5m]))"}};
const MetricFamily kLastCommit{
    kGauge,
    {"garam_group_last_commit_timestamp_seconds", "seconds",
     "Time of a consumer group's last offset commit, in seconds since the Unix epoch",
     "time() - garam_group_last_commit_timestamp_seconds"}};
const MetricFamily kShareStart{
    kGauge,
    {"garam_share_group_start_offset", "offset",
     "Start offset of a share group in a partition: all records below it are finished",
     "sum by (group, topic) (rate(garam_share_group_start_offset[1m]))"}};
const MetricFamily kShareArchiving{
    kGauge,
    {"garam_share_group_archiving_records", "records",
     "Records of a share group in a partition that wait for their dead letters to be stored",
     "sum by (group, topic) (garam_share_group_archiving_records) > 0"}};
const MetricFamily kGroups{kGauge,
                           {"kafka_coordinator_group_groupmetadatamanager_numgroups", "groups",
                            "Groups that this broker coordinates",
                            "sum(kafka_coordinator_group_groupmetadatamanager_numgroups)"}};
const MetricFamily kOffsets{kGauge,
                            {"kafka_coordinator_group_groupmetadatamanager_numoffsets", "offsets",
                             "Committed offsets of the groups that this broker coordinates",
                             "sum(kafka_coordinator_group_groupmetadatamanager_numoffsets)"}};
const MetricFamily kGroupsStable{
    kGauge,
    {"kafka_coordinator_group_groupmetadatamanager_numgroupsstable", "groups",
     "Groups in the Stable state that this broker coordinates",
     "sum(kafka_coordinator_group_groupmetadatamanager_numgroupsstable)"}};
const MetricFamily kGroupsEmpty{
    kGauge,
    {"kafka_coordinator_group_groupmetadatamanager_numgroupsempty", "groups",
     "Groups in the Empty state (without members) that this broker coordinates",
     "sum(kafka_coordinator_group_groupmetadatamanager_numgroupsempty)"}};
const MetricFamily kGroupsPreparing{
    kGauge,
    {"kafka_coordinator_group_groupmetadatamanager_numgroupspreparingrebalance", "groups",
     "Groups in the PreparingRebalance state (waiting for members) that this broker coordinates",
     "sum(kafka_coordinator_group_groupmetadatamanager_numgroupspreparingrebalance)"}};
const MetricFamily kGroupsCompleting{
    kGauge,
    {"kafka_coordinator_group_groupmetadatamanager_numgroupscompletingrebalance", "groups",
     "Groups in the CompletingRebalance state (waiting for an assignment) that this broker "
     "coordinates",
     "sum(kafka_coordinator_group_groupmetadatamanager_numgroupscompletingrebalance)"}};

// Writes the series of one group on one partition.
class PartitionSeries {
 public:
  PartitionSeries(std::string_view group, const GroupPlace& place, MetricSink& sink)
      : group_(group),
        topic_(place.topic->name),
        index_(absl::StrCat(place.partition)),
        sink_(sink) {}

  void Add(const MetricFamily& family, auto value) {
    sink_.Add(family, {{"group", group_}, {"topic", topic_}, {"partition", index_}}, value);
  }

  // The group is done with the records before `position`, and with `finished` later ones.
  void AddLag(std::pair<RaftGroupId, Offset> position, int64_t finished, const UnreadMap& unread,
              int64_t now_ms) {
    constexpr double kMillisPerSecond = 1000;
    const auto cached = unread.find(position);
    if (cached == unread.end()) return;
    const auto& [end, timestamp_ms, start] = cached->second.unread;
    const Offset from = position.second == kUncommitted ? start : position.second;
    if (end < Offset(0) || from < Offset(0)) return;  // The leader has not reported it yet.
    const int64_t lag = std::max<int64_t>(end - from - finished, 0);
    // First, so that the limit on series does not leave a lag without this mark.
    if (position.second == kUncommitted && lag > 0) Add(kLagUncommitted, int64_t{1});
    Add(kLagRecords, lag);
    if (lag > 0 && timestamp_ms < 0) return;  // The record has no timestamp.
    const int64_t age_ms = lag > 0 ? std::max<int64_t>(now_ms - timestamp_ms, 0) : 0;
    Add(kLagSeconds, static_cast<double>(age_ms) / kMillisPerSecond);
  }

 private:
  const std::string_view group_;
  const std::string_view topic_;
  const std::string index_;
  MetricSink& sink_;
};

void WriteMembership(std::string_view group, std::string_view state, int64_t members,
                     int64_t generation, MetricSink& sink) {
  sink.Add(kState, {{"group", group}, {"state", state}}, 1);
  sink.Add(kMembers, {{"group", group}}, members);
  sink.Add(kRebalances, {{"group", group}}, generation);
}

void WriteCounts(const std::vector<GroupReport>& groups, MetricSink& sink) {
  const auto in_state = [&](std::string_view state) {
    return std::count_if(groups.begin(), groups.end(),
                         [&](const GroupReport& group) { return group.state == state; });
  };
  size_t offsets = 0;
  for (const GroupReport& group : groups) offsets += group.committed.size();
  sink.Add(kGroups, groups.size());
  sink.Add(kOffsets, offsets);
  sink.Add(kGroupsStable, in_state("Stable"));
  sink.Add(kGroupsEmpty, in_state("Empty"));
  sink.Add(kGroupsPreparing, in_state("PreparingRebalance"));
  sink.Add(kGroupsCompleting, in_state("CompletingRebalance"));
}

}  // namespace

void WriteGroups(const MetadataImage& image, const BrokerReport& report, const UnreadMap& unread,
                 int64_t now_ms, MetricSink& sink) {
  constexpr double kMillisPerSecond = 1000;
  for (const GroupReport& group : report.groups) {
    WriteMembership(group.name, group.state, group.members, group.generation, sink);
    sink.Add(kCommits, {{"group", group.name}}, group.offset_commits);
    if (group.last_commit_ms >= 0) {
      sink.Add(kLastCommit, {{"group", group.name}},
               static_cast<double>(group.last_commit_ms) / kMillisPerSecond);
    }
    for (const auto& position : group.committed) {
      const GroupPlace* const place = image.FindGroup(position.first);
      if (place == nullptr) continue;
      PartitionSeries(group.name, *place, sink).AddLag(position, /*finished=*/0, unread, now_ms);
    }
  }
  WriteCounts(report.groups, sink);
}

void WriteUncommittedLag(const MetadataImage& image, const BrokerReport& report,
                         const UnreadMap& unread, int64_t now_ms, MetricSink& sink) {
  for (const GroupReport& group : report.groups) {
    for (const RaftGroupId partition : group.uncommitted) {
      const GroupPlace* const place = image.FindGroup(partition);
      if (place == nullptr) continue;
      PartitionSeries(group.name, *place, sink)
          .AddLag({partition, kUncommitted}, /*finished=*/0, unread, now_ms);
    }
  }
  sink.Add(kOmittedSubscriptions, report.omitted_subscriptions);
}

void WriteShareGroups(const MetadataImage& image, const std::vector<ShareGroupReport>& groups,
                      const UnreadMap& unread, int64_t now_ms, MetricSink& sink) {
  for (const ShareGroupReport& group : groups) {
    WriteMembership(group.name, group.state, group.members, group.epoch, sink);
    for (const ShareGroupReport::Progress& progress : group.partitions) {
      const GroupPlace* const place = image.FindGroup(progress.partition);
      if (place == nullptr) continue;
      PartitionSeries series(group.name, *place, sink);
      series.Add(kShareStart, progress.start.value());
      series.Add(kShareArchiving, progress.archiving);
      series.AddLag({progress.partition, progress.start}, progress.finished, unread, now_ms);
    }
  }
}

}  // namespace garam
