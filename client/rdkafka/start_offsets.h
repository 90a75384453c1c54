// Finds the offset at which a consumer starts in each partition, as Kafka's consumer does when it
// is assigned one. librdkafka does not report that offset, so it could not be committed, and it has
// no by_duration strategy.
//
// Threads:   one.
// Ownership: the client and the clock must outlive it.
// Errors:    if a partition's leader does not respond, librdkafka resets its offset later.
#pragma once

#include <cstdint>
#include <map>
#include <set>
#include <string>
#include <vector>

#include "client/core/client.h"
#include "client/core/record.h"
#include "client/rdkafka/settings.h"
#include "common/clock.h"

namespace garam::rdkafka {

class StartOffsets {
 public:
  using Offsets = std::map<client::TopicPartition, int64_t>;

  StartOffsets(ConsumerSettings settings, client::Client& client, const Clock& clock)
      : settings_(std::move(settings)), client_(client), clock_(clock) {}

  // The topic did not exist when the consumer looked for it, so all of its records are new.
  void AddNewTopic(const std::string& topic) { new_topics_.insert(topic); }

  // False if librdkafka's own reset has the same effect.
  bool AreNeeded() const;

  // `committed` has each newly assigned partition, with a negative offset if none is committed. The
  // result has the partitions whose offset is reset, with an offset or client::kEarliest.
  Offsets Find(const Offsets& committed);

  // `given` has an offset, client::kEarliest or client::kLatest for each partition that is assigned
  // without a group. The result has the offsets that replace them. librdkafka would look up either
  // end of a log only after 500 ms, and so skip the records that are written meanwhile.
  Offsets FindGiven(const Offsets& given);

  // With by_duration, a partition whose offset was not found is read from its beginning. True for
  // its records before the first one that is recent enough.
  bool IsTooOld(const client::Record& record);

 private:
  using Partitions = std::vector<client::TopicPartition>;

  // Leaves out the partitions for which the request fails.
  Offsets List(const Partitions& partitions, int64_t time);
  Offsets FindByDuration(const Offsets& committed);

  const ConsumerSettings settings_;
  client::Client& client_;
  const Clock& clock_;
  std::set<std::string> new_topics_;
  std::map<client::TopicPartition, int64_t> start_times_ms_;  // For IsTooOld.
};

}  // namespace garam::rdkafka
