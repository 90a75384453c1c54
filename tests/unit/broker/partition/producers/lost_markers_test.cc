#include "broker/partition/producers/lost_markers.h"

#include <gtest/gtest.h>

#include "common/random.h"
#include "raft/limits.h"

namespace garam {
namespace {

class LostMarkersTest : public ::testing::Test {
 protected:
  using Match = TransactionMatch;

  LostMarkersTest() {
    batch_.epoch = open_.epoch;
    batch_.coordinator_epoch = open_.coordinator_epoch;
  }
  Match Normally() const { return MatchTransaction(batch_, open_, /*may_lack_marker=*/false); }
  Match AfterLoss() const { return MatchTransaction(batch_, open_, /*may_lack_marker=*/true); }

  const ProducerState::Open open_{Offset(10), 4, 2, Offset(50)};
  ProducerBatch batch_;
};

TEST_F(LostMarkersTest, OnlyARecoveryWithoutALeaderMayHaveLostRecords) {
  const Term lossy(1 + raft::kRecoveryTermStep);
  const Term lossless = lossy + raft::kLosslessRecoveryTermStep;
  TermRows terms;
  terms.Append(Term(1), LogIndex(1), Offset(0));
  terms.Append(lossy, LogIndex(5), Offset(10));
  terms.Append(lossless, LogIndex(9), Offset(20));
  raft::InitialState state;
  state.hard_state.term = lossless + 1;
  SeededRandom random(1);
  const raft::Core core({}, state, random, MonoTime());
  EXPECT_TRUE(MayLackRecordsAfter(Offset(9), terms, core));
  EXPECT_FALSE(MayLackRecordsAfter(Offset(10), terms, core));
}

TEST_F(LostMarkersTest, RecordsJoinOnlyTheirOwnTransaction) {
  batch_.step = TransactionStep::kRecords;
  EXPECT_EQ(Normally(), Match::kContinues);
  EXPECT_EQ(AfterLoss(), Match::kReject);
  batch_.starts_at_zero = true;
  EXPECT_EQ(AfterLoss(), Match::kContinues);
  ++batch_.epoch;
  EXPECT_EQ(Normally(), Match::kAbortFirst);
}

TEST_F(LostMarkersTest, ARaisedEpochCommitsOnlyThePreviousEpoch) {
  batch_.step = TransactionStep::kCommit;
  batch_.raises_epoch = true;
  ++batch_.epoch;
  EXPECT_EQ(AfterLoss(), Match::kContinues);
  ++batch_.epoch;
  EXPECT_EQ(Normally(), Match::kAbortFirst);
}

TEST_F(LostMarkersTest, ASharedEpochCommitsNothingAcrossALoss) {
  batch_.step = TransactionStep::kCommit;
  EXPECT_EQ(AfterLoss(), Match::kContinues) << "an operator's marker";
  batch_.decision_offset = Offset(60);
  EXPECT_EQ(Normally(), Match::kContinues);
  EXPECT_EQ(AfterLoss(), Match::kAbortFirst);
  batch_.decision_offset = Offset(40);
  batch_.coordinator_epoch += raft::kRecoveryTermStep;
  EXPECT_EQ(Normally(), Match::kAbortFirst);
}

TEST_F(LostMarkersTest, ACommitAppliesAcrossALossIfNoAbortFollowedTheLastMarker) {
  batch_.step = TransactionStep::kCommit;
  batch_.decision_offset = Offset(60);
  EXPECT_EQ(MatchTransaction(batch_, open_, true, Offset(50)), Match::kContinues);
  EXPECT_EQ(MatchTransaction(batch_, open_, true, Offset(51)), Match::kAbortFirst);
  batch_.decision_offset = Offset(40);
  EXPECT_EQ(MatchTransaction(batch_, open_, true, Offset(-1)), Match::kAbortFirst);
}

}  // namespace
}  // namespace garam
