// Reads the recent events of one broker (the Garam-only API DescribeEvents).
//
// Threads: those of Client.
// Errors:  those of Client. Apache Kafka and older brokers fail with UNSUPPORTED_VERSION.
#pragma once

#include <cstdint>
#include <string>
#include <vector>

#include "absl/status/statusor.h"
#include "client/core/client.h"
#include "common/types/broker_event.h"

namespace garam::client {

struct BrokerEvents {
  std::vector<BrokerEvent> events{};  // In the order of their ids, so the oldest is first.
  EventCursor next{};
  int64_t now_ms = 0;       // The broker's wall clock.
  int32_t controller = -1;  // -1 if the broker knows of none.
  BrokerTraffic traffic{};
};

// The events that are new or have changed since `after`. It needs Describe on the cluster, and
// leaves out the topics and groups that the caller may not describe.
absl::StatusOr<BrokerEvents> DescribeEvents(Client& client, int32_t broker, EventCursor after = {});

// The recent rebalances of `group` that the broker `target` has coordinated. Target::Group(group)
// is the current coordinator. It needs only Describe on the group.
absl::StatusOr<BrokerEvents> DescribeRebalances(Client& client, const Target& target,
                                                const std::string& group);

}  // namespace garam::client
