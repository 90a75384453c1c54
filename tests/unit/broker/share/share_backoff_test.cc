// The retry backoff of ShareService, and its delays across leader changes.
#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include "common/testing/status_matchers.h"
#include "tests/unit/broker/share/share_service_fixture.h"

namespace garam {
namespace {

// Member a has just acquired offsets 0 to 9 for 30 s. Their first delay is 100 s.
class ShareDelayTest : public ShareServiceTest {
 protected:
  ShareDelayTest() {
    backend_.settings.backoff.initial = Millis(100'000);
    Append(10);
    Fetch("a");
  }

  void StopCoordinator() { backend_.store_error = MakeError(Errc::kNotCoordinator, "an election"); }
  void StartCoordinator() { backend_.store_error = absl::OkStatus(); }
  void CloseSession() {
    service_->Release({"workers", "a"}, {partitions_[0]});
    Run();
  }
  // The leader fails without another write, and the coordinator is available for its successor.
  void FailOver() {
    service_->Stop();
    Run();
    service_ = MakeService(1 << 20);
    stored().owner = {};
    StartCoordinator();
  }
  void MoveLeadership() {
    partitions_[0]->Fail(MakeError(Errc::kNotLeader, "transferred"));
    Run();
  }
  WindowDescription Describe() {
    WindowDescription window;
    service_->Describe("workers", {partitions_[0]}, 10, 0,
                       [&window](const auto& windows) { window = windows.at(0); });
    Run();
    return window;
  }
  void ExpectDelay(Duration delay, const std::string& records) {
    const Fetched& waiting = Fetch("b", 1, delay * 2);
    Run(delay - Millis(10));
    EXPECT_EQ(waiting.text(), "waiting");
    Run(Millis(1010));
    EXPECT_EQ(waiting.text(), records);
  }

  const std::vector<DeliveryRange> released_{{Offset(0), Offset(9), DeliveryState::kAvailable, 1}};
};

TEST_F(ShareDelayTest, AReleaseIsConfirmedAndShownOnlyOnceItIsStored) {
  StopCoordinator();
  const auto& status = Ack("a", 0, 9, AcknowledgeType::kRelease);
  Run(Millis(4000));
  EXPECT_FALSE(status.has_value());
  EXPECT_EQ(Describe().delayed, 0);
  EXPECT_THAT(Ack("a", 0, 9), ::testing::Optional(FailsWith(Errc::kInvalidRecordState)));
  StartCoordinator();
  Run(Millis(200));
  EXPECT_THAT(status, ::testing::Optional(IsOk()));
  EXPECT_EQ(Describe().delayed, 10);
  ExpectDelay(Millis(95'800), "0-9/2");
}

TEST_F(ShareDelayTest, AReleaseTakesOneWrite) {
  const int before = backend_.stores;
  Ack("a", 0, 9, AcknowledgeType::kRelease);
  EXPECT_EQ(backend_.stores - before, 1);
  EXPECT_EQ(stored().state.ranges, released_);
}

TEST_F(ShareDelayTest, TheRecordsOfAClosedSessionAreRetriedOnlyOnceThatIsStored) {
  StopCoordinator();
  CloseSession();
  const Fetched& waiting = Fetch("b", 1, Millis(200'000));
  Run(Millis(110'000));
  EXPECT_EQ(waiting.text(), "waiting");
  StartCoordinator();
  Run(Millis(200));
  EXPECT_EQ(waiting.text(), "0-9/2");
}

TEST_F(ShareDelayTest, AnExpiryIsStoredBeforeTheLockExpires) {
  const int before = backend_.stores;
  Run(Millis(14'990));
  EXPECT_EQ(backend_.stores, before);
  Run(Millis(15'000));
  StopCoordinator();
  Run(Millis(10));
  EXPECT_EQ(Describe().delayed, 10);
  FailOver();
  ExpectDelay(Millis(200'000), "0-9/2");
}

TEST_F(ShareDelayTest, ALockLastsUntilItsExpiryIsStored) {
  StopCoordinator();
  Run(Millis(40'000));
  EXPECT_EQ(Describe().delayed, 0);
  const auto& status = Ack("a", 0, 4);
  StartCoordinator();
  Run(Millis(200));
  EXPECT_THAT(status, ::testing::Optional(IsOk()));
  ExpectDelay(Millis(89'800), "5-9/2");
}

TEST_F(ShareDelayTest, ARenewalWithdrawsTheStoredExpiryUntilItsLockIsHalfOver) {
  Run(Millis(20'000));
  EXPECT_EQ(stored().state.ranges, released_);
  EXPECT_THAT(Ack("a", 0, 9, AcknowledgeType::kRenew), ::testing::Optional(IsOk()));
  Run(Millis(14'990));
  EXPECT_TRUE(stored().state.ranges.empty());
  Run(Millis(10));
  EXPECT_EQ(stored().state.ranges, released_);
  EXPECT_THAT(Ack("a", 0, 9), ::testing::Optional(IsOk()));
}

TEST_F(ShareDelayTest, AFailoverDoesNotDelayFirstDeliveriesInFlight) {
  Run(Millis(14'000));
  FailOver();
  EXPECT_EQ(Fetch("b").text(), "0-9/1");
}

TEST_F(ShareDelayTest, AFailoverDoesNotUseUpALastAttempt) {
  backend_.settings.delivery_count_limit = 2;
  CloseSession();
  ExpectDelay(Millis(100'000), "0-0/2");
  Run(Millis(29'000));
  FailOver();
  ExpectDelay(Millis(100'000), "0-0/2");
}

TEST_F(ShareDelayTest, ARetryWhoseReleaseWasNotStoredStillGetsItsDelay) {
  CloseSession();
  ExpectDelay(Millis(100'000), "0-9/2");
  StopCoordinator();
  Ack("b", 0, 9, AcknowledgeType::kRelease);
  FailOver();
  ExpectDelay(Millis(200'000), "0-9/2");
}

TEST_F(ShareDelayTest, AFormerLeaderStillStoresItsReleases) {
  StopCoordinator();
  CloseSession();
  MoveLeadership();
  Run(Millis(10'000));
  StartCoordinator();
  Run(Millis(50));
  EXPECT_EQ(stored().state.ranges, released_);
  const int stores = backend_.stores;
  Run(Millis(1000));
  EXPECT_EQ(backend_.stores, stores);
}

TEST_F(ShareDelayTest, AFormerLeaderWithdrawsTheExpiryOfALockThatHasNotExpired) {
  Run(Millis(20'000));
  Ack("a", 0, 4, AcknowledgeType::kRelease);
  Run(Millis(9990));
  EXPECT_EQ(stored().state.ranges, released_);
  MoveLeadership();
  EXPECT_THAT(stored().state.ranges, ::testing::ElementsAre(DeliveryRange{
                                         Offset(0), Offset(4), DeliveryState::kAvailable, 1}));
}

TEST_F(ShareDelayTest, AFormerLeaderStillStoresTheExpiryOfALockThatHasExpired) {
  StopCoordinator();
  Run(Millis(30'000));
  MoveLeadership();
  StartCoordinator();
  Run(Millis(50));
  EXPECT_EQ(stored().state.ranges, released_);
}

TEST_F(ShareDelayTest, AFormerLeaderWithoutABackoffWritesNothing) {
  backend_.settings.backoff = {};
  Run(Millis(20'000));
  const int stores = backend_.stores;
  MoveLeadership();
  EXPECT_EQ(backend_.stores, stores);
}

TEST_F(ShareDelayTest, AFormerLeaderStopsWritingWhenItIsFenced) {
  StopCoordinator();
  CloseSession();
  MoveLeadership();
  stored().revoked = true;
  StartCoordinator();
  Run(Millis(50));
  const int stores = backend_.stores;
  Run(Millis(1000));
  EXPECT_EQ(backend_.stores, stores);
  EXPECT_TRUE(stored().state.ranges.empty());
}

// Offsets 0 to 9 have just been released.
class ShareBackoffTest : public ShareDelayTest {
 protected:
  ShareBackoffTest() { Ack("a", 0, 9, AcknowledgeType::kRelease); }
};

TEST_F(ShareBackoffTest, ARecordThatBecomesDueWakesAFetch) {
  Append(10);
  EXPECT_EQ(Fetch("a").text(), "10-19/1");
  Ack("a", 10, 19);
  const Fetched& waiting = Fetch("b", 1, Millis(200'000));
  Run(Millis(99'990));
  EXPECT_EQ(waiting.text(), "waiting");
  Run(Millis(1010));
  EXPECT_EQ(waiting.text(), "0-9/2");
}

// The previous leader may have made the second delivery.
TEST_F(ShareBackoffTest, ANewLeaderStartsTheNextDelay) {
  Run(Millis(50'000));
  FailOver();
  ExpectDelay(Millis(200'000), "0-9/2");
}

TEST_F(ShareBackoffTest, ANewLeaderStartsTheSameDelayBeforeALastAttempt) {
  backend_.settings.delivery_count_limit = 2;
  FailOver();
  ExpectDelay(Millis(100'000), "0-0/2");
}

TEST_F(ShareBackoffTest, AMemberThatConnectsRarelyDoesNotWaitAgain) {
  Run(Millis(400'000));
  service_->Attach("workers", {partitions_[0]});
  EXPECT_EQ(Fetch("b").text(), "0-9/2");
  Ack("b", 0, 9);
  Run(Millis(61'000));
  EXPECT_EQ(partitions_[0]->watches(), 0U);
}

TEST_F(ShareBackoffTest, ADeletedGroupFreesItsSharePartition) {
  stored().revoked = true;
  Run(Millis(61'000));
  EXPECT_EQ(partitions_[0]->watches(), 0U);
}

TEST_F(ShareBackoffTest, WithoutMemoryAnUnusedSharePartitionCloses) {
  service_->Stop();
  Run();
  service_ = MakeService(1);
  stored().owner = {};
  EXPECT_EQ(Fetch("b", 1, Millis(1000)).text(), "waiting");
  Run(Millis(62'000));
  EXPECT_EQ(partitions_[0]->watches(), 0U);
}

TEST_F(ShareBackoffTest, TheNextFetchSeesThatTheBackoffWasRemoved) {
  backend_.settings.backoff = {};
  EXPECT_EQ(Fetch("b").text(), "0-9/2");
}

TEST_F(ShareBackoffTest, AResetEndsTheDelays) {
  stored().revoked = true;
  stored().state = {Offset(0)};
  service_->Attach("workers", {partitions_[0]});
  EXPECT_EQ(Fetch("b").text(), "0-9/1");
}

}  // namespace
}  // namespace garam
