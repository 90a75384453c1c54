#include "broker/cluster/formation/cluster_conflicts.h"

#include <algorithm>

#include "common/logging.h"
#include "coordinator/metadata/formation/formation_conflict.h"

namespace garam {
namespace {

constexpr Duration kConflictLogDelay = Millis(2000);
// Longer than the time between two announcements, even if one of them times out.
constexpr Duration kConflictLifetime = Millis(5000);
constexpr size_t kConflictsMax = 16;

}  // namespace

void ClusterConflicts::Record(const FormationStatus& own, const FormationStatus& other,
                              MonoTime now) {
  MutexLock lock(mutex_);
  std::erase_if(conflicts_, [now](const auto& entry) { return entry.second.expires_at <= now; });
  if (conflicts_.size() >= kConflictsMax && !conflicts_.contains(other.self.node)) return;
  Conflict& conflict =
      conflicts_.try_emplace(other.self.node, Conflict{now + kConflictLogDelay}).first->second;
  conflict.expires_at = now + kConflictLifetime;
  // A fenced node of this cluster normally exits at once, which is no conflict.
  if (now >= conflict.log_at || !IsSameCluster(own.proposal, other.proposal)) {
    conflict.message = DescribeConflict(own, other);
  }
  conflict.is_unrelated = !HaveSameConfiguration(own.proposal, other.proposal);
  if (now < conflict.log_at) return;
  conflict.log_at = MonoTime::max();
  LogError("{}", conflict.message);
}

void ClusterConflicts::Forget(NodeId node) {
  MutexLock lock(mutex_);
  conflicts_.erase(node);
}

std::string ClusterConflicts::Describe(MonoTime now) const {
  MutexLock lock(mutex_);
  for (const auto& [node, conflict] : conflicts_) {
    if (now < conflict.expires_at && !conflict.message.empty()) return conflict.message;
  }
  return "";
}

bool ClusterConflicts::HasUnrelatedCluster(MonoTime now) const {
  MutexLock lock(mutex_);
  return std::ranges::any_of(conflicts_, [now](const auto& entry) {
    return entry.second.is_unrelated && now < entry.second.expires_at;
  });
}

}  // namespace garam
