#include "broker/replica/catch_up_pacer.h"

#include <gtest/gtest.h>

#include "common/testing/fake_executor.h"

namespace garam {
namespace {

// The scheduler's steps run only when a test runs the executor.
class CatchUpPacerTest : public ::testing::Test {
 protected:
  void Send(size_t bytes) {
    pacer_.Run(BackgroundWork::kCopy, NodeId(2), bytes, [this, bytes] { sent_bytes_ += bytes; });
  }

  FakeClock clock_;
  FakeExecutor executor_{clock_};
  BackgroundBudget budget_{16e6};
  BackgroundScheduler scheduler_{budget_, executor_, clock_};
  bool may_delay_ = true;
  CatchUpPacer pacer_{scheduler_, [this](NodeId) { return may_delay_; }};
  size_t sent_bytes_ = 0;
};

TEST_F(CatchUpPacerTest, AStepRunsOnceWhenTheBudgetAllowsItOrAClientWaits) {
  Send(1);
  EXPECT_EQ(sent_bytes_, 0U);
  executor_.RunFor(Millis(1));
  Send(10);
  pacer_.RunDue();
  EXPECT_EQ(sent_bytes_, 1U);
  may_delay_ = false;
  pacer_.RunDue();
  Send(100);
  EXPECT_EQ(sent_bytes_, 111U);
  executor_.RunFor(Millis(1));
  EXPECT_EQ(sent_bytes_, 111U);
}

TEST_F(CatchUpPacerTest, AQuarterMoreThanTheLogGainsIsNotDelayedUpToALimit) {
  Send(100);
  pacer_.OnAppended(76);
  pacer_.RunDue();
  EXPECT_EQ(sent_bytes_, 0U);
  pacer_.OnAppended(4);
  pacer_.RunDue();
  EXPECT_EQ(sent_bytes_, 100U);
  pacer_.OnAppended(2 * CatchUpPacer::kFreeBytesMax);
  for (int i = 0; i < 3; ++i) Send(CatchUpPacer::kFreeBytesMax / 2);
  EXPECT_EQ(sent_bytes_, 100 + CatchUpPacer::kFreeBytesMax);
}

TEST_F(CatchUpPacerTest, RefundedBytesAreNotDelayed) {
  pacer_.Refund(NodeId(2), 100);
  Send(100);
  Send(1);
  EXPECT_EQ(sent_bytes_, 100U);
}

TEST_F(CatchUpPacerTest, ACopyThatRetentionOvertakesTwiceIsNotDelayedUntilItHasEnded) {
  pacer_.OnOvertaken(NodeId(2));
  EXPECT_TRUE(pacer_.MayDelay(NodeId(2)));
  pacer_.OnOvertaken(NodeId(2));
  Send(1);
  EXPECT_EQ(sent_bytes_, 1U);
  may_delay_ = false;
  pacer_.RunDue();
  may_delay_ = true;
  EXPECT_TRUE(pacer_.MayDelay(NodeId(2)));
}

TEST_F(CatchUpPacerTest, ASegmentDoesNotWaitBehindEntries) {
  for (int i = 0; i < 100; ++i) Send(1);
  size_t sent_before = 100;
  pacer_.Run(BackgroundWork::kSegmentCopy, NodeId(2), 1, [&] { sent_before = sent_bytes_; });
  executor_.RunFor(Millis(1));
  EXPECT_LE(sent_before, 1U);
}

}  // namespace
}  // namespace garam
