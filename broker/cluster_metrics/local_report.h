// What this broker says of its own partitions and groups when monitors ask, here or by a peer.
//
// Threads:   executor 0, where `done` runs too.
// Ownership: the executors and the partitions outlive what is under way.
#pragma once

#include <memory>
#include <vector>

#include "broker/partition/partition_set.h"
#include "broker/peers/metrics_report.h"
#include "common/executor.h"
#include "coordinator/metadata/metadata_image.h"

namespace garam {

// Always ends well, unless a disk hangs.
void ReportLocalMetrics(const std::vector<Executor*>& executors, const PartitionSet& partitions,
                        std::shared_ptr<const MetadataImage> image, MetricsRequest question,
                        MetricsDone done);

}  // namespace garam
