// The checks of one share partition that hold when recoveries truncate its log. An offset can then
// name several records, so a record is identified by its offset and the leader epoch of its batch.
//
// Threads: the world's.
#pragma once

#include <cstdint>
#include <map>
#include <utility>

#include "common/ids.h"

namespace garam::sim {

class ShareTruncationLedger {
 public:
  using RecordId = std::pair<Offset, Term>;
  // The history of the partition at a broker, and the number of a request or response there.
  struct Event {
    int history = 0;
    uint64_t number = 0;
  };

  // Returns false if the record must not be delivered again. Two recoveries can remove a record and
  // then bring it back, which makes it new.
  bool OnDelivered(const RecordId& record, Event fetch) {
    epochs_[{fetch.history, record.first}] = record.second;
    const Event finished = finished_[record];
    const int recoveries = fetch.history - finished.history;
    return finished.number == 0 || finished.number > fetch.number || recoveries < 0 ||
           recoveries > 1;
  }
  // The broker has confirmed an accept or a reject.
  void OnFinished(Offset offset, Event response) {
    const auto epoch = epochs_.find({response.history, offset});
    if (epoch != epochs_.end()) finished_[{offset, epoch->second}] = response;
  }
  bool WasDelivered(const RecordId& record) const { return finished_.contains(record); }

 private:
  std::map<std::pair<int, Offset>, Term> epochs_;  // By history and offset.
  std::map<RecordId, Event> finished_;  // Every delivered record. Number 0: it is not finished.
};

}  // namespace garam::sim
