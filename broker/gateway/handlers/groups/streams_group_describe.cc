// StreamsGroupDescribe: returns the topology, members and task assignments of streams groups.
#include "proto/kafka/streams_group_describe.h"

#include <string_view>
#include <utility>
#include <vector>

#include "broker/gateway/handlers/groups/describe_assigned_groups.h"
#include "broker/gateway/handlers/groups/topology_topics.h"
#include "broker/gateway/handlers/handlers.h"
#include "coordinator/groups/streams/task_ids.h"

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
  ToTaskIds(tasks.active, assignment.active_tasks);
  ToTaskIds(tasks.standby, assignment.standby_tasks);
  return assignment;
}

std::vector<std::string_view> TopicsOfStreams(const StreamsGroupDescription& group) {
  if (!group.topology) return {};
  return TopicsOfTopology(*group.topology);
}

void FillStreamsGroup(StreamsGroupDescribeResponse::DescribedGroup& described,
                      StreamsGroupDescription& group) {
  described.assignor_name = "sticky";
  if (group.topology) described.topology = ToTopology(*std::move(group.topology));
}

void FillStreamsMember(StreamsGroupDescribeResponse::Member& described,
                       StreamsGroupDescription::Member& member) {
  StreamsMemberMetadata& metadata = member.facts;
  described.topology_epoch = metadata.topology_epoch;
  described.process_id = std::move(metadata.process_id);
  if (metadata.endpoint) {
    described.user_endpoint = {std::move(metadata.endpoint->host), metadata.endpoint->port};
  }
  for (auto& [name, tag] : metadata.tags) described.client_tags.push_back({name, std::move(tag)});
  described.assignment = ToAssignment(member.assigned);
  described.target_assignment = ToAssignment(member.target);
}

}  // namespace

void HandleStreamsGroupDescribe(RequestPtr request) {
  DescribeAssignedGroups<kafka::StreamsGroupDescribeRequest, StreamsGroupDescribeResponse>(
      request, &GroupCoordinator::DescribeStreams, TopicsOfStreams, FillStreamsGroup,
      FillStreamsMember);
}

}  // namespace garam
