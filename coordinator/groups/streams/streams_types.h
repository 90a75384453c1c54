// The coordinator's types for streams groups (KIP-1071): stored state, heartbeats and their
// results.
//
// A topology describes how a Kafka Streams application processes records. It consists of
// subtopologies, each of which has one task per input partition.
#pragma once

#include <compare>
#include <cstdint>
#include <map>
#include <optional>
#include <set>
#include <string>
#include <utility>
#include <vector>

#include "coordinator/groups/base/group_types.h"
#include "proto/kafka/streams_group_records.h"

namespace garam {

// The value of the topology record.
using StreamsTopology = kafka::StreamsGroupTopologyValue;

struct TaskId {
  std::string subtopology{};
  int32_t partition = 0;
  friend auto operator<=>(const TaskId&, const TaskId&) = default;
};

// An active task processes records. A standby task replicates its state in another process.
struct TaskSet {
  std::set<TaskId> active{};
  std::set<TaskId> standby{};
  friend bool operator==(const TaskSet&, const TaskSet&) = default;
};

struct HeldTasks {
  std::map<TaskId, int32_t> active{};  // The value is the epoch in which the member acquired it.
  std::set<TaskId> standby{};
  bool empty() const { return active.empty() && standby.empty(); }
  friend bool operator==(const HeldTasks&, const HeldTasks&) = default;
};

// The address at which a process serves interactive queries.
struct StreamsEndpoint {
  std::string host{};
  uint16_t port = 0;
  friend bool operator==(const StreamsEndpoint&, const StreamsEndpoint&) = default;
};

// The metadata that a member reports. A member is one thread, so several can share a process.
struct StreamsMemberMetadata {
  std::optional<std::string> instance_id{};
  std::optional<std::string> rack{};
  std::string client_id{};
  std::string client_host{};
  int32_t rebalance_timeout_ms = -1;
  int32_t topology_epoch = 0;
  std::string process_id{};
  std::optional<StreamsEndpoint> endpoint{};
  std::map<std::string, std::string> tags{};  // The process's client tags, such as its zone.
  friend bool operator==(const StreamsMemberMetadata&, const StreamsMemberMetadata&) = default;
};

struct StreamsMember {
  StreamsMemberMetadata facts{};
  int32_t epoch = 0;           // kPauseEpoch while a static member is away.
  int32_t previous_epoch = 0;  // A member that missed a response still sends this epoch.
  MemberState state = MemberState::kStable;
  HeldTasks assigned{};
  HeldTasks revoking{};  // Still owned, until the member acknowledges the revocation.
  friend bool operator==(const StreamsMember&, const StreamsMember&) = default;
};

using TaskAssignment = std::map<std::string, TaskSet>;  // By member id; has every member.

// The stored state of a group.
struct StreamsGroupState {
  int32_t epoch = 0;  // Increases whenever a new assignment is needed.
  int64_t topics_hash = 0;
  int32_t validated_topology_epoch = -1;          // -1: a topic is missing or misconfigured.
  std::map<std::string, std::string> settings{};  // The assignment settings of this epoch.
  std::optional<StreamsTopology> topology{};
  int32_t assignment_epoch = 0;  // The group epoch for which `target` was computed.
  int64_t assigned_at_ms = 0;    // 0: never.
  std::map<std::string, StreamsMember> members{};
  TaskAssignment target{};
};

// A StreamsGroupHeartbeat request. An absent field is unchanged since the last heartbeat.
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
  std::optional<std::set<TaskId>> tasks_on_disk{};  // Tasks whose state is on the process's disk.
  int32_t endpoints_epoch = -1;                     // The version of the member's endpoint list.
  bool shutdown_application = false;                // Asks all members to shut down.
  std::string client_id{};
  std::string client_host{};
};

// Kafka's status codes.
enum class StreamsStatusCode : int8_t {
  kStaleTopology = 0,
  kMissingSourceTopics = 1,
  kIncorrectlyPartitionedTopics = 2,
  kMissingInternalTopics = 3,
  kShutdownApplication = 4,
  kAssignmentDelayed = 5,
  kMissingClientTags = 6,
};

// A condition that is reported to a member without failing its heartbeat.
struct StreamsStatus {
  StreamsStatusCode code = StreamsStatusCode::kStaleTopology;
  std::string detail{};
};

// A repartition or changelog topic that must be created.
struct InternalTopic {
  std::string name{};
  int32_t partitions = 0;
  int16_t replication_factor = 0;  // 0: the cluster's default.
  std::vector<std::pair<std::string, std::string>> configs{};
};

struct EndpointPartitions {
  StreamsEndpoint endpoint{};
  std::map<std::string, std::vector<int32_t>> active{};  // By topic.
  std::map<std::string, std::vector<int32_t>> standby{};
};

struct StreamsHeartbeatResult {
  std::string member_id{};
  int32_t epoch = 0;
  int32_t heartbeat_interval_ms = 0;
  std::vector<StreamsStatus> statuses{};
  std::optional<TaskSet> tasks{};  // Absent if unchanged.
  int32_t endpoints_epoch = -1;
  std::optional<std::vector<EndpointPartitions>> endpoints{};  // Absent if unchanged.
  std::vector<InternalTopic> missing_topics{};                 // The caller must create these.
};

// The result of StreamsGroupDescribe for one group.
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
