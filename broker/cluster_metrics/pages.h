// Writes the data that ClusterMetricsCollector has collected as metrics.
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

// The cached state of the unread records after one committed offset.
struct CachedUnread {
  MetricsResponse::Unread unread{};
  MonoTime looked_up_at{};  // When the timestamp was looked up.
};
using UnreadMap = absl::flat_hash_map<std::pair<RaftGroupId, Offset>, CachedUnread>;

using StateOf = std::function<LeaderState(RaftGroupId)>;

void WritePartitions(const MetadataImage& image, const StateOf& state_of,
                     const std::vector<LedPartition>& led, MetricSink& sink);
void WriteGroups(const MetadataImage& image, const std::vector<GroupReport>& groups,
                 const UnreadMap& unread, int64_t now_ms, MetricSink& sink);
void WriteShareGroups(const MetadataImage& image, const std::vector<ShareGroupReport>& groups,
                      const UnreadMap& unread, int64_t now_ms, MetricSink& sink);
void WriteTransactions(const BrokerReport& report, int64_t now_ms, MetricSink& sink);

struct ClusterView {
  std::shared_ptr<const MetadataImage> image;
  StateOf state_of;
  std::set<NodeId> live;
  std::map<NodeId, MetricsResponse> responses;  // From the brokers that responded in time.
};
void WriteCluster(const ClusterView& view, MetricSink& sink);

}  // namespace garam
