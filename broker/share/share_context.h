// The resources of all share partitions of a broker, and the context of one share partition.
#pragma once

#include <algorithm>
#include <atomic>
#include <cstdint>
#include <memory>
#include <string>
#include <utility>

#include "broker/share/share_group_memory.h"
#include "broker/share/share_metrics.h"
#include "broker/share/share_service.h"
#include "common/escape.h"

namespace garam {

// Threads: any.
struct ShareResources {
  explicit ShareResources(ShareService::Env environment) : env(std::move(environment)) {}

  bool may_open() const { return bytes() < env.bytes_max; }
  // One group can fill three quarters of the memory, so it cannot keep the windows of the others
  // small. All large windows leave an eighth, so that more share partitions can be loaded.
  bool windows_may_grow(size_t group_bytes) const {
    const size_t used = bytes();
    return used < env.bytes_max / 8 * 7 && group_bytes < 3 * (env.bytes_max - used);
  }
  size_t bytes() const {
    return static_cast<size_t>(metrics.bytes.load(std::memory_order_relaxed));
  }
  // An increasing number, for a fetch or a ShareOwner.
  int64_t NextId() { return ++last_id; }

  const ShareService::Env env;
  ShareMetrics metrics;
  std::atomic<int64_t> last_id{0};
  ShareGroupMemory group_memory;
};

// Threads: the partition's shard.
struct ShareContext {
  Executor& executor() const { return *resources.env.executors[shard]; }
  ShareBackend& backend() const { return resources.env.backend; }
  MonoTime now() const { return resources.env.clock.Mono(); }
  std::shared_ptr<const ShareSettings> settings() const {
    return backend().SettingsOf(key.group, shard);
  }
  // For log lines, e.g. "share group workers, orders-3".
  std::string name() const {
    return "share group " + EscapeControls(key.group) + ", " + partition->topic() + "-" +
           std::to_string(key.partition);
  }

  ShareResources& resources;
  const SharePartitionKey key;
  const std::shared_ptr<Partition> partition;
  const size_t shard;
};

// The delay before a failed call is repeated. It stays short for as long as an election takes.
class RetryDelay {
 public:
  explicit RetryDelay(Duration longest) : longest_(longest) {}

  // Call it after each failure. The delay is a quarter of the time since the first one.
  Duration Next(MonoTime now) {
    if (!std::exchange(failing_, true)) since_ = now;
    return std::clamp<Duration>((now - since_) / 4, Millis(10), longest_);
  }
  void Reset() { failing_ = false; }

 private:
  const Duration longest_;
  bool failing_ = false;
  MonoTime since_;
};

}  // namespace garam
