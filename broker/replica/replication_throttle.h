// Limits the replication rate of a topic's throttled replicas (leader.replication.throttled.rate
// and follower.replication.throttled.rate, which kafka-reassign-partitions --throttle sets). Code
// that transfers data to such a replica counts the bytes here, and waits until the returned time.
//
// It counts only this broker's traffic. Other brokers count what they send to the same replica
// themselves.
//
// Threads: any.
#pragma once

#include <cstddef>
#include <map>
#include <utility>

#include "broker/replica/copy_pacer.h"
#include "common/clock.h"
#include "common/ids.h"
#include "common/mutex.h"
#include "coordinator/metadata/image/metadata_image.h"

namespace garam {

class ReplicationThrottle {
 public:
  enum class Side { kLeader, kFollower };

  // Adopts the brokers' rates from `image`.
  void ApplyConfig(const MetadataImage& image);
  // Counts `bytes` that `node` sent (kLeader) or received (kFollower). Returns when the next bytes
  // may be transferred.
  MonoTime Count(NodeId node, Side side, size_t bytes, MonoTime now);

 private:
  struct Limit {
    int64_t bytes_per_second;
    CopyPacer pacer;
  };

  Mutex mutex_;
  // Brokers without a limit have no entry.
  std::map<std::pair<NodeId, Side>, Limit> limits_ ABSL_GUARDED_BY(mutex_);
};

}  // namespace garam
