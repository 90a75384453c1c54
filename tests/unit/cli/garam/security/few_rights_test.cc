// The views of a user who may describe one topic, and not the cluster.
#include <gmock/gmock.h>

#include "proto/kafka/describe_cluster.h"
#include "proto/kafka/describe_configs.h"
#include "proto/kafka/list_offsets.h"
#include "proto/kafka/list_partition_reassignments.h"
#include "tests/unit/cli/garam/garam_test.h"

namespace garam::cli {
namespace {

using client::FakeNetwork;
using testing::HasSubstr;

class GaramFewRightsTest : public GaramTest {
 protected:
  GaramFewRightsTest() {
    AddTopic("orders", {1});
    network_.topics[0].partitions[0].isr_nodes = {1, 2, 3};
    network_.handler = Respond;
  }

  template <class Response>
  static FakeNetwork::Result Deny(const Request& request) {
    Response response;
    response.error_code = kafka::ErrorCode::kClusterAuthorizationFailed;
    return FakeNetwork::Reply(request, response);
  }

  static FakeNetwork::Result Respond(const Request& request) {
    if (request.api == kafka::ApiKey::kDescribeCluster) {
      kafka::DescribeClusterResponse response;
      response.controller_id = 1;
      response.brokers.emplace_back().broker_id = 1;
      return FakeNetwork::Reply(request, response);
    }
    if (request.api == kafka::ApiKey::kDescribeConfigs) {
      kafka::DescribeConfigsResponse response;
      response.results.emplace_back().error_code = kafka::ErrorCode::kTopicAuthorizationFailed;
      return FakeNetwork::Reply(request, response);
    }
    if (request.api == kafka::ApiKey::kListOffsets) {
      return FakeNetwork::Reply(request, kafka::ListOffsetsResponse());
    }
    return request.api == kafka::ApiKey::kDescribeQuorum
               ? Deny<kafka::DescribeQuorumResponse>(request)
               : Deny<kafka::ListPartitionReassignmentsResponse>(request);
  }
};

TEST_F(GaramFewRightsTest, HealthSaysWhatItLeavesOut) {
  EXPECT_EQ(Run("health"), 0) << err_.str();
  EXPECT_EQ(out_.str(), "healthy: 1 broker, 1 partition\n");
  EXPECT_THAT(err_.str(), HasSubstr("note: Your user may not describe the cluster."));
  network_.topics[0].partitions[0].leader_id = -1;
  EXPECT_EQ(Run("health"), 1);
}

TEST_F(GaramFewRightsTest, StatusHasNoCountOfMoves) {
  EXPECT_EQ(Run("cluster status --json"), 0) << err_.str();
  EXPECT_THAT(out_.str(), HasSubstr(R"("moving":null)"));
}

TEST_F(GaramFewRightsTest, DescribeShowsThePartitionsWithoutTheSettings) {
  EXPECT_EQ(Run("topic describe orders --json"), 0) << err_.str();
  EXPECT_THAT(out_.str(), HasSubstr(R"("config":null,"partitions":[{"partition":0,"leader":1,)"));
  EXPECT_THAT(err_.str(), HasSubstr("lacks describe-configs"));
}

}  // namespace
}  // namespace garam::cli
