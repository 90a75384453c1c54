// Transactions in one partition on three brokers: the records that read_committed consumers see,
// whichever replica leads.
#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include "broker/partition/lifecycle/data_partition.h"
#include "common/status.h"
#include "tests/unit/broker/batch_builder.h"
#include "tests/unit/broker/test_cluster.h"

namespace garam {
namespace {

using ::testing::ElementsAre;
using ::testing::IsEmpty;

constexpr uint16_t kTransactionalBit = 0x10;

class TransactionsTest : public ::testing::Test {
 protected:
  void SetUp() override {
    cluster_.StartAll();
    ASSERT_TRUE(
        cluster_.CreateTopic("t", {{"min.insync.replicas", "2"}, {"segment.bytes", "1048576"}}));
  }

  std::shared_ptr<Partition> Leader() {
    EXPECT_TRUE(cluster_.RunUntil([&] { return cluster_.LeaderOf("t") != kNoNode; }));
    return cluster_.PartitionOn(cluster_.LeaderOf("t"), "t");
  }
  // Returns the batch's offset, or -1 if the write fails.
  int64_t Write(int64_t producer, int32_t sequence, size_t bytes = 1, int16_t epoch = 0) {
    return WriteLate(Leader()->EnterTransaction({producer, epoch}, sequence), producer, sequence,
                     bytes, epoch);
  }
  // Like Write, with a permit that was obtained earlier.
  int64_t WriteLate(const TransactionPermit& permit, int64_t producer, int32_t sequence,
                    size_t bytes = 1, int16_t epoch = 0) {
    BatchBuilder batch;
    batch.records[0].value = std::string(bytes, '.');
    batch.more_attributes = kTransactionalBit;
    batch.producer_id = producer;
    batch.producer_epoch = epoch;
    batch.base_sequence = sequence;
    std::optional<absl::StatusOr<ProduceResult>> result;
    Leader()->ProduceInTransaction(
        permit, batch.Build(), Acks::kAll, cluster_.clock().Mono() + Millis(30'000),
        [&](absl::StatusOr<ProduceResult> response) { result = std::move(response); });
    EXPECT_TRUE(cluster_.RunUntil([&] { return result.has_value(); }));
    return result && result->ok() ? (*result)->base_offset.value() : -1;
  }
  absl::Status End(int64_t producer, TransactionResult outcome, int16_t epoch = 0,
                   int32_t coordinator_epoch = 1, int64_t decision_offset = -1) {
    std::optional<absl::Status> result;
    Leader()->EndTransaction({.producer_id = producer,
                              .producer_epoch = epoch,
                              .coordinator_epoch = coordinator_epoch,
                              .result = outcome,
                              .decision_offset = Offset(decision_offset)},
                             cluster_.clock().Mono() + Millis(30'000),
                             [&](absl::Status status) { result = std::move(status); });
    EXPECT_TRUE(cluster_.RunUntil([&] { return result.has_value(); }));
    return result.value_or(absl::UnknownError("no response"));
  }
  absl::Status Commit(int64_t producer) { return End(producer, TransactionResult::kCommit); }
  absl::Status Abort(int64_t producer) { return End(producer, TransactionResult::kAbort); }

  Errc ErrorOfRead(Partition& partition) {
    std::optional<absl::Status> result;
    partition.Read({}, [&](const absl::StatusOr<ReadResult>& read) { result = read.status(); });
    EXPECT_TRUE(cluster_.RunUntil([&] { return result.has_value(); }));
    return ErrcOf(result.value_or(absl::UnknownError("no response")));
  }

  ReadResult Read(int64_t from) {
    ReadSpec spec;
    spec.from = Offset(from);
    spec.isolation = Isolation::kReadCommitted;
    spec.bytes_max = 1 << 20;
    std::optional<absl::StatusOr<ReadResult>> result;
    Leader()->Read(spec, [&](absl::StatusOr<ReadResult> read) { result = std::move(read); });
    EXPECT_TRUE(cluster_.RunUntil([&] { return result.has_value(); }));
    EXPECT_TRUE(result && result->ok());
    return result && result->ok() ? **std::move(result) : ReadResult();
  }
  // The offsets that a read_committed consumer returns to its application.
  std::vector<int64_t> Committed() {
    std::vector<int64_t> offsets;
    int64_t from = 0;
    for (ReadResult read = Read(0); !read.batches.empty(); read = Read(from)) {
      for (const Bytes& bytes : read.batches) {
        const RecordBatchView batch(bytes.data());
        from = batch.next_offset().value();
        const auto contains_batch = [&](const AbortedTransaction& aborted) {
          return aborted.producer_id == batch.producer_id() &&
                 aborted.first_offset <= batch.base_offset() &&
                 batch.base_offset() < aborted.last_offset;
        };
        if (!batch.control() &&
            std::none_of(read.aborted.begin(), read.aborted.end(), contains_batch)) {
          offsets.push_back(batch.base_offset().value());
        }
      }
    }
    return offsets;
  }
  int64_t Latest(Isolation isolation) {
    std::optional<absl::StatusOr<FoundOffset>> found;
    Leader()->FindSpecial(SpecialOffset::kLatest, isolation, std::nullopt,
                          [&](absl::StatusOr<FoundOffset> offset) { found = std::move(offset); });
    EXPECT_TRUE(cluster_.RunUntil([&] { return found.has_value(); }));
    return found && found->ok() ? (*found)->offset.value() : -1;
  }
  // Waits until the leader has loaded its transaction state.
  void AwaitReady() {
    ASSERT_TRUE(cluster_.RunUntil([&] { return Latest(Isolation::kReadCommitted) >= 0; }));
  }

  TestCluster cluster_{3};
};

TEST_F(TransactionsTest, ReadCommittedStopsAtAnOpenTransaction) {
  EXPECT_EQ(Write(5, 0), 0);
  EXPECT_EQ(Write(6, 0), 1);
  EXPECT_TRUE(Leader()->HasOpenTransaction(5, 0));
  EXPECT_TRUE(Commit(6).ok());
  EXPECT_THAT(Committed(), IsEmpty());
  EXPECT_EQ(Read(0).last_stable_offset, Offset(0));
  EXPECT_EQ(Latest(Isolation::kReadCommitted), 0);
  EXPECT_EQ(Latest(Isolation::kReadUncommitted), 3);
  EXPECT_TRUE(Abort(5).ok());
  EXPECT_FALSE(Leader()->HasOpenTransaction(5, 0));
  EXPECT_THAT(Committed(), ElementsAre(1));
  EXPECT_EQ(Latest(Isolation::kReadCommitted), 4);
}

TEST_F(TransactionsTest, ADuplicateMarkerIsNotStoredAndAnOldOneIsRejected) {
  Write(5, 0);
  EXPECT_TRUE(Commit(5).ok());
  const int64_t end = Latest(Isolation::kReadUncommitted);
  EXPECT_TRUE(Commit(5).ok());
  EXPECT_EQ(Latest(Isolation::kReadUncommitted), end);
  EXPECT_EQ(ErrcOf(End(5, TransactionResult::kAbort, 0, /*coordinator_epoch=*/0)),
            Errc::kTransactionCoordinatorFenced);
  EXPECT_TRUE(End(5, TransactionResult::kAbort, 1).ok());
  EXPECT_EQ(Write(5, 1), -1) << "its epoch is fenced";
}

TEST_F(TransactionsTest, ALateCopyOfAMarkerLeavesTheNextTransactionOpen) {
  const auto commit = [this](int64_t decision_offset) {
    EXPECT_TRUE(End(5, TransactionResult::kCommit, 0, 1, decision_offset).ok());
    return Latest(Isolation::kReadCommitted);
  };
  EXPECT_EQ(Write(5, 0), 0);
  EXPECT_EQ(commit(50), 2);
  EXPECT_EQ(Write(5, 1), 2);
  EXPECT_EQ(commit(50), 2);
  cluster_.Kill(cluster_.LeaderOf("t"));
  EXPECT_EQ(commit(50), 2) << "at the next leader too";
  EXPECT_EQ(commit(53), 4);
}

// Otherwise the record would join the next transaction, or stay open forever.
TEST_F(TransactionsTest, AMarkerInvalidatesEarlierPermits) {
  const TransactionPermit first = Leader()->EnterTransaction({5, 0}, 0);
  EXPECT_FALSE(first.open());
  EXPECT_TRUE(Abort(5).ok());
  EXPECT_EQ(WriteLate(first, 5, 0), -1);
  EXPECT_EQ(Write(5, 0), 1);
  EXPECT_TRUE(Leader()->EnterTransaction({5, 0}, 1).open());
  EXPECT_TRUE(Commit(5).ok());
  const TransactionPermit second = Leader()->EnterTransaction({5, 0}, 1);
  EXPECT_FALSE(second.open());
  EXPECT_TRUE(Commit(5).ok()) << "a duplicate marker";
  EXPECT_EQ(WriteLate(second, 5, 1), -1);
  EXPECT_EQ(Latest(Isolation::kReadCommitted), 3);
}

TEST_F(TransactionsTest, ALeaderWithoutAQuorumCannotConfirmItsLeadership) {
  const auto confirm = [this](Partition& partition) {
    auto result = std::make_shared<std::optional<absl::Status>>();
    partition.ConfirmLeader(cluster_.clock().Mono() + Millis(500),
                            [result](absl::Status status) { *result = std::move(status); });
    EXPECT_TRUE(cluster_.RunUntil([&] { return result->has_value(); }, 1000));
    return **result;
  };
  EXPECT_TRUE(confirm(*Leader()).ok());
  const auto alone = Leader();
  for (const int node : {1, 2, 3}) {
    if (NodeId(node) != cluster_.LeaderOf("t")) cluster_.Kill(NodeId(node));
  }
  EXPECT_FALSE(confirm(*alone).ok());
}

// A share fetch and a restore own their partitions while they wait.
TEST_F(TransactionsTest, PendingRequestsDoNotKeepThePartitionOfAKilledBroker) {
  const std::weak_ptr<Partition> partition = Leader();
  const MonoTime deadline = cluster_.clock().Mono() + Millis(500);
  Leader()->ConfirmLeader(deadline, [owner = Leader()](const auto&) { ADD_FAILURE(); });
  Leader()->Produce(BatchBuilder().Build(), Acks::kAll, deadline,
                    [owner = Leader()](const auto&) { ADD_FAILURE(); });
  cluster_.Kill(cluster_.LeaderOf("t"));
  EXPECT_TRUE(partition.expired());
}

// A request from another shard can reach a partition that has stopped meanwhile.
TEST_F(TransactionsTest, AStoppedLeaderRefusesAConfirmationAtOnce) {
  const std::shared_ptr<Partition> partition = Leader();
  const NodeId node = cluster_.LeaderOf("t");
  ASSERT_EQ(Write(5, 0), 0);
  ASSERT_FALSE(cluster_.SegmentsOf(node, "t").empty());
  BrokerCore& broker = cluster_.core(node);
  const MonoTime deadline = cluster_.clock().Mono() + Millis(5000);
  broker.AskController(DeleteTopics{{broker.image()->FindTopic("t")->id}}, deadline, 0,
                       [](const auto&) {});
  ASSERT_TRUE(cluster_.RunUntil([&] { return cluster_.SegmentsOf(node, "t").empty(); }));
  const auto result = std::make_shared<absl::Status>();
  partition->ConfirmLeader(deadline,
                           [result](absl::Status status) { *result = std::move(status); });
  EXPECT_EQ(ErrcOf(*result), Errc::kNotLeader);
  EXPECT_EQ(ErrorOfRead(*partition), Errc::kUnknownTopic);
}

TEST_F(TransactionsTest, AMovedReplicaDoesNotReportItsTopicAsDeleted) {
  const std::shared_ptr<Partition> partition = Leader();
  const NodeId node = cluster_.LeaderOf("t");
  ASSERT_EQ(Write(5, 0), 0);
  ASSERT_TRUE(cluster_.Move("t", {NodeId(node.value() % 3 + 1)}));
  ASSERT_TRUE(cluster_.RunUntil([&] { return cluster_.SegmentsOf(node, "t").empty(); }));
  EXPECT_EQ(ErrorOfRead(*partition), Errc::kNotLeader);
}

TEST_F(TransactionsTest, TransactionsSurviveALeaderChange) {
  Write(5, 0);
  EXPECT_TRUE(Abort(5).ok());
  Write(6, 0);
  Write(5, 1);
  EXPECT_TRUE(Commit(5).ok());
  const NodeId first = cluster_.LeaderOf("t");
  cluster_.Kill(first);
  AwaitReady();
  EXPECT_THAT(Committed(), IsEmpty());
  EXPECT_TRUE(Commit(6).ok());
  EXPECT_THAT(Committed(), ElementsAre(2, 3));
}

TEST_F(TransactionsTest, TransactionsSurviveAPowerLossOfAllBrokers) {
  Write(5, 0);
  EXPECT_TRUE(Abort(5).ok());
  Write(6, 0);
  cluster_.PowerLoss();
  cluster_.StartAll();
  AwaitReady();
  EXPECT_EQ(Latest(Isolation::kReadCommitted), 2);
  EXPECT_TRUE(Leader()->HasOpenTransaction(6, 0));
  EXPECT_TRUE(Commit(6).ok());
  EXPECT_THAT(Committed(), ElementsAre(2));
}

// The transaction's first records are deleted, so only the copy's snapshot has its first offset.
TEST_F(TransactionsTest, ASegmentCopyIncludesTheTransactions) {
  const NodeId away(cluster_.LeaderOf("t").value() % 3 + 1);
  cluster_.Kill(away);
  int32_t sequence = 0;
  for (; sequence < 8; ++sequence) Write(5, sequence, 600'000);
  ASSERT_TRUE(cluster_.DeleteRecords("t", Offset(4)));
  EXPECT_TRUE(Abort(5).ok());
  Write(6, 0);
  cluster_.Start(away);
  ASSERT_TRUE(cluster_.RunUntil([&] { return cluster_.IsrOf("t").size() == 3; }));
  ASSERT_TRUE(cluster_.LetLead("t", away));
  AwaitReady();
  EXPECT_TRUE(Leader()->HasOpenTransaction(6, 0));
  EXPECT_TRUE(Commit(6).ok());
  EXPECT_THAT(Read(4).aborted, ElementsAre(AbortedTransaction{5, Offset(0), Offset(8)}));
}

}  // namespace
}  // namespace garam
