#include "broker/share/delivery_window.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <limits>

#include "common/testing/status_matchers.h"

namespace garam {
namespace {

using ::testing::ElementsAre;
using ::testing::IsEmpty;
using enum AcknowledgeType;
using enum DeliveryState;

AcquiredRange Acquired(int64_t first, int64_t last, int16_t count = 1) {
  return {Offset(first), Offset(last), count};
}

DeliveryRange Stored(int64_t first, int64_t last, DeliveryState state, int16_t count,
                     bool rejected = false) {
  return {Offset(first), Offset(last), state, count, rejected};
}

class DeliveryWindowTest : public ::testing::Test {
 protected:
  // A log of `count` batches of `records` records.
  void MakeLog(int64_t count, int64_t records) {
    for (int64_t i = 0; i < count; ++i) {
      log_.push_back({Offset(i * records), Offset((i + 1) * records - 1)});
    }
  }

  std::vector<AcquiredRange> Fetch(const std::string& member, int64_t records_max,
                                   AcquireMode mode = AcquireMode::kBatchOptimized) {
    std::vector<AcquiredRange> acquired = Acquire(0, member, records_max, mode);
    window_.MarkSent(0, settings_, now_);
    return acquired;
  }
  std::vector<AcquiredRange> Acquire(int64_t id, const std::string& member, int64_t records_max,
                                     AcquireMode mode = AcquireMode::kBatchOptimized) {
    const std::optional<Offset> from = window_.NextOffset(settings_.record_locks_max);
    if (!from) return {};
    const auto first = std::ranges::lower_bound(log_, *from, {}, &LogBatch::last);
    const AcquireLimits limits{mode, records_max, range_records_};
    return window_.Acquire(
        {member, limits, settings_.record_locks_max, *from, {first, log_.end()}, id}, settings_,
        now_);
  }

  absl::Status Ack(const std::string& member, int64_t first, int64_t last,
                   std::vector<AcknowledgeType> types) {
    const Acknowledgement acknowledgement{Offset(first), Offset(last), std::move(types)};
    absl::Status status = window_.Acknowledge(member, {&acknowledgement, 1}, settings_, now_);
    Store();
    return status;
  }
  void Store() { window_.MarkStored(window_.revision(), settings_, now_); }

  ShareSettings settings_;
  int64_t range_records_ = 500;
  std::vector<LogBatch> log_;
  MonoTime now_;
  DeliveryWindow window_{ShareState{Offset(0)}};
};

TEST_F(DeliveryWindowTest, BatchOptimizedRoundsUpToABatchAndCutsRangesAtBatchEnds) {
  MakeLog(10, 10);
  range_records_ = 15;
  EXPECT_THAT(Fetch("a", 45), ElementsAre(Acquired(0, 19), Acquired(20, 39), Acquired(40, 49)));
  EXPECT_THAT(Fetch("b", 1), ElementsAre(Acquired(50, 59)));
}

TEST_F(DeliveryWindowTest, TheHighestDeliveryCountDoesNotOverflow) {
  constexpr int16_t kHighest = std::numeric_limits<int16_t>::max();
  MakeLog(1, 1);
  window_ = DeliveryWindow({.start = Offset(0), .ranges = {Stored(0, 0, kAvailable, kHighest)}});
  EXPECT_THAT(Fetch("a", 1), ElementsAre(Acquired(0, 0, kHighest)));
  ASSERT_THAT(Ack("a", 0, 0, {kRelease}), IsOk());
  EXPECT_THAT(Fetch("a", 1), IsEmpty());
}

TEST_F(DeliveryWindowTest, RecordLimitIsExact) {
  MakeLog(10, 10);
  EXPECT_THAT(Fetch("a", 13, AcquireMode::kRecordLimit), ElementsAre(Acquired(0, 12)));
  EXPECT_THAT(Fetch("b", 1, AcquireMode::kRecordLimit), ElementsAre(Acquired(13, 13)));
  EXPECT_EQ(window_.end(), Offset(14));
}

TEST_F(DeliveryWindowTest, OneHeldRecordStopsTheWindowAtItsSize) {
  MakeLog(10, 30);
  settings_.record_locks_max = 100;
  EXPECT_THAT(Fetch("a", 1, AcquireMode::kRecordLimit), ElementsAre(Acquired(0, 0)));
  EXPECT_THAT(Fetch("b", 500), ElementsAre(Acquired(1, 119))) << "a batch is not cut";
  ASSERT_THAT(Ack("b", 1, 119, {kAccept}), IsOk());
  EXPECT_EQ(window_.NextOffset(100), std::nullopt);
  ASSERT_THAT(Ack("a", 0, 0, {kAccept}), IsOk());
  EXPECT_THAT(Fetch("b", 500, AcquireMode::kRecordLimit), ElementsAre(Acquired(120, 219)));
}

TEST_F(DeliveryWindowTest, AHugeBatchCannotMakeTheStateTooLargeToStore) {
  MakeLog(1, 1'000'000);
  log_.push_back({Offset(5'000'000), Offset(5'000'000), false});
  const int64_t records = Fetch("a", 1).at(0).size();
  std::vector<AcknowledgeType> types;
  for (int64_t i = 0; i < records; ++i) types.push_back(i % 2 == 0 ? kRelease : kAccept);
  ASSERT_THAT(Ack("a", 0, records - 1, types), IsOk());
  EXPECT_GT(window_.StateToStore().ranges.size(), kShareRangesMax / 2);
  EXPECT_LE(window_.StateToStore().ranges.size(), kShareRangesMax);
}

TEST_F(DeliveryWindowTest, AnAcquisitionIsNotStored) {
  MakeLog(1, 10);
  Fetch("a", 10);
  EXPECT_EQ(window_.revision(), 0U);
  ASSERT_THAT(Ack("a", 2, 4, {kAccept, kRelease, kReject}), IsOk());
  Fetch("b", 10);
  EXPECT_THAT(window_.StateToStore().ranges,
              ElementsAre(Stored(2, 2, kAcknowledged, 1), Stored(3, 3, kAvailable, 1),
                          Stored(4, 4, kArchived, 1)));
  window_ = DeliveryWindow(window_.StateToStore());
  EXPECT_THAT(Fetch("c", 10), ElementsAre(Acquired(0, 1), Acquired(3, 3, 2), Acquired(5, 9)));
}

TEST_F(DeliveryWindowTest, AFailedRequestChangesNothing) {
  MakeLog(2, 10);
  Fetch("a", 10);
  Fetch("b", 10);
  const std::vector<Acknowledgement> both = {{Offset(0), Offset(9), {kAccept}},
                                             {Offset(10), Offset(10), {kAccept}}};
  EXPECT_THAT(window_.Acknowledge("a", both, settings_, now_),
              FailsWith(Errc::kInvalidRecordState));
  EXPECT_EQ(window_.count(kAcquired), 20);
  EXPECT_EQ(window_.revision(), 0U);
}

TEST_F(DeliveryWindowTest, RejectsMalformedAcknowledgements) {
  constexpr int64_t kMax = std::numeric_limits<int64_t>::max();
  MakeLog(1, 10);
  EXPECT_THAT(Ack("a", 0, 0, {kAccept}), FailsWith(Errc::kInvalidRecordState));
  Fetch("a", 10);
  EXPECT_THAT(Ack("a", 5, 4, {kAccept}), FailsWith(Errc::kInvalidRequest));
  EXPECT_THAT(Ack("a", 0, 10, {kAccept}), FailsWith(Errc::kInvalidRequest));
  EXPECT_THAT(Ack("a", 0, kMax, {kAccept, kAccept}), FailsWith(Errc::kInvalidRequest));
  EXPECT_THAT(Ack("a", -kMax, kMax, {kAccept, kAccept}), FailsWith(Errc::kInvalidRequest));
  EXPECT_THAT(Ack("a", 0, 0, {}), FailsWith(Errc::kInvalidRequest));
  EXPECT_THAT(Ack("a", 0, 0, {AcknowledgeType{5}}), FailsWith(Errc::kInvalidRequest));
  EXPECT_EQ(window_.count(kAcquired), 10);
}

TEST_F(DeliveryWindowTest, ARenewalRestartsTheLockOfItsRecordsOnly) {
  MakeLog(1, 10);
  Fetch("a", 10);
  now_ += Millis(20'000);
  ASSERT_THAT(Ack("a", 3, 3, {kRenew}), IsOk());
  EXPECT_EQ(window_.revision(), 0U);
  EXPECT_EQ(window_.CheckLocks(settings_, now_ + Millis(9999)), 0);
  EXPECT_EQ(window_.CheckLocks(settings_, now_ + Millis(10'000)), 9);
  EXPECT_EQ(window_.next_lock_check(), now_ + Millis(30'000));
  settings_.renewals = false;
  EXPECT_THAT(Ack("a", 3, 3, {kRenew}), FailsWith(Errc::kInvalidRecordState));
}

TEST_F(DeliveryWindowTest, ARecordThatEndsItsConsumerSparesItsNeighbours) {
  MakeLog(1, 100);
  settings_.dead_letter_topic = "dlq.jobs";
  for (auto acquired = Fetch("a", 500); !acquired.empty(); acquired = Fetch("a", 500)) {
    const bool has_bad_record =
        acquired.front().first <= Offset(42) && Offset(42) <= acquired.back().last;
    for (const AcquiredRange& range : acquired) {
      if (has_bad_record) break;
      ASSERT_THAT(Ack("a", range.first.value(), range.last.value(), {kAccept}), IsOk());
    }
    window_.Release("a", settings_, now_);
  }
  EXPECT_THAT(window_.WaitingDeadLetters(10), ElementsAre(Stored(42, 42, kArchiving, 5)));
  EXPECT_EQ(window_.start(), Offset(42));
  EXPECT_EQ(window_.count(kAcknowledged), 57);
}

TEST_F(DeliveryWindowTest, ARejectedRecordHoldsTheStartUntilItsLetterIsWritten) {
  MakeLog(1, 10);
  settings_.dead_letter_topic = "dlq.jobs";
  Fetch("a", 10);
  ASSERT_THAT(Ack("a", 0, 3, {kGap, kReject, kReject, kAccept}), IsOk());
  window_.FollowLogStart(Offset(1000));
  const std::vector<DeliveryRange> waiting = window_.WaitingDeadLetters(10);
  EXPECT_THAT(waiting, ElementsAre(Stored(1, 2, kArchiving, 1, true)));
  window_.ArchiveDeadLetters(waiting, Offset(1));
  EXPECT_EQ(window_.start(), Offset(2));
  window_.ArchiveDeadLetters(window_.WaitingDeadLetters(10), Offset(2));
  ASSERT_THAT(Ack("a", 0, 9, {kAccept}), IsOk()) << "offsets below the start are ignored";
  EXPECT_EQ(window_.StateToStore(), ShareState{Offset(1000)});
}

TEST_F(DeliveryWindowTest, GapsAndUndeliverableBatchesAreArchivedAndTakeNoRoom) {
  log_ = {{Offset(50'000), Offset(50'004), false},
          {Offset(90'000), Offset(90'001)},
          {Offset(90'002), Offset(90'002), false},
          {Offset(90'010), Offset(90'010)}};
  EXPECT_THAT(Fetch("a", 10), ElementsAre(Acquired(90'000, 90'001), Acquired(90'010, 90'010)));
  EXPECT_EQ(window_.start(), Offset(90'000));
  EXPECT_THAT(window_.StateToStore().ranges, ElementsAre(Stored(90'002, 90'009, kArchived, 0)));
}

TEST_F(DeliveryWindowTest, UndoingAnAcquisitionLeavesALaterOneAlone) {
  MakeLog(1, 10);
  const std::vector<AcquiredRange> first = Acquire(1, "a", 10);
  window_.UndoAcquire(1);
  EXPECT_EQ(Acquire(2, "a", 10), first) << "the delivery has not counted";
  window_.Release("a", settings_, now_);
  EXPECT_EQ(Acquire(3, "a", 10), first);
  window_.UndoAcquire(2);
  EXPECT_THAT(Fetch("b", 10), IsEmpty());
}

TEST_F(DeliveryWindowTest, AFetchThatNeverEndsLosesItsRecordsWithoutADelivery) {
  MakeLog(1, 10);
  Acquire(1, "a", 10);
  window_.CheckLocks(settings_, now_ + settings_.lock_duration);
  EXPECT_THAT(Fetch("b", 10), ElementsAre(Acquired(0, 9)));
}

TEST(RetryBackoffTest, GrowsUpToItsMaximum) {
  RetryBackoff backoff{.initial = Millis(100), .multiplier = 1.5, .max = Millis(300)};
  EXPECT_EQ(backoff.After(1), Millis(100));
  EXPECT_EQ(backoff.After(3), Millis(225));
  EXPECT_EQ(backoff.After(4), Millis(300));
  EXPECT_EQ(backoff.After(std::numeric_limits<int16_t>::max()), Millis(300));
  backoff.initial = Duration(0);
  EXPECT_EQ(backoff.After(std::numeric_limits<int16_t>::max()), Duration(0));
}

class DelayedWindowTest : public DeliveryWindowTest {
 protected:
  DelayedWindowTest() { settings_.backoff.initial = Millis(1000); }

  void Pass(int64_t ms) {
    now_ += Millis(ms);
    window_.EndDelays(settings_, now_);
  }
};

TEST_F(DelayedWindowTest, EachDelayIsLongerAndTheDeadLetterHasNone) {
  MakeLog(1, 1);
  settings_.delivery_count_limit = 4;
  settings_.dead_letter_topic = "dlq.jobs";
  Fetch("a", 1);
  int16_t count = 1;
  for (const int64_t delay_ms : {1000, 2000, 4000}) {
    ASSERT_THAT(Ack("a", 0, 0, {kRelease}), IsOk());
    Pass(delay_ms - 1);
    EXPECT_THAT(Fetch("a", 1), IsEmpty());
    EXPECT_EQ(window_.Describe(1, now_).ranges.at(0).delay_remaining, Millis(1));
    Pass(1);
    EXPECT_THAT(Fetch("a", 1), ElementsAre(Acquired(0, 0, ++count)));
  }
  ASSERT_THAT(Ack("a", 0, 0, {kRelease}), IsOk());
  EXPECT_THAT(window_.WaitingDeadLetters(1), ElementsAre(Stored(0, 0, kArchiving, 4)));
  EXPECT_EQ(window_.delayed_count(), 0);
}

TEST_F(DelayedWindowTest, ExpiredLocksAndClosedSessionsDelayOnlySentRecords) {
  MakeLog(3, 1);
  Fetch("a", 1);
  Pass(30'000);
  window_.CheckLocks(settings_, now_);
  Store();
  Fetch("b", 1);
  Acquire(1, "b", 1);
  window_.Release("b", settings_, now_);
  Store();
  EXPECT_THAT(Fetch("c", 10), ElementsAre(Acquired(2, 2)));
  Pass(1000);
  EXPECT_THAT(Acquire(2, "c", 10), ElementsAre(Acquired(0, 1, 2)));
  window_.UndoAcquire(2);
  EXPECT_THAT(Fetch("c", 10), ElementsAre(Acquired(0, 1, 2))) << "they have waited already";
}

TEST_F(DelayedWindowTest, OtherRecordsContinueFarBeyondADelayedOne) {
  MakeLog(1000, 50);
  settings_.record_locks_max = 100;
  Fetch("a", 50);
  ASSERT_THAT(Ack("a", 0, 0, {kRelease}), IsOk());
  ASSERT_THAT(Ack("a", 1, 49, {kAccept}), IsOk());
  for (int64_t first = 50; first < 50'000; first += 50) {
    ASSERT_THAT(Fetch("a", 50), ElementsAre(Acquired(first, first + 49)));
    ASSERT_THAT(Ack("a", first, first + 49, {kAccept}), IsOk());
  }
  EXPECT_EQ(window_.size(), 2);
  Pass(1000);
  EXPECT_THAT(Fetch("a", 50), ElementsAre(Acquired(0, 0, 2)));
}

TEST_F(DelayedWindowTest, TransactionMarkersDoNotFillTheWindow) {
  MakeLog(1000, 1);
  for (size_t i = 1; i < log_.size(); i += 2) log_[i].deliverable = false;
  settings_.record_locks_max = 100;
  for (int64_t offset = 0; offset < 1000; offset += 2) {
    ASSERT_THAT(Fetch("a", 1), ElementsAre(Acquired(offset, offset)));
    ASSERT_THAT(Ack("a", offset, offset, {offset == 0 ? kRelease : kAccept}), IsOk());
  }
  EXPECT_EQ(window_.Describe(3, now_).ranges.at(2).range, Stored(2, 2, kAcknowledged, 1));
  Pass(1000);
  EXPECT_THAT(Fetch("a", 1), ElementsAre(Acquired(0, 0, 2)));
}

TEST_F(DelayedWindowTest, RecordsThatSucceedInARetryDoNotFillTheWindow) {
  MakeLog(500, 2);
  settings_.record_locks_max = 100;
  settings_.lock_duration = Millis(3'600'000);
  Fetch("slow", 2);
  for (int64_t first = 2; first < 1000; first += 2) {
    ASSERT_THAT(Fetch("a", 2), ElementsAre(Acquired(first, first + 1)));
    ASSERT_THAT(Ack("a", first, first + 1, {kRelease, kAccept}), IsOk());
    Pass(1000);
    ASSERT_THAT(Fetch("a", 1), ElementsAre(Acquired(first, first, 2)));
    ASSERT_THAT(Ack("a", first, first, {kAccept}), IsOk());
  }
  EXPECT_EQ(window_.count(kAcknowledged), 998);
}

TEST_F(DelayedWindowTest, AWindowFullOfDelayedRecordsTakesNoNewOnes) {
  MakeLog(20, 10);
  settings_.record_locks_max = 100;
  Fetch("a", 500);
  window_.Release("a", settings_, now_);
  Store();
  EXPECT_EQ(window_.NextOffset(100), std::nullopt);
  Pass(1000);
  EXPECT_THAT(Fetch("a", 500), ElementsAre(Acquired(0, 99, 2)));
  ASSERT_THAT(Ack("a", 90, 99, {kAccept}), IsOk());
  EXPECT_THAT(Fetch("a", 500, AcquireMode::kRecordLimit), ElementsAre(Acquired(100, 108)));
}

TEST_F(DelayedWindowTest, TheStateStaysSmallEnoughToStore) {
  MakeLog(10, 15'000);
  settings_.record_locks_max = 10'000;
  for (auto acquired = Fetch("a", 1); !acquired.empty(); acquired = Fetch("a", 1)) {
    const auto [first, last, count] = acquired.front();
    std::vector<AcknowledgeType> types(static_cast<size_t>(last - first + 1), kAccept);
    for (size_t i = 0; i < types.size(); i += first == Offset(0) ? 4 : 2) types[i] = kRelease;
    ASSERT_THAT(Ack("a", first.value(), last.value(), types), IsOk());
  }
  EXPECT_GT(window_.end(), Offset(20'000));
  EXPECT_LE(window_.StateToStore().ranges.size(), kShareRangesMax);
}

TEST_F(DelayedWindowTest, NewSettingsApplyFromTheBeginningOfADelay) {
  MakeLog(1, 1);
  Fetch("a", 1);
  window_.Release("a", settings_, now_);
  Store();
  settings_.backoff.initial = Millis(5000);
  Pass(4999);
  EXPECT_THAT(Fetch("a", 1), IsEmpty());
  settings_.backoff = {};
  Pass(0);
  EXPECT_THAT(Fetch("a", 1), ElementsAre(Acquired(0, 0, 2)));
}

TEST_F(DelayedWindowTest, ARaisedLimitMakesALastAttemptWaitForItsOwnWrite) {
  MakeLog(1, 1);
  Fetch("a", 1);
  now_ += Millis(15'000);
  window_.CheckLocks(settings_, now_);
  settings_.delivery_count_limit = 1;
  window_.CheckLocks(settings_, now_);
  Store();
  EXPECT_THAT(window_.StateToStore().ranges, IsEmpty());
  settings_.delivery_count_limit = 5;
  EXPECT_EQ(window_.CheckLocks(settings_, now_ + Millis(15'000)), 0);
  EXPECT_THAT(window_.StateToStore().ranges, ElementsAre(Stored(0, 0, kAvailable, 1)));
  EXPECT_EQ(window_.MarkStored(window_.revision(), settings_, now_ + Millis(15'000)), 1);
}

TEST_F(DelayedWindowTest, ARecordBelowTheLogStartIsNoLongerDelayed) {
  MakeLog(3, 1);
  Fetch("a", 1);
  Fetch("b", 2);
  window_.Release("b", settings_, now_);
  Store();
  window_.FollowLogStart(Offset(2));
  EXPECT_EQ(window_.delayed_count(), 1);
}

// Each change visits all ranges, so their number must not grow with that of the releases.
TEST_F(DelayedWindowTest, ManyDelaysTakeFewRangesAndEndInFewCalls) {
  constexpr int64_t kRecords = 1000;
  MakeLog(1, kRecords);
  Fetch("a", 1);
  for (int64_t offset = 0; offset < kRecords; ++offset, now_ += Micros(100)) {
    ASSERT_THAT(Ack("a", offset, offset, {kRelease}), IsOk());
  }
  EXPECT_THAT(window_.StateToStore().ranges, ElementsAre(Stored(0, kRecords - 1, kAvailable, 1)));
  const WindowDescription window = window_.Describe(kShareRangesMax, now_);
  EXPECT_EQ(window.ranges.size(), 10U);
  EXPECT_EQ(window.ranges.back().delay_remaining, Millis(1000) - Micros(100)) << "the longest";
  EXPECT_FALSE(window_.EndDelays(settings_, now_));
  int calls = 0;
  for (; window_.next_delay_end(); ++calls) {
    ASSERT_TRUE(window_.EndDelays(settings_, *window_.next_delay_end()));
  }
  EXPECT_EQ(calls, 10);
}

}  // namespace
}  // namespace garam
