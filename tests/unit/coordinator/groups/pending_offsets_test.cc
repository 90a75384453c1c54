// Offsets that transactions commit.
#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include "common/testing/status_matchers.h"
#include "tests/unit/coordinator/groups/group_fixture.h"

namespace garam {
namespace {

using enum TransactionResult;

class PendingOffsetsTest : public GroupTest {
 protected:
  // Commits an offset in the producer's transaction, and replicates its record.
  std::optional<Errc> CommitInTransaction(int64_t offset, int64_t producer,
                                          const std::string& member = "", int32_t generation = -1) {
    const Done done =
        CommitOffset(offset, member, generation, "g", {}, ProducerIdentity{producer, 0});
    Commit();
    EXPECT_TRUE(done->has_value());
    return ErrorIn(**done);
  }
  bool Pending() const { return coordinator_->HasPending("g", {"t", 0}); }
  std::optional<Errc> Delete() {
    std::optional<absl::Status> done;
    coordinator_->DeleteGroup("g", [&done](absl::Status status) { done = std::move(status); });
    Commit();
    return ErrorIn(*done);
  }
};

TEST_F(PendingOffsetsTest, AreVisibleOnceTheTransactionCommits) {
  CommitOffset(3);
  EXPECT_EQ(CommitInTransaction(7, 1), std::nullopt);
  EXPECT_EQ(OffsetOf(), 3);
  EXPECT_TRUE(Pending());
  EndTransaction(1, kCommit);
  EXPECT_EQ(OffsetOf(), 7);
  EXPECT_FALSE(Pending());
}

TEST_F(PendingOffsetsTest, AnAbortRemovesThemAndAnOtherwiseEmptyGroup) {
  EXPECT_EQ(CommitInTransaction(7, 1), std::nullopt);
  EXPECT_EQ(coordinator_->List()->size(), 1U);
  EndTransaction(1, kAbort);
  EXPECT_EQ(OffsetOf(), -1);
  EXPECT_FALSE(Pending());
  EXPECT_TRUE(coordinator_->List()->empty());
  EXPECT_EQ(coordinator_->store().bytes(), 0U);
}

TEST_F(PendingOffsetsTest, AreKnownToTheNextCoordinator) {
  EXPECT_EQ(CommitInTransaction(7, 1), std::nullopt);
  Open();
  EXPECT_TRUE(Pending());
  EndTransaction(1, kCommit);
  EXPECT_EQ(OffsetOf(), 7);
  Open();
  EXPECT_EQ(OffsetOf(), 7);
}

// Compaction leaves the last record of a key, whichever transaction ended first.
TEST_F(PendingOffsetsTest, TheLastOneInTheLogCounts) {
  EXPECT_EQ(CommitInTransaction(7, 1), std::nullopt);
  EXPECT_EQ(CommitInTransaction(8, 2), std::nullopt);
  EXPECT_EQ(CommitInTransaction(9, 3), std::nullopt);
  EndTransaction(2, kCommit);
  EndTransaction(1, kCommit);
  EXPECT_EQ(OffsetOf(), 8);
  EXPECT_TRUE(Pending());
  EndTransaction(3, kCommit);
  EXPECT_EQ(OffsetOf(), 9);

  EXPECT_EQ(CommitInTransaction(10, 1), std::nullopt);
  CommitOffset(11);
  EndTransaction(1, kCommit);
  EXPECT_EQ(OffsetOf(), 11);
}

TEST_F(PendingOffsetsTest, ATransactionMayCommitAPartitionTwice) {
  EXPECT_EQ(CommitInTransaction(7, 1), std::nullopt);
  EXPECT_EQ(CommitInTransaction(8, 1), std::nullopt);
  const size_t bytes = coordinator_->store().bytes();
  EndTransaction(1, kCommit);
  EXPECT_EQ(OffsetOf(), 8);
  EXPECT_EQ(coordinator_->store().bytes(), bytes);
}

TEST_F(PendingOffsetsTest, PreventDeletionAndExpirationOfTheirGroup) {
  CommitOffset(3);
  EXPECT_EQ(CommitInTransaction(7, 1), std::nullopt);
  EXPECT_EQ(Delete(), Errc::kGroupNotEmpty);
  std::optional<absl::StatusOr<std::vector<absl::Status>>> deleted;
  coordinator_->DeleteOffsets("g", {{"t", 0}},
                              [&](auto statuses) { deleted = std::move(statuses); });
  Commit();
  EXPECT_EQ(ErrcOf((**deleted)[0]), Errc::kGroupSubscribed);
  Pass(std::chrono::hours(24 * 30));
  coordinator_->Expire();
  Commit();
  EXPECT_EQ(OffsetOf(), 3);
  EndTransaction(1, kAbort);
  coordinator_->Expire();
  Commit();
  EXPECT_EQ(OffsetOf(), -1);
}

// KIP-447: a member that has lost its partitions cannot commit their offsets, even in a
// transaction.
TEST_F(PendingOffsetsTest, TheMemberAndItsGenerationAreChecked) {
  EXPECT_EQ(CommitInTransaction(1, 1, "m", 1), Errc::kIllegalGeneration)
      << "there is no such group";
  const std::string member = Form(1)[0];
  EXPECT_EQ(CommitInTransaction(1, 1, member, generation_), std::nullopt);
  EXPECT_EQ(CommitInTransaction(1, 1, member, generation_ + 1), Errc::kIllegalGeneration);
  EXPECT_EQ(CommitInTransaction(1, 1, "other", generation_), Errc::kUnknownMemberId);
  EXPECT_EQ(CommitInTransaction(1, 1), std::nullopt)
      << "producers before KIP-447 do not send a member id";
}

}  // namespace
}  // namespace garam
