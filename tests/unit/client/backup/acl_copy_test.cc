#include "client/backup/acl_copy.h"

#include <gmock/gmock.h>

#include "proto/kafka/describe_acls.h"
#include "proto/kafka/describe_quorum.h"
#include "tests/unit/client/core/fake_network.h"

namespace garam::backup {
namespace {

// Broker 2 is the controller. Broker 1 is pinned, and still has an ACL that has been deleted.
class CurrentSourceAclsTest : public testing::Test {
 protected:
  using FakeNetwork = client::FakeNetwork;

  CurrentSourceAclsTest() {
    network_.handler = [this](const FakeNetwork::Request& request) { return Respond(request); };
    client_.PinBroker(1);
  }

  FakeNetwork::Result Respond(const FakeNetwork::Request& request) const {
    if (request.api == kafka::ApiKey::kDescribeQuorum) {
      if (!has_controller_) return client::KafkaError(kafka::ErrorCode::kRequestTimedOut);
      kafka::DescribeQuorumResponse response;
      response.topics.emplace_back().partitions.emplace_back();
      return FakeNetwork::Reply(request, response);
    }
    kafka::DescribeAclsResponse response;
    response.error_code = error_;
    if (request.to.host == "b1") response.resources.emplace_back().acls.emplace_back();
    return FakeNetwork::Reply(request, response);
  }

  FakeNetwork network_{2};
  client::Client client_{{.bootstrap = {{"b1", 9092}}}, network_, [](std::string_view) {}};
  std::string warning_;
  Meter meter_{
      network_, 0, {[](const Progress&) {}, [this](const std::string& text) { warning_ = text; }}};
  bool has_controller_ = true;
  kafka::ErrorCode error_ = kafka::ErrorCode::kNone;
};

TEST_F(CurrentSourceAclsTest, LeavesAPinnedBrokerThatHasFallenBehind) {
  EXPECT_THAT(ReadSourceAcls(client_, meter_), testing::Optional(testing::SizeIs(1)));
  EXPECT_THAT(ReadCurrentSourceAcls(client_, meter_).value(),
              testing::Optional(testing::IsEmpty()));
  EXPECT_EQ(warning_, "");
}

TEST_F(CurrentSourceAclsTest, FailsWithoutAController) {
  has_controller_ = false;
  EXPECT_THAT(ReadCurrentSourceAcls(client_, meter_).status().ToString(),
              testing::HasSubstr("have no ACLs"));
}

TEST_F(CurrentSourceAclsTest, FailsIfTheRequestFailsUnlessThereIsNoAuthorizer) {
  error_ = kafka::ErrorCode::kUnknownServerError;
  EXPECT_FALSE(ReadCurrentSourceAcls(client_, meter_).ok());
  error_ = kafka::ErrorCode::kSecurityDisabled;
  EXPECT_EQ(ReadCurrentSourceAcls(client_, meter_).value(), std::nullopt);
}

}  // namespace
}  // namespace garam::backup
