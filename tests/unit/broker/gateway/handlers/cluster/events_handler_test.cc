// DescribeEvents.
#include <gmock/gmock.h>

#include "broker/events/event_log.h"
#include "proto/kafka/describe_events.h"
#include "tests/unit/broker/gateway/handlers/security/access_fixture.h"

namespace garam {
namespace {

class EventsHandlerTest : public AccessFixture {
 protected:
  void SetUp() override {
    AccessFixture::SetUp();
    broker_.events = &log_;
    log_.Add({EventKind::kBrokerDown, "silent", 2});
    for (const char* const name : {"open", "secret"}) {
      log_.AddForPartition({.kind = EventKind::kReadOnly}, name, 0);
      log_.AddRebalance(name, {});
    }
  }

  std::vector<std::string> Seen(const kafka::DescribeEventsRequest& message = {}) {
    std::vector<std::string> seen;
    for (const auto& event : Ask<kafka::DescribeEventsResponse>(message, 0).events) {
      seen.push_back(event.cause + event.topic + (event.group_id.empty() ? "" : "group ") +
                     event.group_id);
    }
    return seen;
  }

  EventLog log_{clock_};
};

TEST_F(EventsHandlerTest, LeavesOutTheTopicsAndGroupsThatTheCallerMayNotDescribe) {
  Grant(AclOperation::kDescribe, AclResource::Cluster());
  EXPECT_THAT(Seen(), ::testing::ElementsAre("silent"));
  Grant(AclOperation::kDescribe, AclResource::Topic("open"));
  EXPECT_THAT(Seen(), ::testing::ElementsAre("silent", "open"));
  Grant(AclOperation::kDescribe, AclResource::Group("open"));
  EXPECT_THAT(Seen(), ::testing::ElementsAre("silent", "open", "group open"));
}

TEST_F(EventsHandlerTest, TheRebalancesOfAGroupNeedOnlyTheRightOnIt) {
  Grant(AclOperation::kDescribe, AclResource::Group("open"));
  EXPECT_THAT(Seen({.group_id = "open"}), ::testing::ElementsAre("group open"));
  EXPECT_THAT(Seen({.group_id = "secret"}), ::testing::IsEmpty());
  EXPECT_THAT(Seen(), ::testing::IsEmpty());
}

TEST_F(EventsHandlerTest, ContinuesAtTheCursor) {
  LogInAs("admin");
  const auto first = Ask<kafka::DescribeEventsResponse>(kafka::DescribeEventsRequest(), 0);
  EXPECT_EQ(first.controller_id, 1);
  log_.Add({EventKind::kBrokerUp, "connected", 2});
  EXPECT_THAT(Seen({.started_ms = first.started_ms,
                    .after_sequence = first.last_sequence,
                    .group_id = std::nullopt}),
              ::testing::ElementsAre("connected"));
}

}  // namespace
}  // namespace garam
