// A broker with an authorizer, and a topic, a group and a transaction. The caller is the user
// alice, who has no ACL. All partitions and coordinators are on the other shard.
#pragma once

#include <gtest/gtest.h>

#include <memory>
#include <string>
#include <string_view>

#include "broker/gateway/access.h"
#include "coordinator/metadata/controller/features.h"
#include "tests/unit/broker/batch_builder.h"
#include "tests/unit/broker/gateway/handlers/groups/group_fixture.h"
#include "tests/unit/broker/gateway/handlers/transactions/immediate_transactions.h"

namespace garam {

// Tests search responses for "real".
inline constexpr std::string_view kRealTopic = "topic-real";
inline constexpr std::string_view kRealGroup = "group-real";
inline constexpr std::string_view kRealId = "id-real";

class AccessFixture : public GroupFixture {
 protected:
  void SetUp() override {
    GroupFixture::SetUp();
    Register(NewBroker(1));
    Apply(FirstFeatureLevels());
    partition_ = AddTopic(kRealTopic);
    partition_->Append(BatchBuilder{}.Build());
    partition_->SetConfig({.restore_id = "restore"});
    broker_.states[{std::string(kRealTopic), 0}].read_only_at = NodeId(1);
    AddTopic(kTransactionsTopic)->transactions = &transactions_;
    transactions_.Lead();
    BeginTransaction();
    ASSERT_EQ(Commit(CommitTo(kRealGroup, kRealTopic), 8), kafka::ErrorCode::kNone);
    broker_.EnableAuthorizer().super_users = {"admin"};
    broker_.controller_node = NodeId(1);
    LogInAs("alice");
  }

  std::shared_ptr<FakePartition> AddTopic(std::string_view topic) {
    const std::string name(topic);
    const TopicId id = Create({.name = name, .num_partitions = 1})->id;
    UseImage();
    topics_.Set(name, 1);
    broker_.states[{name, 0}].leader = NodeId(1);
    return broker_.partitions.emplace_back(std::make_shared<FakePartition>(name, id, 0, 1));
  }
  void BeginTransaction() {
    const std::string id(kRealId);
    transactions_.InitProducer(id, 60'000, {},
                               [this](const auto& result) { producer_ = result.value(); });
    Settle();
    transactions_.AddPartitions(
        id, producer_, {{std::string(kRealTopic), 0}}, 0,
        [](const absl::Status& added) { EXPECT_TRUE(added.ok()) << added; });
    Settle();
  }
  static kafka::OffsetCommitRequest CommitTo(std::string_view group, std::string_view topic) {
    kafka::OffsetCommitRequest message;
    message.group_id = group;
    auto& named = message.topics.emplace_back();
    named.name = topic;
    named.partitions.emplace_back().committed_offset = 1;
    return message;
  }

  void LogInAs(const std::string& user) {
    caller_ = std::make_shared<Caller>(
        Caller{.listener = "PLAINTEXT", .host = "/127.0.0.1", .principal = user});
  }
  static Acl AclOfAlice(AclOperation operation, AclResource resource,
                        AclPermission permission = AclPermission::kAllow) {
    return {.resource_type = resource.type,
            .resource_name = std::string(resource.name),
            .principal = "User:alice",
            .operation = operation,
            .permission = permission};
  }
  void Grant(AclOperation operation, AclResource resource) {
    broker_.AddAcl(AclOfAlice(operation, resource));
  }
  void Revoke(AclOperation operation, AclResource resource) {
    broker_.RemoveAcl(AclOfAlice(operation, resource));
  }

  TransactionCoordinator transactions_{ImmediateTransactions(&clock_, &away_, &transactions_)};
  std::shared_ptr<FakePartition> partition_;  // The only partition of kRealTopic.
  ProducerIdentity producer_;
};

}  // namespace garam
