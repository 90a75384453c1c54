// Metadata: brokers, topics, leaders; and the creation of topics by their first use.
#include <algorithm>
#include <map>
#include <memory>
#include <optional>
#include <set>
#include <utility>

#include "broker/gateway/error_map.h"
#include "broker/gateway/handlers/cluster_view.h"
#include "broker/gateway/handlers/handlers.h"
#include "broker/gateway/handlers/large_response.h"
#include "broker/gateway/handlers/leader_wait.h"
#include "broker/gateway/handlers/topic_creation.h"
#include "coordinator/metadata/controller/controller.h"
#include "coordinator/metadata/image/topic_name.h"
#include "proto/kafka/metadata.h"

namespace garam {
namespace {

using kafka::ErrorCode;
using kafka::MetadataRequest;
using kafka::MetadataResponse;

// How long a first use waits for its topic; afterwards the client asks again by itself.
constexpr Duration kCreationWait = Millis(2000);
constexpr Duration kCatchUpWait = Millis(2000);
// What a partition takes while the answer is made, more or less.
constexpr size_t kPartitionBytes = 256;
constexpr int kPartitionsPerTurn = 200;

// The oldest version names only replicas that are alive, and says that there are others.
void LeaveOutOffline(MetadataResponse::MetadataResponsePartition& partition) {
  const auto& offline = partition.offline_replicas;
  for (std::vector<int32_t>* nodes : {&partition.replica_nodes, &partition.isr_nodes}) {
    const size_t left_out = std::erase_if(*nodes, [&offline](int32_t node) {
      return std::find(offline.begin(), offline.end(), node) != offline.end();
    });
    if (left_out > 0 && partition.error_code == ErrorCode::kNone)
      partition.error_code = ErrorCode::kReplicaNotAvailable;
  }
}

std::shared_ptr<const TopicImage> FindRequested(
    const MetadataImage& image, const MetadataRequest::MetadataRequestTopic& topic) {
  return topic.topic_id.IsZero() ? image.FindTopic(topic.name.value_or(""))
                                 : image.FindTopic(topic.topic_id);
}

class MetadataOperation : public std::enable_shared_from_this<MetadataOperation> {
 public:
  MetadataOperation(RequestPtr request, MetadataRequest message)
      : request_(std::move(request)), message_(std::move(message)) {}

  void Start() {
    std::vector<TopicSpec> specs = TopicsToCreate();
    // A consumer's last question can wait behind its fetch. It must not bring back a topic that was
    // deleted since.
    if (specs.empty() || request_->ClientIsGone()) return RespondAfterCatchUp();
    Broker& broker = request_->broker();
    std::vector<std::string> names;
    for (const TopicSpec& spec : specs) names.push_back(spec.name);
    broker.AskController(
        CreateTopics{std::move(specs)}, broker.clock().Mono() + kCreationWait,
        request_->services().shard,
        [self = shared_from_this(),
         names = std::move(names)](std::vector<absl::StatusOr<CreatedTopic>> results) {
          std::vector<std::string> created;
          for (size_t i = 0; i < names.size(); ++i) {
            self->creation_.emplace(names[i], results[i].status());
            if (!results[i].ok()) continue;
            created.push_back(names[i]);
            AuditTopicCreation(*self->request_, names[i]);
          }
          WhenLeadersStand(self->request_, std::move(created), [self] { self->Answer(); });
        });
  }

 private:
  bool WantsAll() const {
    return !message_.topics.has_value() || (request_->version() == 0 && message_.topics->empty());
  }

  bool IsVisible(std::string_view topic) const {
    return AllowedQuietly(*request_, AclOperation::kDescribe, AclResource::Topic(topic));
  }

  // Also notes the topics that the caller may not create.
  std::vector<TopicSpec> TopicsToCreate() {
    std::vector<TopicSpec> specs;
    if (WantsAll() || !message_.allow_auto_topic_creation ||
        !request_->broker().config().auto_create_topics) {
      return specs;
    }
    const std::shared_ptr<const MetadataImage> image = request_->broker().image();
    std::set<std::string_view> seen;
    for (const auto& topic : *message_.topics) {
      if (!topic.topic_id.IsZero() || !topic.name.has_value()) continue;
      if (image->FindTopic(*topic.name) != nullptr || !IsVisible(*topic.name)) continue;
      if (!seen.insert(*topic.name).second) continue;
      if (!MayCreateTopic(*request_, *topic.name)) {
        not_creatable_.insert(*topic.name);
      } else if (CheckTopicName(*topic.name).ok()) {
        specs.emplace_back().name = *topic.name;
      }
    }
    return specs;
  }

  // A restarted broker lacks the topics and partitions that were created while it was down. If it
  // is slow to catch up, it serves the topics that it has.
  void RespondAfterCatchUp() {
    Broker& broker = request_->broker();
    if (!broker.is_catching_up() || (!WantsAll() && message_.topics->empty())) {
      return AnswerAfterPing();
    }
    const auto is_missing = [image = broker.image()](const auto& topic) {
      return FindRequested(*image, topic) == nullptr;
    };
    const bool lacks_topic = !WantsAll() && std::ranges::any_of(*message_.topics, is_missing);
    const auto is_ready = [&broker, lacks_topic] {
      return lacks_topic ? !broker.is_catching_up() : !broker.is_starting();
    };
    WhenHolds(request_, broker.clock().Mono() + kCatchUpWait, is_ready,
              [self = shared_from_this()] { self->AnswerAfterPing(); });
  }

  // librdkafka may notice a leader's crash before this broker does. If the response still names
  // that leader, it does not ask again for up to a second.
  void AnswerAfterPing() {
    if (WantsAll() || message_.topics->empty()) return Answer();
    if (!request_->caller().software->is_librdkafka) return AnswerAfterFailover();
    request_->broker().PingPeers(request_->services().shard,
                                 [self = shared_from_this()] { self->AnswerAfterFailover(); });
  }

  // A client that is told "no leader" asks again after 100 ms or more, which is much longer than
  // the election takes.
  void AnswerAfterFailover() {
    if (!request_->broker().is_failing_over()) return Answer();
    std::set<std::string> names;
    const std::shared_ptr<const MetadataImage> image = request_->broker().image();
    for (const auto& asked : *message_.topics) {
      const std::shared_ptr<const TopicImage> topic = FindRequested(*image, asked);
      if (topic != nullptr && IsVisible(topic->name)) names.insert(topic->name);
    }
    WhenFailoverEnds(request_, {names.begin(), names.end()},
                     [self = shared_from_this()] { self->Answer(); });
  }

  void Answer() {
    const std::shared_ptr<const MetadataImage> image = request_->broker().image();
    AnswerCluster(*image);
    if (WantsAll()) {
      image->ForEachTopic([this](const std::shared_ptr<const TopicImage>& topic) {
        if (IsVisible(topic->name)) AddTopic(topic);
      });
    } else {
      AddNamed(*image);
    }
    size_t partitions = 0;
    for (const auto& topic : topics_) partitions += topic == nullptr ? 0 : topic->partitions.size();
    WithResponseMemory(request_, partitions * kPartitionBytes, [self = shared_from_this()] {
      RunInChunks(self->request_, [self] { return self->DescribeSome(); });
    });
  }

  // A broker that has just gone stays listed, for librdkafka. UIs and commands, which name no
  // topic, would wait for it. The Java share consumer would ignore the partitions' new leaders.
  void AnswerCluster(const MetadataImage& image) {
    const Broker& broker = request_->broker();
    const bool only_alive =
        request_->caller().software->is_java || (!WantsAll() && message_.topics->empty());
    for (const BrokerRow& row : BrokerRows(broker, image, request_->listener())) {
      if (only_alive ? !row.alive : !row.listed) continue;
      auto& answer = response_.brokers.emplace_back();
      answer.node_id = row.node.value();
      answer.host = row.endpoint->host;
      answer.port = row.endpoint->port;
      answer.rack = row.image->rack;
    }
    response_.cluster_id = image.cluster_id();
    response_.controller_id = ControllerId(broker);
    if (message_.include_cluster_authorized_operations)
      response_.cluster_authorized_operations =
          AuthorizedOperationsOn(*request_, AclResource::Cluster());
  }

  // Each once, however often it is named.
  void AddNamed(const MetadataImage& image) {
    std::set<std::pair<TopicId, std::string_view>> seen;
    for (const auto& asked : *message_.topics) {
      const bool by_id = !asked.topic_id.IsZero();
      if (!by_id && !asked.name.has_value()) continue;
      if (!seen.emplace(asked.topic_id, by_id ? "" : *asked.name).second) continue;
      const std::shared_ptr<const TopicImage> topic =
          by_id ? image.FindTopic(asked.topic_id) : image.FindTopic(*asked.name);
      if (topic == nullptr && by_id) {
        AddError(asked, ErrorCode::kUnknownTopicId);
        continue;
      }
      const std::string_view name = by_id ? std::string_view(topic->name) : *asked.name;
      if (!Allowed(*request_, AclOperation::kDescribe, AclResource::Topic(name)) ||
          (topic == nullptr && not_creatable_.contains(name))) {
        AddError(asked, ErrorCode::kTopicAuthorizationFailed);
      } else if (topic == nullptr) {
        AddError(asked, MissingCode(name));
        AddOperations(name);  // They would apply to a topic of that name.
      } else {
        AddTopic(topic);
      }
    }
  }

  // Completes the last topic of the response.
  void AddOperations(std::string_view topic) {
    if (!message_.include_topic_authorized_operations) return;
    response_.topics.back().topic_authorized_operations =
        AuthorizedOperationsOn(*request_, AclResource::Topic(topic));
  }

  void AddTopic(const std::shared_ptr<const TopicImage>& topic) {
    topics_.push_back(topic);
    auto& answer = response_.topics.emplace_back();
    answer.name = topic->name;
    answer.topic_id = topic->id;
    answer.is_internal = topic->internal();
    AddOperations(topic->name);
  }

  // The response has no name or id but the request's.
  void AddError(const MetadataRequest::MetadataRequestTopic& asked, ErrorCode error) {
    topics_.push_back(nullptr);
    auto& answer = response_.topics.emplace_back();
    answer.name = std::nullopt;
    const bool is_hidden_id =
        !asked.topic_id.IsZero() && error == ErrorCode::kTopicAuthorizationFailed;
    if (asked.name.has_value() && !is_hidden_id) answer.name = std::string(*asked.name);
    // Only newer versions have a null for the name of an unknown id.
    if (!answer.name.has_value() && request_->version() < 12) answer.name.emplace();
    answer.topic_id = asked.topic_id;
    answer.error_code = error;
  }

  // The partitions of a turn; answers with the last. False: that was it.
  bool DescribeSome() {
    int left = kPartitionsPerTurn;
    for (; next_topic_ < topics_.size(); ++next_topic_, next_partition_ = 0) {
      const auto& topic = topics_[next_topic_];
      if (topic == nullptr) continue;
      auto& partitions = response_.topics[next_topic_].partitions;
      partitions.resize(topic->partitions.size());
      for (; next_partition_ < partitions.size(); ++next_partition_) {
        if (left-- == 0) return true;
        DescribePartition(request_->broker(), *topic, static_cast<int32_t>(next_partition_),
                          partitions[next_partition_]);
        if (request_->version() == 0) LeaveOutOffline(partitions[next_partition_]);
      }
    }
    if (HoldsUpProducer()) request_->SuggestAnotherBroker();
    request_->Answer(response_);
    return false;
  }

  // Whether this broker is alone and knows no leader for something that a producer requests.
  // The producer would keep asking on the same connection.
  bool HoldsUpProducer() const {
    if (WantsAll() || !message_.allow_auto_topic_creation) return false;
    const auto lacks_leader = [](const auto& topic) {
      return topic.partitions.empty() ||
             std::ranges::any_of(topic.partitions,
                                 [](const auto& each) { return each.leader_id < 0; });
    };
    const Broker& broker = request_->broker();
    return std::ranges::any_of(response_.topics, lacks_leader) && broker.controller() == kNoNode &&
           broker.live_brokers().size() <= 1;
  }

  // Why a topic is not there.
  ErrorCode MissingCode(std::string_view name) const {
    if (const absl::Status status = CheckTopicName(name); !status.ok()) return ToErrorCode(status);
    auto created = creation_.find(name);
    if (created == creation_.end()) return ErrorCode::kUnknownTopicOrPartition;
    const absl::Status& status = created->second;
    if (status.ok()) return ErrorCode::kLeaderNotAvailable;
    switch (ErrcOf(status)) {
      case Errc::kInvalidReplicationFactor: {
        // Brokers that have formed this cluster a moment ago are still on their way into it.
        const std::shared_ptr<const MetadataImage> image = request_->broker().image();
        if (image->brokers().size() < image->ExpectedBrokers())
          return ErrorCode::kLeaderNotAvailable;
        return ToErrorCode(status);
      }
      case Errc::kInvalidTopicName:
      case Errc::kInvalidPartitions:
      case Errc::kInvalidConfig:
        return ToErrorCode(status);
      default:
        // No controller or no live broker just now, or another client was first.
        return ErrorCode::kLeaderNotAvailable;
    }
  }

  const RequestPtr request_;
  const MetadataRequest message_;  // Its strings live in the request.
  std::map<std::string, absl::Status, std::less<>> creation_;
  std::set<std::string_view> not_creatable_;
  MetadataResponse response_;
  std::vector<std::shared_ptr<const TopicImage>> topics_;  // By the answer's; null: missing.
  size_t next_topic_ = 0;                                  // To be described.
  size_t next_partition_ = 0;
};

}  // namespace

void HandleMetadata(RequestPtr request) {
  std::optional<MetadataRequest> message = request->Decode<MetadataRequest>();
  if (!message.has_value()) return;
  std::make_shared<MetadataOperation>(std::move(request), *std::move(message))->Start();
}

}  // namespace garam
