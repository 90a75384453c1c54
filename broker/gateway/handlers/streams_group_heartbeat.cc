// StreamsGroupHeartbeat: how the threads of a Kafka Streams application join, stay, learn which
// tasks they are to work on, and leave. The topics that the application keeps for itself are made
// here.
#include "proto/kafka/streams_group_heartbeat.h"

#include <algorithm>
#include <memory>
#include <utility>

#include "absl/strings/str_cat.h"
#include "broker/gateway/error_map.h"
#include "broker/gateway/handlers/group_calls.h"
#include "broker/gateway/handlers/handlers.h"
#include "common/status.h"
#include "coordinator/groups/streams/task_rows.h"
#include "coordinator/metadata/cluster_level.h"
#include "coordinator/metadata/controller.h"
#include "coordinator/metadata/features.h"

namespace garam {
namespace {

using kafka::StreamsGroupHeartbeatRequest;
using kafka::StreamsGroupHeartbeatResponse;
using RequestedTopic = StreamsGroupHeartbeatRequest::TopicInfo;

constexpr Duration kControllerWait = Millis(5000);

// What Kafka tells of its own settings where nothing is set. No task waits for its state to catch
// up here, so nothing hangs on them.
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
  // Members may say them in another order.
  std::sort(topology.subtopologies.begin(), topology.subtopologies.end(),
            [](const auto& a, const auto& b) { return a.subtopology_id < b.subtopology_id; });
  return topology;
}

absl::Status CheckTopicOfApplication(std::string_view name) {
  if (IsInternalTopic(name)) {
    return MakeError(Errc::kStreamsInvalidTopology,
                     absl::StrCat("A topology cannot use ", std::string(name),
                                  ", which belongs to the brokers."));
  }
  const absl::Status status = CheckTopicName(name);
  if (status.ok()) return absl::OkStatus();
  return MakeError(Errc::kStreamsInvalidTopology, std::string(status.message()));
}

absl::Status CheckTopicsOf(const StreamsGroupHeartbeatRequest::Topology& topology) {
  for (const auto& part : topology.subtopologies) {
    for (const auto* const names : {&part.source_topics, &part.repartition_sink_topics}) {
      for (const std::string_view name : *names) RETURN_IF_ERROR(CheckTopicOfApplication(name));
    }
    for (const auto* const topics :
         {&part.repartition_source_topics, &part.state_changelog_topics}) {
      for (const RequestedTopic& topic : *topics)
        RETURN_IF_ERROR(CheckTopicOfApplication(topic.name));
    }
  }
  return absl::OkStatus();
}

// Each is kept in more memory than it came in.
absl::Status CheckTaskCount(const StreamsGroupHeartbeatRequest& message) {
  size_t tasks = message.task_offsets ? message.task_offsets->size() : 0;
  for (const auto* const rows : {&message.active_tasks, &message.standby_tasks}) {
    if (!*rows) continue;
    for (const auto& row : **rows) tasks += row.partitions.size();
  }
  if (tasks <= 2 * kTasksMax) return absl::OkStatus();
  return InvalidRequest("The member names more tasks than a topology may have.");
}

absl::StatusOr<std::optional<TaskSet>> ToOwned(const StreamsGroupHeartbeatRequest& message) {
  if (!message.active_tasks && !message.standby_tasks && !message.warmup_tasks) return std::nullopt;
  if (!message.active_tasks || !message.standby_tasks || !message.warmup_tasks) {
    return InvalidRequest("If one task-type is non-null, all must be non-null.");
  }
  if (!message.warmup_tasks->empty()) {
    return InvalidRequest("This broker gives out no warmup tasks: WarmupTasks must be empty.");
  }
  return TaskSet{FromRows(*message.active_tasks), FromRows(*message.standby_tasks)};
}

absl::StatusOr<StreamsHeartbeat> ToHeartbeat(const Request& request,
                                             const StreamsGroupHeartbeatRequest& message) {
  RETURN_IF_ERROR(CheckTaskCount(message));
  if (message.topology) RETURN_IF_ERROR(CheckTopicsOf(*message.topology));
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
    heartbeat.restored.emplace();
    for (const auto& task : *message.task_offsets) {
      heartbeat.restored->insert({std::string(task.subtopology_id), task.partition});
    }
  }
  heartbeat.endpoints_epoch = message.endpoint_information_epoch;
  heartbeat.shuts_down = message.shutdown_application;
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

void Fill(StreamsGroupHeartbeatResponse& response, StreamsAnswer answer, int16_t version) {
  response.member_id = std::move(answer.member_id);
  response.member_epoch = answer.epoch;
  response.heartbeat_interval_ms = answer.heartbeat_interval_ms;
  response.task_offset_interval_ms = kTaskOffsetIntervalMs;
  if (version >= kFirstVersionWithLongLag) {
    response.acceptable_recovery_lag = kAcceptableRecoveryLag;
  } else {
    response.acceptable_recovery_lag_legacy = kAcceptableRecoveryLag;
  }
  response.status.emplace();
  for (StreamsStatus& status : answer.statuses) {
    response.status->push_back({static_cast<int8_t>(status.code), std::move(status.detail)});
  }
  if (answer.tasks) {
    ToRows(answer.tasks->active, response.active_tasks.emplace());
    ToRows(answer.tasks->standby, response.standby_tasks.emplace());
    response.warmup_tasks.emplace();
  }
  response.endpoint_information_epoch = answer.endpoints_epoch;
  if (!answer.endpoints) return;
  response.partitions_by_user_endpoint.emplace();
  for (EndpointPartitions& endpoint : *answer.endpoints) {
    response.partitions_by_user_endpoint->push_back(
        {{std::move(endpoint.endpoint.host), endpoint.endpoint.port},
         ToPartitions(endpoint.active),
         ToPartitions(endpoint.standby)});
  }
}

void RespondToStreamsMember(Request& request, absl::StatusOr<StreamsAnswer> answer) {
  StreamsGroupHeartbeatResponse response;
  if (answer.ok()) {
    Fill(response, *std::move(answer), request.version());
  } else {
    response.error_code = ToErrorCode(answer.status());
    response.error_message = std::string(answer.status().message());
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

// Says in the status of missing topics why they cannot be made.
void AddFailures(const std::vector<absl::StatusOr<CreatedTopic>>& results, StreamsAnswer& answer) {
  std::string failures;
  for (size_t i = 0; i < results.size(); ++i) {
    // Another member's heartbeat may have been the first.
    if (results[i].ok() || ErrcOf(results[i].status()) == Errc::kTopicExists) continue;
    absl::StrAppend(&failures, failures.empty() ? "" : ", ", answer.missing_topics[i].name, " (",
                    std::string(results[i].status().message()), ")");
  }
  if (failures.empty()) return;
  for (StreamsStatus& status : answer.statuses) {
    if (status.code != StreamsStatusCode::kMissingInternalTopics) continue;
    absl::StrAppend(&status.detail, "; Creation failed: ", failures, ".");
  }
}

// The member is answered after that: its next heartbeat finds the topics.
void MakeMissingTopics(const RequestPtr& request, absl::StatusOr<StreamsAnswer> answer) {
  if (!answer.ok() || answer->missing_topics.empty()) {
    return RespondToStreamsMember(*request, std::move(answer));
  }
  Broker& broker = request->broker();
  std::vector<TopicSpec> specs = ToSpecs(answer->missing_topics);
  broker.AskController(CreateTopics{std::move(specs)}, broker.clock().Mono() + kControllerWait,
                       request->services().shard,
                       [request, answer = *std::move(answer)](
                           const std::vector<absl::StatusOr<CreatedTopic>>& results) mutable {
                         AddFailures(results, answer);
                         RespondToStreamsMember(*request, std::move(answer));
                       });
}

void SendToCoordinator(const RequestPtr& request, const std::string& group,
                       StreamsHeartbeat heartbeat) {
  CallCoordinator<StreamsAnswer>(
      *request, group,
      [group, heartbeat = std::move(heartbeat)](
          GroupCoordinator& groups,
          absl::AnyInvocable<void(absl::StatusOr<StreamsAnswer>) &&> done) mutable {
        groups.Heartbeat(group, heartbeat, std::move(done));
      },
      [request](absl::StatusOr<StreamsAnswer> answer) {
        MakeMissingTopics(request, std::move(answer));
      });
}

// The first release cannot read the records of streams groups. So their first use puts their
// cluster level in force, by confirming `version`, the level of streams.version. While that fails,
// the request is answered with an error that clients retry.
void WhenClusterLevelInForce(const RequestPtr& request, int16_t version, Task then) {
  Broker& broker = request->broker();
  const std::shared_ptr<const MetadataImage> image = broker.image();
  if (ClusterLevelOf(*image) >= kTransactionsLevel) return std::move(then)();
  const auto refuse = [request](const absl::Status& why) {
    RespondToStreamsMember(*request,
                           MakeError(Errc::kCoordinatorNotAvailable, std::string(why.message())));
  };
  const absl::Status understood = RequireLevel(*image, kTransactionsLevel, "streams groups");
  if (!understood.ok()) return refuse(understood);
  // As a downgrade, the update cannot enable a feature that an operator has just disabled.
  const FeatureUpdate confirmation{std::string(kStreamsVersionFeature), version,
                                   FeatureUpdateKind::kSafeDowngrade};
  broker.AskController(UpdateFeatures{{confirmation}}, broker.clock().Mono() + kControllerWait,
                       request->services().shard,
                       [refuse, then = std::move(then)](const absl::Status& status) mutable {
                         if (!status.ok()) return refuse(status);
                         std::move(then)();
                       });
}

}  // namespace

void HandleStreamsGroupHeartbeat(RequestPtr request) {
  const auto message = request->Decode<StreamsGroupHeartbeatRequest>();
  if (!message.has_value()) return;
  const int16_t version = FeatureLevelOf(*request->broker().image(), kStreamsVersionFeature);
  if (version < 1) {
    return RespondToStreamsMember(
        *request, MakeError(Errc::kUnsupportedVersion,
                            "the feature streams.version is at 0: raise it to 1, or "
                            "set group.protocol=classic"));
  }
  absl::StatusOr<StreamsHeartbeat> heartbeat = ToHeartbeat(*request, *message);
  if (!heartbeat.ok()) return RespondToStreamsMember(*request, heartbeat.status());
  if (absl::Status status = CheckHeartbeat(message->group_id, *heartbeat); !status.ok()) {
    return RespondToStreamsMember(*request, std::move(status));
  }
  WhenClusterLevelInForce(request, version,
                          [request, group = std::string(message->group_id),
                           heartbeat = *std::move(heartbeat)]() mutable {
                            SendToCoordinator(request, group, std::move(heartbeat));
                          });
}

}  // namespace garam
