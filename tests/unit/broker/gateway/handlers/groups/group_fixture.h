// One broker with a group coordinator whose appends commit immediately.
#pragma once

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <memory>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "common/random.h"
#include "coordinator/groups/group_coordinator.h"
#include "proto/kafka/consumer_group_describe.h"
#include "proto/kafka/consumer_group_heartbeat.h"
#include "proto/kafka/heartbeat.h"
#include "proto/kafka/join_group.h"
#include "proto/kafka/offset_commit.h"
#include "proto/kafka/sync_group.h"
#include "proto/kafka/txn_offset_commit.h"
#include "tests/unit/broker/gateway/handlers/handler_fixture.h"
#include "tests/unit/coordinator/groups/fake_topics.h"

namespace garam {

class GroupFixture : public HandlerFixture {
 protected:
  // Creates a topic to consume, and __consumer_offsets with one partition on shard 1.
  void SetUp() override {
    StartCluster(1);
    Create({.name = "t", .num_partitions = 2});
    Create({.name = std::string(kOffsetsTopic), .num_partitions = 1});
    UseImage();
    broker_.states[{std::string(kOffsetsTopic), 0}].leader = NodeId(1);
    offsets_ = std::make_shared<FakePartition>(
        std::string(kOffsetsTopic), image_->FindTopic(std::string(kOffsetsTopic))->id, 0, 1);
    offsets_->groups = &groups_;
    broker_.partitions.push_back(offsets_);
    groups_.Lead();
  }

  GroupCoordinator::Env Env() {
    GroupLimits limits;
    limits.initial_rebalance_delay = Duration(0);
    limits.consumers.assignment_interval = Duration(0);
    return {limits,
            random_,
            [this] { return Moment{clock_.Mono(), clock_.WallMs()}; },
            [this](std::vector<GroupRecord> records, GroupCoordinator::StatusDone done) {
              away_.Post([this, records = std::move(records), done = std::move(done)]() mutable {
                for (const GroupRecord& record : records) {
                  EXPECT_TRUE(groups_.Apply(record).ok());
                }
                std::move(done)(absl::OkStatus());
              });
            },
            [this] { return topics_.Now(); },
            [](const GroupCoordinator::StatusDone&) { FAIL() << "nothing has failed"; },
            {},
            nullptr,
            [this](std::vector<GroupRecord> records, const ProducerIdentity& producer,
                   const TransactionPermit&, GroupCoordinator::StatusDone done) {
              away_.Post(
                  [this, records = std::move(records), producer, done = std::move(done)]() mutable {
                    for (const GroupRecord& record : records) {
                      EXPECT_TRUE(groups_.ApplyPending(record, producer.id).ok());
                    }
                    std::move(done)(absl::OkStatus());
                  });
            }};
  }

  kafka::JoinGroupRequest JoinMessage(std::string_view member = "") {
    kafka::JoinGroupRequest message;
    message.group_id = "g";
    message.member_id = member;
    message.session_timeout_ms = 10'000;
    message.rebalance_timeout_ms = 60'000;
    message.protocol_type = "consumer";
    message.protocols.push_back({"range", Bytes::Copy("m")});
    return message;
  }
  // Joins and syncs one member, and returns its id.
  std::string Join() {
    const auto joined = Ask<kafka::JoinGroupResponse>(JoinMessage(), 3);
    kafka::SyncGroupRequest sync;
    sync.group_id = "g";
    sync.generation_id = joined.generation_id;
    sync.member_id = joined.member_id;
    sync.assignments.push_back({joined.member_id, Bytes::Copy("mine")});
    EXPECT_EQ(Ask<kafka::SyncGroupResponse>(sync, 3).assignment.view(), "mine");
    generation_ = joined.generation_id;
    return joined.member_id;
  }
  // Adds an offset for partition 1 to an OffsetCommit or TxnOffsetCommit request.
  template <class Message>
  void AddOffset(Message& message, int64_t offset, std::string_view metadata) {
    auto& topic = message.topics.emplace_back();
    topic.name = "t";
    topic.topic_id = image_->FindTopic("t")->id;
    auto& partition = topic.partitions.emplace_back();
    partition.partition_index = 1;
    partition.committed_offset = offset;
    partition.committed_metadata = metadata;
  }
  kafka::OffsetCommitRequest CommitMessage(int64_t offset, std::string_view metadata = "") {
    kafka::OffsetCommitRequest message;
    message.group_id = "g";
    AddOffset(message, offset, metadata);
    return message;
  }
  kafka::TxnOffsetCommitRequest TxnCommitMessage(int64_t offset) {
    kafka::TxnOffsetCommitRequest message;
    message.transactional_id = "orders";
    message.group_id = "g";
    message.producer_id = 7;
    message.producer_epoch = 2;
    message.generation_id_or_member_epoch = generation_of_commits_;
    AddOffset(message, offset, "");
    return message;
  }
  kafka::ErrorCode Commit(const kafka::OffsetCommitRequest& message, int16_t version) {
    return Ask<kafka::OffsetCommitResponse>(message, version).topics[0].partitions[0].error_code;
  }

  // A heartbeat of a consumer protocol member at `epoch`.
  kafka::ConsumerGroupHeartbeatRequest HeartbeatMessage(int32_t epoch) {
    kafka::ConsumerGroupHeartbeatRequest message;
    message.group_id = "g";
    message.member_id = "m";
    message.member_epoch = epoch;
    if (epoch != 0) return message;
    message.rebalance_timeout_ms = 60'000;
    message.subscribed_topic_names = std::vector<std::string_view>{"t"};
    message.topic_partitions.emplace();
    return message;
  }
  kafka::ConsumerGroupHeartbeatResponse JoinConsumers() {
    topics_.Set("t", 2);
    return Ask<kafka::ConsumerGroupHeartbeatResponse>(HeartbeatMessage(0), 1);
  }
  kafka::ConsumerGroupDescribeResponse::DescribedGroup DescribeConsumers(std::string_view group) {
    kafka::ConsumerGroupDescribeRequest message;
    message.group_ids = {group};
    message.include_authorized_operations = true;
    return Ask<kafka::ConsumerGroupDescribeResponse>(message, 1).groups.at(0);
  }

  FakeTopics topics_;
  SeededRandom random_{3};
  GroupCoordinator groups_{Env()};
  std::shared_ptr<FakePartition> offsets_;
  int32_t generation_ = 0;
  int32_t generation_of_commits_ = -1;
};

}  // namespace garam
