#include "client/producer/cluster_requests.h"

#include <gmock/gmock.h>

#include "common/testing/status_matchers.h"
#include "proto/kafka/describe_configs.h"
#include "tests/unit/client/core/fake_network.h"

namespace garam::producer {
namespace {

using kafka::ErrorCode;
using testing::ElementsAre;
using testing::HasSubstr;

// The cluster is the broker b1, and its topic t has max.message.bytes=1000.
class ClusterLookupsTest : public testing::Test {
 protected:
  ClusterLookupsTest() {
    settings_.client.bootstrap = {{"b1", 9092}, {"other", 9092}};
    auto& topic = network_.topics.emplace_back();
    topic.name = "t";
    topic.partitions.emplace_back();
    network_.handler = [this](const client::FakeNetwork::Request& request) {
      kafka::DescribeConfigsResponse response;
      response.results.emplace_back().error_code = configs_error_;
      auto& config = response.results[0].configs.emplace_back();
      config.name = "max.message.bytes";
      config.value = "1000";
      return client::FakeNetwork::Reply(request, response);
    };
  }

  ClusterLookups Start() {
    return {settings_, network_, [this](std::string_view line) { warnings_.emplace_back(line); }};
  }

  Settings settings_{.topic = "t", .acks = 0, .is_idempotent = false};
  client::FakeNetwork network_{1};
  ErrorCode configs_error_ = ErrorCode::kNone;
  std::vector<std::string> warnings_;
};

TEST_F(ClusterLookupsTest, MetadataWaitsForTheTopicsLimit) {
  ClusterLookups lookups = Start();
  configs_error_ = ErrorCode::kUnknownTopicOrPartition;
  EXPECT_EQ(client::CodeOf(lookups.Metadata().status()), configs_error_);
  configs_error_ = ErrorCode::kNone;
  EXPECT_THAT(lookups.Metadata(), IsOk());
  EXPECT_EQ(lookups.topic_limit_bytes(), 1000U);
}

TEST_F(ClusterLookupsTest, ALimitThatIsDeniedCausesOneWarning) {
  ClusterLookups lookups = Start();
  configs_error_ = ErrorCode::kTopicAuthorizationFailed;
  EXPECT_THAT(lookups.Metadata(), IsOk());
  EXPECT_THAT(lookups.Metadata(), IsOk());
  EXPECT_EQ(lookups.topic_limit_bytes(), std::nullopt);
  EXPECT_THAT(warnings_, ElementsAre(HasSubstr("Cannot read max.message.bytes of topic t")));
}

TEST_F(ClusterLookupsTest, AnAddressWithTheWrongProtocolIsSkippedAfterAResponse) {
  network_.only_tls = {"other"};
  ClusterLookups lookups = Start();
  EXPECT_THAT(lookups.Metadata(), IsOk());
  lookups.SwitchBroker();
  EXPECT_EQ(client::CodeOf(lookups.NewProducerId().status()), ErrorCode::kNetworkException);
  EXPECT_THAT(warnings_, ElementsAre(HasSubstr("Skipping the address other:9092")));
  EXPECT_THAT(lookups.Metadata(), IsOk());

  network_.only_tls.insert("b1");
  lookups.SwitchBroker();
  EXPECT_EQ(client::CodeOf(lookups.Metadata().status()), ErrorCode::kNetworkException);
  EXPECT_TRUE(client::IsAuthenticationError(lookups.Metadata().status()));
}

TEST_F(ClusterLookupsTest, TheWrongProtocolIsAnErrorBeforeAResponse) {
  network_.only_tls = {"b1"};
  EXPECT_TRUE(client::IsAuthenticationError(Start().Metadata().status()));
}

TEST_F(ClusterLookupsTest, AnAuthenticationErrorIsFinalAlthoughAnAddressIsDown) {
  ClusterLookups lookups = Start();
  EXPECT_THAT(lookups.Metadata(), IsOk());
  network_.down = {"other"};
  network_.only_tls = {"b1"};
  lookups.SwitchBroker();
  EXPECT_EQ(client::CodeOf(lookups.Metadata().status()), ErrorCode::kNetworkException);
  EXPECT_TRUE(client::IsAuthenticationError(lookups.Metadata().status()));
}

TEST_F(ClusterLookupsTest, AnAddressWithTheWrongProtocolIsTriedOnceWhileTheBrokersAreDown) {
  network_.only_tls = {"other"};
  ClusterLookups lookups = Start();
  EXPECT_THAT(lookups.Metadata(), IsOk());
  network_.down = {"b1"};
  for (int i = 0; i < 5; ++i)
    EXPECT_FALSE(client::IsAuthenticationError(lookups.Metadata().status()));
  EXPECT_EQ(std::ranges::count(network_.connected, "other:9092"), 1);
  network_.down.clear();
  EXPECT_THAT(lookups.Metadata(), IsOk());
}

TEST_F(ClusterLookupsTest, TheTimeoutGrowsInAnOutageAndShrinksAfterIt) {
  ClusterLookups lookups = Start();
  const auto time_to_fail = [&] {
    network_.delays = {{"b1", Millis(60'000)}, {"other", Millis(60'000)}};
    const MonoTime begin = network_.now;
    EXPECT_EQ(client::CodeOf(lookups.Metadata().status()), ErrorCode::kRequestTimedOut);
    network_.delays.clear();
    return network_.now - begin;
  };
  EXPECT_EQ(time_to_fail(), Millis(2000));
  EXPECT_EQ(time_to_fail(), Millis(4000));
  EXPECT_THAT(lookups.Metadata(), IsOk());
  EXPECT_EQ(time_to_fail(), Millis(2000));
}

}  // namespace
}  // namespace garam::producer
