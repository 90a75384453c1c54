#include "client/verifiable/verifiable_membership.h"

#include <fmt/format.h>

#include <algorithm>
#include <random>

#include "client/requests/topics.h"
#include "client/verifiable/verifiable_assignors.h"
#include "proto/kafka/consumer_group_heartbeat.h"
#include "proto/kafka/heartbeat.h"
#include "proto/kafka/join_group.h"
#include "proto/kafka/sync_group.h"

namespace garam::client {
namespace {

using kafka::ErrorCode;

// The base class for both group protocols.
class BasicMembership : public GroupMembership {
 public:
  BasicMembership(Settings settings, Network& network, Events events)
      : settings_(std::move(settings)), network_(network), events_(std::move(events)) {
    identity_.instance_id = settings_.instance_id;
  }

  absl::Status Poll(Client& client) final {
    if (network_.Now() < next_heartbeat_) return absl::OkStatus();
    if (!has_looked_up_topic_ && settings_.may_create_topic) {
      // A missing topic is not an error: the member waits until it exists.
      const absl::Status status = LookUpTopic(client, settings_.topic, true).status();
      if (CodeOf(status) != ErrorCode::kUnknownTopicOrPartition) RETURN_IF_ERROR(status);
      has_looked_up_topic_ = true;
    }
    ASSIGN_OR_RETURN(const int32_t wait_ms, Heartbeat(client));
    next_heartbeat_ = network_.Now() + milliseconds(wait_ms);
    return absl::OkStatus();
  }

  const MemberIdentity& identity() const final { return identity_; }

 protected:
  // Returns how long to wait before the next call.
  virtual absl::StatusOr<int32_t> Heartbeat(Client& client) = 0;

  template <class Response, class Request>
  absl::StatusOr<Response> SendToCoordinator(Client& client, Request& request) const {
    request.group_id = settings_.group;
    request.member_id = identity_.id;
    return client.Send<Response>(Target::Group(settings_.group), request);
  }

  void RevokeAllBut(const Partitions& kept) {
    Partitions revoked = owned_;
    std::erase_if(revoked, [&](int32_t partition) { return kept.contains(partition); });
    std::erase_if(owned_, [&](int32_t partition) { return revoked.contains(partition); });
    if (!revoked.empty()) events_.revoked(revoked);
  }

  void Own(const Partitions& partitions) {
    Partitions added = partitions;
    std::erase_if(added, [&](int32_t partition) { return owned_.contains(partition); });
    owned_ = partitions;
    events_.assigned(added);
  }

  const Settings settings_;
  MemberIdentity identity_;
  Partitions owned_;

 private:
  Network& network_;
  const Events events_;
  Time next_heartbeat_{};
  bool has_looked_up_topic_ = false;
};

class ClassicMembership final : public BasicMembership {
 public:
  using BasicMembership::BasicMembership;

  absl::Status Leave(Client& client) override {
    RevokeAllBut({});
    if (identity_.id.empty() || identity_.instance_id) return absl::OkStatus();
    return RemoveMembers(client, settings_.group, {identity_});
  }

 private:
  using PartitionCounts = std::map<std::string, int32_t>;

  absl::StatusOr<int32_t> Heartbeat(Client& client) override {
    const absl::Status status = has_joined_ ? KeepAlive(client) : Join(client);
    const ErrorCode code = CodeOf(status);
    if (code == ErrorCode::kRebalanceInProgress || code == ErrorCode::kIllegalGeneration ||
        code == ErrorCode::kUnknownMemberId) {
      RevokeAllBut({});
      has_joined_ = false;
      if (code == ErrorCode::kUnknownMemberId) identity_.id.clear();
    } else if (code != ErrorCode::kMemberIdRequired) {
      RETURN_IF_ERROR(status);
    }
    return has_joined_ ? settings_.heartbeat_interval_ms : 0;
  }

  absl::Status KeepAlive(Client& client) {
    kafka::HeartbeatRequest request;
    request.generation_id = identity_.epoch;
    request.group_instance_id = identity_.instance_id;
    RETURN_IF_ERROR(SendToCoordinator<kafka::HeartbeatResponse>(client, request).status());
    if (assigned_counts_.empty()) return absl::OkStatus();
    // The leader starts a rebalance when a topic appears or gets more partitions.
    PartitionCounts counts = assigned_counts_;
    RETURN_IF_ERROR(CountPartitions(client, counts));
    return KafkaError(counts == assigned_counts_ ? ErrorCode::kNone
                                                 : ErrorCode::kRebalanceInProgress);
  }

  static absl::Status CountPartitions(Client& client, PartitionCounts& counts) {
    std::vector<std::string> topics;
    for (const auto& [topic, _] : counts) topics.push_back(topic);
    ASSIGN_OR_RETURN(const kafka::MetadataResponse metadata, client.Metadata(&topics));
    for (const auto& topic : metadata.topics) {
      counts[*topic.name] = static_cast<int32_t>(topic.partitions.size());
    }
    return absl::OkStatus();
  }

  absl::Status Join(Client& client) {
    kafka::Writer subscription;  // Version 0: one topic, and no user data.
    subscription.Int<int16_t>(0);
    subscription.Int<int32_t>(1);
    subscription.String(false, settings_.topic, "topic");
    subscription.Int<int32_t>(-1);
    const Bytes metadata = subscription.FinishContiguous();
    const std::string id = identity_.id;
    kafka::JoinGroupRequest request;
    request.group_id = settings_.group;
    request.member_id = id;
    request.group_instance_id = identity_.instance_id;
    request.session_timeout_ms = settings_.session_timeout_ms;
    request.rebalance_timeout_ms = settings_.rebalance_timeout_ms;
    request.protocol_type = kafka::kConsumerProtocolType;
    for (const std::string_view name : settings_.assignors) {
      request.protocols.push_back({name, metadata});
    }
    // MEMBER_ID_REQUIRED carries the ID.
    const auto take_id = [&](const kafka::JoinGroupResponse& response) {
      if (!response.member_id.empty()) identity_.id = response.member_id;
      return ErrorOf(response);
    };
    ASSIGN_OR_RETURN(const auto joined, client.Send<kafka::JoinGroupResponse>(
                                            Target::Group(settings_.group), request, take_id));
    identity_.epoch = joined.generation_id;
    return Sync(client, joined);
  }

  absl::Status Sync(Client& client, const kafka::JoinGroupResponse& joined) {
    // Only the group leader receives the member list.
    std::vector<Subscriber> members;
    assigned_counts_.clear();
    for (const auto& member : joined.members) {
      const std::vector<std::string> topics = kafka::SubscribedTopics(member.metadata);
      members.push_back(
          {member.member_id, member.group_instance_id, {topics.begin(), topics.end()}});
      for (const std::string& topic : topics) assigned_counts_[topic] = 0;
    }
    if (!assigned_counts_.empty()) RETURN_IF_ERROR(CountPartitions(client, assigned_counts_));
    if (joined.skip_assignment) members.clear();
    const auto assignments =
        AssignPartitions(joined.protocol_name.value_or(""), std::move(members), assigned_counts_);
    kafka::SyncGroupRequest request;
    request.generation_id = identity_.epoch;
    request.group_instance_id = identity_.instance_id;
    request.protocol_type = kafka::kConsumerProtocolType;
    request.protocol_name = joined.protocol_name;
    for (const auto& [id, partitions] : assignments) {
      request.assignments.push_back({id, kafka::EncodeAssignment(0, partitions)});
    }
    ASSIGN_OR_RETURN(const auto synced,
                     SendToCoordinator<kafka::SyncGroupResponse>(client, request));
    has_joined_ = true;
    const std::vector<int32_t> own = kafka::AssignedPartitions(synced.assignment)[settings_.topic];
    Own({own.begin(), own.end()});
    return absl::OkStatus();
  }

  bool has_joined_ = false;
  PartitionCounts assigned_counts_;  // Set only while this member leads the group.
};

class ConsumerProtocolMembership final : public BasicMembership {
 public:
  ConsumerProtocolMembership(Settings settings, Network& network, Events events)
      : BasicMembership(std::move(settings), network, std::move(events)) {
    std::random_device random;
    identity_.id = fmt::format("{:08x}{:08x}{:08x}{:08x}", random(), random(), random(), random());
    identity_.epoch = 0;
  }

  absl::Status Leave(Client& client) override {
    RevokeAllBut({});
    if (identity_.epoch == 0) return absl::OkStatus();
    identity_.epoch = identity_.instance_id ? -2 : -1;
    return SendHeartbeat(client).status();
  }

 private:
  // Every request is a full one, so a lost response needs no special handling.
  absl::StatusOr<kafka::ConsumerGroupHeartbeatResponse> SendHeartbeat(Client& client) {
    kafka::ConsumerGroupHeartbeatRequest request;
    request.member_epoch = identity_.epoch;
    request.instance_id = identity_.instance_id;
    request.rebalance_timeout_ms = settings_.rebalance_timeout_ms;
    request.subscribed_topic_names.emplace().push_back(settings_.topic);
    request.server_assignor = settings_.remote_assignor;
    request.topic_partitions.emplace();
    if (!owned_.empty()) {
      request.topic_partitions->push_back({topic_id_, {owned_.begin(), owned_.end()}});
    }
    return SendToCoordinator<kafka::ConsumerGroupHeartbeatResponse>(client, request);
  }

  absl::StatusOr<int32_t> Heartbeat(Client& client) override {
    const auto response = SendHeartbeat(client);
    const ErrorCode code = CodeOf(response.status());
    if (code == ErrorCode::kFencedMemberEpoch || code == ErrorCode::kUnknownMemberId) {
      RevokeAllBut({});
      identity_.epoch = 0;
      return 0;
    }
    RETURN_IF_ERROR(response.status());
    const bool has_just_joined = std::exchange(identity_.epoch, response->member_epoch) == 0;
    if (!response->assignment) return response->heartbeat_interval_ms;
    Partitions target;
    for (const auto& topic : response->assignment->topic_partitions) {
      // Another ID means that the topic was deleted and created again.
      if (std::exchange(topic_id_, topic.topic_id) != topic.topic_id) RevokeAllBut({});
      target.insert(topic.partitions.begin(), topic.partitions.end());
    }
    if (target == owned_ && !has_just_joined) return response->heartbeat_interval_ms;
    RevokeAllBut(target);
    Own(target);
    return 0;  // The coordinator waits for the acknowledgement.
  }

  Uuid topic_id_;
};

}  // namespace

std::unique_ptr<GroupMembership> GroupMembership::Make(Settings settings, Network& network,
                                                       Events events) {
  if (settings.uses_consumer_protocol) {
    return std::make_unique<ConsumerProtocolMembership>(std::move(settings), network,
                                                        std::move(events));
  }
  return std::make_unique<ClassicMembership>(std::move(settings), network, std::move(events));
}

}  // namespace garam::client
