// AlterReplicaLogDirs: a broker has one data folder, where all its replicas are. Asking for that
// one changes nothing and succeeds.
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

// Where each partition is wanted: the last folder that names it.
using WantedFolders = std::map<std::string, std::map<int32_t, std::string>>;

WantedFolders WantedBy(const AlterReplicaLogDirsRequest& message) {
  WantedFolders wanted;
  for (const auto& dir : message.dirs) {
    for (const auto& topic : dir.topics) {
      for (const int32_t partition : topic.partitions) {
        wanted[std::string(topic.name)][partition] = dir.path;
      }
    }
  }
  return wanted;
}

// kafka-reassign-partitions waits for a new replica on REPLICA_NOT_AVAILABLE, and on no other code.
ErrorCode ErrorOfReplica(const absl::Status& found) {
  const ErrorCode code = ToErrorCode(found);
  return code == ErrorCode::kNotLeaderOrFollower ? ErrorCode::kReplicaNotAvailable : code;
}

void AnswerFor(Request& request, const WantedFolders& wanted,
               const absl::StatusOr<LogFolder>& folder) {
  AlterReplicaLogDirsResponse response;
  for (const auto& [name, partitions] : wanted) {
    auto& topic = response.results.emplace_back();
    topic.topic_name = name;
    for (const auto& [index, path] : partitions) {
      auto& partition = topic.partitions.emplace_back();
      partition.partition_index = index;
      if (!folder.ok()) {
        partition.error_code = ToErrorCode(folder.status());
      } else if (path != folder->path) {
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
  request->broker().DescribeFolder(
      request->services().shard,
      [request, wanted = WantedBy(*message)](const absl::StatusOr<LogFolder>& folder) {
        AnswerFor(*request, wanted, folder);
      });
}

}  // namespace garam
