#include "client/requests/events.h"

#include <utility>

#include "common/status.h"
#include "proto/kafka/describe_events.h"

namespace garam::client {
namespace {

absl::StatusOr<BrokerEvents> RequestEvents(Client& client, const Target& target,
                                           const kafka::DescribeEventsRequest& request) {
  ASSIGN_OR_RETURN(auto response, client.Send<kafka::DescribeEventsResponse>(target, request));
  BrokerEvents result{.next = {response.started_ms, response.last_sequence},
                      .now_ms = response.now_ms,
                      .controller = response.controller_id,
                      .traffic = {response.records_in, response.bytes_in, response.bytes_out}};
  for (auto& event : response.events) {
    result.events.push_back({.id = event.id,
                             .sequence = event.sequence,
                             .time_ms = event.time_ms,
                             .kind = static_cast<EventKind>(event.kind),
                             .cause = std::move(event.cause),
                             .broker = event.broker_id,
                             .epoch = event.epoch,
                             .duration_us = event.duration_us,
                             .topic = std::move(event.topic),
                             .partitions = std::move(event.partitions),
                             .partition_count = event.partition_count,
                             .last_time_ms = event.last_time_ms,
                             .group = std::move(event.group_id),
                             .protocol = std::move(event.protocol),
                             .member_id = std::move(event.member_id),
                             .client_id = std::move(event.client_id),
                             .members = event.members,
                             .moved = event.moved});
  }
  return result;
}

}  // namespace

absl::StatusOr<BrokerEvents> DescribeEvents(Client& client, int32_t broker, EventCursor after) {
  kafka::DescribeEventsRequest request;
  request.started_ms = after.started_ms;
  request.after_sequence = after.sequence;
  return RequestEvents(client, Target::Node(broker), request);
}

absl::StatusOr<BrokerEvents> DescribeRebalances(Client& client, const Target& target,
                                                const std::string& group) {
  kafka::DescribeEventsRequest request;
  request.group_id = group;
  return RequestEvents(client, target, request);
}

}  // namespace garam::client
