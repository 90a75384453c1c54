// A follower's replica between a message from its leader and the end of the turn.
#include "broker/replica/replica.h"

#include "tests/unit/broker/partition/partition_fixture.h"

namespace garam {
namespace {

class ReplicaTest : public PartitionFixture {
 protected:
  static constexpr NodeId kLeader{2};

  ReplicaTest() { Open({{kLeader, Incarnation(22), raft::MemberRole::kVoter}}); }

  // The leader of `term` sends one entry at `index`, after an entry of `previous_term`.
  void Receive(int term, int index, int previous_term, int commit) {
    raft::Append append;
    append.term = Term(term);
    append.prev_index = LogIndex(index - 1);
    append.prev_term = Term(previous_term);
    append.commit = LogIndex(commit);
    append.compact_before = LogIndex(commit + 1);
    append.entries = {{LogIndex(index), Term(term), EntryKind::kNoop, Bytes()}};
    context_.replica.Step(kLeader, std::move(append));
  }

  // Stores entries 1 and 2 of term 1. The leader of term 2 then replaces and commits entry 2.
  void ReplaceSecondEntry() {
    Receive(/*term=*/1, /*index=*/1, /*previous_term=*/0, /*commit=*/0);
    Receive(/*term=*/1, /*index=*/2, /*previous_term=*/1, /*commit=*/1);
    Settle(home_, pool_);
    context_.replica.EvictTail(LogIndex(2));
    ASSERT_FALSE(context_.replica.core().tail().Has(LogIndex(1)));
    Receive(/*term=*/2, /*index=*/2, /*previous_term=*/1, /*commit=*/2);
  }
};

TEST_F(ReplicaTest, AReadDoesNotReturnAnEntryThatIsAboutToBeTruncated) {
  ASSERT_NO_FATAL_FAILURE(ReplaceSecondEntry());
  std::vector<Term> terms;
  for (const int from : {1, 2}) {
    context_.replica.ReadEntries(LogIndex(from), context_.replica.core().commit_index(), 1 << 20,
                                 [&terms](absl::StatusOr<std::vector<LogEntry>> entries) {
                                   ASSERT_TRUE(entries.ok()) << entries.status();
                                   for (const LogEntry& entry : *entries)
                                     terms.push_back(entry.term);
                                 });
  }
  EXPECT_THAT(terms, ::testing::ElementsAre(Term(1), Term(2)));
}

TEST_F(ReplicaTest, CompactionDoesNotReachAnEntryThatIsAboutToBeTruncated) {
  ASSERT_NO_FATAL_FAILURE(ReplaceSecondEntry());
  EXPECT_EQ(context_.replica.CompactBefore(), LogIndex(2));
  Settle(home_, pool_);
  EXPECT_EQ(context_.replica.CompactBefore(), LogIndex(3));
}

}  // namespace
}  // namespace garam
