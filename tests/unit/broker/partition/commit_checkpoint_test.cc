#include "broker/partition/commit_checkpoint.h"

#include <optional>

#include "broker/partition/partition_writer.h"
#include "tests/unit/broker/batch_builder.h"
#include "tests/unit/broker/partition/partition_fixture.h"

namespace garam {
namespace {

class CommitCheckpointTest : public PartitionFixture {
 protected:
  void OnCommitted(LogIndex commit) override {
    PartitionFixture::OnCommitted(commit);
    checkpoint_.OnCommitted();
  }
  void OnProgress() override {
    PartitionFixture::OnProgress();
    if (leadership_.leading()) writer_.OnProgress();
  }

  void Propose() {
    writer_.Produce(BatchBuilder().Build(), Acks::kAll, clock_.Mono() + Millis(30'000),
                    [](const absl::StatusOr<ProduceResult>&) {});
  }
  void Produce() {
    Propose();
    Settle(home_, pool_);
  }
  void PassASecond() {
    home_.RunFor(Millis(1000));
    Settle(home_, pool_);
  }
  std::optional<CommitPoint> Stored() { return *CommitPoints::Load(kv_, core_options_.group); }
  CommitPoint Committed() const {
    const raft::Core& core = context_.replica.core();
    return {core.commit_index(), core.term(), context_.offsets.high_watermark()};
  }

  // Opens the replica as one of three voters. Its log has three uncommitted entries of term 1.
  void Follow() {
    const storage::LogIdentity identity{core_options_.group, "t", 0, TopicId{{1, 2, 3}}};
    auto log = storage::Log::Open(shard_.log_env(), identity, "data/t-0",
                                  LogOptionsOf(*context_.config), context_.replica);
    ASSERT_TRUE(log.ok()) << log.status();
    raft::Configuration founders;
    founders.voters = {{kSelf, core_options_.incarnation, raft::MemberRole::kVoter},
                       {NodeId(2), Incarnation(12), raft::MemberRole::kVoter},
                       {NodeId(3), Incarnation(13), raft::MemberRole::kVoter}};
    auto state = InitialStateOf(**log, HardState(), founders, LogIndex(0));
    ASSERT_TRUE(state.ok()) << state.status();
    context_.open = true;
    context_.offsets.Open(Offset(0), LogIndex(0), Offset(0));
    leadership_.Open();
    context_.replica.Attach(std::make_unique<raft::Core>(core_options_, *std::move(state),
                                                         shard_.random(), clock_.Mono()),
                            *std::move(log));
    raft::Append append;
    append.term = Term(1);
    append.session = 1;
    for (int64_t index = 1; index <= 3; ++index) {
      append.entries.push_back({LogIndex(index), Term(1), EntryKind::kNoop, Bytes()});
    }
    context_.replica.Step(NodeId(2), std::move(append));
    Settle(home_, pool_);
  }

  CommitCheckpoint checkpoint_{context_};
  ProducerKeeper producers_{shard_, context_.replica, {[] {}, [](LogIndex) {}, [] {}}};
  PartitionWriter writer_{context_, leadership_, producers_};
};

TEST_F(CommitCheckpointTest, StoresTheCommitIndexWithinASecondAndNotAgainWhileItStays) {
  Lead();
  Produce();
  Produce();
  EXPECT_EQ(Stored(), std::nullopt);
  PassASecond();
  EXPECT_EQ(Committed().high_watermark, Offset(2));
  EXPECT_EQ(Stored(), Committed());
  storage::KvBatch removal;
  removal.Delete(storage::KvFamily::kPartition, CommitPoints::KeyOf(core_options_.group));
  ASSERT_TRUE(kv_.Write(removal, /*sync=*/false).ok());
  PassASecond();
  EXPECT_EQ(Stored(), std::nullopt);
}

TEST_F(CommitCheckpointTest, ClosingStoresTheLastCommitButNoUncommittedRecord) {
  Lead();
  Produce();
  const CommitPoint committed = Committed();
  Propose();
  home_.RunReady();
  std::optional<CommitPoint> at_close;
  checkpoint_.Close([&] { at_close = Stored(); });
  Settle(home_, pool_);
  EXPECT_EQ(at_close, committed);
}

TEST_F(CommitCheckpointTest, RestoresTheStoredPointAndNothingAfterIt) {
  Follow();
  checkpoint_.Open(CommitPoint{LogIndex(2), Term(1), Offset(0)});
  EXPECT_TRUE(checkpoint_.Restore());
  EXPECT_EQ(context_.replica.core().commit_index(), LogIndex(2));
  EXPECT_FALSE(checkpoint_.Restore());
}

TEST_F(CommitCheckpointTest, IgnoresAPointWhoseEntryIsNotInTheLog) {
  Follow();
  for (const CommitPoint& point : {CommitPoint{LogIndex(2), Term(2), Offset(0)},
                                   CommitPoint{LogIndex(4), Term(1), Offset(0)}}) {
    checkpoint_.Open(point);
    EXPECT_FALSE(checkpoint_.Restore());
  }
  EXPECT_EQ(context_.replica.core().commit_index(), LogIndex(0));
}

}  // namespace
}  // namespace garam
