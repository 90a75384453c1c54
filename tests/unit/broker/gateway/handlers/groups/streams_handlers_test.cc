// StreamsGroupHeartbeat: the cluster level that it needs, and the size of its statuses.
#include "common/testing/status_matchers.h"
#include "coordinator/metadata/controller/features.h"
#include "proto/kafka/streams_group_heartbeat.h"
#include "tests/unit/broker/gateway/handlers/groups/group_fixture.h"

namespace garam {
namespace {

class StreamsHandlersTest : public GroupFixture {
 protected:
  // A new cluster: streams.version is 1, and the cluster level is still 1.
  void SetUp() override {
    GroupFixture::SetUp();
    Register(NewBroker(1));
    Apply(FirstFeatureLevels());
    UseImage();
    topics_.Set("t", 2);
    message_.group_id = "g";
    message_.member_id = "m";
    message_.rebalance_timeout_ms = 60'000;
    message_.active_tasks.emplace();
    message_.standby_tasks.emplace();
    message_.warmup_tasks.emplace();
    message_.topology.emplace().subtopologies.emplace_back().source_topics = {"t"};
  }
  kafka::StreamsGroupHeartbeatResponse Heartbeat() {
    return Ask<kafka::StreamsGroupHeartbeatResponse>(message_, 0);
  }

  kafka::StreamsGroupHeartbeatRequest message_;
};

TEST_F(StreamsHandlersTest, TheFirstHeartbeatRaisesTheClusterLevel) {
  EXPECT_EQ(Heartbeat().error_code, kafka::ErrorCode::kNone);
  Apply(PlanFeatureUpdates(*image_, std::exchange(broker_.feature_updates, {})));
  EXPECT_EQ(ClusterLevelOf(*image_), kTransactionsLevel);
  UseImage();
  EXPECT_EQ(Heartbeat().error_code, kafka::ErrorCode::kNone);
  EXPECT_THAT(broker_.feature_updates, ::testing::IsEmpty());
}

TEST_F(StreamsHandlersTest, AHeartbeatOnStaleMetadataCannotEnableTheFeatureAgain) {
  Apply(PlanFeatureUpdates(*image_, {{"streams.version", 0, FeatureUpdateKind::kSafeDowngrade}}));
  Heartbeat();
  EXPECT_THAT(PlanFeatureUpdates(*image_, broker_.feature_updates),
              FailsWith(Errc::kInvalidUpdateVersion));
}

TEST_F(StreamsHandlersTest, NothingIsStoredWhileTheLevelCannotBeRaised) {
  broker_.change_error = MakeError(Errc::kTimedOut, "no controller");
  EXPECT_EQ(Heartbeat().error_code, kafka::ErrorCode::kCoordinatorNotAvailable);
  broker_.change_error = absl::OkStatus();
  Register(BrokerOf(2));
  UseImage();
  const auto refused = Heartbeat();
  EXPECT_EQ(refused.error_code, kafka::ErrorCode::kCoordinatorNotAvailable);
  EXPECT_THAT(refused.error_message.value_or(""), ::testing::HasSubstr("broker 2 runs an older"));
  EXPECT_EQ(groups_.store().Find("g"), nullptr);
}

TEST_F(StreamsHandlersTest, AStatusThatIsTooLongIsShortened) {
  const std::string member(32'767, 'm');
  message_.member_id = member;
  message_.shutdown_application = true;
  const auto response = Heartbeat();
  ASSERT_EQ(response.error_code, kafka::ErrorCode::kNone);
  EXPECT_EQ(response.member_id, member);
  EXPECT_THAT(response.status->back().status_detail, ::testing::StartsWith("Streams group member"));
  EXPECT_EQ(response.status->back().status_detail.size(), 32'767U);
}

}  // namespace
}  // namespace garam
