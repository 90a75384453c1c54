// Whole brokers on disks that rot, fail, fill up and stall.
#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <cerrno>
#include <functional>
#include <limits>

#include "absl/strings/match.h"
#include "common/status.h"
#include "storage/log/hard_state_store.h"
#include "storage/log/log_rows.h"
#include "tests/unit/broker/full_disk.h"
#include "tests/unit/broker/test_cluster.h"

namespace garam {
namespace {

using ::testing::Contains;
using ::testing::HasSubstr;
using ::testing::IsEmpty;
using ::testing::Not;
using ::testing::SizeIs;
using Call = storage::FakeFileSystem::Call;

constexpr int kRecords = 12;

// Each call except a read fails with `error` if its path contains `part`.
storage::FakeFileSystem::FaultPlan FailWritesIn(std::string part, int error) {
  return [part = std::move(part), error](Call call, const std::string& path) {
    return call != Call::kRead && absl::StrContains(path, part) ? error : 0;
  };
}

class DiskTest : public ::testing::Test {
 protected:
  // A topic on every node, with three segments and all in the files.
  void Fill(int nodes, std::map<std::string, std::string> configs = {}) {
    cluster_ = std::make_unique<TestCluster>(nodes);
    cluster_->adjust = adjust_;
    cluster_->StartAll();
    configs["segment.bytes"] = "1048576";
    ASSERT_TRUE(cluster_->CreateTopic("t", configs));
    for (int i = 0; i < kRecords; ++i) ASSERT_TRUE(Produce());
    ASSERT_TRUE(cluster_->RunUntil(
        [&] { return cluster_->IsrOf("t").size() == static_cast<size_t>(nodes); }));
  }
  bool Produce() {
    std::optional<Offset> acked;
    if (!cluster_->Produce("t", Value(static_cast<int>(produced_)), &acked)) return false;
    ++produced_;
    return cluster_->RunUntil([&] { return acked.has_value(); }, 5000);
  }
  static std::string Value(int number) {
    return "record " + std::to_string(number) + " " + std::string(250'000, 'x');
  }
  bool HasFullIsr(int virtual_ms = 10000) {
    return cluster_->RunUntil([&] { return cluster_->IsrOf("t").size() == 3; }, virtual_ms);
  }
  // Not only in sync: sure of it, so that it votes.
  bool IsSure(NodeId node) {
    return cluster_->RunUntil([&] {
      for (const auto& partition : cluster_->core(node).partitions()) {
        if (!partition->replica().core().in_doubt()) return true;
      }
      return false;
    });
  }
  bool HasKeptAside(NodeId node) {
    const std::vector<std::string> names = *cluster_->files(node).List("/data");
    return std::any_of(names.begin(), names.end(), [](const std::string& name) {
      return absl::StartsWith(name, "t-0.") && absl::EndsWith(name, ".damaged");
    });
  }
  NodeId Follower() { return NodeId(cluster_->LeaderOf("t").value() % 3 + 1); }
  void Flip(NodeId node, size_t segment, int64_t at) {
    const std::vector<std::string> paths = cluster_->SegmentsOf(node, "t");
    ASSERT_GT(paths.size(), segment);
    cluster_->files(node).FlipBit(paths[segment], at, 3);
  }
  // Setting the log aside fails until the test removes the faults of the node's rows.
  void DamageAndFailToSetAside(NodeId node) {
    const auto has_failed = std::make_shared<bool>(false);
    cluster().rows(node).SetFaults([has_failed](const storage::KvBatch& batch, bool /*sync*/) {
      if (batch.empty() || !batch.changes().front().value.ends_with(storage::kDamagedLog)) return 0;
      *has_failed = true;
      return ENOSPC;
    });
    Flip(node, 1, 300'000);
    EXPECT_TRUE(cluster().RunUntil([&] { return *has_failed; }));
  }
  // Damages the log as soon as it is open.
  bool FindsDamageAfterStart(NodeId node, int virtual_ms) {
    EXPECT_TRUE(cluster().RunUntil([&] { return cluster().PartitionOn(node, "t") != nullptr; }));
    cluster().RunUntil([] { return false; }, 100);  // After a crash, a replica reads its log once.
    Flip(node, 1, 300'000);
    return cluster().RunUntil([&] { return HasKeptAside(node); }, virtual_ms);
  }
  void RestartWithFaultsIn(NodeId node, const std::string& directory, int error) {
    cluster().Kill(node);
    cluster().files(node).SetFaults(FailWritesIn(directory, error));
    cluster().Start(node);
  }
  void RestartAndFailToOpen(NodeId node) {
    RestartWithFaultsIn(node, "/t-0.", EACCES);
    EXPECT_TRUE(cluster().RunUntil(
        [&] { return absl::StrContains(cluster().core(node).cluster_problem(), "cannot open"); }));
    cluster().files(node).SetFaults(nullptr);
  }
  std::vector<std::string> DirectoriesOfLog(NodeId node) {
    std::vector<std::string> names = *cluster().files(node).List("/data");
    std::erase_if(names, [](const std::string& name) { return !name.starts_with("t-0."); });
    return names;
  }
  // Through `node` as the leader.
  void ExpectAllReadableOn(NodeId node) {
    ASSERT_TRUE(IsSure(node));
    for (int i = 1; i <= 3; ++i) {
      if (NodeId(i) != node && cluster_->running(NodeId(i))) cluster_->Kill(NodeId(i));
    }
    const NodeId other = NodeId(node.value() % 3 + 1);
    cluster_->Start(other);
    ASSERT_TRUE(cluster_->RunUntil([&] { return cluster_->LeaderOf("t") != kNoNode; }));
    if (cluster_->LeaderOf("t") != node) {
      cluster_->Kill(other);
      const NodeId third = NodeId(other.value() % 3 + 1);
      cluster_->Start(third);
      ASSERT_TRUE(cluster_->RunUntil([&] { return cluster_->LeaderOf("t") != kNoNode; }));
    }
    const std::map<Offset, std::string> values = cluster_->ReadAll("t");
    ASSERT_EQ(values.size(), produced_);
    for (const auto& [offset, value] : values) {
      EXPECT_THAT(value, HasSubstr(Value(static_cast<int>(offset.value()))));
    }
  }
  absl::Status ReadOn(NodeId node, Offset from) {
    std::optional<absl::Status> status;
    ReadSpec spec;
    spec.from = from;
    spec.bytes_max = 1;
    cluster_->PartitionOn(node, "t")->Read(
        spec, [&](absl::StatusOr<ReadResult> result) { status = result.status(); });
    EXPECT_TRUE(cluster_->RunUntil([&] { return status.has_value(); }));
    return *status;
  }
  TestCluster& cluster() { return *cluster_; }

  std::unique_ptr<TestCluster> cluster_;
  std::function<void(BrokerConfig&)> adjust_;
  size_t produced_ = 0;
};

TEST_F(DiskTest, ALogThatIsDamagedAtStartIsKeptAsideAndCopiedAgain) {
  Fill(3);
  const NodeId node = Follower();
  cluster().Kill(node);
  ASSERT_TRUE(Produce());
  Flip(node, 1, 20);  // The header of the middle segment.
  cluster().Start(node);
  ASSERT_TRUE(HasFullIsr());
  EXPECT_TRUE(HasKeptAside(node));
  ExpectAllReadableOn(node);
}

TEST_F(DiskTest, ALeadersDamageIsNotServedAndMadeGoodFromTheOthers) {
  Fill(3);
  const NodeId node = cluster().LeaderOf("t");
  // All that is in memory goes.
  for (int i = 1; i <= 3; ++i) cluster().Kill(NodeId(i));
  cluster().StartAll();
  ASSERT_TRUE(cluster().RunUntil([&] { return cluster().LeaderOf("t") == node; }, 30000));
  ASSERT_TRUE(HasFullIsr());
  Flip(node, 1, 300'000);
  const absl::Status read = ReadOn(node, Offset(5));
  EXPECT_EQ(ErrcOf(read), Errc::kStorage) << read;
  ASSERT_TRUE(cluster().RunUntil([&] { return HasKeptAside(node); }));
  ASSERT_TRUE(HasFullIsr());
  ASSERT_TRUE(Produce());
  ExpectAllReadableOn(node);
}

TEST_F(DiskTest, DamageThatNobodyReadsIsFoundAndMadeGood) {
  Fill(3);
  const NodeId node = Follower();
  Flip(node, 1, 300'000);
  ASSERT_TRUE(cluster().RunUntil([&] { return HasKeptAside(node); }));
  ASSERT_TRUE(HasFullIsr());
  ExpectAllReadableOn(node);
}

TEST_F(DiskTest, TheScrubberWaitsForLogsThatOpenSlowly) {
  Fill(3);
  const NodeId node = Follower();
  cluster().Kill(node);
  cluster().Start(node);
  cluster().StallDisk(node, cluster().clock().Mono() + Millis(3000));
  EXPECT_TRUE(FindsDamageAfterStart(node, 20'000));
}

TEST_F(DiskTest, TheScrubberWaitsForALogThatOpensAtALaterAttempt) {
  Fill(3);
  const NodeId node = Follower();
  RestartWithFaultsIn(node, "/t-0.", EMFILE);
  ASSERT_FALSE(
      cluster().RunUntil([&] { return cluster().PartitionOn(node, "t") != nullptr; }, 2500));
  cluster().files(node).SetFaults(nullptr);
  EXPECT_TRUE(FindsDamageAfterStart(node, 20'000));
}

TEST_F(DiskTest, ALogThatNeverOpensOnlyDelaysTheScrubber) {
  Fill(3);
  ASSERT_TRUE(cluster().CreateTopic("u"));
  std::optional<Offset> acked;
  ASSERT_TRUE(cluster().Produce("u", "record", &acked));
  ASSERT_TRUE(cluster().RunUntil([&] { return acked && cluster().IsrOf("u").size() == 3; }));
  const NodeId node = Follower();
  RestartWithFaultsIn(node, "/u-0.", EMFILE);
  EXPECT_TRUE(FindsDamageAfterStart(node, 320'000));
  EXPECT_EQ(cluster().PartitionOn(node, "u"), nullptr);
}

TEST_F(DiskTest, AMoveKeepsTheFilesOfADamagedLog) {
  Fill(3);
  const NodeId node = Follower();
  Flip(node, 1, 300'000);
  ASSERT_TRUE(cluster().RunUntil([&] { return HasKeptAside(node); }));
  ASSERT_TRUE(HasFullIsr());
  ASSERT_TRUE(cluster().Move("t", {cluster().LeaderOf("t")}));
  ASSERT_TRUE(cluster().RunUntil([&] { return !HasKeptAside(node); }));
  EXPECT_THAT(*cluster().files(node).List("/data"), Contains(HasSubstr(".damaged.moved_")));
}

TEST_F(DiskTest, AReplicaThatWasCopiedAgainMayBeDamagedOnceMore) {
  Fill(3);
  for (int times = 0; times < 3; ++times) {
    const NodeId node = Follower();
    cluster().Kill(node);
    Flip(node, 1, 20);
    cluster().Start(node);
    ASSERT_TRUE(HasFullIsr());
    ASSERT_TRUE(Produce());
  }
}

TEST_F(DiskTest, TheOnlyReplicaStaysClosedWithItsFiles) {
  Fill(1);
  const NodeId node(1);
  cluster().Kill(node);
  Flip(node, 1, 20);
  const std::vector<std::string> segments = cluster().SegmentsOf(node, "t");
  cluster().Start(node);
  EXPECT_FALSE(cluster().RunUntil([&] { return cluster().LeaderOf("t") != kNoNode; }, 3000));
  EXPECT_EQ(cluster().SegmentsOf(node, "t"), segments);
  EXPECT_FALSE(HasKeptAside(node));
  Flip(node, 1, 20);  // And back.
  cluster().Kill(node);
  cluster().Start(node);
  ASSERT_TRUE(cluster().RunUntil([&] { return cluster().LeaderOf("t") != kNoNode; }));
  EXPECT_THAT(cluster().ReadAll("t"), SizeIs(kRecords));
}

TEST_F(DiskTest, TheOnlyReplicaServesWhatItCanReadBesideTheDamage) {
  Fill(1);
  const NodeId node(1);
  cluster().Kill(node);
  cluster().Start(node);
  ASSERT_TRUE(cluster().RunUntil([&] { return cluster().LeaderOf("t") != kNoNode; }));
  Flip(node, 1, 300'000);
  EXPECT_EQ(ErrcOf(ReadOn(node, Offset(5))), Errc::kStorage);
  EXPECT_TRUE(ReadOn(node, Offset(4)).ok());
  EXPECT_TRUE(ReadOn(node, Offset(6)).ok());
  EXPECT_TRUE(Produce());
}

TEST_F(DiskTest, ANodeThatLostItsRowsComesBackAsSomebodyElseWithItsRecords) {
  Fill(3);
  const NodeId node = Follower();
  const Incarnation before = cluster().core(node).identity().incarnation;
  const std::vector<std::string> segments = cluster().SegmentsOf(node, "t");
  cluster().Kill(node);
  cluster().LoseRows(node);
  ASSERT_TRUE(Produce());
  cluster().Start(node);
  const Incarnation after = cluster().core(node).identity().incarnation;
  EXPECT_NE(after, before);
  EXPECT_EQ(cluster().SegmentsOf(node, "t"), segments);
  ASSERT_TRUE(cluster().RunUntil([&] {
    const NodeId leader = cluster().LeaderOf("t");
    if (leader == kNoNode) return false;
    const PartitionImage partition = cluster().core(leader).image()->FindTopic("t")->partitions[0];
    return partition.target.empty() && partition.Find(node, after) != nullptr;
  }));
  ASSERT_TRUE(HasFullIsr());
  // It is known as the new one from now on.
  cluster().Kill(node);
  cluster().Start(node);
  EXPECT_EQ(cluster().core(node).identity().incarnation, after);
  ASSERT_TRUE(Produce());
  ASSERT_TRUE(HasFullIsr());
  ExpectAllReadableOn(node);
}

TEST_F(DiskTest, TheOnlyMemberOfAClusterGoesOnWithoutItsRows) {
  Fill(1);
  const NodeId node(1);
  const Incarnation before = cluster().core(node).identity().incarnation;
  cluster().Kill(node);
  cluster().LoseRows(node);
  cluster().Start(node);
  EXPECT_EQ(cluster().core(node).identity().incarnation, before);
  ASSERT_TRUE(cluster().RunUntil([&] { return cluster().LeaderOf("t") != kNoNode; }));
  EXPECT_THAT(cluster().ReadAll("t"), SizeIs(kRecords));
  EXPECT_TRUE(Produce());
}

// Nobody else has it, and nobody else could say that this node leads.
TEST_F(DiskTest, AnOnlyReplicaLeadsAgainWithoutItsRows) {
  Fill(3);
  const NodeId node = Follower();
  ASSERT_TRUE(cluster().Move("t", {node}));
  for (int times = 0; times < 2; ++times) {
    cluster().Kill(node);
    cluster().LoseRows(node);
    cluster().Start(node);
    ASSERT_TRUE(cluster().RunUntil([&] { return cluster().LeaderOf("t") == node; }));
    EXPECT_THAT(cluster().ReadAll("t"), SizeIs(produced_));
    ASSERT_TRUE(Produce());
    ASSERT_TRUE(cluster().RunUntil([&] {
      return cluster().core(node).image()->FindTopic("t")->partitions[0].target.empty();
    }));
  }
  // It is a group like any other.
  ASSERT_TRUE(cluster().Move("t", {NodeId(1), NodeId(2), NodeId(3)}));
  ExpectAllReadableOn(NodeId(node.value() % 3 + 1));
}

TEST_F(DiskTest, ALogWhoseReplicaHasNoRowIsKept) {
  Fill(3);
  const NodeId node = Follower();
  const NodeId other(node.value() % 3 + 1);
  ASSERT_TRUE(cluster().Move("t", {other}));
  ASSERT_TRUE(cluster().Move("t", {node}));
  const RaftGroupId group = cluster().core(node).image()->FindTopic("t")->partitions[0].group;
  cluster().Kill(node);
  storage::KvBatch rows;
  rows.Delete(storage::KvFamily::kHardState, storage::GroupKey('r', group));
  ASSERT_TRUE(cluster().rows(node).Write(rows, /*sync=*/true).ok());
  cluster().Start(node);
  ASSERT_TRUE(cluster().RunUntil([&] { return cluster().LeaderOf("t") == node; }));
  EXPECT_THAT(cluster().ReadAll("t"), SizeIs(produced_));
}

TEST_F(DiskTest, AFailedDiskLeavesTheIsrAtOnceAndAcknowledgesNothing) {
  Fill(3);
  const NodeId node = Follower();
  for (Call failing : {Call::kWrite, Call::kSync}) {
    cluster().files(node).SetFaults([failing](Call call, const std::string& path) {
      return call == failing && absl::EndsWith(path, ".log") && absl::StrContains(path, "/t-0.")
                 ? EIO
                 : 0;
    });
    ASSERT_TRUE(Produce());  // By the other two.
    ASSERT_TRUE(cluster().RunUntil([&] { return cluster().IsrOf("t").size() == 2; }, 1000));
    EXPECT_THAT(cluster().IsrOf("t"), Not(Contains(node)));
    cluster().files(node).SetFaults(nullptr);
    EXPECT_FALSE(HasFullIsr(2000)) << "a failed write is final";
    cluster().Kill(node);
    cluster().Start(node);
    ASSERT_TRUE(HasFullIsr());
  }
  ExpectAllReadableOn(node);
}

TEST_F(DiskTest, AFullDiskRefusesAndIsUsedAgainWhenItHasSpace) {
  Fill(3);
  const NodeId leader = cluster().LeaderOf("t");
  for (int i = 1; i <= 3; ++i) {
    constexpr int64_t kLarge = int64_t{1} << 40;
    cluster().files(NodeId(i)).SetQuota(kLarge);
    const int64_t used = kLarge - cluster().files(NodeId(i)).SpaceOf("/data")->usable_bytes;
    cluster().files(NodeId(i)).SetQuota(used + 100'000);
  }
  std::optional<Offset> acked;
  std::optional<Errc> failure;
  ASSERT_TRUE(cluster().Produce("t", Value(0), &acked, &failure));
  ASSERT_TRUE(cluster().RunUntil([&] { return failure.has_value(); }));
  EXPECT_EQ(failure, Errc::kStorage);
  EXPECT_TRUE(cluster().running(leader));
  for (int i = 1; i <= 3; ++i) {
    const BrokerCore& core = cluster().core(NodeId(i));
    EXPECT_NE(core.StateOf(*core.image()->FindTopic("t"), 0).leader, kNoNode) << "it can be read";
  }
  for (int i = 1; i <= 3; ++i) cluster().files(NodeId(i)).SetQuota(std::nullopt);
  ASSERT_TRUE(HasFullIsr());
  EXPECT_TRUE(cluster().RunUntil([&] {
    std::optional<Offset> later;
    return cluster().Produce("t", "later", &later) &&
           cluster().RunUntil([&] { return later.has_value(); }, 500);
  }));
}

TEST_F(DiskTest, AFullFollowerDeletesItsLogOnlyIfTheLeaderHasDeletedAllOfIt) {
  Fill(3);
  const NodeId node = Follower();
  const std::string oldest = cluster().SegmentsOf(node, "t").front();
  cluster().files(node).SetFaults(storage::NoSpaceUntilASegmentIsDeleted());
  for (int i = 0; i < 2 * kRecords; ++i) ASSERT_TRUE(Produce());
  ASSERT_TRUE(cluster().DeleteRecords("t", Offset(kRecords - 1)));
  cluster().RunUntil([] { return false; }, 5000);
  EXPECT_EQ(cluster().SegmentsOf(node, "t").front(), oldest);

  const Offset start(2 * kRecords + 1);
  ASSERT_TRUE(cluster().DeleteRecords("t", start));
  ASSERT_TRUE(
      cluster().RunUntil([&] { return cluster().SegmentsOf(node, "t").front() != oldest; }));
  ASSERT_TRUE(HasFullIsr());
  ASSERT_TRUE(cluster().LetLead("t", node));
  EXPECT_THAT(cluster().ReadAll("t", start), SizeIs(kRecords - 1));
  EXPECT_EQ(ErrcOf(ReadOn(node, start - 1)), Errc::kOffsetOutOfRange);
}

// What others have stored is committed, and the leader shows where it ends; it must not send away
// who asks for it, for that one would look for another offset.
TEST_F(DiskTest, ALeaderThatHasNotWrittenWhatIsCommittedHasNothingYet) {
  // Of what comes, the cache keeps one record, and two may be unwritten.
  adjust_ = [](BrokerConfig& config) { config.memory_budget_bytes = 1'600'000; };
  Fill(3);
  const NodeId leader = cluster().LeaderOf("t");
  cluster().StallDisk(leader, cluster().clock().Mono() + Millis(400));
  const Offset first(kRecords);
  for (int i = 0; i < 2; ++i) ASSERT_TRUE(Produce());
  const auto partition = cluster().PartitionOn(leader, "t");
  ReadSpec spec;
  spec.from = first;
  spec.bytes_max = 1 << 20;
  std::optional<absl::StatusOr<ReadResult>> found;
  partition->Read(spec, [&](auto result) { found = std::move(result); });
  ASSERT_TRUE(found.has_value());
  ASSERT_TRUE(found->ok()) << found->status();
  EXPECT_THAT((*found)->batches, IsEmpty());
  EXPECT_EQ((*found)->high_watermark, first + 2);
  std::optional<absl::StatusOr<FoundOffset>> newest;
  partition->FindByTimestamp(std::numeric_limits<int64_t>::max(), Isolation::kReadUncommitted,
                             std::nullopt, [&](auto result) { newest = std::move(result); });
  ASSERT_TRUE(cluster().RunUntil([&] { return newest.has_value(); }, 300));
  EXPECT_EQ(ErrcOf(newest->status()), Errc::kLeaderNotReady);
  EXPECT_TRUE(cluster().RunUntil([&] { return cluster().ReadAll("t").size() == kRecords + 2; }));
}

TEST_F(DiskTest, AReplicaThatFindsTheDiskFullIsOpenedOnceItHasSpace) {
  Fill(3);
  const NodeId full = Follower();
  cluster().files(full).SetFaults(FailWritesIn("/late-0.", ENOSPC));
  ASSERT_TRUE(cluster().CreateTopic("late"));
  auto in_sync = [&](size_t wanted) {
    return cluster().RunUntil([&] { return cluster().IsrOf("late").size() == wanted; }, 5000);
  };
  ASSERT_TRUE(in_sync(2));
  EXPECT_THAT(cluster().IsrOf("late"), Not(Contains(full)));
  cluster().files(full).SetFaults(nullptr);
  EXPECT_TRUE(in_sync(3));
}

TEST_F(DiskTest, EveryBrokerReportsAReplicaThatCannotBeOpenedUntilItsTopicIsDeleted) {
  Fill(3);
  cluster().files(NodeId(2)).SetFaults(
      [](Call, const std::string& path) { return absl::StrContains(path, "/late-0.") ? EIO : 0; });
  ASSERT_TRUE(cluster().CreateTopic("late"));
  for (const NodeId node : {NodeId(1), NodeId(2), NodeId(3)}) {
    EXPECT_TRUE(cluster().RunUntil([&] {
      return absl::StrContains(cluster().core(node).cluster_problem(),
                               "broker 2 cannot open or write 1 of its replicas");
    }));
  }
  BrokerCore& any = cluster().core(NodeId(1));
  any.AskController(DeleteTopics{{any.image()->FindTopic("late")->id}},
                    cluster().clock().Mono() + Millis(10000), 0, [](const auto&) {});
  for (const NodeId node : {NodeId(1), NodeId(2), NodeId(3)}) {
    EXPECT_TRUE(cluster().RunUntil([&] { return cluster().core(node).cluster_problem().empty(); }));
  }
}

TEST_F(DiskTest, ADamagedReplicaThatCannotBeSetAsideIsReportedUntilItsTopicIsDeleted) {
  Fill(3);
  const NodeId node = Follower();
  DamageAndFailToSetAside(node);
  BrokerCore& broker = cluster().core(node);
  EXPECT_FALSE(cluster().RunUntil([&] { return broker.cluster_problem().empty(); }, 1000));
  broker.AskController(DeleteTopics{{broker.image()->FindTopic("t")->id}},
                       cluster().clock().Mono() + Millis(10000), 0, [](const auto&) {});
  EXPECT_TRUE(cluster().RunUntil([&] { return broker.cluster_problem().empty(); }));
}

TEST_F(DiskTest, AMoveKeepsTheFilesOfADamagedLogThatCouldNotBeSetAside) {
  Fill(3);
  const NodeId node = Follower();
  DamageAndFailToSetAside(node);
  ASSERT_TRUE(cluster().Move("t", {cluster().LeaderOf("t")}));
  cluster().RunUntil([] { return false; }, 3000);
  cluster().rows(node).SetFaults(nullptr);
  EXPECT_TRUE(cluster().RunUntil([&] { return cluster().core(node).cluster_problem().empty(); }));
  EXPECT_THAT(*cluster().files(node).List("/data"), Contains(HasSubstr(".moved_")));
}

TEST_F(DiskTest, ADamagedLogIsSetAsideOnceTheDiskHasSpace) {
  Fill(3);
  const NodeId node = Follower();
  DamageAndFailToSetAside(node);
  cluster().rows(node).SetFaults(nullptr);
  EXPECT_TRUE(cluster().RunUntil([&] { return HasKeptAside(node); }));
  EXPECT_TRUE(IsSure(node));
  EXPECT_TRUE(HasFullIsr());
}

TEST_F(DiskTest, AMovedReplicaIsDeletedAfterATemporaryError) {
  Fill(3, {{"file.delete.delay.ms", "0"}});
  const NodeId node = Follower();
  int failures = 0;
  cluster().files(node).SetFaults([&](Call call, const std::string& path) {
    return call == Call::kRemove && absl::EndsWith(path, ".damaged") && ++failures <= 2 ? EMFILE
                                                                                        : 0;
  });
  ASSERT_TRUE(cluster().Move("t", {cluster().LeaderOf("t")}));
  EXPECT_TRUE(cluster().RunUntil([&] { return DirectoriesOfLog(node).empty(); }));
  EXPECT_GT(failures, 2);
  cluster().files(node).SetFaults(nullptr);
}

TEST_F(DiskTest, ALogThatCannotBeOpenedIsDeletedWithItsTopic) {
  Fill(3, {{"file.delete.delay.ms", "0"}});
  const NodeId node = Follower();
  RestartAndFailToOpen(node);
  BrokerCore& broker = cluster().core(node);
  broker.AskController(DeleteTopics{{broker.image()->FindTopic("t")->id}},
                       cluster().clock().Mono() + Millis(10000), 0, [](const auto&) {});
  EXPECT_TRUE(cluster().RunUntil([&] { return DirectoriesOfLog(node).empty(); }));
}

TEST_F(DiskTest, AMoveKeepsALogThatCannotBeOpenedUnderAnotherName) {
  Fill(3);
  const NodeId node = Follower();
  RestartAndFailToOpen(node);
  const NodeId leader = cluster().LeaderOf("t");
  ASSERT_TRUE(cluster().Move("t", {leader}));
  EXPECT_TRUE(cluster().RunUntil([&] { return cluster().core(node).cluster_problem().empty(); }));
  EXPECT_THAT(DirectoriesOfLog(node), ::testing::ElementsAre(HasSubstr(".moved_")));
  ASSERT_TRUE(cluster().Move("t", {leader, node}));
  EXPECT_TRUE(cluster().RunUntil([&] { return cluster().IsrOf("t").size() == 2; }));
  EXPECT_THAT(DirectoriesOfLog(node), Contains(HasSubstr(".moved_")));
}

TEST_F(DiskTest, AReturningReplicaKeepsALogThatCouldNotBeRenamed) {
  Fill(3);
  const NodeId node = Follower();
  RestartAndFailToOpen(node);
  const std::string log = DirectoriesOfLog(node).front();
  ASSERT_TRUE(cluster().files(node).MakeDirectory("/data/" + log + ".moved_0").ok());
  const NodeId leader = cluster().LeaderOf("t");
  ASSERT_TRUE(cluster().Move("t", {leader}));
  EXPECT_TRUE(cluster().RunUntil([&] { return cluster().core(node).cluster_problem().empty(); }));
  ASSERT_THAT(DirectoriesOfLog(node), Contains(log));
  ASSERT_TRUE(cluster().Move("t", {leader, node}));
  EXPECT_TRUE(cluster().RunUntil([&] { return cluster().IsrOf("t").size() == 2; }));
  EXPECT_THAT(DirectoriesOfLog(node), Contains(log + ".moved_1"));
}

TEST_F(DiskTest, AReplicaThatWasNeverOpenedForAFullDiskGoesWithItsTopic) {
  Fill(3);
  const NodeId full = Follower();
  cluster().files(full).SetFaults(FailWritesIn("/late-0.", ENOSPC));
  ASSERT_TRUE(cluster().CreateTopic("late", {{"file.delete.delay.ms", "0"}}));
  std::optional<absl::Status> deleted;
  BrokerCore& any = cluster().core(cluster().LeaderOf("late"));
  any.AskController(DeleteTopics{{any.image()->FindTopic("late")->id}},
                    cluster().clock().Mono() + Millis(10000), 0,
                    [&](auto statuses) { deleted = statuses.front(); });
  ASSERT_TRUE(cluster().RunUntil([&] { return deleted.has_value(); }));
  ASSERT_TRUE(deleted->ok()) << *deleted;
  cluster().files(full).SetFaults(nullptr);
  EXPECT_TRUE(cluster().RunUntil([&] {
    const std::vector<std::string> names = *cluster().files(full).List("/data");
    return std::none_of(names.begin(), names.end(),
                        [](const std::string& name) { return absl::StartsWith(name, "late-0."); });
  }));
}

// The broker goes on (else the cluster's on_fatal fails), and another one is the controller.
TEST_F(DiskTest, AFullDiskUnderTheMetadataLogEndsNoBroker) {
  Fill(3);
  auto controller = [&] {
    for (int i = 1; i <= 3; ++i) {
      if (cluster().core(NodeId(i)).metadata_replica()->confirmed()) return NodeId(i);
    }
    return kNoNode;
  };
  const NodeId full = controller();
  ASSERT_NE(full, kNoNode);
  cluster().files(full).SetFaults(FailWritesIn("/__cluster_metadata-0.", ENOSPC));
  cluster().CreateTopic("refused-or-made");
  ASSERT_TRUE(cluster().RunUntil([&] { return controller() != full && controller() != kNoNode; }));
  ASSERT_TRUE(cluster().CreateTopic("made"));
  cluster().files(full).SetFaults(nullptr);
  ASSERT_TRUE(cluster().RunUntil([&] { return cluster().PartitionOn(full, "made") != nullptr; }));
  EXPECT_TRUE(cluster().RunUntil([&] { return cluster().IsrOf("made").size() == 3; }));
}

TEST_F(DiskTest, ADiskThatStallsElectsNobodyAndLosesNothing) {
  Fill(3);
  const NodeId leader = cluster().LeaderOf("t");
  const uint64_t elections = cluster().core(leader).elections();
  for (const NodeId slow : {leader, Follower()}) {
    for (int times = 0; times < 3; ++times) {
      cluster().StallDisk(slow, cluster().clock().Mono() + Millis(500));
      const MonoTime began = cluster().clock().Mono();
      ASSERT_TRUE(Produce());
      // The two whose disks are quick are a majority.
      EXPECT_LT(cluster().clock().Mono() - began, Millis(500));
      cluster().RunUntil([] { return false; }, 700);
    }
  }
  EXPECT_EQ(cluster().LeaderOf("t"), leader);
  EXPECT_EQ(cluster().core(leader).elections(), elections);
  ASSERT_TRUE(HasFullIsr());
}

TEST_F(DiskTest, TheErrorNamesTheDirectoryOfEachDamagedLog) {
  Fill(3);
  const NodeId node = Follower();
  for (const char* expected : {".damaged and copying", ".damaged/latest and copying"}) {
    cluster().Kill(node);
    ASSERT_TRUE(Produce());
    Flip(node, 1, 20);
    ::testing::internal::CaptureStderr();
    cluster().Start(node);
    EXPECT_TRUE(IsSure(node) && HasFullIsr());
    EXPECT_THAT(::testing::internal::GetCapturedStderr(), HasSubstr(expected));
  }
}

}  // namespace
}  // namespace garam
