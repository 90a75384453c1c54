// An event that a broker has recorded (broker/events/event_log.h), as the broker and its clients
// see it.
#pragma once

#include <cstdint>
#include <string>
#include <vector>

namespace garam {

// The numbers are those of the DescribeEvents response. A newer broker may send others.
enum class EventKind : int8_t {
  kStarted = 0,
  kStopping = 1,
  kBrokerDown = 2,         // Causes: "disconnected", "silent", "hung_disk", "slow_disk", "network".
  kBrokerUp = 3,           // Causes: "connected", "restarted", "recovered".
  kControllerElected = 4,  // Causes: "start", "timeout", "transfer", "unclean".
  kLeaderElected = 5,      // The same causes.
  kLeftIsr = 6,            // Causes: "unreachable", "behind", "reassigned".
  kJoinedIsr = 7,
  kReadOnly = 8,
  kWritable = 9,
  kRebalance = 10,  // Causes: "join", "leave", "timeout", "metadata".
};

struct BrokerEvent {
  int64_t id = 0;        // Unique within one run of a broker.
  int64_t sequence = 0;  // Increases when more partitions are added to the event.
  int64_t time_ms = 0;   // By the broker's wall clock. For a rebalance, its end.
  EventKind kind = EventKind::kStarted;
  std::string cause{};
  // The broker that went down or came up, the previous leader, or the replica whose ISR membership
  // changed.
  int32_t broker = -1;
  int64_t epoch = -1;        // The highest new term, or the group's generation or epoch.
  int64_t duration_us = -1;  // The longest time without a leader, or the time of the rebalance.

  // Equal changes to several partitions within a short time are one event.
  std::string topic{};                // Empty for the remaining topics of a large change.
  std::vector<int32_t> partitions{};  // The first few.
  int32_t partition_count = 0;
  int64_t last_time_ms = 0;

  // Of a rebalance. Long texts are cut.
  std::string group{};
  std::string protocol{};   // "classic", "consumer" or "streams".
  std::string member_id{};  // The member that joined, left or timed out.
  std::string client_id{};
  int32_t members = 0;
  int32_t moved = -1;  // Partitions or active tasks that got a new owner; -1 if unknown.
};

// The client traffic of a broker since it started.
struct BrokerTraffic {
  int64_t records_in = 0;
  int64_t bytes_in = 0;
  int64_t bytes_out = 0;
};

// The position after the events that a reader has. The default is the beginning.
struct EventCursor {
  int64_t started_ms = 0;  // Identifies a run of the broker. Another run is read from its start.
  int64_t sequence = 0;
};

}  // namespace garam
