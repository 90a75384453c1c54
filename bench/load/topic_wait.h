// Waits until a topic reaches a state, to time creations, failovers and restarts.
//
// Threads: the caller's; the calls block.
// Errors:  kTimedOut at the deadline. Every other error is retried, since brokers may be starting.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "client/async/requests.h"
#include "common/status.h"

namespace garam::experiment {

// What must hold for every partition.
enum class TopicGoal {
  kLeaders,   // It has a leader other than the absent broker.
  kShrunk,    // The same, and the absent broker has left the ISR.
  kInSync,    // It has a leader, and all replicas are in the ISR.
  kWritable,  // It has acknowledged a record with acks=all.
};

// `name` is leaders, shrunk, in-sync or writable.
std::optional<TopicGoal> TopicGoalOf(std::string_view name);

struct TopicWait {
  std::vector<async::Endpoint> brokers;  // The metadata of each must show the goal.
  std::string topic;
  TopicGoal goal = TopicGoal::kLeaders;
  int32_t absent = -1;
  int64_t interval_ms = 10;
  int64_t timeout_ms = 60'000;
};

// Whether the metadata shows the goal. For kWritable, it can only show the leaders.
bool ShowsGoal(const async::TopicState& topic, TopicGoal goal, int32_t absent);

// Returns the topic's state at the end.
absl::StatusOr<async::TopicState> AwaitTopic(const TopicWait& wait);

}  // namespace garam::experiment
