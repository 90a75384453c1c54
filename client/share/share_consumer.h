// A member of a share group (KIP-932).
//
// Background threads send the heartbeats, refresh the metadata, and fetch from each leader, so
// neither a blocked application nor a slow broker delays the others. The consumer holds at most one
// response of each leader. The next fetch from that leader carries its acknowledgements.
//
// Threads:   one, except for Wake. The callbacks run inside Poll and Close.
// Ownership: `network` must be thread-safe, and live as long as the process if Close can time out.
// Errors:    KafkaError. Failed connections and retriable errors are retried without a limit.
#pragma once

#include <functional>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "absl/status/statusor.h"
#include "client/share/share_consumer_settings.h"
#include "client/share/share_delivery.h"

namespace garam::client {

struct ShareConsumerState;

struct AcknowledgeResult {
  TopicPartition partition{};
  std::vector<AcknowledgedRange> ranges{};
  ShareCall call{};
  // After an error, the broker may still have applied the acknowledgements. They are not resent.
  absl::Status status{};
};

class ShareConsumer {
 public:
  struct Events {
    std::function<void(std::string_view)> warn;
    // Receives the result of every acknowledgement, unless Close times out.
    std::function<void(const AcknowledgeResult&)> acknowledged;
  };

  // Joins the group and starts to fetch.
  ShareConsumer(ShareConsumerSettings settings, std::vector<std::string> topics, Network& network,
                Events events);
  // Calls Close.
  ~ShareConsumer();
  ShareConsumer(const ShareConsumer&) = delete;
  ShareConsumer& operator=(const ShareConsumer&) = delete;

  // Submits the acknowledgements of the previous delivery, and returns the next one. It is valid
  // until the next Poll or Close. Null after `timeout` or Wake. An error is fatal.
  absl::StatusOr<ShareDelivery*> Poll(milliseconds timeout);
  // Makes the current or the next Poll return. Any thread may call it.
  void Wake();

  // Sends the remaining acknowledgements, releases all other records, and leaves the group. It
  // waits for the fetches in flight. Returns false if the brokers have not responded by `timeout`;
  // the threads then end on their own.
  bool Close(milliseconds timeout = milliseconds(30'000));

  // When the coordinator first assigned a partition to this member.
  std::optional<Time> first_assigned() const;

 private:
  void SubmitCurrent();
  void RunCallbacks();

  const std::shared_ptr<ShareConsumerState> state_;  // Shared with the threads.
  const Events events_;
  std::optional<ShareDelivery> current_;
  std::optional<bool> closed_in_time_;
};

}  // namespace garam::client
