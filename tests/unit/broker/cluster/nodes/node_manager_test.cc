#include "broker/cluster/nodes/node_manager.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <set>
#include <string>
#include <vector>

#include "common/status.h"
#include "common/testing/fake_executor.h"
#include "common/testing/scraped_page.h"
#include "common/testing/status_matchers.h"
#include "tests/unit/broker/peers/no_peers.h"

namespace garam {
namespace {

using ::testing::Contains;
using ::testing::ElementsAre;
using ::testing::HasSubstr;
using ::testing::IsEmpty;
using ::testing::Not;
using ::testing::Pair;

// A network on which every handshake ends as the test has said for that node.
class FakeNetwork final : public NoPeers {
 public:
  explicit FakeNetwork(Executor& executor) : executor_(executor) {}

  std::map<NodeId, HandshakeResult> results;
  std::map<NodeId, FullState> states;
  std::map<NodeId, std::vector<uint32_t>> unheard;  // As our heartbeats said.
  std::vector<NodeId> redialled;
  int full_states_fetched = 0;
  std::map<NodeId, std::string> hosts;

  void SetPeer(PeerAddress address) override {
    if (address.stream_port == 0) hosts[address.node] = address.host;  // Of the control plane.
  }
  void Handshake(NodeId node, Duration,
                 absl::AnyInvocable<void(HandshakeResult) &&> done) override {
    executor_.Post(
        [done = std::move(done), result = results[node]]() mutable { std::move(done)(result); });
  }
  void Redial(NodeId node) override { redialled.push_back(node); }
  void SendHeartbeat(NodeId node, const Heartbeat& heartbeat) override {
    unheard[node].push_back(heartbeat.unheard);
  }
  void FetchFullState(NodeId node, RangeHashes,
                      absl::AnyInvocable<void(absl::StatusOr<FullState>) &&> done) override {
    ++full_states_fetched;
    executor_.Post(
        [done = std::move(done), state = states[node]]() mutable { std::move(done)(state); });
  }
  bool Send(NodeId, size_t, std::vector<GroupMessage>) override { return true; }

 private:
  Executor& executor_;
};

class NodeManagerTest : public ::testing::Test {
 protected:
  void StartWithPeers(std::vector<NodeId> peers) {
    nodes_.Start(network_, network_);
    for (NodeId peer : peers) {
      nodes_.SetPeer(peer, {"host", 9}, AddressSource::kConfiguration);
    }
    executor_.RunFor(Millis(50));
  }
  // Where node 2 is looked for within the next five seconds.
  std::set<std::string> HostsTried() {
    std::set<std::string> tried;
    for (int i = 0; i < 100; ++i) {
      executor_.RunFor(Millis(50));
      tried.insert(network_.hosts[NodeId(2)]);
    }
    return tried;
  }
  void RejectFrom(NodeId node) {
    network_.results[node] = {HandshakeOutcome::kRejected, {}, 0, "another cluster"};
  }
  NodeManager::Options Options() {
    NodeIdentity self;
    self.node = NodeId(1);
    return {executor_,
            clock_,
            leaders_,
            self,
            {},
            [](NodeId, NodeEvent) {},
            [this](NodeId node, MonoTime at) { started_.emplace_back(node, at); },
            [](NodeId, size_t, std::vector<GroupMessage>) {},
            [](NodeId, const std::vector<LeaderState>&) {},
            [](NodeId) {},
            [this](const std::string& reason) { rejected_.push_back(reason); },
            [](std::string, auto) {},
            [] { return FormationStatus(); },
            [](FormationProposal, auto) {},
            [](CopyRequest, CopyDone) {},
            [](const std::vector<RaftGroupId>&) {},
            [](MetricsRequest, MetricsDone) {},
            [](std::vector<TransactionCall>, TransactionsDone) {},
            [](NodeId, size_t, const ShareMessage&) {}};
  }

  FakeClock clock_;
  FakeExecutor executor_{clock_};
  LeaderTable leaders_;
  FakeNetwork network_{executor_};
  std::vector<std::string> rejected_;
  std::vector<std::pair<NodeId, MonoTime>> started_;
  NodeManager nodes_{Options()};
};

TEST_F(NodeManagerTest, OnePeerOfTwoThatDoesNotTakeUsDecidesNothing) {
  RejectFrom(NodeId(2));
  StartWithPeers({NodeId(2), NodeId(3)});
  executor_.RunFor(Millis(5000));  // It is asked again and again.
  EXPECT_THAT(rejected_, IsEmpty());
}

TEST_F(NodeManagerTest, MostPeersThatDoNotTakeUsDecide) {
  RejectFrom(NodeId(2));
  RejectFrom(NodeId(3));
  StartWithPeers({NodeId(2), NodeId(3), NodeId(4)});
  EXPECT_THAT(rejected_, ElementsAre("another cluster"));
}

TEST_F(NodeManagerTest, DigestsThatKeepChangingCauseFewFullExchangesInALargeCluster) {
  StartWithPeers({NodeId(2)});
  const auto fetches_after = [this](uint64_t led_count) {
    const int before = network_.full_states_fetched;
    nodes_.OnHeartbeat(NodeId(2), StartId(22), {{.led_count = led_count}});
    executor_.RunFor(Millis(100));
    return network_.full_states_fetched - before;
  };
  fetches_after(0);
  int fetches = 0;
  for (uint64_t led = 5000; led < 5060; ++led) fetches += fetches_after(led);
  EXPECT_EQ(fetches, 1);
  EXPECT_EQ(fetches_after(5059), 1) << "a difference that stays the same is a lost push";
  fetches = 0;
  for (uint64_t beat = 0; beat < 40; ++beat) fetches += fetches_after(5100 + beat / 4);
  EXPECT_EQ(fetches, 0) << "changes with pauses between them are not lost pushes";
}

TEST_F(NodeManagerTest, TheLeadersOfARestartedPeerAreUnknownUntilItHasReported) {
  StartWithPeers({NodeId(2)});
  for (const StartId start : {StartId(22), StartId(23)}) {
    nodes_.OnHeartbeat(NodeId(2), start, {{.led_count = 1}});
    EXPECT_FALSE(nodes_.KnowsLeadersOfLiveNodes());
    executor_.RunFor(Millis(10));
    EXPECT_TRUE(nodes_.KnowsLeadersOfLiveNodes());
  }
}

TEST_F(NodeManagerTest, TheReportsOfAPeerEndWithItsProcess) {
  const NodeId peer(2);
  const RaftGroupId led(7);
  const RaftGroupId leaderless(8);
  network_.states[peer] = {.led = {{led, Term(3), peer, 1, {peer}}},
                           .failed = {RaftGroupId(9)},
                           .leaderless = {{.group = leaderless}}};
  StartWithPeers({peer});
  nodes_.OnHeartbeat(peer, StartId(22), {});
  executor_.RunFor(Millis(10));
  ASSERT_EQ(leaders_.Get(led).leader, peer);

  nodes_.OnHeartbeat(peer, StartId(23), {});  // The new process has yet to send its full state.
  ASSERT_TRUE(nodes_.IsThere(peer));
  EXPECT_EQ(leaders_.Get(led).leader, kNoNode);
  EXPECT_THAT(leaders_.FailedOf(peer), IsEmpty());
  EXPECT_THAT(leaders_.leaderless().ReportsOf(leaderless), IsEmpty());

  executor_.RunFor(Millis(10));
  EXPECT_EQ(leaders_.Get(led).leader, peer);
}

TEST_F(NodeManagerTest, TheIncarnationOfAPeerThatWasUnreachableIsLearnedAgain) {
  const NodeId peer(2);
  HandshakeResult reached{HandshakeOutcome::kDone, {}, 9, ""};
  reached.peer.incarnation = Incarnation(5);
  reached.peer.start_id = StartId(22);
  network_.results[peer] = reached;
  StartWithPeers({peer});
  network_.results[peer].outcome = HandshakeOutcome::kRefused;
  nodes_.OnControlStream(peer, false);
  executor_.RunFor(Millis(1));
  ASSERT_EQ(nodes_.IncarnationOf(peer), Incarnation(0));

  network_.results[peer] = reached;
  nodes_.OnHeartbeat(peer, StartId(22), {});
  executor_.RunFor(Millis(1));
  EXPECT_EQ(nodes_.IncarnationOf(peer), Incarnation(5));
}

TEST_F(NodeManagerTest, HeartbeatsSayHowLongThePeerHasNotBeenHeard) {
  StartWithPeers({NodeId(2)});
  executor_.RunFor(Millis(200));
  nodes_.OnHeartbeat(NodeId(2), StartId(22), {});
  executor_.RunFor(Millis(300));
  EXPECT_THAT(network_.unheard[NodeId(2)], ElementsAre(0, 1, 0, 1, 2));
}

TEST_F(NodeManagerTest, APeerThatMissesOurHeartbeatsIsDialledAnewOnce) {
  StartWithPeers({NodeId(2)});
  for (uint32_t missed = 1; missed <= 15; ++missed) {
    nodes_.OnHeartbeat(NodeId(2), StartId(22), {{}, missed});
    executor_.RunFor(Millis(100));
  }
  EXPECT_THAT(network_.redialled, ElementsAre(NodeId(2)));
}

TEST_F(NodeManagerTest, TellsOnceSinceWhenEachProcessRuns) {
  StartWithPeers({NodeId(2)});
  executor_.RunFor(Millis(950));
  const MonoTime now = clock_.Mono();
  nodes_.OnHeartbeat(NodeId(2), StartId(22), {});  // Of a broker that does not say it.
  EXPECT_THAT(started_, IsEmpty());
  nodes_.OnHeartbeat(NodeId(2), StartId(22), {{}, 0, Millis(700)});
  nodes_.OnHeartbeat(NodeId(2), StartId(22), {{}, 0, Millis(800)});
  nodes_.OnHeartbeat(NodeId(2), StartId(23), {{}, 0, Millis(5)});
  EXPECT_THAT(started_,
              ElementsAre(Pair(NodeId(2), now - Millis(700)), Pair(NodeId(2), now - Millis(5))));
}

TEST_F(NodeManagerTest, CountsHowOftenAPeerWasSilent) {
  StartWithPeers({NodeId(2)});
  for (int i = 0; i < 2; ++i) {
    nodes_.OnHeartbeat(NodeId(2), StartId(22), {});
    for (int beat = 0; beat < 20; ++beat) executor_.RunFor(Millis(100));
  }
  EXPECT_THAT(ScrapedPage([this](MetricSink& sink) { nodes_.CollectMetrics(sink); }),
              HasSubstr("garam_peer_silences_total{peer=\"2\"} 2\n"));
}

TEST_F(NodeManagerTest, TheOnlyPeerDecidesAlone) {
  RejectFrom(NodeId(2));
  StartWithPeers({NodeId(2)});
  EXPECT_THAT(rejected_, ElementsAre("another cluster"));
}

TEST_F(NodeManagerTest, WhomNobodyBeatsForAsksWhoIsThereAndWhatTheyLead) {
  network_.results[NodeId(2)] = {HandshakeOutcome::kDone, {NodeId(2)}, 1, ""};
  StartWithPeers({NodeId(2)});
  nodes_.OnControlStream(NodeId(2), true);
  executor_.RunFor(Millis(1000));
  EXPECT_THAT(nodes_.live(), ElementsAre(NodeId(1)));
  network_.states[NodeId(2)].led = {{kMetadataGroup, Term(2), NodeId(2), 0, {}}};
  nodes_.AskAround();
  executor_.RunReady();
  EXPECT_THAT(nodes_.live(), ElementsAre(NodeId(1), NodeId(2)));
  EXPECT_EQ(leaders_.Get(kMetadataGroup).leader, NodeId(2));
}

TEST_F(NodeManagerTest, NobodyIsSentToAPeerThatHasMovedBeforeTheMetadataHasItsNewAddress) {
  const NodeIdentity moved{.node = NodeId(2), .control_address = "new:9"};
  StartWithPeers({NodeId(2)});
  nodes_.SetPeer(NodeId(2), {"old", 9}, AddressSource::kMetadata);
  ASSERT_TRUE(nodes_.OnHandshake(moved).ok());
  EXPECT_THAT(nodes_.live(), ElementsAre(NodeId(1), NodeId(2)));
  EXPECT_THAT(nodes_.serving(), ElementsAre(NodeId(1)));
  EXPECT_THAT(nodes_.listed(), ElementsAre(NodeId(1)));
  nodes_.SetPeer(NodeId(2), {"new", 9}, AddressSource::kMetadata);
  EXPECT_THAT(nodes_.serving(), ElementsAre(NodeId(1), NodeId(2)));
  EXPECT_THAT(nodes_.listed(), ElementsAre(NodeId(1), NodeId(2)));
}

TEST_F(NodeManagerTest, ListsForAWhileAfterTheStartWhomItHasNotHeardOf) {
  StartWithPeers({NodeId(2)});
  EXPECT_THAT(nodes_.listed(), ElementsAre(NodeId(1)));
  nodes_.SetPeer(NodeId(2), {"host", 9}, AddressSource::kMetadata);
  EXPECT_THAT(nodes_.listed(), ElementsAre(NodeId(1), NodeId(2)));
  EXPECT_THAT(nodes_.serving(), ElementsAre(NodeId(1)));
  executor_.RunFor(Millis(9000));
  EXPECT_THAT(nodes_.listed(), ElementsAre(NodeId(1)));
}

// Two processes call themselves node 2; at its address one of them answers.
TEST_F(NodeManagerTest, WhoCallsItselfLikeABrokerThatRunsIsRefusedOnceThatOneHasAnswered) {
  const NodeIdentity known{.node = NodeId(2), .incarnation = Incarnation(7)};
  const NodeIdentity twin{.node = NodeId(2), .incarnation = Incarnation(8)};
  network_.results[NodeId(2)] = {HandshakeOutcome::kDone, known, 1, ""};
  EXPECT_TRUE(nodes_.Admit(twin).ok());  // Nobody has been reached there.
  StartWithPeers({NodeId(2)});
  EXPECT_TRUE(nodes_.Admit(known).ok());
  EXPECT_EQ(ErrcOf(nodes_.OnHandshake(twin).status()), Errc::kTimedOut);
  executor_.RunFor(Millis(200));  // A beat, which asks.
  const absl::Status refused = nodes_.OnHandshake(twin).status();
  EXPECT_EQ(ErrcOf(refused), Errc::kInvalidRequest);
  EXPECT_THAT(refused.message(), HasSubstr("another broker with node.id 2 is running"));
  EXPECT_TRUE(nodes_.Admit(known).ok());
}

TEST_F(NodeManagerTest, ABrokerThatHasLostItsDiskIsAdmittedOnceItAnswersAtItsAddress) {
  const NodeIdentity before{.node = NodeId(2), .incarnation = Incarnation(7)};
  const NodeIdentity after{.node = NodeId(2), .incarnation = Incarnation(8)};
  network_.results[NodeId(2)] = {HandshakeOutcome::kDone, before, 1, ""};
  StartWithPeers({NodeId(2)});
  network_.results[NodeId(2)] = {HandshakeOutcome::kDone, after, 1, ""};
  EXPECT_EQ(ErrcOf(nodes_.Admit(after)), Errc::kTimedOut);
  executor_.RunFor(Millis(200));
  EXPECT_TRUE(nodes_.Admit(after).ok());
  EXPECT_EQ(ErrcOf(nodes_.Admit(before)), Errc::kTimedOut);
}

TEST_F(NodeManagerTest, ALateResponseOfAProcessThatHasEndedDoesNotRefuseItsSuccessor) {
  const NodeIdentity before{.node = NodeId(2), .incarnation = Incarnation(7)};
  const NodeIdentity after{.node = NodeId(2), .incarnation = Incarnation(8)};
  network_.results[NodeId(2)] = {HandshakeOutcome::kDone, before, 1, ""};
  StartWithPeers({NodeId(2)});
  nodes_.AskAround();  // The old process responds, and the response is still on its way.
  network_.results[NodeId(2)] = {HandshakeOutcome::kDone, after, 1, ""};
  EXPECT_THAT(nodes_.Admit(after), FailsWith(Errc::kTimedOut));
  executor_.RunReady();
  EXPECT_THAT(nodes_.Admit(after), FailsWith(Errc::kTimedOut));
  executor_.RunFor(Millis(200));
  EXPECT_THAT(nodes_.Admit(after), IsOk());
}

TEST_F(NodeManagerTest, NobodyIsTakenForABrokerThatIsDown) {
  const NodeIdentity known{.node = NodeId(2), .incarnation = Incarnation(7)};
  const NodeIdentity other{.node = NodeId(2), .incarnation = Incarnation(8)};
  network_.results[NodeId(2)] = {HandshakeOutcome::kDone, known, 1, ""};
  StartWithPeers({NodeId(2)});
  network_.results[NodeId(2)] = {HandshakeOutcome::kRefused, {}, 0, ""};
  nodes_.OnControlStream(NodeId(2), true);
  nodes_.OnControlStream(NodeId(2), false);
  executor_.RunReady();
  EXPECT_TRUE(nodes_.Admit(other).ok());
}

// The folder of another cluster names that one's addresses: the configured ones are asked first.
TEST_F(NodeManagerTest, TheFirstAddressOfAPeerIsAskedBeforeAnotherOneIsTaken) {
  network_.results[NodeId(2)] = {HandshakeOutcome::kTimedOut, {}, 0, ""};
  nodes_.Start(network_, network_);
  nodes_.SetPeer(NodeId(2), {"configured", 9}, AddressSource::kConfiguration);
  nodes_.SetPeer(NodeId(2), {"elsewhere", 9}, AddressSource::kMetadata);
  executor_.RunFor(Millis(50));
  EXPECT_EQ(network_.hosts[NodeId(2)], "configured");
  RejectFrom(NodeId(2));
  EXPECT_THAT(HostsTried(), Contains("elsewhere"));
  EXPECT_THAT(rejected_, Not(IsEmpty()));
}

TEST_F(NodeManagerTest, AnAddressWhereNobodyAnswersIsGivenUpForAnotherOne) {
  network_.results[NodeId(2)] = {HandshakeOutcome::kTimedOut, {}, 0, ""};
  nodes_.Start(network_, network_);
  nodes_.SetPeer(NodeId(2), {"configured", 9}, AddressSource::kConfiguration);
  nodes_.SetPeer(NodeId(2), {"elsewhere", 9}, AddressSource::kMetadata);
  EXPECT_THAT(HostsTried(), Contains("elsewhere"));
}

// The brokers were given other addresses while they were down: what is stored names the old ones.
TEST_F(NodeManagerTest, AnAddressThatAnswersIsKept) {
  network_.results[NodeId(2)] = {HandshakeOutcome::kDone, {NodeId(2)}, 1, ""};
  nodes_.Start(network_, network_);
  nodes_.SetPeer(NodeId(2), {"configured", 9}, AddressSource::kConfiguration);
  nodes_.SetPeer(NodeId(2), {"stored", 9}, AddressSource::kMetadata);
  executor_.RunFor(Millis(1000));
  EXPECT_EQ(network_.hosts[NodeId(2)], "configured");
}

TEST_F(NodeManagerTest, AddressesAreTriedInTurnUntilOneAnswers) {
  network_.results[NodeId(2)] = {HandshakeOutcome::kRefused, {}, 0, ""};
  nodes_.Start(network_, network_);
  nodes_.SetPeer(NodeId(2), {"configured", 9}, AddressSource::kConfiguration);
  nodes_.SetPeer(NodeId(2), {"stored", 9}, AddressSource::kMetadata);
  executor_.RunFor(Millis(1000));
  EXPECT_THAT(HostsTried(), ElementsAre("configured", "stored"));
}

// All brokers have moved by one port: at the places that are remembered others answer.
TEST_F(NodeManagerTest, AddressesAreTriedInTurnWhileOnlyAnEntryStreamIsOpen) {
  network_.results[NodeId(2)].outcome = HandshakeOutcome::kRefused;
  StartWithPeers({NodeId(2)});
  nodes_.OnEntryStream(NodeId(2), 0, true);
  nodes_.SetPeer(NodeId(2), {"old", 9}, AddressSource::kMetadata);
  executor_.RunFor(Millis(2000));
  EXPECT_THAT(HostsTried(), ElementsAre("host", "old"));

  nodes_.OnControlStream(NodeId(2), true);
  executor_.RunFor(Millis(2000));
  EXPECT_EQ(HostsTried().size(), 1u);
}

TEST_F(NodeManagerTest, AStrangerAtARememberedAddressDecidesNothing) {
  network_.results[NodeId(2)] = {HandshakeOutcome::kRefused, {}, 0, ""};
  nodes_.Start(network_, network_);
  nodes_.SetPeer(NodeId(2), {"configured", 9}, AddressSource::kConfiguration);
  nodes_.SetPeer(NodeId(2), {"stored", 9}, AddressSource::kMetadata);
  while (network_.hosts[NodeId(2)] != "stored") executor_.RunFor(Millis(10));
  RejectFrom(NodeId(2));
  while (network_.hosts[NodeId(2)] != "configured") executor_.RunFor(Millis(10));
  EXPECT_THAT(rejected_, IsEmpty());
}

// Neither the configuration nor the metadata has the new place of a broker that came later.
TEST_F(NodeManagerTest, WhoShakesHandsSaysWhereItIs) {
  network_.results[NodeId(2)] = {HandshakeOutcome::kRefused, {}, 0, ""};
  nodes_.Start(network_, network_);
  nodes_.SetPeer(NodeId(2), {"stored", 9}, AddressSource::kMetadata);
  executor_.RunFor(Millis(50));
  EXPECT_TRUE(nodes_.OnHandshake({.node = NodeId(2), .control_address = "today:9"}).ok());
  EXPECT_EQ(network_.hosts[NodeId(2)], "today");
}

// As a founder that lost its disk, when the controller is a broker that came later.
TEST_F(NodeManagerTest, WhoAsksAroundIsToldWhereAControllerIsThatNobodyTold) {
  network_.results[NodeId(2)] = {HandshakeOutcome::kDone, {NodeId(2)}, 1, ""};
  network_.results[NodeId(5)] = {HandshakeOutcome::kDone, {NodeId(5)}, 1, ""};
  StartWithPeers({NodeId(2)});
  network_.states[NodeId(2)].controller = PeerAddress{NodeId(5), "far", 7, 0};
  network_.states[NodeId(5)].led = {{kMetadataGroup, Term(2), NodeId(5), 0, {}}};
  nodes_.AskAround();
  executor_.RunReady();
  EXPECT_THAT(nodes_.peers(), ElementsAre(NodeId(2), NodeId(5)));
  nodes_.AskAround();
  executor_.RunReady();
  EXPECT_EQ(leaders_.Get(kMetadataGroup).leader, NodeId(5));
}

TEST_F(NodeManagerTest, TellsWhomItTakesForTheController) {
  StartWithPeers({NodeId(2)});
  EXPECT_FALSE(nodes_.OnFullStateAsked({}).controller.has_value());
  leaders_.Merge({kMetadataGroup, Term(2), NodeId(2), 0, {}});
  EXPECT_EQ(nodes_.OnFullStateAsked({}).controller->node, NodeId(2));
}

}  // namespace
}  // namespace garam
