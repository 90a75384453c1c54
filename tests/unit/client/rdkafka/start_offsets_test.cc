#include "client/rdkafka/start_offsets.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include "proto/kafka/list_offsets.h"
#include "tests/unit/client/core/fake_network.h"

namespace garam::rdkafka {
namespace {

// Topic t has the offsets 10 to 19 in each partition, with the offset as the time in seconds, and
// an open transaction from 18 on. Partition 2 has no leader. The time is 20 s.
class StartOffsetsTest : public testing::Test, public Clock {
 protected:
  using Offsets = StartOffsets::Offsets;
  using Reset = ConsumerSettings::Reset;

  StartOffsetsTest() {
    auto& topic = network_.topics.emplace_back();
    topic.name = "t";
    for (const int32_t index : {0, 1, 2}) {
      auto& partition = topic.partitions.emplace_back();
      partition.partition_index = index;
      partition.leader_id = index == 2 ? -1 : 1;
    }
    network_.handler = [](const client::FakeNetwork::Request& request) {
      const auto decoded = request.As<kafka::ListOffsetsRequest>();
      kafka::ListOffsetsResponse response;
      response.topics.emplace_back().name = "t";
      for (const auto& partition : decoded.topics.at(0).partitions) {
        int64_t offset = std::max<int64_t>(10, partition.timestamp / 1000);
        if (offset >= 20) offset = -1;
        if (partition.timestamp == client::kLatest) offset = decoded.isolation_level == 1 ? 18 : 20;
        response.topics[0].partitions.push_back(
            {.partition_index = partition.partition_index, .offset = offset});
      }
      return client::FakeNetwork::Reply(request, response);
    };
  }

  MonoTime Mono() const override { return {}; }
  int64_t WallMs() const override { return 20'000; }

  StartOffsets With(ConsumerSettings settings) { return {std::move(settings), client_, *this}; }
  StartOffsets Since(std::chrono::milliseconds duration) {
    return With({.reset = Reset::kByDuration, .reset_duration = duration});
  }
  static Offsets At(int32_t partition, int64_t offset) { return {{{"t", partition}, offset}}; }

  client::FakeNetwork network_{1};
  client::Client client_{{.bootstrap = {{"b1", 9092}}}, network_, [](std::string_view) {}};
};

TEST_F(StartOffsetsTest, ResetsOnlyPartitionsWithoutACommittedOffset) {
  const Offsets committed = {{{"t", 0}, 12}, {{"t", 1}, -1}};
  EXPECT_EQ(With({.reset = Reset::kLatest}).Find(committed), At(1, 20));
  EXPECT_EQ(With({.reset = Reset::kEarliest}).Find(committed), At(1, 10));
  EXPECT_EQ(With({.reset = Reset::kNone}).Find(committed), Offsets());
}

TEST_F(StartOffsetsTest, DoesNotSkipAnOpenTransaction) {
  EXPECT_EQ(With({.isolation = client::Isolation::kReadCommitted}).Find(At(0, -1)), At(0, 18));
}

TEST_F(StartOffsetsTest, LeavesAPartitionWithoutALeaderToLibrdkafka) {
  EXPECT_EQ(With({}).Find({{{"t", 0}, -1}, {{"t", 2}, -1}}), At(0, 20));
}

TEST_F(StartOffsetsTest, LooksUpAGivenEndOfTheLogWhateverTheStrategyIs) {
  for (const Reset reset : {Reset::kNone, Reset::kEarliest, Reset::kLatest, Reset::kByDuration}) {
    StartOffsets starts = With({.reset = reset});
    EXPECT_EQ(starts.FindGiven(At(0, client::kEarliest)), At(0, 10));
    EXPECT_EQ(starts.FindGiven(At(0, client::kLatest)), At(0, 20));
    EXPECT_EQ(starts.FindGiven(At(0, 12)), Offsets());
    EXPECT_EQ(starts.FindGiven(At(2, client::kLatest)), Offsets()) << "it has no leader";
  }
  EXPECT_EQ(Since(std::chrono::seconds(5)).FindGiven(At(0, 9)), At(0, 15));
}

TEST_F(StartOffsetsTest, ReadsAGivenPartitionThatIsMissingFromItsBeginning) {
  EXPECT_EQ(With({}).FindGiven(At(3, client::kLatest)), At(3, client::kEarliest));
  network_.topics[0].partitions.clear();
  network_.topics[0].error_code = kafka::ErrorCode::kUnknownTopicOrPartition;
  EXPECT_EQ(With({}).FindGiven(At(0, client::kLatest)), At(0, client::kEarliest));
  EXPECT_EQ(network_.now, client::Time()) << "it has not waited for the partition";
}

TEST_F(StartOffsetsTest, OnlyABrokerWithCurrentMetadataCanTellThatAPartitionIsMissing) {
  network_.unreachable["b1"] = {2, 3};
  EXPECT_EQ(With({}).FindGiven(At(3, client::kLatest)), At(3, client::kEarliest));
  network_.read_only.may_be_stale = true;
  EXPECT_EQ(With({}).FindGiven(At(3, client::kLatest)), Offsets());
}

TEST_F(StartOffsetsTest, WaitsBrieflyForTheLeaderOfAGivenPartition) {
  network_.AddBroker();
  network_.silent.insert("b2");
  network_.topics[0].partitions[1].leader_id = 2;
  const Offsets given = {{{"t", 0}, client::kLatest}, {{"t", 1}, client::kLatest}};
  EXPECT_EQ(With({}).FindGiven(given), At(0, 20));
  EXPECT_LE(network_.now - client::Time(), std::chrono::milliseconds(500));
}

TEST_F(StartOffsetsTest, ReadsANewTopicFromItsBeginningOnce) {
  StartOffsets starts = With({.commits = false});
  EXPECT_FALSE(starts.AreNeeded());
  starts.AddNewTopic("t");
  EXPECT_TRUE(starts.AreNeeded());
  EXPECT_EQ(starts.Find({{{"t", 0}, -1}, {{"t", 2}, -1}}),
            (Offsets{{{"t", 0}, 10}, {{"t", 2}, client::kEarliest}}));
  EXPECT_EQ(starts.Find(At(0, -1)), At(0, 20));
}

TEST_F(StartOffsetsTest, GoesBackByADuration) {
  EXPECT_EQ(Since(std::chrono::seconds(5)).Find(At(0, -1)), At(0, 15));
  EXPECT_EQ(Since(std::chrono::seconds(0)).Find(At(0, -1)), At(0, 20)) << "no record is that new";
  EXPECT_EQ(Since(std::chrono::milliseconds(20'001)).Find(At(0, -1)), At(0, 10)) << "before 1970";
}

TEST_F(StartOffsetsTest, GoesBackByADurationFromAnOffsetThatIsOutOfRange) {
  StartOffsets starts = Since(std::chrono::seconds(5));
  for (const int64_t offset : {9, 21}) EXPECT_EQ(starts.Find(At(0, offset)), At(0, 15));
  for (const int64_t offset : {10, 20}) EXPECT_EQ(starts.Find(At(0, offset)), Offsets());
}

TEST_F(StartOffsetsTest, SkipsOldRecordsOfAPartitionThatHadNoLeader) {
  StartOffsets starts = Since(std::chrono::seconds(5));
  EXPECT_EQ(starts.Find(At(2, -1)), At(2, client::kEarliest));
  const auto is_skipped = [&](int32_t partition, int64_t time_ms) {
    return starts.IsTooOld({.topic = "t", .partition = partition, .timestamp_ms = time_ms});
  };
  EXPECT_FALSE(is_skipped(0, 14'999));
  EXPECT_TRUE(is_skipped(2, 14'999));
  EXPECT_FALSE(is_skipped(2, 15'000));
  EXPECT_FALSE(is_skipped(2, 14'999)) << "it follows a recent record";
}

}  // namespace
}  // namespace garam::rdkafka
