// Reports this broker's partitions and groups, for its own metrics pages or for a peer's request.
//
// Threads:   executor 0, where `done` runs too.
// Ownership: the executors and the partitions outlive any request in progress.
#pragma once

#include <functional>
#include <memory>
#include <vector>

#include "broker/partition/lifecycle/partition_set.h"
#include "broker/peers/metrics_report.h"
#include "common/executor.h"
#include "coordinator/metadata/image/metadata_image.h"

namespace garam {

// Never fails, but `done` waits for timestamp lookups, which may read from disk.
// Several replicas of a partition can be read-only. `is_chosen` says, on any shard, whether clients
// are sent to this one.
void ReportLocalMetrics(const std::vector<Executor*>& executors, const PartitionSet& partitions,
                        std::shared_ptr<const MetadataImage> image,
                        std::function<bool(RaftGroupId)> is_chosen, MetricsRequest request,
                        MetricsDone done);

}  // namespace garam
