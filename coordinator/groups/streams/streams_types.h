// Streams groups (KIP-1071) in the coordinator's own terms: what is kept of one, what a member
// asks, and what it is told.
//
// A topology is what a Kafka Streams application does with records. It has subtopologies, and each
// of these has a task for every partition of its input.
#pragma once

#include <compare>
#include <cstdint>
#include <map>
#include <optional>
#include <set>
#include <string>
#include <utility>
#include <vector>

#include "coordinator/groups/consumer/consumer_types.h"
#include "coordinator/groups/group_types.h"
#include "proto/kafka/streams_group_records.h"

namespace garam {

// As it is stored.
using StreamsTopology = kafka::StreamsGroupTopologyValue;

struct TaskId {
  std::string subtopology{};
  int32_t partition = 0;
  friend auto operator<=>(const TaskId&, const TaskId&) = default;
};

// An active task reads and writes. A standby task keeps a copy of its state in another process.
struct TaskSet {
  std::set<TaskId> active{};
  std::set<TaskId> standby{};
  friend bool operator==(const TaskSet&, const TaskSet&) = default;
};

struct HeldTasks {
  std::map<TaskId, int32_t> active{};  // With the epoch in which the task came to the member.
  std::set<TaskId> standby{};
  bool empty() const { return active.empty() && standby.empty(); }
  friend bool operator==(const HeldTasks&, const HeldTasks&) = default;
};

// Where others reach a process that can be asked for its state.
struct StreamsEndpoint {
  std::string host{};
  uint16_t port = 0;
  friend bool operator==(const StreamsEndpoint&, const StreamsEndpoint&) = default;
};

// What a member says of itself. It is a thread: several may be of one process.
struct StreamsMemberMetadata {
  std::optional<std::string> instance_id{};
  std::optional<std::string> rack{};
  std::string client_id{};
  std::string client_host{};
  int32_t rebalance_timeout_ms = -1;
  int32_t topology_epoch = 0;
  std::string process_id{};
  std::optional<StreamsEndpoint> endpoint{};
  std::map<std::string, std::string> tags{};  // Of the process: where it is.
  friend bool operator==(const StreamsMemberMetadata&, const StreamsMemberMetadata&) = default;
};

struct StreamsMember {
  StreamsMemberMetadata facts{};
  int32_t epoch = 0;           // kPauseEpoch while a static member is away.
  int32_t previous_epoch = 0;  // A member that missed an answer still comes with this one.
  MemberState state = MemberState::kStable;
  HeldTasks assigned{};
  HeldTasks revoking{};  // It has them until it says that it has not.
  friend bool operator==(const StreamsMember&, const StreamsMember&) = default;
};

using TaskAssignment = std::map<std::string, TaskSet>;  // By member: every one.

// What is stored of a group.
struct StreamsGroupState {
  int32_t epoch = 0;  // One more whenever a new assignment is due.
  int64_t topics_hash = 0;
  int32_t validated_topology_epoch = -1;          // -1: some of its topics are not as they must be.
  std::map<std::string, std::string> settings{};  // That the last assignment hung on.
  std::optional<StreamsTopology> topology{};
  int32_t assignment_epoch = 0;  // The group's epoch when `target` was made.
  int64_t assigned_at_ms = 0;    // 0: never.
  std::map<std::string, StreamsMember> members{};
  TaskAssignment target{};
};

// A StreamsGroupHeartbeat. Nothing: as it was.
struct StreamsHeartbeat {
  std::string member_id{};
  int32_t epoch = kJoinEpoch;
  std::optional<std::string> instance_id{};
  std::optional<std::string> rack{};
  int32_t rebalance_timeout_ms = -1;
  std::optional<StreamsTopology> topology{};
  std::optional<TaskSet> owned{};
  std::optional<std::string> process_id{};
  std::optional<StreamsEndpoint> endpoint{};
  std::optional<std::map<std::string, std::string>> tags{};
  std::optional<std::set<TaskId>> restored{};  // Whose state the process has on its disk.
  int32_t endpoints_epoch = -1;                // Of the endpoints that it knows.
  bool shuts_down = false;                     // The whole application is to stop.
  std::string client_id{};
  std::string client_host{};
};

// Kafka's numbers.
enum class StreamsStatusCode : int8_t {
  kStaleTopology = 0,
  kMissingSourceTopics = 1,
  kIncorrectlyPartitionedTopics = 2,
  kMissingInternalTopics = 3,
  kShutdownApplication = 4,
  kAssignmentDelayed = 5,
  kMissingClientTags = 6,
};

// What a member is to know that is no error of its own.
struct StreamsStatus {
  StreamsStatusCode code = StreamsStatusCode::kStaleTopology;
  std::string detail{};
};

// A topic that the application keeps for itself, and that is to be made.
struct InternalTopic {
  std::string name{};
  int32_t partitions = 0;
  int16_t replication_factor = 0;  // 0: the cluster's.
  std::vector<std::pair<std::string, std::string>> configs{};
};

struct EndpointPartitions {
  StreamsEndpoint endpoint{};
  std::map<std::string, std::vector<int32_t>> active{};  // By topic.
  std::map<std::string, std::vector<int32_t>> standby{};
};

struct StreamsAnswer {
  std::string member_id{};
  int32_t epoch = 0;
  int32_t heartbeat_interval_ms = 0;
  std::vector<StreamsStatus> statuses{};
  std::optional<TaskSet> tasks{};  // Nothing: as it was told.
  int32_t endpoints_epoch = -1;
  std::optional<std::vector<EndpointPartitions>> endpoints{};  // Nothing: as it was told.
  std::vector<InternalTopic> missing_topics{};                 // For the caller to make.
};

// As StreamsGroupDescribe shows a group.
struct StreamsGroupDescription {
  struct Member {
    std::string id{};
    StreamsMemberMetadata facts{};
    int32_t epoch = 0;
    TaskSet assigned{};
    TaskSet target{};
  };
  std::string state{};
  int32_t epoch = 0;
  int32_t assignment_epoch = 0;
  std::optional<StreamsTopology> topology{};
  std::vector<Member> members{};
};

}  // namespace garam
