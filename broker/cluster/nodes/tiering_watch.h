// Tracks the TieringCondition of each broker. It measures the local disk itself, because
// garam.degraded.ms can turn the disk probe off.
//
// Threads:   Beat on executor 0, and the rest on any. No call waits for the disk.
// Ownership: the objects that Options refers to outlive it, and it outlives its job.
#pragma once

#include <functional>
#include <map>
#include <set>
#include <string>
#include <utility>
#include <vector>

#include "broker/peers/node_condition.h"
#include "common/clock.h"
#include "common/executor.h"
#include "common/mutex.h"
#include "storage/files/file_system.h"

namespace garam {

class TieringWatch {
 public:
  struct Options {
    NodeId self;
    storage::FileSystem& files;
    BlockingPool& pool;
    const Clock& clock;
    std::string directory;
    std::function<bool()> has_failures;
    std::function<bool()> has_backlog;
  };

  explicit TieringWatch(Options options) : options_(std::move(options)) {}

  // Returns the condition for the heartbeats that are about to be sent.
  TieringCondition Beat();
  void OnHeartbeat(NodeId from, const TieringCondition& condition);

  std::map<NodeId, DiskLevel> DiskLevels();
  bool HasBacklog(const std::set<NodeId>& live) const;
  // One line for each problem of these brokers.
  std::vector<std::string> Problems(const std::set<NodeId>& live) const;

 private:
  void MeasureIfDue();
  void Measure();
  void SetDisk(NodeId node, DiskLevel level) ABSL_EXCLUSIVE_LOCKS_REQUIRED(mutex_);

  const Options options_;
  mutable Mutex mutex_;
  MonoTime measure_at_ ABSL_GUARDED_BY(mutex_){};
  std::map<NodeId, TieringCondition> conditions_ ABSL_GUARDED_BY(mutex_);
};

}  // namespace garam
