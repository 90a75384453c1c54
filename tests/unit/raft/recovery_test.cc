// A core's part in a recovery (docs/design/recovery.md). The tests drive one core directly, because
// the test cluster's oracle knows only one history.
#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <memory>
#include <utility>
#include <variant>
#include <vector>

#include "common/random.h"
#include "raft/core.h"
#include "raft/limits.h"

namespace garam::raft {
namespace {

class RecoveredCoreTest : public ::testing::Test {
 protected:
  static constexpr NodeId kSelf{1}, kPeer{2}, kThird{3};
  static constexpr Term kOldTerm{5};
  static constexpr Term kNewTerm{5 + kRecoveryTermStep};

  static Member MemberOn(NodeId node, MemberRole role = MemberRole::kVoter) {
    return {node, Incarnation(static_cast<uint64_t>(node.value())), role};
  }

  // One of three voters. Its log ends with entry 10, and all its entries have kOldTerm.
  void Open(Term term, int64_t first_index = 1, RaftGroupId group = RaftGroupId(7)) {
    CoreOptions options;
    options.group = group;
    options.self = kSelf;
    options.incarnation = MemberOn(kSelf).incarnation;
    InitialState state;
    state.hard_state.term = term;
    state.first_index = LogIndex(first_index);
    state.last_index = LogIndex(10);
    state.terms.Append(kOldTerm, LogIndex(1), Offset(0));
    Configuration members;
    members.voters = {MemberOn(kSelf), MemberOn(kPeer), MemberOn(kThird)};
    state.configurations.push_back({LogIndex(0), members});
    core_ = std::make_unique<Core>(options, std::move(state), random_, now_);
  }

  // Persists everything that the core asks for, and returns its messages.
  std::vector<Outgoing> Drain() {
    std::vector<Outgoing> sent;
    while (core_->has_ready()) {
      Ready ready = core_->TakeReady();
      for (Outgoing& outgoing : ready.messages) sent.push_back(std::move(outgoing));
      if (ready.hard_state) core_->OnHardStateDurable(ready.seq, now_);
      if (!ready.has_log_write()) continue;
      core_->OnWritten(ready.seq, now_);
      core_->OnDurable(ready.seq, now_);
    }
    return sent;
  }

  size_t RepliesTo(Message message) {
    core_->Step(kPeer, std::move(message), now_);
    return Drain().size();
  }

  static Append Probe(Term term, int64_t prev_index, Term prev_term) {
    Append append;
    append.term = term;
    append.session = 1;
    append.prev_index = LogIndex(prev_index);
    append.prev_term = prev_term;
    return append;
  }

  static VoteRequest VoteIn(Term term, bool pre) {
    VoteRequest request;
    request.term = term;
    request.pre = pre;
    request.incarnation = MemberOn(kPeer).incarnation;
    request.last_index = LogIndex(20);
    request.last_term = kOldTerm;
    return request;
  }

  // kThird is lost, and kPeer becomes a learner.
  void Seize() {
    Configuration members;
    members.voters = {MemberOn(kSelf)};
    members.learners = {MemberOn(kPeer, MemberRole::kLearner)};
    core_->SeizeLeadership(
        kNewTerm,
        {{LogIndex(0), Term(0), EntryKind::kCommand, Bytes::Copy("fence")},
         {LogIndex(0), Term(0), EntryKind::kConfiguration, Bytes::Take(members.Encode())}},
        now_);
  }

  SeededRandom random_{1};
  MonoTime now_{std::chrono::hours(1)};
  std::unique_ptr<Core> core_;
};

TEST_F(RecoveredCoreTest, IsUpToDateOnlyIfItHasTheLeadersCommittedEntries) {
  const auto is_up_to_date_after = [&](int64_t prev_index, int64_t commit) {
    Append append = Probe(kOldTerm, prev_index, kOldTerm);
    append.commit = LogIndex(commit);
    append.leader_last = LogIndex(12);
    RepliesTo(append);
    return core_->was_up_to_date();
  };
  Open(kOldTerm);
  EXPECT_FALSE(core_->was_up_to_date());
  EXPECT_FALSE(is_up_to_date_after(10, 0));
  EXPECT_TRUE(is_up_to_date_after(10, 10));
  EXPECT_FALSE(is_up_to_date_after(12, 10));
  EXPECT_TRUE(is_up_to_date_after(10, 10));
  EXPECT_FALSE(is_up_to_date_after(10, 11));
}

TEST_F(RecoveredCoreTest, SeizingAppendsTheEntriesInTheNewTermAndCommitsThemOnceDurable) {
  Open(kOldTerm);
  Seize();
  EXPECT_TRUE(core_->is_leader());
  EXPECT_EQ(core_->term(), kNewTerm);
  EXPECT_EQ(core_->voted_for(), kSelf);
  EXPECT_EQ(core_->terms().TermAt(LogIndex(10)), kOldTerm);
  EXPECT_EQ(core_->terms().TermAt(LogIndex(11)), kNewTerm);
  EXPECT_EQ(core_->tail().At(LogIndex(11)).kind, EntryKind::kCommand);
  EXPECT_EQ(core_->configuration_index(), LogIndex(12));
  EXPECT_EQ(core_->commit_index(), LogIndex(0));
  Drain();
  EXPECT_TRUE(core_->confirmed());
  EXPECT_EQ(core_->commit_index(), core_->last_index());
}

TEST_F(RecoveredCoreTest, SeizingSendsNothingBeforeTheTermIsDurableAndNothingToRemovedMembers) {
  Open(kOldTerm);
  Seize();
  const Ready first = core_->TakeReady();
  EXPECT_TRUE(first.messages.empty());
  core_->OnHardStateDurable(first.seq, now_);
  core_->OnWritten(first.seq, now_);
  core_->OnDurable(first.seq, now_);
  const std::vector<Outgoing> sent = Drain();
  ASSERT_FALSE(sent.empty());
  for (const Outgoing& outgoing : sent) EXPECT_EQ(outgoing.to, kPeer);
}

TEST_F(RecoveredCoreTest, RequestsFromBeforeARecoveryGetNoReply) {
  Open(kNewTerm);
  EXPECT_EQ(RepliesTo(VoteIn(kOldTerm + 1, /*pre=*/true)), 0U);
  EXPECT_EQ(RepliesTo(VoteIn(kOldTerm + 1, /*pre=*/false)), 0U);
  EXPECT_EQ(RepliesTo(Probe(kOldTerm + 1, 10, kOldTerm)), 0U);
  EXPECT_EQ(core_->leader(), kNoNode);
}

TEST_F(RecoveredCoreTest, OutdatedRequestsFromAfterTheRecoveryAreRejected) {
  Open(kNewTerm + 5);
  EXPECT_EQ(RepliesTo(VoteIn(kNewTerm, /*pre=*/true)), 1U);
  EXPECT_EQ(RepliesTo(VoteIn(kNewTerm, /*pre=*/false)), 1U);
  EXPECT_EQ(RepliesTo(Probe(kNewTerm, 10, kOldTerm)), 1U);
}

TEST_F(RecoveredCoreTest, AReplicaWithTheNewTermButNoNewEntryDoesNotBecomeACandidate) {
  Open(kNewTerm);
  core_->Campaign(now_);
  EXPECT_TRUE(Drain().empty());
  EXPECT_EQ(core_->role(), Role::kFollower);

  Open(kOldTerm + 1000);
  core_->Campaign(now_);
  EXPECT_EQ(core_->role(), Role::kPreCandidate);
}

TEST_F(RecoveredCoreTest, ARestoredCommitIndexNeverDecreasesAndDoesNotApplyToALeader) {
  Open(kOldTerm);
  core_->RestoreCommit(LogIndex(8), now_);
  core_->RestoreCommit(LogIndex(4), now_);
  EXPECT_EQ(core_->commit_index(), LogIndex(8));
  Seize();
  core_->RestoreCommit(LogIndex(10), now_);
  EXPECT_EQ(core_->commit_index(), LogIndex(8));
}

TEST_F(RecoveredCoreTest, ALeaderThatLacksARestoredCommitMakesTheReplicaDiverge) {
  Open(kOldTerm);
  core_->RestoreCommit(LogIndex(8), now_);
  EXPECT_EQ(RepliesTo(Probe(kNewTerm, 7, kNewTerm)), 0U);
  EXPECT_TRUE(core_->diverged());
  EXPECT_EQ(core_->last_index(), LogIndex(10));
}

TEST_F(RecoveredCoreTest, OnlyALeaderWithoutALossTruncatesTheEntriesFromBeforeAStart) {
  for (const int32_t step : {1, kUncleanTermStep, kLosslessRecoveryTermStep, kRecoveryTermStep}) {
    for (const bool has_entry : {false, true}) {
      Open(kOldTerm);
      Append append = Probe(kOldTerm + step, 7, kOldTerm);
      append.leader_last = LogIndex(has_entry ? 8 : 7);
      if (has_entry)
        append.entries.push_back({LogIndex(8), append.term, EntryKind::kRoll, Bytes()});
      RepliesTo(append);
      const bool is_lossy = step == kUncleanTermStep || step == kRecoveryTermStep;
      EXPECT_EQ(core_->diverged(), is_lossy) << step;
      EXPECT_EQ(core_->last_index(), is_lossy ? LogIndex(10) : append.leader_last) << step;
    }
  }
}

TEST_F(RecoveredCoreTest, ALaterTermBelowTheLogStartMakesTheReplicaDiverge) {
  Open(kOldTerm, /*first_index=*/8);
  EXPECT_EQ(RepliesTo(Probe(kNewTerm, 3, kNewTerm)), 0U);
  EXPECT_TRUE(core_->diverged());
}

TEST_F(RecoveredCoreTest, AnEarlierOrEqualTermBelowTheLogStartAgrees) {
  for (const Term term : {kOldTerm - 1, kOldTerm}) {
    Open(kOldTerm, /*first_index=*/8);
    EXPECT_EQ(RepliesTo(Probe(kNewTerm, 3, term)), 1U);
    EXPECT_FALSE(core_->diverged());
  }
}

TEST_F(RecoveredCoreTest, OnlyTheMetadataGroupCopiesALogThatItCannotCompare) {
  for (const RaftGroupId group : {kMetadataGroup, RaftGroupId(7)}) {
    for (const Term term : {kNewTerm, kOldTerm + kUncleanTermStep}) {
      Open(kOldTerm, /*first_index=*/1, group);
      core_->RestoreCommit(LogIndex(8), now_);
      Append append = Probe(term, 20, term);
      append.leader_first = LogIndex(21);
      core_->Step(kPeer, append, now_);
      EXPECT_EQ(core_->TakeReady().copy_from.has_value(), group == kMetadataGroup);
      EXPECT_EQ(core_->diverged(), group != kMetadataGroup);
    }
  }
}

TEST_F(RecoveredCoreTest, TwoOfThreeVotersAreAQuorum) {
  Open(kOldTerm);
  EXPECT_TRUE(core_->HasQuorumWithout({kPeer}));
  EXPECT_FALSE(core_->HasQuorumWithout({kPeer, kThird}));
}

}  // namespace
}  // namespace garam::raft
