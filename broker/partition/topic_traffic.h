// Per-topic metrics of the client traffic on this broker's partitions.
//
// Threads:   any.
// Ownership: the registry and the topic's partitions share the topic's counters, so the counters do
//            not decrease when a partition is removed.
#pragma once

#include <map>
#include <memory>
#include <string>

#include "common/metrics/metrics.h"
#include "common/mutex.h"
#include "common/types/broker_event.h"

namespace garam {

struct TopicTraffic {
  Counter records_in;
  Counter bytes_in;
  Counter bytes_out;
  Counter produces;
  Counter produces_refused;
  Counter fetches;
  Counter fetches_refused;

  void Add(const TopicTraffic& other);
};

class TopicTrafficRegistry {
 public:
  std::shared_ptr<TopicTraffic> Of(const std::string& topic);
  // Reports each topic and the broker's total. A topic that has no partition left on this broker
  // counts only in the total.
  void CollectMetrics(MetricSink& sink);
  // Without the internal topics, which coordinators write.
  BrokerTraffic Total() const;

 private:
  mutable Mutex mutex_;
  std::map<std::string, std::shared_ptr<TopicTraffic>> topics_ ABSL_GUARDED_BY(mutex_);
  TopicTraffic removed_topics_ ABSL_GUARDED_BY(mutex_);
};

}  // namespace garam
