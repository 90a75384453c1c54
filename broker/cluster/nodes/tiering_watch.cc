#include "broker/cluster/nodes/tiering_watch.h"

#include <fmt/format.h>

#include <algorithm>

#include "common/logging.h"
#include "storage/files/free_space.h"

namespace garam {
namespace {

constexpr Duration kLowDiskInterval = Millis(100);

std::string DescribeLowDisk(NodeId node) {
  return fmt::format(
      "the disk of broker {} is nearly full, so its tiered partitions may reject producers",
      node.value());
}

}  // namespace

TieringCondition TieringWatch::Beat() {
  MeasureIfDue();
  const bool has_failures = options_.has_failures();
  const bool has_backlog = options_.has_backlog();
  const MutexLock lock(mutex_);
  TieringCondition& own = conditions_[options_.self];
  own.has_failures = has_failures;
  own.has_backlog = has_backlog;
  return own;
}

void TieringWatch::OnHeartbeat(NodeId from, const TieringCondition& condition) {
  const MutexLock lock(mutex_);
  SetDisk(from, condition.disk);
  conditions_[from] = condition;
}

std::map<NodeId, DiskLevel> TieringWatch::DiskLevels() {
  MeasureIfDue();
  std::map<NodeId, DiskLevel> levels;
  const MutexLock lock(mutex_);
  for (const auto& [node, condition] : conditions_) levels[node] = condition.disk;
  return levels;
}

bool TieringWatch::HasBacklog(const std::set<NodeId>& live) const {
  const MutexLock lock(mutex_);
  return std::ranges::any_of(conditions_, [&live](const auto& each) {
    return each.second.has_backlog && live.contains(each.first);
  });
}

std::vector<std::string> TieringWatch::Problems(const std::set<NodeId>& live) const {
  std::vector<std::string> problems;
  const MutexLock lock(mutex_);
  for (const auto& [node, condition] : conditions_) {
    if (!live.contains(node)) continue;
    if (condition.disk != DiskLevel::kAmple) problems.push_back(DescribeLowDisk(node));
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
  if (space.ok()) SetDisk(options_.self, storage::LevelOf(*space));
}

void TieringWatch::SetDisk(NodeId node, DiskLevel level) {
  const DiskLevel before = std::exchange(conditions_[node].disk, level);
  if (level != DiskLevel::kAmple && before == DiskLevel::kAmple)
    LogWarn("{}", DescribeLowDisk(node));
}

}  // namespace garam
