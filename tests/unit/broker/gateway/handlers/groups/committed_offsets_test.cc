// The offsets that groups commit.
#include "proto/kafka/consumer_group_describe.h"
#include "proto/kafka/delete_groups.h"
#include "proto/kafka/describe_groups.h"
#include "proto/kafka/find_coordinator.h"
#include "proto/kafka/heartbeat.h"
#include "proto/kafka/join_group.h"
#include "proto/kafka/leave_group.h"
#include "proto/kafka/list_groups.h"
#include "proto/kafka/offset_commit.h"
#include "proto/kafka/offset_delete.h"
#include "proto/kafka/offset_fetch.h"
#include "proto/kafka/sync_group.h"
#include "proto/kafka/txn_offset_commit.h"
#include "tests/unit/broker/gateway/handlers/groups/group_fixture.h"

namespace garam {
namespace {

using kafka::ErrorCode;
using ::testing::SizeIs;

using CommittedOffsetsTest = GroupFixture;

TEST_F(CommittedOffsetsTest, CommitsAndFetchesInEveryVersion) {
  for (int16_t version = 2; version <= 10; ++version) {
    EXPECT_EQ(Commit(CommitMessage(100 + version, "note"), version), ErrorCode::kNone);
  }
  for (int16_t version = 1; version <= 7; ++version) {
    kafka::OffsetFetchRequest fetch;
    fetch.group_id = "g";
    fetch.topics->push_back({"t", {0, 1}});
    const auto response = Ask<kafka::OffsetFetchResponse>(fetch, version);
    ASSERT_THAT(response.topics, SizeIs(1));
    ASSERT_THAT(response.topics[0].partitions, SizeIs(2));
    EXPECT_EQ(response.topics[0].partitions[0].committed_offset, -1);
    EXPECT_EQ(response.topics[0].partitions[1].committed_offset, 110);
    EXPECT_EQ(response.topics[0].partitions[1].metadata, "note");
  }
  for (int16_t version = 8; version <= 10; ++version) {
    kafka::OffsetFetchRequest fetch;
    auto& all = fetch.groups.emplace_back();
    all.group_id = "g";
    all.topics.reset();
    fetch.groups.emplace_back().group_id = "unknown";
    const auto response = Ask<kafka::OffsetFetchResponse>(fetch, version);
    ASSERT_THAT(response.groups, SizeIs(2));
    ASSERT_THAT(response.groups[0].topics, SizeIs(1));
    EXPECT_EQ(response.groups[0].topics[0].partitions[0].committed_offset, 110);
    EXPECT_EQ(response.groups[1].error_code, ErrorCode::kNone);
  }
}

TEST_F(CommittedOffsetsTest, StableOffsetsRequireConfirmedLeadership) {
  offsets_->still_leads = MakeError(Errc::kTimedOut, "no response");
  kafka::OffsetFetchRequest fetch;
  fetch.groups.emplace_back().group_id = "g";
  EXPECT_EQ(Ask<kafka::OffsetFetchResponse>(fetch, 9).groups[0].error_code, ErrorCode::kNone);
  fetch.require_stable = true;
  EXPECT_EQ(Ask<kafka::OffsetFetchResponse>(fetch, 9).groups[0].error_code,
            ErrorCode::kNotCoordinator);
}

TEST_F(CommittedOffsetsTest, TransactionalOffsetsAreUnstableUntilTheTransactionEnds) {
  const auto fetch = [this](bool stable) {
    kafka::OffsetFetchRequest message;
    message.require_stable = stable;
    auto& group = message.groups.emplace_back();
    group.group_id = "g";
    group.topics->push_back({"t", {}, {1}});
    return Ask<kafka::OffsetFetchResponse>(message, 9).groups.at(0).topics.at(0).partitions.at(0);
  };
  for (int16_t version = 0; version <= 6; ++version) {
    const int64_t before = version == 0 ? -1 : version - 1;
    const auto response = Ask<kafka::TxnOffsetCommitResponse>(TxnCommitMessage(version), version);
    EXPECT_EQ(response.topics.at(0).partitions.at(0).error_code, ErrorCode::kNone);
    EXPECT_EQ(broker_.joins.back(), (TransactionJoin{"orders",
                                                     {7, 2},
                                                     {{std::string(kOffsetsTopic), 0}},
                                                     /*verify_only=*/version < 5}));
    EXPECT_EQ(fetch(true).error_code, ErrorCode::kUnstableOffsetCommit);
    EXPECT_EQ(fetch(true).committed_offset, -1);
    EXPECT_EQ(fetch(false).error_code, ErrorCode::kNone);
    EXPECT_EQ(fetch(false).committed_offset, before);
    groups_.EndTransaction(7, TransactionResult::kCommit);
    EXPECT_EQ(fetch(true).error_code, ErrorCode::kNone);
    EXPECT_EQ(fetch(true).committed_offset, version);
  }
}

TEST_F(CommittedOffsetsTest, OffsetsOfATransactionThatIsNotOpenAreRefused) {
  const auto code = [this](std::optional<Errc> errc, int16_t version) {
    broker_.join_error = errc ? MakeError(*errc, "") : absl::OkStatus();
    return Ask<kafka::TxnOffsetCommitResponse>(TxnCommitMessage(1), version)
        .topics.at(0)
        .partitions.at(0)
        .error_code;
  };
  EXPECT_EQ(code(Errc::kTransactionAbortable, 3), ErrorCode::kInvalidTxnState);
  EXPECT_EQ(code(Errc::kTransactionAbortable, 4), ErrorCode::kTransactionAbortable);
  EXPECT_EQ(code(Errc::kTimedOut, 3), ErrorCode::kCoordinatorLoadInProgress);
  Join();
  EXPECT_EQ(code(std::nullopt, 2), ErrorCode::kNone) << "this version has no member id";
  generation_of_commits_ = 99;
  EXPECT_EQ(code(std::nullopt, 3), ErrorCode::kUnknownMemberId);
}

TEST_F(CommittedOffsetsTest, AnInvalidCommitIsRejected) {
  auto unknown = CommitMessage(1);
  unknown.topics[0].partitions[0].partition_index = 9;
  EXPECT_EQ(Commit(unknown, 7), ErrorCode::kUnknownTopicOrPartition);
  unknown.topics[0].topic_id = Uuid();
  EXPECT_EQ(Commit(unknown, 10), ErrorCode::kUnknownTopicId);
  const std::string text(5000, 'x');
  EXPECT_EQ(Commit(CommitMessage(1, text), 7), ErrorCode::kOffsetMetadataTooLarge);
  Join();
  EXPECT_EQ(Commit(CommitMessage(1), 7), ErrorCode::kUnknownMemberId);
}

TEST_F(CommittedOffsetsTest, OffsetDeleteRemovesCommittedOffsets) {
  EXPECT_EQ(Commit(CommitMessage(5), 7), ErrorCode::kNone);
  kafka::OffsetDeleteRequest forget;
  forget.group_id = "g";
  auto& topic = forget.topics.emplace_back();
  topic.name = "t";
  topic.partitions = {{1}, {7}};
  const auto response = Ask<kafka::OffsetDeleteResponse>(forget, 0);
  EXPECT_EQ(response.topics[0].partitions[0].error_code, ErrorCode::kNone);
  EXPECT_EQ(response.topics[0].partitions[1].error_code, ErrorCode::kUnknownTopicOrPartition);
  EXPECT_TRUE(groups_.store().groups().empty());
  forget.group_id = "none";
  EXPECT_EQ(Ask<kafka::OffsetDeleteResponse>(forget, 0).error_code, ErrorCode::kGroupIdNotFound);
}

TEST_F(CommittedOffsetsTest, ConsumersCommitAndFetchInTheirEpoch) {
  JoinConsumers();
  auto commit = CommitMessage(5);
  commit.member_id = "m";
  commit.generation_id_or_member_epoch = 1;
  EXPECT_EQ(Commit(commit, 8), ErrorCode::kUnsupportedVersion);
  EXPECT_EQ(Commit(commit, 9), ErrorCode::kNone);
  commit.generation_id_or_member_epoch = 2;
  EXPECT_EQ(Commit(commit, 10), ErrorCode::kStaleMemberEpoch);
  commit.member_id = "who";
  EXPECT_EQ(Commit(commit, 10), ErrorCode::kUnknownMemberId);
  commit.group_id = "gone";
  EXPECT_EQ(Commit(commit, 8), ErrorCode::kIllegalGeneration);
  EXPECT_EQ(Commit(commit, 9), ErrorCode::kGroupIdNotFound);

  kafka::OffsetFetchRequest fetch;
  auto& group = fetch.groups.emplace_back();
  group.group_id = "g";
  group.topics.reset();
  group.member_id = "m";
  group.member_epoch = 1;
  EXPECT_EQ(Ask<kafka::OffsetFetchResponse>(fetch, 9).groups[0].error_code, ErrorCode::kNone);
  fetch.groups[0].member_epoch = 2;
  EXPECT_EQ(Ask<kafka::OffsetFetchResponse>(fetch, 9).groups[0].error_code,
            ErrorCode::kStaleMemberEpoch);
  fetch.groups[0].member_id.reset();
  fetch.groups[0].member_epoch = -1;
  EXPECT_EQ(Ask<kafka::OffsetFetchResponse>(fetch, 9).groups[0].error_code, ErrorCode::kNone);
}

TEST_F(CommittedOffsetsTest, OffsetsBelongToATopicAndNotToItsName) {
  ASSERT_EQ(Commit(CommitMessage(5), 10), ErrorCode::kNone);
  // The topic is deleted and created again without the coordinator being notified.
  Apply(PlanDeleteTopics(*image_, defaults_, {image_->FindTopic("t")->id})[0]);
  Create({.name = "t", .num_partitions = 2});
  UseImage();
  kafka::OffsetFetchRequest one;
  one.group_id = "g";
  one.topics->push_back({"t", {1}});
  EXPECT_EQ(Ask<kafka::OffsetFetchResponse>(one, 7).topics[0].partitions[0].committed_offset, -1);
  kafka::OffsetFetchRequest many;
  many.groups.resize(2);
  many.groups[0].group_id = many.groups[1].group_id = "g";
  many.groups[0].topics.reset();
  auto& topic = many.groups[1].topics->emplace_back();
  topic.topic_id = image_->FindTopic("t")->id;
  topic.partition_indexes = {1};
  const auto response = Ask<kafka::OffsetFetchResponse>(many, 10);
  EXPECT_THAT(response.groups[0].topics, SizeIs(0));
  EXPECT_EQ(response.groups[1].topics[0].partitions[0].committed_offset, -1);
  EXPECT_EQ(Commit(CommitMessage(1), 10), ErrorCode::kNone);
  EXPECT_EQ(Ask<kafka::OffsetFetchResponse>(one, 7).topics[0].partitions[0].committed_offset, 1);
}

TEST_F(CommittedOffsetsTest, StaleMetadataHidesNoOffset) {
  const std::shared_ptr<const MetadataImage> with_old_topic = image_;
  Apply(PlanDeleteTopics(*image_, defaults_, {image_->FindTopic("t")->id})[0]);
  const std::shared_ptr<const MetadataImage> without_topic = image_;
  Create({.name = "t", .num_partitions = 2});
  UseImage();
  ASSERT_EQ(Commit(CommitMessage(5), 10), ErrorCode::kNone);
  kafka::OffsetFetchRequest all;
  all.groups.emplace_back().group_id = "g";
  all.groups[0].topics.reset();
  for (const auto& stale : {with_old_topic, without_topic}) {
    broker_.SetImage(stale);
    broker_.quorum = MakeError(Errc::kTimedOut, "no controller");
    EXPECT_EQ(Ask<kafka::OffsetFetchResponse>(all, 10).groups.at(0).error_code,
              ErrorCode::kCoordinatorLoadInProgress);
    broker_.quorum = QuorumState{};
    Send(all, 10);
    UseImage();  // The metadata catches up during the request.
    EXPECT_EQ(Answer<kafka::OffsetFetchResponse>(10).groups.at(0).error_code,
              ErrorCode::kCoordinatorLoadInProgress);
    EXPECT_THAT(Ask<kafka::OffsetFetchResponse>(all, 10).groups.at(0).topics, SizeIs(1));
  }
}

TEST_F(CommittedOffsetsTest, ARepeatedNameAppearsOnceInTheResponse) {
  const std::vector<std::string_view> names = {"g", "h", "g", "g", "h"};
  kafka::DescribeGroupsRequest describe;
  describe.groups = names;
  EXPECT_THAT(Ask<kafka::DescribeGroupsResponse>(describe, 5).groups, SizeIs(2));
  kafka::ConsumerGroupDescribeRequest consumers;
  consumers.group_ids = names;
  EXPECT_THAT(Ask<kafka::ConsumerGroupDescribeResponse>(consumers, 1).groups, SizeIs(2));
  kafka::DeleteGroupsRequest remove;
  remove.groups_names = names;
  EXPECT_THAT(Ask<kafka::DeleteGroupsResponse>(remove, 2).results, SizeIs(2));
  kafka::FindCoordinatorRequest find;
  find.coordinator_keys = names;
  EXPECT_THAT(Ask<kafka::FindCoordinatorResponse>(find, 4).coordinators, SizeIs(2));

  kafka::OffsetFetchRequest one;
  one.topics = {{"t", {0, 0, 1}}, {"t", {1}}, {"t", {2, 0}}};
  const auto offsets = Ask<kafka::OffsetFetchResponse>(one, 5);
  ASSERT_THAT(offsets.topics, SizeIs(2));
  EXPECT_THAT(offsets.topics[0].partitions, SizeIs(2));
  EXPECT_THAT(offsets.topics[1].partitions, SizeIs(1));
  kafka::OffsetFetchRequest many;
  for (const std::string_view name : names) {
    many.groups.emplace_back().group_id = name;
    many.groups.back().topics.reset();
  }
  EXPECT_THAT(Ask<kafka::OffsetFetchResponse>(many, 8).groups, SizeIs(2));
}

TEST_F(CommittedOffsetsTest, MetadataLengthIsCountedInUtf16Units) {
  std::string text;
  for (int i = 0; i < 4096; ++i) text += "메";
  auto message = CommitMessage(1, text);
  message.topics[0].partitions.push_back(message.topics[0].partitions[0]);
  message.topics[0].partitions[0].partition_index = 0;
  const std::string longer = text + "x";
  message.topics[0].partitions[0].committed_metadata = longer;
  const auto response = Ask<kafka::OffsetCommitResponse>(message, 9);
  EXPECT_EQ(response.topics[0].partitions[0].error_code, ErrorCode::kOffsetMetadataTooLarge);
  EXPECT_EQ(response.topics[0].partitions[1].error_code, ErrorCode::kNone);
  EXPECT_THAT(groups_.store().Find("g")->offsets, SizeIs(1)) << "the other one is stored";
}

TEST_F(CommittedOffsetsTest, ACommitWithoutValidOffsetsCreatesNoGroup) {
  EXPECT_EQ(Commit(CommitMessage(1, std::string(5000, 'x')), 9),
            ErrorCode::kOffsetMetadataTooLarge);
  EXPECT_THAT(Ask<kafka::ListGroupsResponse>(kafka::ListGroupsRequest(), 5).groups, SizeIs(0));
}

TEST_F(CommittedOffsetsTest, AGroupWithoutANameKeepsOffsetsAndHasNoMembers) {
  auto commit = CommitMessage(5);
  commit.group_id = "";
  EXPECT_EQ(Commit(commit, 9), ErrorCode::kNone);
  commit.member_id = "m";
  commit.generation_id_or_member_epoch = 3;
  EXPECT_EQ(Commit(commit, 9), ErrorCode::kUnknownMemberId);
  kafka::OffsetFetchRequest fetch;
  fetch.topics->push_back({"t", {1}});
  EXPECT_EQ(Ask<kafka::OffsetFetchResponse>(fetch, 7).topics[0].partitions[0].committed_offset, 5);
  auto join = JoinMessage();
  join.group_id = "";
  EXPECT_EQ(Ask<kafka::JoinGroupResponse>(join, 3).error_code, ErrorCode::kInvalidGroupId);
  EXPECT_EQ(Ask<kafka::SyncGroupResponse>(kafka::SyncGroupRequest(), 3).error_code,
            ErrorCode::kInvalidGroupId);
  EXPECT_EQ(Ask<kafka::HeartbeatResponse>(kafka::HeartbeatRequest(), 3).error_code,
            ErrorCode::kInvalidGroupId);
  EXPECT_EQ(Ask<kafka::LeaveGroupResponse>(kafka::LeaveGroupRequest(), 3).error_code,
            ErrorCode::kInvalidGroupId);
  EXPECT_EQ(Ask<kafka::OffsetDeleteResponse>(kafka::OffsetDeleteRequest(), 0).error_code,
            ErrorCode::kInvalidGroupId);
  kafka::DeleteGroupsRequest remove;
  remove.groups_names = {""};
  EXPECT_EQ(Ask<kafka::DeleteGroupsResponse>(remove, 2).results[0].error_code, ErrorCode::kNone);
}

}  // namespace
}  // namespace garam
