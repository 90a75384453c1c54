#include "coordinator/metadata/formation/discovery.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include "common/testing/status_matchers.h"

namespace garam {
namespace {

using std::chrono::seconds;
using testing::ElementsAre;
using testing::HasSubstr;
using testing::IsEmpty;

ListedNode ListedAs(int node) { return {NodeId(node), "host-" + std::to_string(node) + ":9093"}; }

BootstrapServer Responding(int node, bool blank) {
  return {ListedAs(node).control_address, FormationStatus{{.node = NodeId(node)}, blank}};
}
BootstrapServer Unreachable(int node) {
  return {ListedAs(node).control_address, absl::UnavailableError("refused")};
}

TEST(BootstrapDiscoveryTest, TheLowestIdProposesOnceAllServersAreBlank) {
  Discovered found = DiscoverByBootstrap({Responding(3, true), Responding(2, true), Unreachable(1)},
                                         ListedAs(2), Founders::kAllServers);
  EXPECT_EQ(found.proposer, kNoNode);
  EXPECT_THAT(found.waiting_for, HasSubstr("host-1:9093"));
  found = DiscoverByBootstrap({Responding(3, true), Responding(2, true), Responding(1, true)},
                              ListedAs(2), Founders::kAllServers);
  EXPECT_EQ(found.proposer, NodeId(1));
  EXPECT_EQ(found.listed.size(), 3U);
}

TEST(BootstrapDiscoveryTest, AnExistingClusterIsJoinedHoweverTheNodeWasFormatted) {
  for (const Founders founders :
       {Founders::kAllServers, Founders::kThisNode, Founders::kOtherNodes}) {
    const Discovered found = DiscoverByBootstrap(
        {Responding(1, true), Unreachable(2), Responding(3, false)}, ListedAs(1), founders);
    EXPECT_THAT(found.listed, ElementsAre(ListedAs(3)));
    EXPECT_EQ(found.proposer, kNoNode);
  }
}

TEST(BootstrapDiscoveryTest, AStandaloneNodeAsksEveryServerOnceAndThenFormsAlone) {
  std::vector<BootstrapServer> servers = {Responding(1, true), {"host-2:9093"}};
  EXPECT_EQ(DiscoverByBootstrap(servers, ListedAs(1), Founders::kThisNode).proposer, kNoNode);
  servers[1] = Unreachable(2);
  const Discovered found = DiscoverByBootstrap(servers, ListedAs(1), Founders::kThisNode);
  EXPECT_THAT(found.listed, ElementsAre(ListedAs(1)));
  EXPECT_EQ(found.proposer, NodeId(1));
}

TEST(BootstrapDiscoveryTest, ANodeWithoutInitialControllersNeverProposes) {
  EXPECT_EQ(DiscoverByBootstrap({Responding(1, true)}, ListedAs(1), Founders::kOtherNodes).proposer,
            kNoNode);
}

class RosterDiscoveryTest : public testing::Test {
 protected:
  static NodeIdentity Process(int node, uint64_t incarnation, const std::string& cluster = "") {
    return {.node = NodeId(node), .incarnation = Incarnation(incarnation), .cluster_id = cluster};
  }
  RosterDiscovery Make(const std::string& several_brokers_key = "", bool is_local = false) const {
    return RosterDiscovery({self_, several_brokers_key, is_local}, start_);
  }
  Discovered ReadRosterAt(RosterDiscovery& discovery, Duration time,
                          absl::StatusOr<Roster> roster) const {
    discovery.OnRoster(std::move(roster), start_ + time);
    return discovery.Evaluate();
  }

  const NodeIdentity self_ = Process(1, 100);
  const MonoTime start_{};
  const absl::Status refused_ = absl::UnavailableError("no connection");
};

TEST_F(RosterDiscoveryTest, TheFirstRegisteredNodeProposesOnceTheRosterHasSettled) {
  RosterDiscovery discovery = Make();
  EXPECT_EQ(ReadRosterAt(discovery, seconds(0), Roster{{ListedAs(2), ListedAs(1)}}).proposer,
            kNoNode);
  const Roster three{{ListedAs(2), ListedAs(1), ListedAs(3)}};
  EXPECT_EQ(ReadRosterAt(discovery, seconds(1), three).listed.size(), 3U);
  EXPECT_EQ(ReadRosterAt(discovery, seconds(2), three).proposer, kNoNode);
  EXPECT_EQ(ReadRosterAt(discovery, seconds(9), three).proposer, NodeId(2));
}

TEST_F(RosterDiscoveryTest, OneOfSeveralBrokersWaitsForZooKeeperAndSaysWhy) {
  RosterDiscovery discovery = Make("broker.id");
  const Discovered found = ReadRosterAt(discovery, std::chrono::hours(1), refused_);
  EXPECT_THAT(found.listed, IsEmpty());
  EXPECT_THAT(found.waiting_for, HasSubstr("(no connection), because broker.id implies several"));
}

TEST_F(RosterDiscoveryTest, ASingleBrokerStartsAloneSoonerIfZooKeeperIsAbsent) {
  RosterDiscovery starting = Make();
  EXPECT_EQ(ReadRosterAt(starting, seconds(17), refused_).proposer, kNoNode);
  EXPECT_EQ(ReadRosterAt(starting, seconds(18), refused_).proposer, NodeId(1));
  RosterDiscovery unknown = Make();
  EXPECT_EQ(ReadRosterAt(unknown, seconds(3), absl::NotFoundError("host")).proposer, NodeId(1));
  RosterDiscovery local = Make("", /*is_local=*/true);
  EXPECT_EQ(ReadRosterAt(local, seconds(3), refused_).proposer, NodeId(1));
}

TEST_F(RosterDiscoveryTest, ABrokerDoesNotStartAloneWhileAnAttemptIsInProgress) {
  RosterDiscovery local = Make("", /*is_local=*/true);
  EXPECT_EQ(local.Evaluate().proposer, kNoNode);
  EXPECT_EQ(ReadRosterAt(local, seconds(2), refused_).proposer, kNoNode);
  EXPECT_EQ(ReadRosterAt(local, seconds(5), absl::UnauthenticatedError("late")).proposer, kNoNode);
}

TEST_F(RosterDiscoveryTest, ABrokerThatHasReachedZooKeeperNeverStartsWithoutIt) {
  RosterDiscovery discovery = Make();
  ReadRosterAt(discovery, seconds(0), Roster{{ListedAs(2), ListedAs(1)}});
  EXPECT_EQ(ReadRosterAt(discovery, std::chrono::hours(1), refused_).proposer, kNoNode);
}

TEST_F(RosterDiscoveryTest, ABrokerNeverStartsAloneAfterATlsError) {
  RosterDiscovery discovery = Make();
  const Discovered found =
      ReadRosterAt(discovery, seconds(60), absl::UnauthenticatedError("bad certificate"));
  EXPECT_EQ(found.proposer, kNoNode);
  EXPECT_THAT(found.waiting_for, HasSubstr("bad certificate"));
  EXPECT_EQ(ReadRosterAt(discovery, seconds(61), refused_).proposer, kNoNode);
}

TEST_F(RosterDiscoveryTest, AnotherProcessWithTheSameIdIsAwaitedAndThenAnError) {
  RosterDiscovery discovery = Make();
  const Roster twice{{ListedAs(1)}, {Process(1, 99, "old"), self_}};
  ReadRosterAt(discovery, seconds(0), twice);
  const Discovered waiting = ReadRosterAt(discovery, seconds(19), twice);
  EXPECT_THAT(waiting.listed, IsEmpty());
  EXPECT_THAT(waiting.refusal, IsOk());
  EXPECT_THAT(ReadRosterAt(discovery, seconds(20), twice).refusal, FailsWith(Errc::kInvalidConfig));
  EXPECT_EQ(ReadRosterAt(discovery, seconds(21), Roster{{ListedAs(1)}, {self_}}).proposer,
            NodeId(1));
}

TEST_F(RosterDiscoveryTest, ABlankBrokerDoesNotChooseBetweenTwoClusters) {
  RosterDiscovery discovery = Make();
  const Roster roster{{ListedAs(2), ListedAs(3), ListedAs(1)},
                      {Process(2, 200, "a"), Process(3, 300, "b"), self_}};
  EXPECT_THAT(ReadRosterAt(discovery, seconds(0), roster).listed, IsEmpty());
  EXPECT_THAT(ConflictIn(roster, "a"), HasSubstr("broker 3 belongs to b, not to a"));
}

TEST_F(RosterDiscoveryTest, BrokersOfKafkaAreAnotherClusterAndBlankOnesAreNot) {
  Roster roster{{ListedAs(1), ListedAs(2)}, {self_, Process(2, 200, "a")}};
  EXPECT_EQ(ConflictIn(roster, "a"), "");
  roster.kafka_brokers = 1;
  EXPECT_THAT(ConflictIn(roster, "a"), HasSubstr("Apache Kafka"));
}

TEST(LoneStartTest, TheSameClusterIdDoesNotMakeTwoFormationsOneCluster) {
  const FormationProposal own{"id", {{NodeId(1), Incarnation(100)}}};
  const FormationProposal other{"id", {{NodeId(2), Incarnation(200)}}};
  EXPECT_THAT(CheckSameCluster(own, {.blank = true}), IsOk());
  EXPECT_THAT(CheckSameCluster(own, {.blank = false, .proposal = own}), IsOk());
  EXPECT_THAT(CheckSameCluster(own, {.blank = false, .proposal = other}),
              FailsWith(Errc::kInconsistentClusterId));
}

}  // namespace
}  // namespace garam
