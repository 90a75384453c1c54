// The total retention of a tiered partition while the object store lacks some of its objects.
#include "common/random.h"
#include "common/testing/fake_executor.h"
#include "tests/unit/broker/tiered_cluster.h"

namespace garam {
namespace {

using ::testing::HasSubstr;

constexpr int64_t kHourMs = 3'600'000;

class TieredGapsTest : public TieredClusterTest {
 protected:
  // Removes the objects that begin in [from, end), and keeps a copy.
  void Remove(int64_t from, int64_t end) {
    for (const auto& [segment, key] : Segments()) {
      if (segment.base >= Offset(from) && segment.base < Offset(end)) {
        removed_.insert(bucket_.objects.extract(key));
      }
    }
  }
  void PutBack() { bucket_.objects.merge(removed_); }
  void ChangeLeader() {
    cluster_.Kill(LeaderId());
    LeaderId();
    cluster_.StartAll();
    ASSERT_TRUE(cluster_.RunUntil([&] { return cluster_.IsrOf("t").size() == 3; }));
    RunFor(1000);
  }
  // All 80 records are local. The leader has listed the objects, and has yet to upload again.
  void StartWithoutTheOldestObjects() {
    Start({{"local.retention.bytes", "-2"}});
    Write(80);
    RunFor(1000);
    Remove(0, 60);
    Fail({Call::kPut});
    ChangeLeader();
    Heal();
  }
  // The other records are two hours old.
  void MakeCurrent(std::function<bool(int64_t offset)> is_current) {
    timestamp_of_ = [this, is_current = std::move(is_current)](int64_t offset) {
      return cluster_.clock().WallMs() - (is_current(offset) ? 0 : 2 * kHourMs);
    };
  }
  void RetainAnHour() { Alter({{"retention.ms", absl::StrCat(kHourMs)}}); }
  std::string Problem() { return cluster_.core(LeaderId()).cluster_problem(); }
  int64_t RemoteSize() {
    Metrics own;
    Metrics of_cluster;
    cluster_.core(LeaderId()).AddMetrics(own, of_cluster);
    FakeBlockingPool pool;
    std::string page;
    own.Scrape(pool, [&page](std::string text) { page = std::move(text); });
    EXPECT_TRUE(cluster_.RunUntil([&] {
      pool.RunAll();
      return !page.empty();
    }));
    return std::stoll(page.substr(page.find(' ', page.find("remotelogsizebytes{"))));
  }

  std::map<std::string, std::string> removed_;
};

TEST_F(TieredGapsTest, MissingRecordsDoNotExpireWithTheNextObject) {
  MakeCurrent([](int64_t offset) { return offset < 12 || offset >= 32; });
  Start();
  Write(60);
  AwaitLocalStart(44);
  Remove(0, 12);
  RetainAnHour();
  ChangeLeader();
  EXPECT_EQ(LogStart(), 0);
  EXPECT_THAT(Problem(), HasSubstr("failures of tiered storage"));
  PutBack();
  EXPECT_TRUE(cluster_.RunUntil([&] { return Problem().empty(); }));
  ExpectRecords(0, 60);
}

TEST_F(TieredGapsTest, AReportEndsBeforeTheNextRetentionCheck) {
  cluster_.adjust = [usual = cluster_.adjust](BrokerConfig& config) {
    usual(config);
    config.retention_check_every = Millis(kHourMs);
  };
  Start();
  Write(60);
  AwaitLocalStart(44);
  Remove(0, 4);
  ChangeLeader();
  EXPECT_THAT(Problem(), HasSubstr("failures of tiered storage"));
  PutBack();
  RunFor(2000);
  EXPECT_EQ(Problem(), "");
}

TEST_F(TieredGapsTest, TheRetentionReportsAGapUntilItsRecordsAreDeleted) {
  MakeCurrent([](int64_t offset) { return offset >= 32; });
  Start();
  Write(60);
  AwaitLocalStart(44);
  Remove(12, 20);
  ChangeLeader();
  RetainAnHour();
  RunFor(2000);
  EXPECT_EQ(LogStart(), 12);
  EXPECT_THAT(Problem(), HasSubstr("failures of tiered storage"));
  ASSERT_TRUE(cluster_.DeleteRecords("t", Offset(20)));
  EXPECT_TRUE(cluster_.RunUntil([&] { return LogStart() == 32 && Problem().empty(); }));
}

TEST_F(TieredGapsTest, NoCurrentRecordExpiresWhileRandomObjectsAreMissing) {
  constexpr int64_t kRounds = 12;
  constexpr int64_t kPerRound = 60;
  SeededRandom random(1);
  Start();
  for (int64_t first = 0; first < kRounds * kPerRound; first += kPerRound) {
    const auto some_offset = [&] { return first + static_cast<int64_t>(random.Below(40)); };
    const int64_t current = some_offset();
    MakeCurrent([current](int64_t offset) { return offset == current; });
    Alter({{"retention.ms", "-1"}});
    Write(kPerRound);
    AwaitLocalStart(first + 44);
    for (const int64_t from : {some_offset(), some_offset(), some_offset()}) Remove(from, from + 6);
    RetainAnHour();
    ChangeLeader();
    ASSERT_LE(LogStart(), current);
    PutBack();
    ASSERT_TRUE(cluster_.RunUntil([&] { return LogStart() > current - 5; }));
    ExpectRecords(current, first + kPerRound);
    ASSERT_TRUE(cluster_.DeleteRecords("t", Offset(first + kPerRound)));
  }
}

TEST_F(TieredGapsTest, TheRetentionDeletesObjectsThatWereMissingFromTheLeadersFirstListing) {
  StartWithoutTheOldestObjects();
  Alter({{"local.retention.bytes", "2000"}});
  AwaitLocalStart(64);
  // The segments from offset 60 on are within this limit.
  Alter({{"retention.bytes", "16000"}});
  RunFor(2000);
  EXPECT_GT(LogStart(), 0);
  EXPECT_LT(LogStart(), 60);
  ExpectRecords(LogStart(), 80);
}

TEST_F(TieredGapsTest, TheSizeLimitAppliesOnceTheObjectsAfterTheFirstArePutBack) {
  Start();
  Write(80);
  AwaitLocalStart(64);
  Remove(4, 60);
  ChangeLeader();
  PutBack();
  Alter({{"retention.bytes", "16000"}});
  RunFor(2000);
  EXPECT_GT(LogStart(), 4);
  EXPECT_LT(LogStart(), 60);
}

TEST_F(TieredGapsTest, TheRemoteSizeIncludesTheUploadsAfterAllSegmentsHaveExpired) {
  cluster_.adjust = [usual = cluster_.adjust](BrokerConfig& config) {
    usual(config);
    config.retention_check_every = Millis(10'000);
  };
  MakeCurrent([](int64_t offset) { return offset >= 40; });
  Start();
  Write(40);
  AwaitLocalStart(20);
  RetainAnHour();
  ASSERT_TRUE(cluster_.RunUntil([&] { return LogStart() == 40 && Segments().empty(); }));
  Write(20);
  RunFor(1000);
  EXPECT_GT(RemoteSize(), 0);
}

TEST_F(TieredGapsTest, TheRemoteSizeIncludesSegmentsThatAreUploadedAgain) {
  StartWithoutTheOldestObjects();
  for (int step = 0; step < 300; ++step) {
    RunFor(10);
    ASSERT_GE(RemoteSize(), 0);
  }
  int64_t bytes = 0;
  for (const auto& [segment, key] : Segments()) bytes += segment.segment_bytes;
  EXPECT_EQ(Segments().begin()->first.base, Offset(0));
  EXPECT_EQ(RemoteSize(), bytes);
}

}  // namespace
}  // namespace garam
