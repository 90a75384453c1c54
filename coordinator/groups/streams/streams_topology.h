// What a topology comes to on the topics that there are: how many tasks it has, and which topics it
// still needs.
//
// Pure. Threads: any.
#pragma once

#include <cstdint>
#include <map>
#include <optional>
#include <string>
#include <vector>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "coordinator/groups/group_topics.h"
#include "coordinator/groups/streams/streams_types.h"

namespace garam {

// Of a topology; so many a member may name.
inline constexpr size_t kTasksMax = 100'000;
// Of a subtopology and of a process: they are kept with each task. Kafka Streams sends a number and
// a UUID.
inline constexpr size_t kStreamsIdBytesMax = 64;

struct TopologyPlan {
  struct Subtopology {
    int32_t tasks = 0;
    bool is_stateful = false;  // Only such tasks have standby tasks.
    std::vector<std::string> inputs{};
  };
  std::map<std::string, Subtopology> subtopologies{};  // Empty until all topics are there.
  std::map<std::string, int32_t> partitions{};         // By topic, internal ones included.
  std::optional<StreamsStatus> trouble{};              // With the topics. Nothing: it can run.
  std::vector<InternalTopic> missing{};
};

// What can be said of a topology without knowing the topics. kInvalidRequest,
// kStreamsInvalidTopology.
absl::Status CheckTopology(const StreamsTopology& topology);

// Of a topology that has passed CheckTopology. kStreamsInvalidTopology where its number of tasks
// cannot be told, or is too large.
absl::StatusOr<TopologyPlan> PlanTopology(const StreamsTopology& topology,
                                          const GroupTopics& topics);

// Changes when one of the topology's topics does.
int64_t HashTopicsOf(const StreamsTopology& topology, const GroupTopics& topics);

// Whether the subtopology reads `topic`.
bool Reads(const StreamsTopology::Subtopology& subtopology, const std::string& topic);

}  // namespace garam
