// Gathers for monitors what no thread, and no broker, knows alone: how far groups are behind, and
// the cluster as a whole.
//
// Lag takes a group's coordinator, which has what was committed, and the partitions' leaders. The
// coordinator asks them when somebody scrapes, each broker once; nobody is asked otherwise.
//
// Threads:   executor 0, but for the gatherers: any.
// Ownership: what Env refers to outlives it.
// Errors:    who does not answer in time is left out.
#pragma once

#include <functional>
#include <map>
#include <memory>
#include <set>
#include <vector>

#include "absl/container/flat_hash_map.h"
#include "broker/cluster_metrics/pages.h"
#include "broker/partition/partition_set.h"
#include "broker/peers/metrics_report.h"
#include "broker/peers/peers.h"
#include "common/clock.h"
#include "common/executor.h"
#include "common/metrics.h"
#include "coordinator/metadata/metadata_image.h"

namespace garam {

class ClusterMetricsCollector {
 public:
  struct Env {
    std::vector<Executor*> executors;  // One a shard.
    const Clock& clock;
    const PartitionSet& partitions;
    PeerControl& control;
    NodeId self;
    // Any thread.
    std::function<std::shared_ptr<const MetadataImage>()> image;
    std::function<LeaderState(RaftGroupId)> state_of;
    std::function<std::set<NodeId>()> live_brokers;
  };

  explicit ClusterMetricsCollector(Env env) : env_(std::move(env)) {}

  // What a peer asks for.
  void Answer(MetricsRequest question, MetricsDone done);

  // For Metrics::AddGatherer: the partitions that this broker leads, and the groups that it
  // coordinates, with their lag.
  void GatherOwn(Metrics::Gathered done);
  // The same for the whole cluster, under kafka_exporter's names.
  void GatherCluster(Metrics::Gathered done);

 private:
  using Questions = std::map<NodeId, MetricsRequest>;
  using Answers = std::map<NodeId, MetricsResponse>;

  Executor& home() const { return *env_.executors[0]; }
  void Ask(const Questions& questions, absl::AnyInvocable<void(Answers) &&> done);
  Questions QuestionsAbout(const std::vector<GroupReport>& groups);
  void Learn(const Questions& questions, const Answers& answers);

  const Env env_;
  UnreadMap unread_;  // As last asked for; a group that stands still is not looked up each time.
};

}  // namespace garam
