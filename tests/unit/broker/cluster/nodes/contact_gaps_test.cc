#include "broker/cluster/nodes/contact_gaps.h"

#include <gtest/gtest.h>

namespace garam {
namespace {

class ContactGapsTest : public testing::Test {
 protected:
  void Sample(int ms, bool silent) { gaps_.Sample(NodeId(2), silent, MonoTime() + Millis(ms)); }
  bool HasGapAfter(int ms) const {
    return gaps_.Since(MonoTime() + Millis(ms)).contains(NodeId(2));
  }

 private:
  ContactGaps gaps_{Millis(100)};
};

TEST_F(ContactGapsTest, TheSilenceAtStartupCountsOnlyUntilThePeerResponds) {
  Sample(100, true);
  EXPECT_TRUE(HasGapAfter(0));
  Sample(200, false);
  EXPECT_FALSE(HasGapAfter(0));
}

TEST_F(ContactGapsTest, ALaterSilenceIsRemembered) {
  Sample(100, false);
  Sample(200, true);
  Sample(300, false);
  EXPECT_TRUE(HasGapAfter(100));
  EXPECT_FALSE(HasGapAfter(200));
}

TEST_F(ContactGapsTest, APauseOfThisProcessIsAGap) {
  Sample(100, false);
  Sample(2200, false);
  EXPECT_FALSE(HasGapAfter(0));
  Sample(4400, false);
  EXPECT_TRUE(HasGapAfter(4100));
}

}  // namespace
}  // namespace garam
