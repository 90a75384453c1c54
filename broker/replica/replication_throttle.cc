#include "broker/replica/replication_throttle.h"

#include <algorithm>
#include <optional>
#include <string>

#include "broker/config/config_option.h"
#include "broker/config/dynamic_config.h"

namespace garam {
namespace {

// Returns nullopt if there is no limit.
std::optional<int64_t> RateOf(const MetadataImage& image, NodeId node, const std::string& key) {
  const std::optional<std::string> set = SetWhileRunning(image, node, key);
  if (!set) return std::nullopt;
  return std::max<int64_t>(1, ConfigInt(*set));  // CopyPacer treats 0 as no limit.
}

}  // namespace

void ReplicationThrottle::ApplyConfig(const MetadataImage& image) {
  MutexLock lock(mutex_);
  std::map<std::pair<NodeId, Side>, Limit> limits;
  for (const auto& [node, broker] : image.brokers()) {
    for (const auto& [side, key] :
         {std::pair(Side::kLeader, "leader.replication.throttled.rate"),
          std::pair(Side::kFollower, "follower.replication.throttled.rate")}) {
      const std::optional<int64_t> rate = RateOf(image, node, key);
      if (!rate) continue;
      const auto before = limits_.find({node, side});
      const bool same = before != limits_.end() && before->second.bytes_per_second == *rate;
      limits.emplace(std::pair(node, side), same ? before->second : Limit{*rate, CopyPacer(*rate)});
    }
  }
  limits_ = std::move(limits);
}

MonoTime ReplicationThrottle::Count(NodeId node, Side side, size_t bytes, MonoTime now) {
  MutexLock lock(mutex_);
  const auto found = limits_.find({node, side});
  if (found == limits_.end()) return now;
  found->second.pacer.Reserve(bytes, now);
  return found->second.pacer.Reserve(0, now);
}

}  // namespace garam
