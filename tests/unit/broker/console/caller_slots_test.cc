#include "broker/console/caller_slots.h"

#include <gtest/gtest.h>

namespace garam::console {
namespace {

TEST(CallerSlotsTest, OneCallerLeavesSlotsForTheOthers) {
  CallerSlots slots(3, 2);
  EXPECT_TRUE(slots.Take("alice"));
  EXPECT_TRUE(slots.Take("alice"));
  EXPECT_FALSE(slots.Take("alice"));
  EXPECT_TRUE(slots.Take("bob"));
  EXPECT_FALSE(slots.Take("carol"));
  slots.Release("alice");
  EXPECT_TRUE(slots.Take("carol"));
  EXPECT_FALSE(slots.Take("alice"));
}

}  // namespace
}  // namespace garam::console
