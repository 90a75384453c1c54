// Transactions in one partition on three whole brokers: what readers of committed ones see, on
// whichever replica leads.
#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include "broker/partition/data_partition.h"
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
  // The offset, or -1.
  int64_t Write(int64_t producer, int32_t sequence, size_t bytes = 1, int16_t epoch = 0) {
    return WriteLate(Leader()->EnterTransaction({producer, epoch}, sequence), producer, sequence,
                     bytes, epoch);
  }
  // The same for who has entered before.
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
        [&](absl::StatusOr<ProduceResult> put) { result = std::move(put); });
    EXPECT_TRUE(cluster_.RunUntil([&] { return result.has_value(); }));
    return result && result->ok() ? (*result)->base_offset.value() : -1;
  }
  absl::Status End(int64_t producer, TransactionResult how, int16_t epoch = 0,
                   int32_t coordinator_epoch = 1, int64_t decision_offset = -1) {
    std::optional<absl::Status> result;
    Leader()->EndTransaction({.producer_id = producer,
                              .producer_epoch = epoch,
                              .coordinator_epoch = coordinator_epoch,
                              .result = how,
                              .decision_offset = Offset(decision_offset)},
                             cluster_.clock().Mono() + Millis(30'000),
                             [&](absl::Status status) { result = std::move(status); });
    EXPECT_TRUE(cluster_.RunUntil([&] { return result.has_value(); }));
    return result.value_or(absl::UnknownError("no answer"));
  }
  absl::Status Commit(int64_t producer) { return End(producer, TransactionResult::kCommit); }
  absl::Status Abort(int64_t producer) { return End(producer, TransactionResult::kAbort); }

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
  // What a client gives to its application: offsets.
  std::vector<int64_t> Committed() {
    std::vector<int64_t> offsets;
    int64_t from = 0;
    for (ReadResult read = Read(0); !read.batches.empty(); read = Read(from)) {
      for (const Bytes& bytes : read.batches) {
        const RecordBatchView batch(bytes.data());
        from = batch.next_offset().value();
        const auto of_it = [&](const AbortedTransaction& aborted) {
          return aborted.producer_id == batch.producer_id() &&
                 aborted.first_offset <= batch.base_offset() &&
                 batch.base_offset() < aborted.last_offset;
        };
        if (!batch.control() && std::none_of(read.aborted.begin(), read.aborted.end(), of_it)) {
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
  // Until the leader knows its transactions again.
  void AwaitReady() {
    ASSERT_TRUE(cluster_.RunUntil([&] { return Latest(Isolation::kReadCommitted) >= 0; }));
  }

  TestCluster cluster_{3};
};

TEST_F(TransactionsTest, ReadersOfCommittedOnesStopWhereOneIsOpen) {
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

TEST_F(TransactionsTest, AMarkerThatComesAgainIsNotStoredAgainAndAnOldOneIsRefused) {
  Write(5, 0);
  EXPECT_TRUE(Commit(5).ok());
  const int64_t end = Latest(Isolation::kReadUncommitted);
  EXPECT_TRUE(Commit(5).ok());
  EXPECT_EQ(Latest(Isolation::kReadUncommitted), end);
  EXPECT_EQ(ErrcOf(End(5, TransactionResult::kAbort, 0, /*coordinator_epoch=*/0)),
            Errc::kTransactionCoordinatorFenced);
  EXPECT_TRUE(End(5, TransactionResult::kAbort, 1).ok());
  EXPECT_EQ(Write(5, 1), -1) << "its epoch is over";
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

// Or it would become part of the next transaction, or stay open for ever.
TEST_F(TransactionsTest, ARecordThatWasLetInBeforeTheMarkerIsRefusedBehindIt) {
  const TransactionPermit first = Leader()->EnterTransaction({5, 0}, 0);
  EXPECT_FALSE(first.open());
  EXPECT_TRUE(Abort(5).ok());
  EXPECT_EQ(WriteLate(first, 5, 0), -1);
  EXPECT_EQ(Write(5, 0), 1);
  EXPECT_TRUE(Leader()->EnterTransaction({5, 0}, 1).open());
  EXPECT_TRUE(Commit(5).ok());
  const TransactionPermit second = Leader()->EnterTransaction({5, 0}, 1);
  EXPECT_FALSE(second.open());
  EXPECT_TRUE(Commit(5).ok()) << "as one that is sent again";
  EXPECT_EQ(WriteLate(second, 5, 1), -1);
  EXPECT_EQ(Latest(Isolation::kReadCommitted), 3);
}

TEST_F(TransactionsTest, WhoIsAloneCannotSayThatItStillLeads) {
  const auto ask = [this](Partition& partition) {
    auto said = std::make_shared<std::optional<absl::Status>>();
    partition.ConfirmLeader(cluster_.clock().Mono() + Millis(500),
                            [said](absl::Status status) { *said = std::move(status); });
    EXPECT_TRUE(cluster_.RunUntil([&] { return said->has_value(); }, 1000));
    return **said;
  };
  EXPECT_TRUE(ask(*Leader()).ok());
  const auto alone = Leader();
  for (const int node : {1, 2, 3}) {
    if (NodeId(node) != cluster_.LeaderOf("t")) cluster_.Kill(NodeId(node));
  }
  EXPECT_FALSE(ask(*alone).ok());
}

TEST_F(TransactionsTest, TheNextLeaderKnowsThem) {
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

TEST_F(TransactionsTest, AfterEveryBrokerHasLostPowerTheyStillKnowThem) {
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

// What aborted it is all that the log has left of the transaction.
TEST_F(TransactionsTest, WhoeverCopiesTheLogKnowsThem) {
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
