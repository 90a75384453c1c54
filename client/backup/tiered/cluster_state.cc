#include "client/backup/tiered/cluster_state.h"

#include <map>
#include <string>
#include <utility>
#include <vector>

#include "client/backup/plan.h"
#include "client/backup/requests.h"
#include "client/backup/share_groups.h"
#include "client/backup/source.h"
#include "client/requests/acls.h"
#include "client/requests/users.h"
#include "common/status.h"

namespace garam::backup {
namespace {

// With these ends, a restore notices that a partition's last objects are missing.
void ReadUploadedEnds(Source& source, std::vector<Topic>& topics) {
  constexpr int64_t kLatestTiered = -5;
  std::vector<client::TopicPartition> tiered;
  for (const Topic& topic : topics) {
    if (!HasTrueConfig(topic, kTieringConfig)) continue;
    for (int32_t i = 0; i < std::ssize(topic.partitions); ++i) {
      if (!source.skipped().contains({topic.name, i})) tiered.push_back({topic.name, i});
    }
  }
  if (tiered.empty()) return;
  const client::OffsetsAt offsets = client::ListOffsets(source.client(), tiered, kLatestTiered);
  for (Topic& topic : topics) {
    for (size_t i = 0; i < topic.partitions.size(); ++i) {
      const auto found = offsets.find({topic.name, static_cast<int32_t>(i)});
      if (found == offsets.end()) continue;
      topic.partitions[i].uploaded_end = found->second.value_or(-1) + 1;
      if (!found->second.ok()) topic.is_stale = true;
    }
  }
}

// They are read after the offsets, so no record below an end has a later epoch.
absl::Status ReadLeaderEpochs(client::Client& client, std::vector<Topic>& topics) {
  std::map<std::string, Topic*> by_name;
  for (Topic& topic : topics) by_name[topic.name] = &topic;
  ASSIGN_OR_RETURN(const kafka::MetadataResponse metadata, client.Metadata(nullptr));
  for (const auto& topic : metadata.topics) {
    const auto found = by_name.find(topic.name.value_or(""));
    if (found == by_name.end()) continue;
    std::vector<Partition>& partitions = found->second->partitions;
    for (const auto& each : topic.partitions) {
      const auto index = static_cast<size_t>(each.partition_index);
      if (index < partitions.size()) partitions[index].end.leader_epoch = each.leader_epoch;
    }
  }
  return absl::OkStatus();
}

// One offline partition must not end the snapshots of the whole cluster.
absl::Status ReadSnapshotEnds(Source& source, Meter& meter, std::vector<Topic>& topics) {
  if (source.ReadLogOffsets(client::Isolation::kReadUncommitted, topics).ok()) {
    ReadUploadedEnds(source, topics);
    return absl::OkStatus();
  }
  Source stale(source.client(), /*matches=*/nullptr, meter, Freshness::kMayBeStale);
  RETURN_IF_ERROR(stale.ReadLogOffsets(client::Isolation::kReadUncommitted, topics));
  for (Topic& topic : topics) topic.is_stale = true;
  ReadUploadedEnds(stale, topics);
  return absl::OkStatus();
}

}  // namespace

absl::StatusOr<Manifest> ReadClusterState(client::Client& client, client::Network& network) {
  Meter meter(network, 0, {[](const Progress&) {}, [](const std::string&) {}});
  const auto all = [](const std::string&) { return true; };
  Source source(client, all, meter);
  source.KeepCommitEpochs();
  ASSIGN_OR_RETURN(const kafka::MetadataResponse cluster, client.Cluster());
  Manifest manifest{cluster.cluster_id.value_or("")};
  ASSIGN_OR_RETURN(manifest.topics, source.DescribeWithGroups());
  // The source has just pinned a broker with the committed metadata.
  absl::StatusOr<std::vector<Acl>> acls = client::DescribeAcls(client);
  if (acls.ok()) {
    manifest.acls = *std::move(acls);
  } else if (client::CodeOf(acls.status()) != kafka::ErrorCode::kSecurityDisabled) {
    return ErrorAbout("cannot list the ACLs", acls.status());
  }
  ASSIGN_OR_RETURN(manifest.users, client::DescribeUsers(client));
  RETURN_IF_ERROR(ReadShareGroupConfigs(client, manifest.topics, meter));
  RETURN_IF_ERROR(ReadSnapshotEnds(source, meter, manifest.topics));
  RETURN_IF_ERROR(ReadLeaderEpochs(client, manifest.topics));
  return manifest;
}

}  // namespace garam::backup
