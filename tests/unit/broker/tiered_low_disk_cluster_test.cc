// Tiered storage on disks that are nearly full.
#include "tests/unit/broker/full_disk.h"
#include "tests/unit/broker/tiered_cluster.h"

namespace garam {
namespace {

class TieredLowDiskTest : public TieredClusterTest {
 protected:
  absl::Status Produce() {
    return Await<absl::StatusOr<ProduceResult>>([&](auto done) {
             Leader()->Produce(BatchAt(20).Build(), Acks::kAll,
                               cluster_.clock().Mono() + Millis(5000), done);
           })
        .status();
  }
  void CheckRetentionRarely() {
    cluster_.adjust = [adjust = cluster_.adjust](BrokerConfig& config) {
      adjust(config);
      config.retention_check_every = Millis(300'000);
    };
  }
  void ExpectPause() {
    EXPECT_THAT(std::string(Produce().message()), ::testing::HasSubstr("wait for their upload"));
  }
  // An idle leader looks at the disks again after its next write.
  void PauseForDiskOf(NodeId node, DiskLevel level = DiskLevel::kLow) {
    LeaveLittleSpace(node, level);
    RunFor(1000);
    Produce().IgnoreError();
    RunFor(1000);
    ExpectPause();
  }
};

TEST_F(TieredLowDiskTest, ProducersPauseBeforeAnOutageFillsTheDiskOfAnyReplica) {
  Start();
  FailAll();
  Write(20);
  for (const NodeId node : {LeaderId(), Follower()}) {
    PauseForDiskOf(node);
    cluster_.files(node).SetQuota(std::nullopt);
    RunFor(1000);
    Write(1);
  }
}

TEST_F(TieredLowDiskTest, ALowDiskEndsThePauseWithoutTheDelayOfFileDeletions) {
  FailAll();
  Start({{"file.delete.delay.ms", "60000"}});
  Write(20);
  PauseForDiskOf(LeaderId());
  Heal();
  AwaitLocalStart(8);
  RunFor(1000);
  const auto deleted_on = [this](NodeId node) {
    return *storage::GivenUpIn(cluster_.files(node),
                               absl::StrCat("/data/t-0.", Leader()->group().value()));
  };
  EXPECT_THAT(deleted_on(LeaderId()), ::testing::IsEmpty());
  EXPECT_THAT(deleted_on(Follower()), ::testing::Not(::testing::IsEmpty()));
  EXPECT_THAT(Produce(), IsOk());
  EXPECT_THAT(cluster_.core(Follower()).cluster_problem(), ::testing::HasSubstr("nearly full"));
}

TEST_F(TieredLowDiskTest, ATransactionCanEndWhileProducersPause) {
  Start();
  FailAll();
  Write(20);
  WriteInTransaction(BatchAt(20));
  PauseForDiskOf(Follower());
  EndTransaction(TransactionResult::kCommit);
}

TEST_F(TieredLowDiskTest, ProducersPauseWhileAnOpenTransactionDelaysTheUploads) {
  Start();
  WriteInTransaction(BatchAt(0));
  Write(20);
  PauseForDiskOf(Follower());
  WriteInTransaction(BatchAt(22), /*sequence=*/1);
  EndTransaction(TransactionResult::kCommit);
  AwaitLocalStart(8);
  RunFor(1000);
  EXPECT_THAT(Produce(), IsOk());
}

// The second producer's transaction may be the one that delays the uploads of another partition.
TEST_F(TieredLowDiskTest, ATransactionThatDelaysTheUploadsPausesOnlyYoungerTransactions) {
  constexpr int64_t kSecond = 8;
  Start();
  WriteInTransaction(BatchAt(0));
  Write(20);
  PauseForDiskOf(Follower());
  WriteInTransaction(BatchAt(22), /*sequence=*/0, kSecond);
  EndTransaction(TransactionResult::kCommit, kSecond);
  EXPECT_THAT(ProduceInTransaction(BatchAt(24), /*sequence=*/1, kSecond),
              FailsWith(Errc::kStorage));
}

TEST_F(TieredLowDiskTest, AVeryLowDiskAlsoPausesThePartitionsWithoutSealedSegments) {
  CheckRetentionRarely();
  Start();
  ASSERT_TRUE(cluster_.CreateTopic("quiet", {{"remote.storage.enable", "true"}}));
  FailAll();
  Write(20);
  RunFor(2000);
  LeaveLittleSpace(Follower());
  RunFor(2000);
  const auto produce = [this] {
    return Await<absl::StatusOr<ProduceResult>>([&](auto done) {
             Leader("quiet")->Produce(BatchAt(0).Build(), Acks::kAll,
                                      cluster_.clock().Mono() + Millis(30'000), done);
           })
        .status();
  };
  produce().IgnoreError();  // An idle leader looks at the disks after this write.
  EXPECT_THAT(produce(), FailsWith(Errc::kStorage));
  Heal();
  AwaitLocalStart(8);
  RunFor(1000);
  EXPECT_THAT(produce(), IsOk());
}

TEST_F(TieredLowDiskTest, NoTransactionBeginsOnAVeryLowDisk) {
  Start();
  WriteInTransaction(BatchAt(0));
  Write(20);
  PauseForDiskOf(Follower(), DiskLevel::kVeryLow);
  EXPECT_THAT(ProduceInTransaction(BatchAt(22), /*sequence=*/0, /*producer=*/8),
              FailsWith(Errc::kStorage));
}

TEST_F(TieredLowDiskTest, NoTransactionBeginsWhileProducersPauseForTheStore) {
  Start();
  FailAll();
  Write(20);
  PauseForDiskOf(Follower());
  EXPECT_THAT(ProduceInTransaction(BatchAt(20), /*sequence=*/0, /*producer=*/7),
              FailsWith(Errc::kStorage));
}

TEST_F(TieredLowDiskTest, ASegmentStaysLocalUntilTheMarkersOfItsTransactionsAreSealed) {
  CheckRetentionRarely();
  Start();
  WriteInTransaction(BatchAt(0));
  Write(20);
  EndTransaction(TransactionResult::kCommit);
  RunFor(3000);
  ASSERT_FALSE(Segments().empty());
  EXPECT_EQ(LocalStart(LeaderId()), 0);
  // A low disk causes a roll at once.
  LeaveLittleSpace(Follower());
  RunFor(1000);
  Write(1);
  AwaitLocalStart(8);
}

TEST_F(TieredLowDiskTest, TheDiskOfAStoppedFollowerDoesNotPauseProducers) {
  Start();
  FailAll();
  Write(20);
  PauseForDiskOf(Follower());
  cluster_.Kill(Follower());
  RunFor(2000);
  Write(1);
}

TEST_F(TieredLowDiskTest, AFollowerWithAFullDiskDeletesTheSegmentsThatAreRemote) {
  Start();
  FailAll();
  Write(20);
  const NodeId follower = Follower();
  cluster_.files(follower).SetFaults(storage::NoSpaceUntilASegmentIsDeleted());
  Write(30);
  ASSERT_TRUE(cluster_.RunUntil([&] { return cluster_.IsrOf("t").size() == 2; }, 60'000));
  Heal();
  AwaitLocalStart(36);
  ASSERT_TRUE(cluster_.RunUntil([&] { return cluster_.IsrOf("t").size() == 3; }));
  EXPECT_EQ(*On(follower)->replica().log().tier(), *Leader()->replica().log().tier());
  ASSERT_TRUE(cluster_.LetLead("t", follower));
  ExpectRecords(0, 50);
}

TEST_F(TieredLowDiskTest, ANearlyFullDiskOverridesTheCopyLag) {
  Start({{"remote.copy.lag.ms", "3600000"},
         {"remote.copy.lag.bytes", "1000000"},
         {"local.retention.bytes", "-2"}});
  Write(20);
  RunFor(1000);
  EXPECT_TRUE(Segments().empty());
  LeaveLittleSpace(LeaderId());
  EXPECT_TRUE(cluster_.RunUntil([&] { return !Segments().empty(); }));
}

}  // namespace
}  // namespace garam
