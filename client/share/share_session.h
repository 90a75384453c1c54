// The client's side of a share session with one broker: it builds the requests.
//
// Threads:   one. Pure.
// Ownership: the requests refer to the strings of the session.
#pragma once

#include <cstdint>
#include <map>
#include <set>
#include <string>
#include <vector>

#include "client/share/share_consumer_settings.h"
#include "client/share/share_delivery.h"
#include "proto/kafka/share_acknowledge.h"
#include "proto/kafka/share_fetch.h"

namespace garam::client {

using ShareAcknowledgements = std::map<SharePartitionId, std::vector<AcknowledgedRange>>;

class ShareSession {
 public:
  // `settings` must outlive the session.
  ShareSession(const ShareConsumerSettings& settings, std::string member)
      : settings_(settings), member_(std::move(member)) {}

  bool is_open() const { return epoch_ != 0; }
  // Counts the sessions that Fetch has opened.
  int64_t number() const { return number_; }

  // Each of these assumes that the broker will accept the request. Call Reset if it does not.
  // Fetch opens the session if necessary. Acknowledgements need an open session, and Fetch takes
  // only those for `partitions`.
  kafka::ShareFetchRequest Fetch(const std::set<SharePartitionId>& partitions,
                                 const ShareAcknowledgements& acknowledgements);
  kafka::ShareAcknowledgeRequest Acknowledge(const ShareAcknowledgements& acknowledgements);
  // The broker releases the records that remain unacknowledged.
  kafka::ShareAcknowledgeRequest Close(const ShareAcknowledgements& acknowledgements);

  void Reset();

 private:
  int32_t TakeEpoch();

  const ShareConsumerSettings& settings_;
  const std::string member_;
  int32_t epoch_ = 0;
  int64_t number_ = 0;
  std::set<SharePartitionId> partitions_;
};

}  // namespace garam::client
