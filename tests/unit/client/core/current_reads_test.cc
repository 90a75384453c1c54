#include "client/core/current_reads.h"

#include <gmock/gmock.h>

#include "proto/kafka/describe_quorum.h"
#include "tests/unit/client/core/fake_network.h"

namespace garam::client {
namespace {

class CurrentReadsTest : public testing::Test {
 protected:
  CurrentReadsTest() {
    auto& topic = network_.topics.emplace_back();
    topic.name = "t";
    topic.partitions.emplace_back().leader_id = 1;
  }

  // Reads partition t-0. `meanwhile` runs during each read.
  kafka::ErrorCode Read(const std::function<void()>& meanwhile) {
    return CodeOf(ReadFromLeaders(client_, {TopicPartition{"t", 0}}, [&] {
      ++reads_;
      meanwhile();
      return absl::OkStatus();
    }));
  }
  void MakeReadOnly(const std::string& topic, int32_t partition) {
    network_.read_only.topics.push_back({topic, {partition}});
  }
  void Elect() { ++network_.topics[0].partitions[0].leader_epoch; }

  FakeNetwork network_{2};
  Client client_{{.bootstrap = {{"b1", 9092}}}, network_, [](std::string_view) {}};
  int reads_ = 0;
};

TEST_F(CurrentReadsTest, FailsIfThePartitionBecomesReadOnlyAndThenDoesNotRead) {
  EXPECT_EQ(Read([&] { MakeReadOnly("t", 0); }), kafka::ErrorCode::kNotEnoughReplicas);
  EXPECT_EQ(Read([] {}), kafka::ErrorCode::kNotEnoughReplicas);
  EXPECT_EQ(reads_, 1);
}

TEST_F(CurrentReadsTest, IgnoresOtherPartitions) {
  EXPECT_EQ(Read([&] { MakeReadOnly("t", 1); }), kafka::ErrorCode::kNone);
}

TEST_F(CurrentReadsTest, ReadsAgainAfterAnElectionButNotForever) {
  const auto elect_once = [&] {
    if (reads_ == 1) Elect();
  };
  EXPECT_EQ(Read(elect_once), kafka::ErrorCode::kNone);
  EXPECT_EQ(reads_, 2);
  EXPECT_EQ(Read([&] { Elect(); }), kafka::ErrorCode::kLeaderNotAvailable);
}

TEST_F(CurrentReadsTest, FindsAReadOnlyCoordinatorWhoseTopicIsHidden) {
  MakeReadOnly(kGroupOffsetsTopic, 7);
  EXPECT_FALSE(ReadFromCoordinators(client_, [] { return absl::OkStatus(); }).ok());
}

TEST_F(CurrentReadsTest, WaitsForTheMetadataThatWasCommittedAtTheStart) {
  network_.handler = [&](const FakeNetwork::Request& request) {
    kafka::DescribeQuorumResponse response;
    auto& quorum = response.topics.emplace_back().partitions.emplace_back();
    auto& broker = quorum.observers.emplace_back();
    broker.replica_id = 2;
    broker.log_end_offset = ++reads_;
    quorum.high_watermark = reads_ + 2;
    return FakeNetwork::Reply(request, response);
  };
  EXPECT_TRUE(AwaitCurrentMetadata(client_).ok());
  EXPECT_EQ(reads_, 3);
}

TEST_F(CurrentReadsTest, ReplacesABrokerThatDoesNotCatchUpWithADedicatedController) {
  network_.handler = [&](const FakeNetwork::Request& request) {
    kafka::DescribeQuorumResponse response;
    auto& quorum = response.topics.emplace_back().partitions.emplace_back();
    quorum.high_watermark = 9;
    for (const auto& [node, end] : {std::pair(1, 9), std::pair(2, 5)}) {
      quorum.observers.emplace_back().replica_id = node;
      quorum.observers.back().log_end_offset = end;
    }
    return FakeNetwork::Reply(request, response);
  };
  EXPECT_TRUE(AwaitCurrentMetadata(client_).ok());
  EXPECT_EQ(client_.BrokerOf(Target::Controller())->node_id, 1);
}

}  // namespace
}  // namespace garam::client
