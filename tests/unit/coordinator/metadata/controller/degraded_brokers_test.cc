#include "coordinator/metadata/controller/degraded_brokers.h"

#include <set>

#include "tests/unit/coordinator/metadata/cluster_fixture.h"

namespace garam {
namespace {

// Broker 1 is slow, and broker 3 is healthy.
class DegradedBrokersTest : public ClusterFixture {
 protected:
  DegradedBrokersTest() { StartCluster(3); }

  std::set<NodeId> BrokersFor(int32_t replicas, const ReplicaView& view) {
    ControllerTurn turn{image_, live_, defaults_, random_, {}, {}, {}};
    turn.replicas = view;
    const auto is_degraded = [&](NodeId node) {
      return node == NodeId(1) || view.hung.contains(node);
    };
    AvoidDegradedBrokers(replicas, is_degraded, turn);
    return turn.live;
  }
};

TEST_F(DegradedBrokersTest, ASlowBrokerIsPreferredToOneThatCannotWrite) {
  EXPECT_THAT(BrokersFor(2, {.full = {NodeId(2)}}), testing::ElementsAre(NodeId(1), NodeId(3)));
  EXPECT_THAT(BrokersFor(2, {.hung = {NodeId(2)}}), testing::ElementsAre(NodeId(1), NodeId(3)));
}

TEST_F(DegradedBrokersTest, AllFaultsAreAvoidedIfEnoughBrokersRemain) {
  EXPECT_THAT(BrokersFor(1, {.full = {NodeId(2)}}), testing::ElementsAre(NodeId(3)));
}

}  // namespace
}  // namespace garam
