#include "broker/cluster/nodes/tiering_watch.h"

#include <fmt/format.h>

#include <algorithm>

#include "common/logging.h"

namespace garam {
namespace {

constexpr Duration kLowDiskInterval = Millis(100);

bool IsLowDisk(const storage::FileSystem::Space& space) {
  constexpr int64_t kMarginMax = int64_t{2} << 30;
  constexpr int64_t kMarginDivisor = 16;
  return space.usable_bytes < storage::KeptFreeBytes(space.total_bytes) +
                                  std::min(kMarginMax, space.total_bytes / kMarginDivisor);
}

std::string DescribeLowDisk(NodeId node) {
  return fmt::format(
      "the disk of broker {} is nearly full, so its tiered partitions may reject producers",
      node.value());
}

}  // namespace

TieringCondition TieringWatch::Beat() {
  MeasureIfDue();
  const bool has_failures = options_.has_failures();
  const MutexLock lock(mutex_);
  TieringCondition& own = conditions_[options_.self];
  own.has_failures = has_failures;
  return own;
}

void TieringWatch::OnHeartbeat(NodeId from, const TieringCondition& condition) {
  const MutexLock lock(mutex_);
  SetDisk(from, condition.has_low_disk);
  conditions_[from] = condition;
}

std::set<NodeId> TieringWatch::NodesWithLowDisks() {
  MeasureIfDue();
  std::set<NodeId> nodes;
  const MutexLock lock(mutex_);
  for (const auto& [node, condition] : conditions_) {
    if (condition.has_low_disk) nodes.insert(node);
  }
  return nodes;
}

std::vector<std::string> TieringWatch::Problems(const std::set<NodeId>& live) const {
  std::vector<std::string> problems;
  const MutexLock lock(mutex_);
  for (const auto& [node, condition] : conditions_) {
    if (!live.contains(node)) continue;
    if (condition.has_low_disk) problems.push_back(DescribeLowDisk(node));
    if (condition.has_failures) {
      problems.push_back(
          fmt::format("broker {} has failures of tiered storage: read its log", node.value()));
    }
  }
  return problems;
}

void TieringWatch::MeasureIfDue() {
  {
    const MutexLock lock(mutex_);
    if (options_.clock.Mono() < measure_at_) return;
    measure_at_ = MonoTime::max();
  }
  options_.pool.Submit([this] { Measure(); });
}

void TieringWatch::Measure() {
  const absl::StatusOr<storage::FileSystem::Space> space =
      options_.files.SpaceOf(options_.directory);
  const MutexLock lock(mutex_);
  measure_at_ = options_.clock.Mono() + kLowDiskInterval;
  if (space.ok()) SetDisk(options_.self, IsLowDisk(*space));
}

void TieringWatch::SetDisk(NodeId node, bool is_low) {
  const bool was_low = std::exchange(conditions_[node].has_low_disk, is_low);
  if (is_low && !was_low) LogWarn("{}", DescribeLowDisk(node));
}

}  // namespace garam
