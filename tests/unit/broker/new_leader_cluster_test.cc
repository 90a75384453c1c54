// The first responses of a new leader, whose high watermark is below an acknowledged record.
#include <gtest/gtest.h>

#include <optional>

#include "common/status.h"
#include "tests/unit/broker/batch_builder.h"
#include "tests/unit/broker/test_cluster.h"

namespace garam {
namespace {

class NewLeaderTest : public ::testing::Test {
 protected:
  static constexpr Offset kEnd{3};

  void SetUp() override {
    cluster_.StartAll();
    ASSERT_TRUE(cluster_.CreateTopic("t"));
    for (Offset offset(0); offset < kEnd; offset = offset + 1) {
      BatchBuilder batch;
      batch.base_timestamp_ms = cluster_.clock().WallMs() + offset.value();
      ASSERT_TRUE(FirstResponse<ProduceResult>([&](Partition& partition, auto done) {
                    partition.Produce(batch.Build(), Acks::kAll, Deadline(), std::move(done));
                  }).ok());
    }
    // The followers have not learned that the last record is committed.
    cluster_.Kill(cluster_.LeaderOf("t"));
  }

  MonoTime Deadline() { return cluster_.clock().Mono() + Millis(10'000); }

  // Sends the request to the replicas after each step, until one accepts it. A configuration change
  // precedes it, because that makes a partition act between two events of its Raft core.
  template <class Result, class Send>
  absl::StatusOr<Result> FirstResponse(Send send) {
    std::optional<absl::StatusOr<Result>> response;
    bool is_accepted = false;
    EXPECT_TRUE(cluster_.RunUntil([&] {
      for (const NodeId node : {NodeId(1), NodeId(2), NodeId(3)}) {
        const auto here = std::static_pointer_cast<DataPartition>(cluster_.PartitionOn(node, "t"));
        if (here == nullptr) continue;
        if (here->replica().core().has_ready()) here->SetConfig(here->config());
        if (is_accepted) continue;
        send(*here, [&response](absl::StatusOr<Result> given) { response = std::move(given); });
        is_accepted = !response || !IsRetriable(response->status());
        if (!is_accepted) response.reset();
      }
      return response.has_value();
    }));
    return response.value_or(absl::UnknownError("no response"));
  }
  static bool IsRetriable(const absl::Status& status) {
    return !status.ok() &&
           (ErrcOf(status) == Errc::kNotLeader || ErrcOf(status) == Errc::kLeaderNotReady);
  }

  Offset Delete(Offset before) {
    return FirstResponse<Offset>([&](Partition& partition, auto done) {
             partition.DeleteRecords(before, Deadline(), std::move(done));
           })
        .value_or(Offset(-1));
  }
  Offset Find(SpecialOffset which) {
    return FirstResponse<FoundOffset>([&](Partition& partition, auto done) {
             partition.FindSpecial(which, Isolation::kReadUncommitted, std::nullopt,
                                   std::move(done));
           })
        .value_or(FoundOffset())
        .offset;
  }

  TestCluster cluster_{3};
};

TEST_F(NewLeaderTest, DeletesAllAcknowledgedRecords) {
  EXPECT_EQ(Delete(Partition::kHighWatermark), kEnd);
  EXPECT_EQ(Find(SpecialOffset::kEarliest), kEnd);
}

TEST_F(NewLeaderTest, AcceptsADeletionUpToTheAcknowledgedEnd) { EXPECT_EQ(Delete(kEnd), kEnd); }

TEST_F(NewLeaderTest, ReportsTheAcknowledgedEnd) { EXPECT_EQ(Find(SpecialOffset::kLatest), kEnd); }

TEST_F(NewLeaderTest, FindsTheLargestTimestampInTheLastAcknowledgedRecord) {
  EXPECT_EQ(Find(SpecialOffset::kMaxTimestamp), kEnd - 1);
}

}  // namespace
}  // namespace garam
