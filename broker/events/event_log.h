// The recent events of this broker, in memory. DescribeEvents serves them.
//
// Each kind of event has its own limit, and so have the rebalances of each group. Equal changes to
// many partitions are merged, so a failover of any size adds a few dozen events.
//
// Threads:   any; one mutex.
// Ownership: the clock outlives it.
#pragma once

#include <array>
#include <cstddef>
#include <cstdint>
#include <deque>
#include <list>
#include <map>
#include <string>
#include <string_view>
#include <vector>

#include "common/clock.h"
#include "common/mutex.h"
#include "common/types/broker_event.h"

namespace garam {

class EventLog {
 public:
  static constexpr size_t kEventsPerKindMax = 256;
  static constexpr size_t kRebalancesMax = 2000;
  static constexpr size_t kRebalancesPerGroupMax = 50;
  // Longer than any topic name.
  static constexpr size_t kTextBytesMax = 255;
  // Changes with the same kind, cause and broker are merged for this long after the first one, into
  // one event for each of the first topics and one for all others.
  static constexpr int64_t kMergeMs = 500;
  static constexpr size_t kMergedTopicsMax = 32;
  static constexpr size_t kListedPartitionsMax = 16;

  // The fields are those of BrokerEvent.
  struct Change {
    EventKind kind = EventKind::kStarted;
    std::string_view cause{};
    int32_t broker = -1;
    int64_t epoch = -1;
    int64_t duration_us = -1;
  };
  struct Page {
    std::vector<BrokerEvent> events{};  // In the order of their ids.
    EventCursor next{};
  };

  explicit EventLog(const Clock& clock) : clock_(clock), started_ms_(clock.WallMs()) {}

  void Add(const Change& change);
  void AddForPartition(const Change& change, std::string_view topic, int32_t partition);
  // Sets the kind, id and times of `event`, and cuts its texts.
  void AddRebalance(std::string_view group, BrokerEvent event);

  // The events that are new or have changed since `after`. It leaves out groups whose id was cut,
  // because access to them cannot be checked.
  Page Read(EventCursor after) const;
  Page ReadRebalances(std::string_view group, EventCursor after) const;

 private:
  struct Rebalance {
    std::string key;  // In groups_.
    BrokerEvent event;
  };
  using Rebalances = std::list<Rebalance>;

  BrokerEvent& Append(const Change& change, int64_t now_ms) ABSL_EXCLUSIVE_LOCKS_REQUIRED(mutex_);
  BrokerEvent& EventToExtend(const Change& change, std::string_view topic, int64_t now_ms)
      ABSL_EXCLUSIVE_LOCKS_REQUIRED(mutex_);
  void DropOldestRebalance(const std::string& key) ABSL_EXCLUSIVE_LOCKS_REQUIRED(mutex_);
  int64_t SequenceOf(EventCursor cursor) const;

  const Clock& clock_;
  const int64_t started_ms_;
  mutable Mutex mutex_;
  int64_t sequence_ ABSL_GUARDED_BY(mutex_) = 0;
  std::array<std::deque<BrokerEvent>, static_cast<size_t>(EventKind::kRebalance)> by_kind_
      ABSL_GUARDED_BY(mutex_);
  Rebalances rebalances_ ABSL_GUARDED_BY(mutex_);
  // The oldest first.
  std::map<std::string, std::vector<Rebalances::iterator>> groups_ ABSL_GUARDED_BY(mutex_);
};

}  // namespace garam
