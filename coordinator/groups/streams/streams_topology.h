// Derives a topology's tasks, and the internal topics that it still needs, from the cluster's
// topics.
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
#include "coordinator/groups/base/group_topics.h"
#include "coordinator/groups/streams/streams_types.h"

namespace garam {

// The maximum number of tasks in a topology.
inline constexpr size_t kTasksMax = 100'000;
// The maximum length of a subtopology id or a process id, both of which are kept with each task.
// Kafka Streams sends a number and a UUID.
inline constexpr size_t kStreamsIdBytesMax = 64;

struct TopologyPlan {
  struct Subtopology {
    int32_t tasks = 0;
    bool is_stateful = false;  // Only stateful tasks have standby tasks.
    std::vector<std::string> inputs{};
  };
  std::map<std::string, Subtopology> subtopologies{};  // Empty while `topic_error` is set.
  std::map<std::string, int32_t> partitions{};         // By topic, internal ones included.
  std::optional<StreamsStatus> topic_error{};          // Set if the topology cannot run.
  std::vector<InternalTopic> missing{};
};

// The checks of a topology that do not depend on the cluster's topics. kInvalidRequest,
// kStreamsInvalidTopology.
absl::Status CheckTopology(const StreamsTopology& topology);

// `topology` must have passed CheckTopology. kStreamsInvalidTopology if the number of tasks cannot
// be determined or exceeds kTasksMax.
absl::StatusOr<TopologyPlan> PlanTopology(const StreamsTopology& topology,
                                          const GroupTopics& topics);

// A hash of the metadata of the topology's topics.
int64_t HashTopicsOf(const StreamsTopology& topology, const GroupTopics& topics);

// Whether the subtopology reads `topic`.
bool Reads(const StreamsTopology::Subtopology& subtopology, const std::string& topic);

}  // namespace garam
