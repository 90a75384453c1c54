#include "broker/cluster/nodes/node_id_claims.h"

#include <gtest/gtest.h>

#include "common/testing/status_matchers.h"

namespace garam {
namespace {

class NodeIdClaimsTest : public testing::Test {
 protected:
  static constexpr NodeId kNode{2};
  static constexpr Incarnation kHolder{7};
  static constexpr Incarnation kRival{8};
  static MonoTime At(int ms) { return MonoTime() + Millis(ms); }

  NodeIdClaimsTest() {
    claims_.OnReached(kNode, kHolder, At(1));
    EXPECT_THAT(claims_.Admit(kNode, kRival, At(10)), FailsWith(Errc::kTimedOut));
  }

  NodeIdClaims claims_;
};

TEST_F(NodeIdClaimsTest, RefusesARivalOnlyAfterAHandshakeThatBeganAfterItsClaim) {
  claims_.OnReached(kNode, kHolder, At(9));
  EXPECT_TRUE(claims_.NeedsHandshake(kNode));
  claims_.OnReached(kNode, kHolder, At(11));
  EXPECT_FALSE(claims_.NeedsHandshake(kNode));
  EXPECT_THAT(claims_.Admit(kNode, kRival, At(12)), FailsWith(Errc::kInvalidRequest));
  EXPECT_THAT(claims_.Admit(kNode, kHolder, At(12)), IsOk());
}

TEST_F(NodeIdClaimsTest, AdmitsARivalThatRespondsAtTheAddress) {
  claims_.OnReached(kNode, kRival, At(11));
  EXPECT_THAT(claims_.Admit(kNode, kRival, At(12)), IsOk());
}

TEST_F(NodeIdClaimsTest, AdmitsARivalOnceTheHolderIsDown) {
  claims_.Forget(kNode);
  EXPECT_THAT(claims_.Admit(kNode, kRival, At(12)), IsOk());
}

}  // namespace
}  // namespace garam
