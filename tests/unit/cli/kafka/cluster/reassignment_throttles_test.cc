#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <fstream>

#include "proto/kafka/incremental_alter_configs.h"
#include "proto/kafka/list_partition_reassignments.h"
#include "tests/unit/cli/kafka/kafka_command_test.h"

namespace garam::cli {
namespace {

using testing::ElementsAre;
using testing::HasSubstr;

// Brokers 1 and 2 are registered. The plan also names broker 0, which is not.
class ReassignmentThrottlesTest : public KafkaCommandTest {
 protected:
  void SetUp() override {
    AddTopicOnFirstBroker("t");
    std::ofstream(plan_) << R"({"partitions":[{"topic":"t","partition":0,"replicas":[0,1]}]})";
    network_.handler = [this](const FakeNetwork::Request& request) {
      if (request.api == kafka::ApiKey::kListPartitionReassignments) {
        return FakeNetwork::Reply(request, kafka::ListPartitionReassignmentsResponse{});
      }
      const auto altered = request.As<kafka::IncrementalAlterConfigsRequest>();
      cleared_.emplace_back(altered.resources[0].resource_name);
      kafka::IncrementalAlterConfigsResponse response;
      response.responses.emplace_back();
      return FakeNetwork::Reply(request, response);
    };
  }

  int RunOnPlan(const std::string& action) {
    return Run("kafka-reassign-partitions --bootstrap-server b2:9092 " + action +
               " --reassignment-json-file " + plan_);
  }

  const std::string plan_ = testing::TempDir() + "/throttled-plan.json";
  std::vector<std::string> cleared_;
};

TEST_F(ReassignmentThrottlesTest, AStoppedBrokerLeavesNothingElseThrottled) {
  EXPECT_EQ(RunOnPlan("--verify"), 1);
  EXPECT_THAT(cleared_, ElementsAre("1", "2", "t"));
}

TEST_F(ReassignmentThrottlesTest, AnUnreachableBrokerLeavesNothingElseThrottled) {
  network_.down = {"b1"};
  EXPECT_EQ(RunOnPlan("--verify"), 1);
  EXPECT_THAT(cleared_, ElementsAre("2", "t"));
  cleared_.clear();
  EXPECT_EQ(RunOnPlan("--cancel"), 1);
  EXPECT_THAT(cleared_, ElementsAre("2", "t"));
}

TEST_F(ReassignmentThrottlesTest, TheOutputIsFlushedBeforeTheCommandWaits) {
  struct FlushedText final : std::stringbuf {
    int sync() override {
      text = str();
      return 0;
    }
    std::string text;
  } flushed;
  std::ostream& out = out_;
  std::streambuf* const original = out.rdbuf(&flushed);
  std::string before_requests;
  network_.handler = [&, respond = network_.handler](const FakeNetwork::Request& request) {
    if (cleared_.empty()) before_requests = flushed.text;
    return respond(request);
  };
  EXPECT_EQ(RunOnPlan("--verify"), 1);
  EXPECT_THAT(before_requests, HasSubstr("Clearing broker-level throttles on brokers 0,1,2\n"));
  out.rdbuf(original);
}

}  // namespace
}  // namespace garam::cli
