// Collects the metrics that need data from several shards or brokers: consumer lag, and the
// cluster-wide page.
//
// Lag needs the committed offsets or the start offsets, which a group's coordinator has, and the
// high watermarks, which the partition leaders have. On each scrape the coordinator sends one
// request to each leading broker. No requests are sent between scrapes. The replica that serves a
// read-only partition takes the place of its leader or coordinator.
//
// Threads:   executor 0. GatherOwn and GatherCluster may be called on any thread.
// Ownership: the objects that Env refers to outlive it.
// Errors:    a broker that does not respond in time is omitted.
#pragma once

#include <functional>
#include <map>
#include <memory>
#include <set>
#include <vector>

#include "absl/container/flat_hash_map.h"
#include "broker/cluster_metrics/pages.h"
#include "broker/partition/lifecycle/partition_set.h"
#include "broker/peers/metrics_report.h"
#include "broker/peers/peers.h"
#include "common/clock.h"
#include "common/executor.h"
#include "common/metrics/metrics.h"
#include "coordinator/metadata/image/metadata_image.h"

namespace garam {

class ClusterMetricsCollector {
 public:
  struct Env {
    std::vector<Executor*> executors;  // One per shard.
    const Clock& clock;
    const PartitionSet& partitions;
    PeerControl& control;
    NodeId self;
    // Any thread.
    std::function<std::shared_ptr<const MetadataImage>()> image;
    StateOf state_of;
    std::function<std::set<NodeId>()> live_brokers;
  };

  explicit ClusterMetricsCollector(Env env) : env_(std::move(env)) {}

  // Handles a request from a peer or from this broker.
  void HandleRequest(MetricsRequest request, MetricsDone done);

  // For Metrics::AddGatherer: the partitions that this broker leads, and the groups that it
  // coordinates, with their lag.
  void GatherOwn(Metrics::Gathered done);
  // As GatherOwn, but for the whole cluster and under kafka_exporter's metric names.
  void GatherCluster(Metrics::Gathered done);

 private:
  using Requests = std::map<NodeId, MetricsRequest>;
  using Responses = std::map<NodeId, MetricsResponse>;

  Executor& home() const { return *env_.executors[0]; }
  ClusterView View() const { return {env_.image(), env_.state_of, env_.live_brokers()}; }
  NodeId ServingBroker(const MetadataImage& image, RaftGroupId partition) const;
  void SendRequests(const Requests& requests, absl::AnyInvocable<void(Responses) &&> done);
  Requests LagRequestsFor(const BrokerReport& report);
  void UpdateUnread(const Requests& requests, const Responses& responses);

  const Env env_;
  // From the last scrape. It saves repeated timestamp lookups for a group that is not advancing.
  UnreadMap unread_;
};

}  // namespace garam
