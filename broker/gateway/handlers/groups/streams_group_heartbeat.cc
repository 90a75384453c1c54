// StreamsGroupHeartbeat: the threads of a Kafka Streams application use it to join a group, receive
// their tasks and leave. This handler also creates the application's missing internal topics.
#include "proto/kafka/streams_group_heartbeat.h"

#include <algorithm>
#include <memory>
#include <utility>

#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "broker/gateway/error_map.h"
#include "broker/gateway/handlers/group_calls.h"
#include "broker/gateway/handlers/groups/group_features.h"
#include "broker/gateway/handlers/groups/topology_topics.h"
#include "broker/gateway/handlers/handlers.h"
#include "broker/gateway/handlers/topic_creation.h"
#include "common/status.h"
#include "coordinator/groups/streams/task_ids.h"
#include "coordinator/metadata/controller/controller.h"
#include "coordinator/metadata/controller/features.h"
#include "coordinator/metadata/image/topic_name.h"

namespace garam {
namespace {

using kafka::StreamsGroupHeartbeatRequest;
using kafka::StreamsGroupHeartbeatResponse;
using RequestedTopic = StreamsGroupHeartbeatRequest::TopicInfo;

constexpr Duration kControllerWait = Millis(5000);

// Kafka's defaults, for the response. Garam assigns no warmup tasks, so it does not use them.
constexpr int32_t kTaskOffsetIntervalMs = 60'000;
constexpr int32_t kAcceptableRecoveryLag = 10'000;
constexpr int16_t kFirstVersionWithLongLag = 1;

std::vector<std::string> ToStrings(const std::vector<std::string_view>& texts) {
  return {texts.begin(), texts.end()};
}

std::vector<StreamsTopology::TopicInfo> ToTopics(const std::vector<RequestedTopic>& from) {
  std::vector<StreamsTopology::TopicInfo> topics;
  for (const RequestedTopic& topic : from) {
    auto& to = topics.emplace_back();
    to.name = topic.name;
    to.partitions = topic.partitions;
    to.replication_factor = topic.replication_factor;
    for (const auto& config : topic.topic_configs) {
      to.topic_configs.push_back({std::string(config.key), std::string(config.value)});
    }
  }
  return topics;
}

StreamsTopology ToTopology(const StreamsGroupHeartbeatRequest::Topology& from) {
  StreamsTopology topology;
  topology.epoch = from.epoch;
  for (const auto& subtopology : from.subtopologies) {
    auto& to = topology.subtopologies.emplace_back();
    to.subtopology_id = subtopology.subtopology_id;
    to.source_topics = ToStrings(subtopology.source_topics);
    to.source_topic_regex = ToStrings(subtopology.source_topic_regex);
    to.state_changelog_topics = ToTopics(subtopology.state_changelog_topics);
    to.repartition_sink_topics = ToStrings(subtopology.repartition_sink_topics);
    to.repartition_source_topics = ToTopics(subtopology.repartition_source_topics);
    for (const auto& group : subtopology.copartition_groups) {
      to.copartition_groups.push_back(
          {group.source_topics, group.source_topic_regex, group.repartition_source_topics});
    }
  }
  // Members may list the subtopologies in different orders.
  std::sort(topology.subtopologies.begin(), topology.subtopologies.end(),
            [](const auto& a, const auto& b) { return a.subtopology_id < b.subtopology_id; });
  return topology;
}

absl::Status CheckTopicOfApplication(std::string_view name) {
  if (IsInternalTopic(name)) {
    return MakeError(Errc::kStreamsInvalidTopology,
                     absl::StrCat("A topology cannot use ", std::string(name),
                                  ", which is an internal topic of the brokers."));
  }
  const absl::Status status = CheckTopicName(name);
  if (status.ok()) return absl::OkStatus();
  return MakeError(Errc::kStreamsInvalidTopology, std::string(status.message()));
}

// Checks the caller's rights, and the names of the topics.
absl::Status CheckStreamsAccess(Request& request, const StreamsGroupHeartbeatRequest& message) {
  RETURN_IF_ERROR(CheckAccess(request, AclOperation::kRead, AclResource::Group(message.group_id)));
  if (!message.topology) return absl::OkStatus();
  const std::vector<std::string_view> topics = TopicsOfTopology(*message.topology);
  for (const std::string_view name : topics) RETURN_IF_ERROR(CheckTopicOfApplication(name));
  return CheckTopicsOfGroup(request, topics);
}

// Limits the number of tasks before they are put into sets, which take more memory than the
// request.
absl::Status CheckTaskCount(const StreamsGroupHeartbeatRequest& message) {
  size_t tasks = message.task_offsets ? message.task_offsets->size() : 0;
  for (const auto* const entries : {&message.active_tasks, &message.standby_tasks}) {
    if (!*entries) continue;
    for (const auto& entry : **entries) tasks += entry.partitions.size();
  }
  if (tasks <= 2 * kTasksMax) return absl::OkStatus();
  return InvalidRequest("The heartbeat lists more tasks than a topology may have.");
}

absl::StatusOr<std::optional<TaskSet>> ToOwned(const StreamsGroupHeartbeatRequest& message) {
  if (!message.active_tasks && !message.standby_tasks && !message.warmup_tasks) return std::nullopt;
  if (!message.active_tasks || !message.standby_tasks || !message.warmup_tasks) {
    return InvalidRequest("If one task-type is non-null, all must be non-null.");
  }
  if (!message.warmup_tasks->empty()) {
    return InvalidRequest("This broker does not assign warmup tasks: WarmupTasks must be empty.");
  }
  return TaskSet{FromTaskIds(*message.active_tasks), FromTaskIds(*message.standby_tasks)};
}

absl::StatusOr<StreamsHeartbeat> ToHeartbeat(const Request& request,
                                             const StreamsGroupHeartbeatRequest& message) {
  RETURN_IF_ERROR(CheckTaskCount(message));
  StreamsHeartbeat heartbeat;
  ASSIGN_OR_RETURN(heartbeat.owned, ToOwned(message));
  heartbeat.member_id = message.member_id;
  heartbeat.epoch = message.member_epoch;
  heartbeat.instance_id = message.instance_id;
  heartbeat.rack = message.rack_id;
  heartbeat.rebalance_timeout_ms = message.rebalance_timeout_ms;
  if (message.topology) heartbeat.topology = ToTopology(*message.topology);
  heartbeat.process_id = message.process_id;
  if (message.user_endpoint) {
    heartbeat.endpoint = {std::string(message.user_endpoint->host), message.user_endpoint->port};
  }
  if (message.client_tags) {
    heartbeat.tags.emplace();
    for (const auto& tag : *message.client_tags) {
      (*heartbeat.tags)[std::string(tag.key)] = tag.value;
    }
  }
  if (message.task_offsets) {
    heartbeat.tasks_on_disk.emplace();
    for (const auto& task : *message.task_offsets) {
      heartbeat.tasks_on_disk->insert({std::string(task.subtopology_id), task.partition});
    }
  }
  heartbeat.endpoints_epoch = message.endpoint_information_epoch;
  heartbeat.shutdown_application = message.shutdown_application;
  heartbeat.client_id = request.client_id();
  heartbeat.client_host = request.client_host();
  return heartbeat;
}

std::vector<StreamsGroupHeartbeatResponse::TopicPartition> ToPartitions(
    const std::map<std::string, std::vector<int32_t>>& from) {
  std::vector<StreamsGroupHeartbeatResponse::TopicPartition> partitions;
  for (const auto& [topic, numbers] : from) partitions.push_back({topic, numbers});
  return partitions;
}

void Fill(StreamsGroupHeartbeatResponse& response, StreamsHeartbeatResult result, int16_t version) {
  response.member_id = std::move(result.member_id);
  response.member_epoch = result.epoch;
  response.heartbeat_interval_ms = result.heartbeat_interval_ms;
  response.task_offset_interval_ms = kTaskOffsetIntervalMs;
  if (version >= kFirstVersionWithLongLag) {
    response.acceptable_recovery_lag = kAcceptableRecoveryLag;
  } else {
    response.acceptable_recovery_lag_legacy = kAcceptableRecoveryLag;
  }
  response.status.emplace();
  for (StreamsStatus& status : result.statuses) {
    response.status->push_back({static_cast<int8_t>(status.code), std::move(status.detail)});
  }
  if (result.tasks) {
    ToTaskIds(result.tasks->active, response.active_tasks.emplace());
    ToTaskIds(result.tasks->standby, response.standby_tasks.emplace());
    response.warmup_tasks.emplace();
  }
  response.endpoint_information_epoch = result.endpoints_epoch;
  if (!result.endpoints) return;
  response.partitions_by_user_endpoint.emplace();
  for (EndpointPartitions& endpoint : *result.endpoints) {
    response.partitions_by_user_endpoint->push_back(
        {{std::move(endpoint.endpoint.host), endpoint.endpoint.port},
         ToPartitions(endpoint.active),
         ToPartitions(endpoint.standby)});
  }
}

void RespondToStreamsMember(Request& request, absl::StatusOr<StreamsHeartbeatResult> result) {
  StreamsGroupHeartbeatResponse response;
  if (result.ok()) {
    Fill(response, *std::move(result), request.version());
  } else {
    response.error_code = ToErrorCode(result.status());
    response.error_message = std::string(result.status().message());
  }
  request.Answer(response);
}

std::vector<TopicSpec> ToSpecs(const std::vector<InternalTopic>& topics) {
  std::vector<TopicSpec> specs;
  for (const InternalTopic& topic : topics) {
    TopicSpec& spec = specs.emplace_back();
    spec.name = topic.name;
    spec.num_partitions = topic.partitions;
    if (topic.replication_factor > 0) spec.replication_factor = topic.replication_factor;
    for (const auto& [key, value] : topic.configs) spec.configs.push_back({key, value});
  }
  return specs;
}

void ExplainMissingTopics(const std::string& reason, StreamsHeartbeatResult& result) {
  for (StreamsStatus& status : result.statuses) {
    if (status.code != StreamsStatusCode::kMissingInternalTopics) continue;
    absl::StrAppend(&status.detail, "; ", reason, ".");
  }
}

// Audits the created topics, and adds the errors of the others to the status.
void ReportCreations(Request& request, const std::vector<absl::StatusOr<CreatedTopic>>& results,
                     StreamsHeartbeatResult& result) {
  std::string failures;
  for (size_t i = 0; i < results.size(); ++i) {
    const std::string& name = result.missing_topics[i].name;
    if (results[i].ok()) AuditTopicCreation(request, name);
    // Another member's heartbeat may have created the topic.
    if (results[i].ok() || ErrcOf(results[i].status()) == Errc::kTopicExists) continue;
    const absl::Status error = CreationErrorFor(request, name, results[i].status());
    absl::StrAppend(&failures, failures.empty() ? "" : ", ", name, " (",
                    std::string(error.message()), ")");
  }
  if (!failures.empty()) ExplainMissingTopics("Creation failed: " + failures, result);
}

// Responds only after creating the topics, so that the member's next heartbeat finds them.
void CreateMissingTopics(const RequestPtr& request, absl::StatusOr<StreamsHeartbeatResult> result) {
  if (!result.ok() || result->missing_topics.empty()) {
    return RespondToStreamsMember(*request, std::move(result));
  }
  // As in Kafka, no topic is created unless the caller may create all of them.
  std::vector<std::string> denied;
  for (const InternalTopic& topic : result->missing_topics) {
    if (!MayCreateTopic(*request, topic.name)) denied.push_back(topic.name);
  }
  if (!denied.empty()) {
    ExplainMissingTopics("Unauthorized to CREATE on topics " + absl::StrJoin(denied, ","), *result);
    return RespondToStreamsMember(*request, std::move(result));
  }
  Broker& broker = request->broker();
  std::vector<TopicSpec> specs = ToSpecs(result->missing_topics);
  broker.AskController(CreateTopics{std::move(specs)}, broker.clock().Mono() + kControllerWait,
                       request->services().shard,
                       [request, result = *std::move(result)](
                           const std::vector<absl::StatusOr<CreatedTopic>>& results) mutable {
                         ReportCreations(*request, results, result);
                         RespondToStreamsMember(*request, std::move(result));
                       });
}

void SendToCoordinator(const RequestPtr& request, const std::string& group,
                       StreamsHeartbeat heartbeat) {
  CallCoordinator<StreamsHeartbeatResult>(
      *request, group,
      [group, heartbeat = std::move(heartbeat)](
          GroupCoordinator& groups,
          absl::AnyInvocable<void(absl::StatusOr<StreamsHeartbeatResult>) &&> done) mutable {
        groups.Heartbeat(group, heartbeat, std::move(done));
      },
      [request](absl::StatusOr<StreamsHeartbeatResult> result) {
        CreateMissingTopics(request, std::move(result));
      });
}

}  // namespace

void HandleStreamsGroupHeartbeat(RequestPtr request) {
  const auto message = request->Decode<StreamsGroupHeartbeatRequest>();
  if (!message.has_value()) return;
  if (FeatureLevelOf(*request->broker().image(), kStreamsVersionFeature) < 1) {
    return RespondToStreamsMember(
        *request, MakeError(Errc::kUnsupportedVersion,
                            "the feature streams.version is at 0: raise it to 1, or "
                            "set group.protocol=classic"));
  }
  if (absl::Status access = CheckStreamsAccess(*request, *message); !access.ok()) {
    return RespondToStreamsMember(*request, std::move(access));
  }
  absl::StatusOr<StreamsHeartbeat> heartbeat = ToHeartbeat(*request, *message);
  if (!heartbeat.ok()) return RespondToStreamsMember(*request, heartbeat.status());
  if (absl::Status status = CheckHeartbeat(message->group_id, *heartbeat); !status.ok()) {
    return RespondToStreamsMember(*request, std::move(status));
  }
  EnsureFeatureClusterLevel(request, kStreamsVersionFeature,
                            [request, group = std::string(message->group_id),
                             heartbeat = *std::move(heartbeat)](absl::Status level) mutable {
                              if (!level.ok())
                                return RespondToStreamsMember(*request, std::move(level));
                              SendToCoordinator(request, group, std::move(heartbeat));
                            });
}

}  // namespace garam
