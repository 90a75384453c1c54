// DescribeEvents (Garam only): the recent events of this broker, and its traffic counters.
#include "proto/kafka/describe_events.h"

#include <utility>

#include "broker/events/event_log.h"
#include "broker/gateway/error_map.h"
#include "broker/gateway/handlers/handlers.h"

namespace garam {
namespace {

bool MaySeeEvent(Request& request, const BrokerEvent& event) {
  if (event.kind == EventKind::kRebalance) {
    return AllowedQuietly(request, AclOperation::kDescribe, AclResource::Group(event.group));
  }
  return event.topic.empty() ||
         AllowedQuietly(request, AclOperation::kDescribe, AclResource::Topic(event.topic));
}

void AddDescribedEvent(BrokerEvent event, kafka::DescribeEventsResponse& response) {
  auto& described = response.events.emplace_back();
  described.id = event.id;
  described.sequence = event.sequence;
  described.time_ms = event.time_ms;
  described.kind = static_cast<int8_t>(event.kind);
  described.cause = std::move(event.cause);
  described.broker_id = event.broker;
  described.epoch = event.epoch;
  described.duration_us = event.duration_us;
  described.topic = std::move(event.topic);
  described.partitions = std::move(event.partitions);
  described.partition_count = event.partition_count;
  described.last_time_ms = event.last_time_ms;
  described.group_id = std::move(event.group);
  described.protocol = std::move(event.protocol);
  described.member_id = std::move(event.member_id);
  described.client_id = std::move(event.client_id);
  described.members = event.members;
  described.moved = event.moved;
}

}  // namespace

void HandleDescribeEvents(RequestPtr request) {
  const auto message = request->Decode<kafka::DescribeEventsRequest>();
  if (!message.has_value()) return;
  kafka::DescribeEventsResponse response;
  const AclResource resource =
      message->group_id ? AclResource::Group(*message->group_id) : AclResource::Cluster();
  response.error_code = ToErrorCode(CheckAccess(*request, AclOperation::kDescribe, resource));
  if (response.error_code != kafka::ErrorCode::kNone) return request->Answer(response);

  const Broker& broker = request->broker();
  const EventCursor after{message->started_ms, message->after_sequence};
  EventLog::Page page;
  if (const EventLog* const log = broker.event_log()) {
    page = message->group_id ? log->ReadRebalances(*message->group_id, after) : log->Read(after);
  }
  response.started_ms = page.next.started_ms;
  response.last_sequence = page.next.sequence;
  response.now_ms = broker.clock().WallMs();
  if (!message->group_id) {
    const BrokerTraffic traffic = broker.traffic();
    response.controller_id = broker.controller().value();
    response.records_in = traffic.records_in;
    response.bytes_in = traffic.bytes_in;
    response.bytes_out = traffic.bytes_out;
    std::erase_if(page.events,
                  [&](const BrokerEvent& event) { return !MaySeeEvent(*request, event); });
  }
  for (BrokerEvent& event : page.events) AddDescribedEvent(std::move(event), response);
  request->Answer(response);
}

}  // namespace garam
