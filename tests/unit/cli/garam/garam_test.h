// A fixture that runs Garam's own commands against a fake cluster.
#pragma once

#include <gtest/gtest.h>

#include <sstream>
#include <string>
#include <vector>

#include "absl/strings/str_split.h"
#include "cli/garam/run.h"
#include "proto/kafka/describe_cluster.h"
#include "proto/kafka/describe_quorum.h"
#include "tests/unit/client/core/fake_network.h"

namespace garam::cli {

class GaramTest : public testing::Test {
 protected:
  using Request = client::FakeNetwork::Request;

  GaramTest() {
    network_.handler = [this](const Request& request) -> client::FakeNetwork::Result {
      if (request.api != kafka::ApiKey::kDescribeCluster) return ReplyQuorum(request);
      return client::FakeNetwork::Reply(request, kafka::DescribeClusterResponse());
    };
  }

  // Brokers 1 to `voters` form the metadata quorum. Without a controller, the request times out.
  client::FakeNetwork::Result ReplyQuorum(const Request& request, int32_t voters = 3) const {
    EXPECT_EQ(request.api, kafka::ApiKey::kDescribeQuorum);
    if (controller_ < 0) return client::KafkaError(kafka::ErrorCode::kRequestTimedOut);
    kafka::DescribeQuorumResponse response;
    auto& quorum = response.topics.emplace_back().partitions.emplace_back();
    quorum.leader_id = controller_;
    for (int32_t id = 1; id <= voters; ++id) quorum.current_voters.emplace_back().replica_id = id;
    return client::FakeNetwork::Reply(request, response);
  }

  // Splits `line` at spaces and runs it. Returns the exit code.
  int Run(const std::string& line) {
    out_.str({});
    err_.str({});
    Invocation invocation{"garam", absl::StrSplit(line, ' '), in_, out_, err_, network_};
    return RunGaram(invocation, environment_);
  }

  // Adds one partition per entry of `leaders` (-1 for no leader), with replicas on brokers 1 to 3.
  // Only the last partition has out-of-sync replicas.
  void AddTopic(const std::string& name, const std::vector<int32_t>& leaders) {
    auto& topic = network_.topics.emplace_back();
    topic.name = name;
    topic.is_internal = name.starts_with("__");
    for (const int32_t leader : leaders) {
      auto& partition = topic.partitions.emplace_back();
      partition.partition_index = static_cast<int32_t>(topic.partitions.size()) - 1;
      partition.leader_id = leader;
      partition.replica_nodes = {1, 2, 3};
      partition.isr_nodes = {1, 2, 3};
    }
    topic.partitions.back().isr_nodes = {2};
  }

  client::FakeNetwork network_{3};
  int32_t controller_ = 3;
  Environment environment_{.brokers = "b1:9092"};
  std::istringstream in_;
  std::ostringstream out_;
  std::ostringstream err_;
};

}  // namespace garam::cli
