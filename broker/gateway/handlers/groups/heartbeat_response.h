// The response to ConsumerGroupHeartbeat and ShareGroupHeartbeat, which have the same fields.
//
// Threads: the request's shard.
#pragma once

#include <string>
#include <utility>

#include "absl/status/statusor.h"
#include "broker/gateway/error_map.h"
#include "broker/gateway/request.h"
#include "coordinator/groups/consumer/consumer_types.h"

namespace garam {

template <class Response>
void RespondToHeartbeat(Request& request, absl::StatusOr<ConsumerHeartbeatAnswer> result) {
  Response response;
  if (!result.ok()) {
    response.error_code = ToErrorCode(result.status());
    response.error_message = std::string(result.status().message());
    return request.Answer(response);
  }
  response.member_id = std::move(result->member_id);
  response.member_epoch = result->epoch;
  response.heartbeat_interval_ms = result->heartbeat_interval_ms;
  if (result->assignment) {
    response.assignment.emplace();
    for (auto& [topic, partitions] : *result->assignment) {
      response.assignment->topic_partitions.push_back({topic, std::move(partitions)});
    }
  }
  request.Answer(response);
}

}  // namespace garam
