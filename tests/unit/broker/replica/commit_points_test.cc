#include "broker/replica/commit_points.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <cerrno>
#include <optional>
#include <string>

#include "common/testing/fake_executor.h"
#include "common/testing/status_matchers.h"
#include "storage/testing/fake_kv_store.h"

namespace garam {
namespace {

class CommitPointsTest : public ::testing::Test {
 protected:
  static constexpr RaftGroupId kOneGroup{7}, kOtherGroup{8};

  static CommitPoint PointAt(int64_t index) {
    return {LogIndex(index), Term(3), Offset(10 * index)};
  }
  std::optional<CommitPoint> Stored(RaftGroupId group) { return *CommitPoints::Load(kv_, group); }

  FakeClock clock_;
  FakeExecutor executor_{clock_};
  FakeBlockingPool pool_;
  storage::FakeKvStore kv_;
  CommitPoints points_{executor_, pool_, kv_};
};

TEST_F(CommitPointsTest, StoresTheLatestPointOfEachGroupInOneUnsyncedWrite) {
  EXPECT_EQ(Stored(kOneGroup), std::nullopt);
  points_.Save(kOneGroup, PointAt(1));
  points_.Save(kOtherGroup, PointAt(2));
  points_.Save(kOneGroup, PointAt(3));
  Settle(executor_, pool_);
  EXPECT_EQ(Stored(kOneGroup), PointAt(3));
  EXPECT_EQ(Stored(kOtherGroup), PointAt(2));
  EXPECT_EQ(kv_.writes(), 1U);
  EXPECT_EQ(kv_.synced_writes(), 0U);
}

TEST_F(CommitPointsTest, AWaiterIsCalledOnlyAfterTheLastWriteOfItsGroup) {
  points_.Save(kOneGroup, PointAt(1));
  executor_.RunReady();
  points_.Save(kOneGroup, PointAt(2));
  executor_.RunReady();
  EXPECT_EQ(pool_.pending(), 1U) << "writes must not overtake each other";
  std::optional<CommitPoint> seen;
  bool other_is_saved = false;
  points_.AwaitSaved(kOneGroup, [&] { seen = Stored(kOneGroup); });
  points_.AwaitSaved(kOtherGroup, [&] { other_is_saved = true; });
  EXPECT_TRUE(other_is_saved);
  Settle(executor_, pool_);
  EXPECT_EQ(seen, PointAt(2));
}

TEST_F(CommitPointsTest, AFailedWriteReleasesItsWaiters) {
  kv_.SetFaults([](const storage::KvBatch&, bool) { return ENOSPC; });
  bool released = false;
  points_.Save(kOneGroup, PointAt(1));
  points_.AwaitSaved(kOneGroup, [&] { released = true; });
  Settle(executor_, pool_);
  EXPECT_TRUE(released);
}

TEST_F(CommitPointsTest, AValueOfAnotherFormatOrSizeCountsAsNone) {
  points_.Save(kOneGroup, PointAt(1));
  Settle(executor_, pool_);
  const std::string key = CommitPoints::KeyOf(kOneGroup);
  const std::string good = kv_.Rows(storage::KvFamily::kPartition).at(key);
  for (const std::string& bad :
       {std::string(), good.substr(0, good.size() - 1), good + "x", "\x7f" + good.substr(1)}) {
    storage::KvBatch batch;
    batch.Put(storage::KvFamily::kPartition, key, bad);
    ASSERT_THAT(kv_.Write(batch, /*sync=*/false), IsOk());
    EXPECT_EQ(Stored(kOneGroup), std::nullopt);
  }
}

}  // namespace
}  // namespace garam
