#include "broker/cluster/formation/node_finder.h"

#include <gtest/gtest.h>

#include <optional>
#include <string>
#include <utility>

#include "common/testing/fake_executor.h"
#include "tests/unit/broker/peers/no_peers.h"

namespace garam {
namespace {

// Node 2 belongs to another cluster, and responds after `failures` failed queries.
class NodeFinderTest : public ::testing::Test, public NoPeers {
 protected:
  void FetchFormationAt(
      std::string /*host*/, uint16_t /*port*/,
      absl::AnyInvocable<void(absl::StatusOr<FormationStatus>) &&> done) override {
    if (failures_-- > 0) return std::move(done)(absl::UnavailableError("no connection"));
    std::move(done)(FormationStatus{.blank = false, .proposal = {"other", {}}});
  }

  absl::Status CheckAfter(int failures) {
    failures_ = failures;
    BrokerConfig config;
    config.node_id = NodeId(1);
    config.voters = {{NodeId(1), {"a", 9093}}, {NodeId(2), {"b", 9093}}};
    NodeFinder finder({executor_, clock_, config, nullptr, {}, {}, {}});
    finder.Start(*this);
    std::optional<absl::Status> outcome;
    finder.CheckNamedNodes({"own", {}}, [&](const absl::Status& status) { outcome = status; });
    return outcome.value_or(absl::InternalError("the check has not ended"));
  }

  FakeClock clock_;
  FakeExecutor executor_{clock_};
  int failures_ = 0;
};

TEST_F(NodeFinderTest, FindsAnotherClusterWhoseNodeIsSlowToRespond) {
  EXPECT_NE(CheckAfter(2).message().find("belongs to another cluster"), std::string::npos);
}

TEST_F(NodeFinderTest, DoesNotWaitForAnAbsentNode) {
  EXPECT_EQ(CheckAfter(1000), absl::OkStatus());
}

}  // namespace
}  // namespace garam
