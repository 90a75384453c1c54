// AlterReplicaLogDirs: a broker has one data directory, which holds all its replicas. A request for
// that directory succeeds and changes nothing.
#include "proto/kafka/alter_replica_log_dirs.h"

#include <map>
#include <memory>
#include <string>
#include <utility>

#include "broker/gateway/error_map.h"
#include "broker/gateway/handlers/handlers.h"

namespace garam {
namespace {

using kafka::AlterReplicaLogDirsRequest;
using kafka::AlterReplicaLogDirsResponse;
using kafka::ErrorCode;

// The requested directory by topic and partition. If a partition is named twice, the last one
// counts.
using RequestedDirs = std::map<std::string, std::map<int32_t, std::string>>;

RequestedDirs RequestedDirsOf(const AlterReplicaLogDirsRequest& message) {
  RequestedDirs requested;
  for (const auto& dir : message.dirs) {
    for (const auto& topic : dir.topics) {
      for (const int32_t partition : topic.partitions) {
        requested[std::string(topic.name)][partition] = dir.path;
      }
    }
  }
  return requested;
}

// kafka-reassign-partitions waits for a new replica on REPLICA_NOT_AVAILABLE, and on no other code.
ErrorCode ErrorOfReplica(const absl::Status& found) {
  const ErrorCode code = ToErrorCode(found);
  return code == ErrorCode::kNotLeaderOrFollower ? ErrorCode::kReplicaNotAvailable : code;
}

void RespondToAlterLogDirs(Request& request, const RequestedDirs& requested,
                           const absl::StatusOr<LogFolder>& directory) {
  AlterReplicaLogDirsResponse response;
  for (const auto& [name, partitions] : requested) {
    auto& topic = response.results.emplace_back();
    topic.topic_name = name;
    for (const auto& [index, path] : partitions) {
      auto& partition = topic.partitions.emplace_back();
      partition.partition_index = index;
      if (!directory.ok()) {
        partition.error_code = ToErrorCode(directory.status());
      } else if (path != directory->path) {
        partition.error_code = ErrorCode::kLogDirNotFound;
      } else {
        partition.error_code = ErrorOfReplica(request.broker().Find(name, index).status());
      }
    }
  }
  request.Answer(response);
}

}  // namespace

void HandleAlterReplicaLogDirs(RequestPtr request) {
  const auto message = request->Decode<AlterReplicaLogDirsRequest>();
  if (!message.has_value()) return;
  const absl::Status access = CheckAccess(*request, AclOperation::kAlter, AclResource::Cluster());
  if (!access.ok()) return RespondToAlterLogDirs(*request, RequestedDirsOf(*message), access);
  request->broker().DescribeFolder(
      request->services().shard,
      [request, requested = RequestedDirsOf(*message)](const absl::StatusOr<LogFolder>& directory) {
        RespondToAlterLogDirs(*request, requested, directory);
      });
}

}  // namespace garam
