#include <gmock/gmock.h>

#include "proto/kafka/describe_cluster.h"
#include "proto/kafka/list_groups.h"
#include "tests/unit/cli/garam/garam_test.h"

namespace garam::cli {
namespace {

using client::FakeNetwork;
using testing::HasSubstr;
using testing::StartsWith;

class GaramCompletionTest : public GaramTest {
 protected:
  GaramCompletionTest() {
    AddTopic("orders", {1});
    AddTopic("events", {1});
    network_.handler = [](const Request& request) {
      if (request.api == kafka::ApiKey::kListGroups) {
        kafka::ListGroupsResponse response;
        response.groups.emplace_back().group_id = "readers-" + request.to.host;
        return FakeNetwork::Reply(request, response);
      }
      kafka::DescribeClusterResponse response;
      response.brokers.emplace_back().broker_id = 7;
      return FakeNetwork::Reply(request, response);
    };
  }

  // The completions of `line`. A trailing space starts a new word.
  std::string After(const std::string& line) {
    EXPECT_EQ(Run("completion bash -- " + line), 0) << err_.str();
    return out_.str();
  }
};

TEST_F(GaramCompletionTest, CompletesCommands) {
  EXPECT_EQ(After("to"), "topic\n");
  EXPECT_EQ(After("kafka-top"), "kafka-topics\n");
  EXPECT_EQ(After("topic de"), "describe\ndelete\n");
  EXPECT_THAT(After("topic "), StartsWith("list\ncreate\n"));
}

TEST_F(GaramCompletionTest, CompletesOptions) {
  EXPECT_EQ(After("topic create orders --pa"), "--partitions\n");
  EXPECT_EQ(After("topic create --js"), "--json\n");
}

TEST_F(GaramCompletionTest, CompletesNamesFromTheSpecifiedCluster) {
  EXPECT_EQ(After("topic describe o"), "orders\n");
  EXPECT_EQ(After("topic describe orders ev"), "events\n");
  EXPECT_EQ(After("-b b2:9092 config list --topic "), "events\norders\n");
  EXPECT_THAT(network_.connected, testing::Contains("b2:9092"));
  EXPECT_EQ(After("config list -g r"), "readers-b1\nreaders-b2\nreaders-b3\n");
  EXPECT_EQ(After("cluster drain "), "7\n");
}

TEST_F(GaramCompletionTest, BashGetsNoNameThatItWouldRunOrSplit) {
  network_.handler = [](const Request& request) {
    kafka::ListGroupsResponse response;
    if (request.to.host == "b1") response.groups.emplace_back().group_id = "a b;$(id)";
    return FakeNetwork::Reply(request, response);
  };
  EXPECT_EQ(After("config list -g a"), "a\\ b\\;\\$\\(id\\)\n");
}

TEST_F(GaramCompletionTest, CompletesResourcesAsEachShellTreatsColons) {
  EXPECT_EQ(After("acl check a read t"), "topic:events\ntopic:orders\n");
  EXPECT_EQ(After("acl check a read topic:o"), "orders\n");
  EXPECT_EQ(Run("completion zsh -- acl check a read topic:o"), 0);
  EXPECT_EQ(out_.str(), "topic\\:orders\n");
}

TEST_F(GaramCompletionTest, UnknownArgumentsHaveNoCompletion) {
  EXPECT_EQ(After("nonsense "), "");
  EXPECT_EQ(After("topic create --command-config "), "");
}

TEST_F(GaramCompletionTest, ZshAndFishShowDescriptions) {
  EXPECT_EQ(Run("completion zsh -- health"), 0);
  EXPECT_EQ(out_.str(), "health:check whether the cluster is healthy\n");
  EXPECT_EQ(Run("completion fish -- health"), 0);
  EXPECT_EQ(out_.str(), "health\tcheck whether the cluster is healthy\n");
}

TEST_F(GaramCompletionTest, EachScriptCallsGaramCompletion) {
  for (const std::string shell : {"bash", "zsh", "fish"}) {
    EXPECT_EQ(Run("completion " + shell), 0);
    EXPECT_THAT(out_.str(), HasSubstr("garam completion " + shell + " -- "));
  }
  EXPECT_EQ(Run("completion tcsh"), 1);
  EXPECT_THAT(err_.str(), HasSubstr("hint: Choose bash, zsh or fish.\n"));
}

}  // namespace
}  // namespace garam::cli
