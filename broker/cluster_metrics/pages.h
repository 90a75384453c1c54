// What a survey has gathered, as metrics.
//
// Threads: any; no state.
#pragma once

#include <cstdint>
#include <functional>
#include <map>
#include <set>
#include <utility>
#include <vector>

#include "absl/container/flat_hash_map.h"
#include "broker/peers/metrics_report.h"
#include "broker/peers/peers.h"
#include "common/clock.h"
#include "common/metrics.h"
#include "coordinator/metadata/metadata_image.h"

namespace garam {

// What is known of the records that somebody who has committed this offset has not read.
struct KnownUnread {
  MetricsResponse::Unread unread{};
  MonoTime timed_at{};  // When its timestamp was looked up.
};
using UnreadMap = absl::flat_hash_map<std::pair<RaftGroupId, Offset>, KnownUnread>;

using StateOf = std::function<LeaderState(RaftGroupId)>;

void WritePartitions(const MetadataImage& image, const StateOf& state_of,
                     const std::vector<LedPartition>& led, MetricSink& sink);
void WriteGroups(const MetadataImage& image, const std::vector<GroupReport>& groups,
                 const UnreadMap& unread, int64_t now_ms, MetricSink& sink);
void WriteTransactions(const BrokerReport& report, int64_t now_ms, MetricSink& sink);

struct ClusterView {
  std::shared_ptr<const MetadataImage> image;
  StateOf state_of;
  std::set<NodeId> live;
  std::map<NodeId, MetricsResponse> answers;  // Of those who have answered.
};
void WriteCluster(const ClusterView& view, MetricSink& sink);

}  // namespace garam
