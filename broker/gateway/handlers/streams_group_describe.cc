// StreamsGroupDescribe: streams groups, what their application does, and who works on what.
#include "proto/kafka/streams_group_describe.h"

#include <memory>
#include <utility>

#include "broker/gateway/error_map.h"
#include "broker/gateway/handlers/cluster_view.h"
#include "broker/gateway/handlers/group_calls.h"
#include "broker/gateway/handlers/handlers.h"
#include "coordinator/groups/streams/task_rows.h"

namespace garam {
namespace {

using kafka::StreamsGroupDescribeResponse;
using Topics = std::vector<StreamsGroupDescribeResponse::TopicInfo>;

Topics ToTopics(std::vector<StreamsTopology::TopicInfo> from) {
  Topics topics;
  for (auto& topic : from) {
    auto& to = topics.emplace_back();
    to.name = std::move(topic.name);
    to.partitions = topic.partitions;
    to.replication_factor = topic.replication_factor;
    for (auto& config : topic.topic_configs) {
      to.topic_configs.push_back({std::move(config.key), std::move(config.value)});
    }
  }
  return topics;
}

StreamsGroupDescribeResponse::Topology ToTopology(StreamsTopology from) {
  StreamsGroupDescribeResponse::Topology topology;
  topology.epoch = from.epoch;
  topology.subtopologies.emplace();
  for (auto& subtopology : from.subtopologies) {
    auto& to = topology.subtopologies->emplace_back();
    to.subtopology_id = std::move(subtopology.subtopology_id);
    to.source_topics = std::move(subtopology.source_topics);
    to.repartition_sink_topics = std::move(subtopology.repartition_sink_topics);
    to.state_changelog_topics = ToTopics(std::move(subtopology.state_changelog_topics));
    to.repartition_source_topics = ToTopics(std::move(subtopology.repartition_source_topics));
  }
  return topology;
}

StreamsGroupDescribeResponse::Assignment ToAssignment(const TaskSet& tasks) {
  StreamsGroupDescribeResponse::Assignment assignment;
  ToRows(tasks.active, assignment.active_tasks);
  ToRows(tasks.standby, assignment.standby_tasks);
  return assignment;
}

void Fill(StreamsGroupDescribeResponse::DescribedGroup& answer, StreamsGroupDescription group) {
  answer.group_state = std::move(group.state);
  answer.group_epoch = group.epoch;
  answer.assignment_epoch = group.assignment_epoch;
  answer.assignor_name = "sticky";
  if (group.topology) answer.topology = ToTopology(*std::move(group.topology));
  for (StreamsGroupDescription::Member& member : group.members) {
    auto& shown = answer.members.emplace_back();
    shown.member_id = std::move(member.id);
    shown.member_epoch = member.epoch;
    shown.instance_id = std::move(member.facts.instance_id);
    shown.rack_id = std::move(member.facts.rack);
    shown.client_id = std::move(member.facts.client_id);
    shown.client_host = std::move(member.facts.client_host);
    shown.topology_epoch = member.facts.topology_epoch;
    shown.process_id = std::move(member.facts.process_id);
    if (member.facts.endpoint) {
      shown.user_endpoint = {std::move(member.facts.endpoint->host), member.facts.endpoint->port};
    }
    for (auto& [name, tag] : member.facts.tags) shown.client_tags.push_back({name, std::move(tag)});
    shown.assignment = ToAssignment(member.assigned);
    shown.target_assignment = ToAssignment(member.target);
  }
}

}  // namespace

void HandleStreamsGroupDescribe(RequestPtr request) {
  const auto message = request->Decode<kafka::StreamsGroupDescribeRequest>();
  if (!message.has_value()) return;
  AnswerEachGroup<StreamsGroupDescription>(
      request, message->group_ids, &StreamsGroupDescribeResponse::groups,
      [](const GroupCoordinator& coordinator, const std::string& group,
         DoneWith<StreamsGroupDescription> done) {
        std::move(done)(coordinator.DescribeStreams(group));
      },
      [operations = message->include_authorized_operations](
          auto& answer, absl::StatusOr<StreamsGroupDescription> description) {
        if (description.ok()) {
          if (operations) answer.authorized_operations = kAllGroupOperations;
          Fill(answer, *std::move(description));
        } else {
          answer.error_code = ToErrorCode(description.status());
          answer.error_message = std::string(description.status().message());
        }
      });
}

}  // namespace garam
