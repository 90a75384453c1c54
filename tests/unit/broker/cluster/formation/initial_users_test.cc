#include "broker/cluster/formation/initial_users.h"

#include <gtest/gtest.h>

#include <utility>
#include <vector>

#include "common/status.h"
#include "common/testing/fake_executor.h"
#include "tests/unit/coordinator/metadata/security_samples.h"

namespace garam {
namespace {

class InitialUsersTest : public ::testing::Test {
 protected:
  void Reply(const absl::Status& status) {
    std::move(calls_.back())(ControllerResult(std::vector<absl::Status>{status}));
  }

  FakeClock clock_;
  const std::vector<sasl::ScramUser> listed_ = {
      {"alice", sasl::Mechanism::kScramSha256, SampleCredential("salt")}};
  std::vector<ControllerClient::Done> calls_;
  InitialUsers users_{InitialUsers::Options{
      clock_, listed_, [] { return MetadataImage::Empty(); },
      [this](const ControllerRequest&, MonoTime, ControllerClient::Done done) {
        calls_.push_back(std::move(done));
      },
      [] {}}};
};

TEST_F(InitialUsersTest, AnOlderBrokerDelaysTheUsersButNotTheStart) {
  users_.Offer();
  users_.Offer();
  ASSERT_EQ(calls_.size(), 1U);
  EXPECT_FALSE(users_.offered());
  Reply(MakeError(Errc::kUnsupportedVersion, "broker 2 runs an older one"));
  EXPECT_TRUE(users_.offered());
  users_.Offer();
  ASSERT_EQ(calls_.size(), 2U);
  Reply(absl::OkStatus());
  users_.Offer();
  EXPECT_EQ(calls_.size(), 2U);
}

TEST_F(InitialUsersTest, ARejectedUserIsNotOfferedAgain) {
  users_.Offer();
  Reply(MakeError(Errc::kUnacceptableCredential, "Too few iterations"));
  users_.Offer();
  EXPECT_EQ(calls_.size(), 1U);
  EXPECT_TRUE(users_.offered());
}

}  // namespace
}  // namespace garam
