#include "broker/replica/replication_throttle.h"

#include <gtest/gtest.h>

#include "coordinator/metadata/controller/config_change.h"
#include "proto/metadata.pb.h"
#include "tests/unit/coordinator/metadata/cluster_fixture.h"

namespace garam {
namespace {

using enum ReplicationThrottle::Side;

class ReplicationThrottleTest : public ClusterFixture {
 protected:
  ReplicationThrottleTest() { StartCluster(2); }
  void Set(NodeId broker, const std::string& key, const std::string& value) {
    Apply(PlanConfigChange(*image_, defaults_,
                           {.broker = broker, .edits = {{key, ConfigOp::kSet, value}}}));
    throttle_.ApplyConfig(*image_);
  }

  const MonoTime now_ = MonoTime() + Millis(1000);
  ReplicationThrottle throttle_;
};

TEST_F(ReplicationThrottleTest, ThereIsNoDelayWithoutALimit) {
  throttle_.ApplyConfig(*image_);
  EXPECT_EQ(throttle_.Count(NodeId(1), kLeader, 1 << 30, now_), now_);
}

TEST_F(ReplicationThrottleTest, EachSideOfEachBrokerHasItsOwnLimit) {
  Set(NodeId(1), "leader.replication.throttled.rate", "1000");
  Set(kNoNode, "follower.replication.throttled.rate", "100");
  EXPECT_EQ(throttle_.Count(NodeId(1), kLeader, 500, now_), now_ + Millis(500));
  EXPECT_EQ(throttle_.Count(NodeId(1), kLeader, 500, now_), now_ + Millis(1000));
  EXPECT_EQ(throttle_.Count(NodeId(2), kLeader, 500, now_), now_);
  EXPECT_EQ(throttle_.Count(NodeId(2), kFollower, 10, now_), now_ + Millis(100));
  EXPECT_EQ(throttle_.Count(NodeId(1), kLeader, 0, now_ + Millis(2000)), now_ + Millis(2000));
}

TEST_F(ReplicationThrottleTest, ChangingARateResetsItsDelay) {
  Set(NodeId(1), "leader.replication.throttled.rate", "1");
  EXPECT_GT(throttle_.Count(NodeId(1), kLeader, 1000, now_), now_ + Millis(900'000));
  Set(NodeId(2), "leader.replication.throttled.rate", "5");
  EXPECT_GT(throttle_.Count(NodeId(1), kLeader, 0, now_), now_)
      << "another broker's rate has changed";
  Set(NodeId(1), "leader.replication.throttled.rate", "1000");
  EXPECT_EQ(throttle_.Count(NodeId(1), kLeader, 0, now_), now_);
}

}  // namespace
}  // namespace garam
