// Writes the data that ClusterMetricsCollector has collected as metrics.
//
// Threads: any; no state.
#pragma once

#include <cstdint>
#include <functional>
#include <map>
#include <memory>
#include <set>
#include <utility>
#include <vector>

#include "absl/container/flat_hash_map.h"
#include "broker/peers/metrics_report.h"
#include "common/clock.h"
#include "common/metrics/metrics.h"
#include "coordinator/metadata/image/metadata_image.h"
#include "coordinator/metadata/image/partition_state.h"

namespace garam {

// The cached state of the unread records after one committed offset.
struct CachedUnread {
  MetricsResponse::Unread unread{};
  MonoTime looked_up_at{};  // When the timestamp was looked up.
};
using UnreadMap = absl::flat_hash_map<std::pair<RaftGroupId, Offset>, CachedUnread>;

// Broker::StateOf, from which Metadata responses are made too.
using StateOf = std::function<PartitionState(const TopicImage&, int32_t partition)>;

struct ClusterView {
  std::shared_ptr<const MetadataImage> image;
  StateOf state_of;
  std::set<NodeId> live;
};

// Writes the partitions whose reporter is `self`.
void WritePartitions(const ClusterView& view, NodeId self, const std::vector<LedPartition>& led,
                     MetricSink& sink);
void WriteGroups(const MetadataImage& image, const BrokerReport& report, const UnreadMap& unread,
                 int64_t now_ms, MetricSink& sink);
void WriteShareGroups(const MetadataImage& image, const std::vector<ShareGroupReport>& groups,
                      const UnreadMap& unread, int64_t now_ms, MetricSink& sink);
// Call it after the two above, so that the limit on series drops these first.
void WriteUncommittedLag(const MetadataImage& image, const BrokerReport& report,
                         const UnreadMap& unread, int64_t now_ms, MetricSink& sink);
void WriteTransactions(const BrokerReport& report, int64_t now_ms, MetricSink& sink);

// `responses` are from the brokers that responded in time.
void WriteCluster(const ClusterView& view, const std::map<NodeId, MetricsResponse>& responses,
                  MetricSink& sink);

}  // namespace garam
