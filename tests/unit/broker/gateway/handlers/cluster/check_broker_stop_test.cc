#include "proto/kafka/check_broker_stop.h"

#include <gmock/gmock.h>

#include "tests/unit/broker/gateway/handlers/security/access_fixture.h"

namespace garam {
namespace {

class CheckBrokerStopTest : public AccessFixture {
 protected:
  kafka::CheckBrokerStopResponse Check(bool allow_unprotected) {
    const kafka::CheckBrokerStopRequest message{.broker_id = 2,
                                                .allow_unprotected = allow_unprotected};
    return Ask<kafka::CheckBrokerStopResponse>(message, 0);
  }
};

TEST_F(CheckBrokerStopTest, ATopicThatTheCallerMayNotDescribeCountsButIsNotNamed) {
  Grant(AclOperation::kDescribe, AclResource::Cluster());
  Grant(AclOperation::kDescribe, AclResource::Topic("open"));
  broker_.stop_verdict = StopVerdict{.unprotected = {2, {{"open", 1, "a"}, {"secret", 0, "b"}}}};
  const kafka::CheckBrokerStopResponse response = Check(false);
  EXPECT_EQ(broker_.checked_stop, NodeId(2));
  EXPECT_FALSE(response.can_stop);
  EXPECT_EQ(response.unprotected_count, 2);
  EXPECT_THAT(response.unprotected_examples,
              ::testing::ElementsAre("open-1: a", "a topic that you may not describe: b"));
  EXPECT_TRUE(Check(true).can_stop);
}

TEST_F(CheckBrokerStopTest, AnUnknownResultIsNotYes) {
  LogInAs("admin");
  broker_.stop_verdict = StopVerdict{.unknown = "no controller responds"};
  const kafka::CheckBrokerStopResponse response = Check(true);
  EXPECT_FALSE(response.can_stop);
  EXPECT_EQ(response.unknown, "no controller responds");
}

}  // namespace
}  // namespace garam
