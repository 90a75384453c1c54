#include "tests/unit/coordinator/fuzz/group_clients.h"

#include <gtest/gtest.h>

#include <algorithm>
#include <utility>

#include "absl/strings/str_cat.h"
#include "common/status.h"
#include "common/testing/status_matchers.h"
#include "coordinator/groups/share/share_group.h"
#include "proto/kafka/consumer_protocol.h"
#include "tests/unit/coordinator/groups/group_fixture.h"

namespace garam {
namespace {

constexpr size_t kWireStringBytesMax = 32'767;

bool HasErrorCode(const absl::Status& status, Errc errc) {
  return !status.ok() && ErrcOf(status) == errc;
}

// Whether a client joins again after this response.
bool MustRejoin(const absl::Status& status) { return !status.ok() && !absl::IsUnavailable(status); }

}  // namespace

GroupClients::GroupClients(FuzzHost& host, GroupCoordinator& coordinator, const GroupLimits& limits,
                           FakeTopics& topics)
    : host_(host), coordinator_(coordinator), limits_(limits), topics_(topics) {
  using enum Protocol;
  // A group changes its type only when it is empty, so runs with fewer protocols reach more states.
  protocols_ = host_.Pick<std::vector<Protocol>>({{kClassic},
                                                  {kConsumer},
                                                  {kStreams},
                                                  {kShare},
                                                  {kClassic, kConsumer},
                                                  {kClassic, kConsumer, kStreams},
                                                  {kClassic, kConsumer, kStreams, kShare}});
  topics_.Set("a", 3);
  topics_.Set("b", 2);
  clients_.resize(2 + host_.random().Below(4));
  for (Client& client : clients_) {
    client.group = host_.Pick({"g", "g", "g", "h"});
    client.protocol = AnyProtocol();
    client.name.instance_id = AnyInstance();
  }
}

void GroupClients::Step() {
  Client& client = clients_[host_.random().Below(clients_.size())];
  if (host_.OneIn(8)) Disturb(client);
  if (host_.OneIn(40)) return ChangeTopics();
  if (host_.OneIn(12)) return Administer(client);
  if (client.protocol == Protocol::kShare && !host_.OneIn(20)) {
    return host_.OneIn(2) ? HeartbeatAsShare(client) : UseShareStates(client);
  }
  if (host_.OneIn(8)) return CommitOffsets(client);
  if (client.protocol == Protocol::kConsumer) return HeartbeatAsConsumer(client);
  if (client.protocol == Protocol::kStreams) return HeartbeatAsStreams(client);
  if (host_.OneIn(12)) return Leave(client);
  if (client.epoch == 0 || host_.OneIn(12)) return Join(client);
  if (client.must_sync) return Sync(client);
  ClassicHeartbeat(client);
}

GroupClients::Protocol GroupClients::AnyProtocol() {
  return protocols_[host_.random().Below(protocols_.size())];
}

std::optional<std::string> GroupClients::AnyInstance() {
  if (host_.OneIn(2)) return std::nullopt;
  return host_.Pick({"one", "two", "three"});
}

int32_t GroupClients::AnyRebalanceTimeoutMs() {
  return host_.OneIn(5) ? host_.Pick({0, -7}) : host_.Pick({5000, 30'000});
}

// Usually returns the same topology, because a group with members rejects a different one.
StreamsTopology GroupClients::AnyTopology() {
  StreamsTopology topology;
  auto& first = topology.subtopologies.emplace_back();
  first.subtopology_id = "0";
  first.source_topics = {"a"};
  first.state_changelog_topics.push_back({"internal", 0, 0, {}});
  if (!host_.OneIn(6)) return topology;
  topology.epoch = host_.Pick({-1, 0, 1});
  first.repartition_sink_topics = {AnyTopic()};
  auto& second = topology.subtopologies.emplace_back();
  second.subtopology_id = "1";
  second.source_topics = {AnyTopic()};
  second.repartition_source_topics.push_back({AnyTopic(), host_.Pick({-1, 0, 2}), 0, {}});
  if (host_.OneIn(2)) second.state_changelog_topics.push_back({AnyTopic(), 0, 0, {}});
  if (host_.OneIn(2)) second.copartition_groups.push_back({{0}, {}, {0}});
  return topology;
}

void GroupClients::Disturb(Client& client) {
  const Client& other = clients_[host_.random().Below(clients_.size())];
  switch (host_.random().Below(6)) {
    case 0:
      client.name.id = other.name.id;
      client.epoch = host_.Pick({0, other.epoch});
      break;
    case 1:
      client.epoch = std::max(0, client.epoch + host_.Pick({-1, 1}));
      break;
    case 2:
      client.name.instance_id = AnyInstance();
      client.epoch = host_.Pick({0, 0, client.epoch});
      break;
    case 3:
      client.protocol = AnyProtocol();
      client.epoch = host_.Pick({0, client.epoch});
      break;
    case 4:
      client.group = other.group;
      break;
    default:  // A restart.
      client.name.id.clear();
      client.epoch = 0;
  }
}

size_t GroupClients::Begin(const char* kind, const Client& client, int32_t epoch) {
  return host_.Begin(
      kind, absl::StrCat(client.group, " epoch ", epoch, " instance ",
                         client.name.instance_id.value_or("-"), " member ", client.name.id));
}

void GroupClients::Join(Client& client) {
  JoinRequest request;
  request.member = client.name;
  request.client_id = host_.OneIn(50) ? std::string(kWireStringBytesMax, 'c') : "client";
  request.session_timeout = Millis(host_.Pick({10'000, 45'000}));
  request.rebalance_timeout = Millis(AnyRebalanceTimeoutMs());
  request.protocol_type = host_.OneIn(30) ? "connect" : "consumer";
  for (int i = host_.OneIn(30) ? 0 : host_.Pick({1, 2}); i > 0; --i) {
    request.protocols.push_back(
        {host_.Pick({"range", "range", "range", "sticky"}),
         host_.OneIn(30) ? Bytes::Copy("?") : SubscriptionTo({host_.Pick({"a", "a", "b"})})});
  }
  request.needs_known_id = !client.name.instance_id && host_.OneIn(2);
  request.may_skip_assignment = host_.OneIn(2);
  auto done = [this, &client, offered = request.protocols,
               id = Begin("JoinGroup", client, 0)](const JoinAnswer& result) {
    host_.Complete(id, result.status);
    EXPECT_LE(result.member_id.size(), kWireStringBytesMax);
    if (HasErrorCode(result.status, Errc::kMemberIdRequired)) {
      client.name.id = result.member_id;
    } else if (MustRejoin(result.status)) {
      client.name.id.clear();
    }
    if (!result.status.ok()) return;
    EXPECT_THAT(offered, ::testing::Contains(::testing::Field(&ClassicProtocol::name,
                                                              result.protocol.value_or(""))));
    client.name.id = result.member_id;
    client.epoch = result.generation;
    client.must_sync = true;
    client.peers.clear();
    for (const JoinedMember& member : result.members) client.peers.push_back(member.id);
  };
  coordinator_.Join(client.group, std::move(request), std::move(done));
}

void GroupClients::Sync(Client& client) {
  SyncRequest request;
  request.member = client.name;
  request.generation = client.epoch;
  for (const std::string& peer : client.peers) {
    request.assignments[peer] =
        host_.OneIn(30) ? Bytes::Copy("?")
                        : kafka::EncodeAssignment(0, {{AnyTopic(), {host_.Pick({-1, 0, 1, 9})}}});
  }
  coordinator_.Sync(
      client.group, std::move(request),
      [this, &client, id = Begin("SyncGroup", client, client.epoch)](const SyncAnswer& result) {
        host_.Complete(id, result.status);
        client.must_sync = false;
        if (!result.status.ok()) client.epoch = 0;
      });
}

void GroupClients::ClassicHeartbeat(Client& client) {
  const size_t id = Begin("Heartbeat", client, client.epoch);
  const absl::Status status = coordinator_.Heartbeat(client.group, client.name, client.epoch);
  host_.Complete(id, status);
  if (MustRejoin(status)) client.epoch = 0;
}

void GroupClients::Leave(Client& client) {
  std::vector<MemberName> members{client.name};
  if (host_.OneIn(3))
    members.push_back({host_.Pick<std::string>({"", client.name.id}), AnyInstance()});
  const size_t id = Begin("LeaveGroup", client, client.epoch);
  const auto statuses = coordinator_.Leave(client.group, members);
  host_.Complete(id, statuses.ok() ? statuses->at(0) : statuses.status());
  client.name.id.clear();
  client.epoch = 0;
}

// The epoch of the client's next heartbeat in a protocol with member epochs.
int32_t GroupClients::NextEpoch(Client& client) {
  if (client.name.id.empty()) client.name.id = host_.Pick({"m1", "m2", "m3", "m4", "m5"});
  if (client.epoch <= kJoinEpoch) {
    client.partitions.clear();
    client.tasks = {};
    return kJoinEpoch;
  }
  if (!host_.OneIn(6)) return client.epoch;
  return client.name.instance_id && host_.OneIn(2) ? kPauseEpoch : kLeaveEpoch;
}

void GroupClients::HeartbeatAsConsumer(Client& client) {
  ConsumerHeartbeat request;
  request.epoch = NextEpoch(client);
  request.member_id = client.name.id;
  request.instance_id = client.name.instance_id;
  const bool joins = request.epoch == kJoinEpoch;
  if (joins || !host_.OneIn(4)) request.owned = client.partitions;
  if (joins || host_.OneIn(8)) {
    request.rebalance_timeout_ms = AnyRebalanceTimeoutMs();
    request.topics = {AnyTopic(), AnyTopic()};
    if (host_.OneIn(3)) request.topic_regex = host_.Pick({"", ".*", "a|i.*", "("});
    if (host_.OneIn(3)) request.assignor = host_.Pick({"range", "uniform"});
    if (host_.OneIn(3)) request.rack = host_.Pick({"r1", "r2"});
  }
  ASSERT_THAT(CheckHeartbeat(client.group, request, true, limits_.consumers), IsOk());
  auto done = [this, &client, id = Begin("ConsumerGroupHeartbeat", client, request.epoch)](
                  const absl::StatusOr<ConsumerHeartbeatAnswer>& result) {
    host_.Complete(id, result.status());
    if (MustRejoin(result.status())) client.epoch = 0;
    if (!result.ok()) return;
    client.epoch = std::max(result->epoch, 0);
    if (result->assignment) client.partitions = *result->assignment;
  };
  coordinator_.Heartbeat(client.group, std::move(request), std::move(done));
}

void GroupClients::HeartbeatAsStreams(Client& client) {
  StreamsHeartbeat request;
  request.epoch = NextEpoch(client);
  request.member_id = client.name.id;
  request.instance_id = client.name.instance_id;
  const bool joins = request.epoch == kJoinEpoch;
  if (joins) request.topology = AnyTopology();
  if (joins || !host_.OneIn(4)) request.owned = client.tasks;
  if (joins || host_.OneIn(12)) {
    request.rebalance_timeout_ms = AnyRebalanceTimeoutMs();
    request.process_id = host_.Pick({"p", "q"});
    if (host_.OneIn(2)) request.endpoint = StreamsEndpoint{*request.process_id, 80};
    if (host_.OneIn(2)) request.tags = {{"zone", *request.process_id}};
    if (host_.OneIn(2)) request.tasks_on_disk = {{host_.Pick({"0", "7"}), host_.Pick({-1, 1, 9})}};
  }
  request.shutdown_application = host_.OneIn(30);
  ASSERT_THAT(CheckHeartbeat(client.group, request), IsOk());
  auto done = [this, &client, id = Begin("StreamsGroupHeartbeat", client, request.epoch)](
                  const absl::StatusOr<StreamsHeartbeatResult>& result) {
    host_.Complete(id, result.status());
    if (MustRejoin(result.status())) client.epoch = 0;
    if (!result.ok()) return;
    client.epoch = std::max(result->epoch, 0);
    if (result->tasks) client.tasks = *result->tasks;
    for (const InternalTopic& topic : result->missing_topics) {
      topics_.Set(topic.name, topic.partitions);
    }
  };
  coordinator_.Heartbeat(client.group, request, std::move(done));
}

void GroupClients::HeartbeatAsShare(Client& client) {
  ShareHeartbeat request;
  request.epoch = std::max(NextEpoch(client), kLeaveEpoch);
  request.member_id = client.name.id;
  if (request.epoch == kJoinEpoch || host_.OneIn(8)) request.topics = {AnyTopic(), AnyTopic()};
  if (host_.OneIn(8)) request.rack = host_.Pick({"r1", "r2"});
  ASSERT_THAT(CheckHeartbeat(client.group, request), IsOk());
  auto done = [this, &client, id = Begin("ShareGroupHeartbeat", client, request.epoch)](
                  const absl::StatusOr<ShareHeartbeatResult>& result) {
    host_.Complete(id, result.status());
    if (MustRejoin(result.status())) client.epoch = 0;
    if (result.ok()) client.epoch = std::max(result->epoch, 0);
  };
  coordinator_.shares().Heartbeat(client.group, request, std::move(done));
}

void GroupClients::UseShareStates(const Client& client) {
  const std::string topic = AnyTopic();
  if (topics_.all().contains(topic)) share_leaders_.Step({client.group, topics_.IdOf(topic), 0});
}

void GroupClients::CommitOffsets(const Client& client) {
  GroupCoordinator::OffsetCommit commit;
  if (!host_.OneIn(3)) {
    commit.member = client.name;
    commit.generation = client.epoch;
  }
  commit.knows_epochs = !host_.OneIn(4);
  if (host_.OneIn(4)) commit.producer = {static_cast<int64_t>(host_.random().Below(kProducers)), 0};
  const std::string topic = AnyTopic();
  CommittedOffset offset{Offset(next_offset_++)};
  offset.commit_timestamp_ms = host_.now().wall_ms;
  if (topics_.all().contains(topic)) offset.topic_id = topics_.IdOf(topic);
  commit.offsets.push_back({{topic, host_.Pick({0, 1})}, offset});
  const size_t id =
      Begin(commit.producer ? "TxnOffsetCommit" : "OffsetCommit", client, commit.generation);
  coordinator_.CommitOffsets(
      client.group, std::move(commit),
      [this, id](const absl::Status& status) { host_.Complete(id, status); });
}

void GroupClients::Administer(const Client& client) {
  const std::string& group = client.group;
  switch (host_.random().Below(5)) {
    case 0:
      return host_.AppendMarker(
          static_cast<int64_t>(host_.random().Below(kProducers)),
          host_.Pick({TransactionResult::kAbort, TransactionResult::kCommit}));
    case 1:
      return coordinator_.DeleteOffsets(
          group, {{AnyTopic(), 0}, {AnyTopic(), 1}},
          [this, id = host_.Begin("OffsetDelete", group)](const auto& statuses) {
            host_.Complete(id, statuses.status());
          });
    case 2:
      host_.Complete(host_.Begin("OffsetFetch", group),
                     coordinator_.OffsetsOf(group, {{client.name.id, client.epoch}}).status());
      host_.Complete(host_.Begin("DescribeGroups", group), coordinator_.Describe(group).status());
      host_.Complete(host_.Begin("ConsumerGroupDescribe", group),
                     coordinator_.DescribeConsumers(group).status());
      host_.Complete(host_.Begin("ShareGroupDescribe", group),
                     coordinator_.shares().Describe(group).status());
      return host_.Complete(host_.Begin("StreamsGroupDescribe", group),
                            coordinator_.DescribeStreams(group).status());
    default:
      return coordinator_.DeleteGroup(group, [this, group, id = host_.Begin("DeleteGroups", group)](
                                                 const absl::Status& status) {
        share_leaders_.OnDeletion(group, status);
        host_.Complete(id, status);
      });
  }
}

// Deletes a topic, or creates it, or adds a partition to it.
void GroupClients::ChangeTopics() {
  const std::string name = AnyTopic();
  const auto topic = topics_.all().find(name);
  if (topic == topics_.all().end()) return topics_.Set(name, host_.Pick({1, 3}), {"r1"});
  if (host_.OneIn(2)) return topics_.Set(name, topic->second.partition_count + 1);
  const TopicId id = topic->second.id;
  topics_.Delete(name);
  coordinator_.DropTopic(name, id);
}

}  // namespace garam
