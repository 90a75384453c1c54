#include "broker/peers/grpc/control_plane.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <atomic>
#include <future>
#include <optional>
#include <thread>
#include <utility>
#include <vector>

#include "broker/asio/asio_executor.h"
#include "broker/asio/shared_port.h"
#include "broker/peers/grpc/control_channel.h"
#include "broker/peers/grpc/control_convert.h"
#include "tests/unit/broker/peers/fake_peer_events.h"
#include "tests/unit/broker/peers/grpc/faulty_sockets.h"

namespace garam {
namespace {

using ::testing::ElementsAre;
using ::testing::HasSubstr;

NodeIdentity Identity(int node, uint64_t start, std::string cluster = "c") {
  return {NodeId(node), Incarnation(100 + static_cast<uint64_t>(node)), StartId(start),
          std::move(cluster)};
}

// What `call` hands to the completion that it is given. The promise lives in the completion: it
// must not go away while the other thread is still in it.
template <class Result, class Call>
std::future<Result> Ask(Call call) {
  std::promise<Result> promise;
  auto future = promise.get_future();
  call([promise = std::move(promise)](Result result) mutable {
    promise.set_value(std::move(result));
  });
  return future;
}

template <class Result, class Call>
Result Await(Call call) {
  return Ask<Result>(std::move(call)).get();
}

// A broker as far as the control plane goes.
struct Node {
  explicit Node(NodeIdentity identity, uint16_t port = 0, TunnelDialer* tunnels = nullptr)
      : core(std::move(identity)) {
    loop.Start();
    ControlOptions options;
    options.backoff_max = kTestDeadline / 4;  // What a connection is given, too.
    options.self = [this] {
      NodeIdentity self = core.self();
      self.formation_id = formation_id;
      return self;
    };
    options.stream_port = [] { return uint16_t{4711}; };
    options.tunnels = tunnels;
    plane.emplace(options, loop, core);
    plane->Start();
    EXPECT_TRUE(listener.Listen({.host = "127.0.0.1", .port = port}).ok());
    listener.Start();
  }
  ~Node() {
    listener.Close();
    plane->Stop();
    loop.Stop();
  }
  PeerAddress address() const { return {core.self().node, "127.0.0.1", listener.port(), 0}; }

  HandshakeResult Handshake(NodeId node, Duration timeout = Millis(2000)) {
    return Await<HandshakeResult>(
        [&](auto done) { plane->Handshake(node, timeout, std::move(done)); });
  }
  bool StreamIs(NodeId peer, const std::vector<bool>& history) {
    return bool(core.WaitUntil([&] { return core.control_open[peer] == history; }));
  }

  template <class Answer>
  void OnControllerCall(Answer answer) {
    core.Set([&] { core.on_controller_call = answer; });
  }

  FakePeerEvents core;
  std::atomic<uint64_t> formation_id = 0;
  std::atomic<int> accepted = 0;
  ShardLoop loop{"shard-0"};
  std::optional<ControlPlane> plane;
  SharedPort listener{loop, "control", [this](std::string_view, TcpSocket& socket) {
                        ++accepted;
                        plane->Adopt(socket.release());
                        return TcpListener::Delay{};
                      }};
};

double MillisSince(MonoTime start) {
  return std::chrono::duration<double, std::milli>(MonoTime::clock::now() - start).count();
}

TEST(ControlPlaneTest, StreamsOpenBothWaysAndCarryHeartbeatsAndLeaderStates) {
  Node one(Identity(1, 11));
  Node two(Identity(2, 22));
  one.plane->SetPeer(two.address());
  two.plane->SetPeer(one.address());
  ASSERT_TRUE(one.StreamIs(NodeId(2), {true}));
  ASSERT_TRUE(two.StreamIs(NodeId(1), {true}));

  const LeaderState state{RaftGroupId(7), Term(3), NodeId(1), 5, {NodeId(1), NodeId(2)}};
  one.plane->SendHeartbeat(NodeId(2), {{1, 2, 3, 4}, 5});
  one.plane->PushLeaderStates(NodeId(2), {state});
  EXPECT_TRUE(two.core.WaitUntil(
      [&] { return two.core.heartbeats[NodeId(1)] == 1 && two.core.leader_states.size() == 1; }));
  two.core.Look<void>([&] {
    EXPECT_EQ(two.core.last_start_id, StartId(11));
    EXPECT_EQ(two.core.last_heartbeat, (Heartbeat{{1, 2, 3, 4}, 5}));
    EXPECT_THAT(two.core.leader_states, ElementsAre(state));
  });
}

TEST(ControlPlaneTest, ACancelledCallDoesNotGiveAHostNameAsTheIpAddress) {
  Node two(Identity(2, 22));
  const auto channel = std::make_shared<ControlChannel>(
      "localhost", two.listener.port(),
      ControlChannel::Options{two.loop, nullptr, Millis(50), kTestDeadline / 4, NodeId(2)});
  const auto stub = Await<ControlChannel::StubResult>(
      [&](auto done) { channel->WithStub(kTestDeadline, std::move(done)); });
  grpc::ClientContext call;
  control::Welcome welcome;
  ASSERT_TRUE((*stub)->Handshake(&call, MakeHello(Identity(1, 11), NodeId(2)), &welcome).ok());
  EXPECT_EQ(channel->IpAddressOf(call), "127.0.0.1");
  call.TryCancel();
  EXPECT_THAT(channel->IpAddressOf(call), ::testing::AnyOf(std::nullopt, "127.0.0.1"));
}

TEST(ControlPlaneTest, AHandshakeTellsIdentityAndStreamPort) {
  Node one(Identity(1, 11));
  NodeIdentity second = Identity(2, 22);
  second.control_address = "b2:9093";
  Node two(second);
  one.plane->SetPeer(two.address());
  const HandshakeResult result = one.Handshake(NodeId(2));
  EXPECT_EQ(result.outcome, HandshakeOutcome::kDone);
  EXPECT_EQ(result.peer.node, NodeId(2));
  EXPECT_EQ(result.peer.incarnation, Incarnation(102));
  EXPECT_EQ(result.peer.start_id, StartId(22));
  EXPECT_EQ(result.peer.cluster_id, "c");
  EXPECT_EQ(result.peer.control_address, "b2:9093");
  EXPECT_EQ(result.stream_port, 4711);
  EXPECT_TRUE(
      two.core.WaitUntil([&] { return two.core.handshakes == std::vector<NodeId>{NodeId(1)}; }));
}

TEST(ControlPlaneTest, AHandshakeWithAClosedPortIsRefusedAtOnceEveryTime) {
  SilentSocket deaf;
  Node one(Identity(1, 11));
  one.plane->SetPeer(deaf.address(2));
  double best = 1e9;
  for (int i = 0; i < 5; ++i) {
    const MonoTime start = MonoTime::clock::now();
    EXPECT_EQ(one.Handshake(NodeId(2)).outcome, HandshakeOutcome::kRefused);
    best = std::min(best, MillisSince(start));
  }
  // No cached failure's back-off and no timeout. The best of five, for a busy machine's sake.
  EXPECT_LT(best, 50);
}

TEST(ControlPlaneTest, AHandshakeThatNobodyAnswersTimesOut) {
  SilentSocket stopped;
  stopped.Listen();
  Node one(Identity(1, 11));
  one.plane->SetPeer(stopped.address(2));
  const MonoTime start = MonoTime::clock::now();
  EXPECT_EQ(one.Handshake(NodeId(2), Millis(100)).outcome, HandshakeOutcome::kTimedOut);
  EXPECT_GE(MillisSince(start), 95);
}

TEST(ControlPlaneTest, AnotherClusterIsRefusedInOneLine) {
  Node one(Identity(1, 11, "mine"));
  Node two(Identity(2, 22, "yours"));
  one.plane->SetPeer(two.address());
  const HandshakeResult result = one.Handshake(NodeId(2));
  EXPECT_EQ(result.outcome, HandshakeOutcome::kRejected);
  EXPECT_EQ(result.reason, "broker 1 belongs to cluster mine, this broker to yours");
  EXPECT_TRUE(two.core.Look<bool>([&] { return two.core.handshakes.empty(); }));
  EXPECT_TRUE(one.core.Look<bool>([&] { return one.core.control_open.empty(); }));
}

TEST(ControlPlaneTest, ConnectedNodesThatJoinDifferentClustersAreSeparated) {
  Node one(Identity(1, 11));
  Node two(Identity(2, 22));
  one.plane->SetPeer(two.address());
  ASSERT_TRUE(one.StreamIs(NodeId(2), {true}));
  one.formation_id = 1;
  two.formation_id = 2;
  one.plane->SendHeartbeat(NodeId(2), {});
  EXPECT_TRUE(one.StreamIs(NodeId(2), {true, false}));
  EXPECT_TRUE(one.Handshake(NodeId(2)).other_cluster);
  const auto state = Await<absl::StatusOr<FullState>>(
      [&](auto done) { one.plane->FetchFullState(NodeId(2), {}, std::move(done)); });
  EXPECT_THAT(std::string(state.status().message()), HasSubstr("formed separately"));
}

TEST(ControlPlaneTest, ABlankBrokerMayTalkToAnyCluster) {
  Node one(Identity(1, 11, ""));
  Node two(Identity(2, 22, "yours"));
  one.plane->SetPeer(two.address());
  EXPECT_EQ(one.Handshake(NodeId(2)).outcome, HandshakeOutcome::kDone);
}

TEST(ControlPlaneTest, AnAddressThatReachesAnotherBrokerIsRejected) {
  Node one(Identity(1, 11));
  Node three(Identity(3, 33));
  PeerAddress wrong = three.address();
  wrong.node = NodeId(2);
  one.plane->SetPeer(wrong);
  const HandshakeResult result = one.Handshake(NodeId(2));
  EXPECT_EQ(result.outcome, HandshakeOutcome::kRejected);
  EXPECT_THAT(result.reason, HasSubstr("the address of broker 2 reaches broker 3"));
}

TEST(ControlPlaneTest, TheCoresRefusalReachesTheCaller) {
  Node one(Identity(1, 11));
  Node two(Identity(2, 22));
  two.core.Set([&] { two.core.refuse_handshake = "not today"; });
  one.plane->SetPeer(two.address());
  const HandshakeResult result = one.Handshake(NodeId(2));
  EXPECT_EQ(result.outcome, HandshakeOutcome::kRejected);
  EXPECT_EQ(result.reason, "not today");
}

TEST(ControlPlaneTest, WhomTheCoreDoesNotAdmitGetsNoStream) {
  Node one(Identity(1, 11));
  Node two(Identity(2, 22));
  two.core.Set([&] { two.core.refuse_peer = "that one is another"; });
  one.plane->SetPeer(two.address());
  ASSERT_TRUE(two.core.WaitUntil([&] { return two.core.peers_refused > 1; }));
  EXPECT_TRUE(one.core.Look<bool>([&] { return one.core.control_open.empty(); }));
}

TEST(ControlPlaneTest, TheEndOfAPeerIsToldAtOnceAndItsReturnOpensTheStreamAgain) {
  Node one(Identity(1, 11));
  auto two = std::make_unique<Node>(Identity(2, 22));
  const uint16_t port = two->listener.port();
  one.plane->SetPeer(two->address());
  ASSERT_TRUE(one.StreamIs(NodeId(2), {true}));
  two.reset();
  ASSERT_TRUE(one.StreamIs(NodeId(2), {true, false}));
  EXPECT_EQ(one.Handshake(NodeId(2)).outcome, HandshakeOutcome::kRefused);

  two = std::make_unique<Node>(Identity(2, 23), port);
  EXPECT_TRUE(one.StreamIs(NodeId(2), {true, false, true}));
  one.plane->SendHeartbeat(NodeId(2), {});
  EXPECT_TRUE(two->core.WaitUntil([&] { return two->core.heartbeats[NodeId(1)] == 1; }));
}

TEST(ControlPlaneTest, AnInboundHelloOfANewProcessReplacesTheStreamToTheOldOne) {
  Node one(Identity(1, 11));
  Node old_two(Identity(2, 22));
  one.plane->SetPeer(old_two.address());
  ASSERT_TRUE(one.StreamIs(NodeId(2), {true}));
  // The same broker started again while its old connections linger, as after a lost link.
  Node new_two(Identity(2, 23));
  new_two.plane->SetPeer(one.address());
  EXPECT_TRUE(one.StreamIs(NodeId(2), {true, false, true}));
}

TEST(ControlPlaneTest, AStreamThatIsStuckOneWayIsReplacedByDiallingAnew) {
  Node one(Identity(1, 11));
  Node two(Identity(2, 22));
  Relay relay(two.listener.port());
  one.plane->SetPeer(relay.address(2));
  ASSERT_TRUE(one.StreamIs(NodeId(2), {true}));
  relay.Swallow();
  one.plane->SendHeartbeat(NodeId(2), {{}, 6});  // Never seen again.
  one.plane->Redial(NodeId(2));
  ASSERT_TRUE(one.StreamIs(NodeId(2), {true, false, true}));
  const NodeCondition condition{Millis(2500), {NodeId(2)}, true, raft::Degradation::kHungDisk,
                                true,         "/data"};
  one.plane->SendHeartbeat(NodeId(2), {.unheard = 7,
                                       .condition = condition,
                                       .has_slow_writes = true,
                                       .tiering = {DiskLevel::kVeryLow, true, true}});
  EXPECT_TRUE(two.core.WaitUntil([&] { return two.core.heartbeats[NodeId(1)] > 0; }));
  two.core.Look<void>([&] {
    EXPECT_EQ(two.core.heartbeats[NodeId(1)], 1);
    EXPECT_EQ(two.core.last_heartbeat.unheard, 7U);
    EXPECT_EQ(two.core.last_heartbeat.condition, condition);
    EXPECT_TRUE(two.core.last_heartbeat.has_slow_writes);
    EXPECT_EQ(two.core.last_heartbeat.tiering, (TieringCondition{DiskLevel::kVeryLow, true, true}));
  });
}

TEST(ControlPlaneTest, AChangeOfAddressReportsTheEndOfTheOpenStream) {
  Node one(Identity(1, 11));
  Node two(Identity(2, 22));
  Node three(Identity(3, 33));
  one.plane->SetPeer(two.address());
  ASSERT_TRUE(one.StreamIs(NodeId(2), {true}));
  PeerAddress wrong = three.address();
  wrong.node = NodeId(2);
  one.plane->SetPeer(wrong);
  EXPECT_TRUE(one.StreamIs(NodeId(2), {true, false}));
}

TEST(ControlPlaneTest, ARemovedPeerIsSilent) {
  Node one(Identity(1, 11));
  Node two(Identity(2, 22));
  one.plane->SetPeer(two.address());
  ASSERT_TRUE(one.StreamIs(NodeId(2), {true}));
  one.plane->RemovePeer(NodeId(2));
  EXPECT_EQ(one.Handshake(NodeId(2)).outcome, HandshakeOutcome::kRejected);
  EXPECT_TRUE(one.StreamIs(NodeId(2), {true}));
}

TEST(ControlPlaneTest, FullStateAndFormationTravelWhole) {
  Node one(Identity(1, 11));
  Node two(Identity(2, 22));
  const FullState whole{{{RaftGroupId(7), Term(3), NodeId(2), 5, {NodeId(2)}}},
                        {RaftGroupId(9)},
                        PeerAddress{NodeId(4), "there", 12, 0}};
  const FormationProposal proposal{"c", {{NodeId(1), Incarnation(101), "a:1"}}};
  two.core.Set([&] {
    two.core.full_state = whole;
    two.core.formation = {two.core.self(), false, proposal};
  });
  one.plane->SetPeer(two.address());

  const auto state = Await<absl::StatusOr<FullState>>([&](auto done) {
    one.plane->FetchFullState(NodeId(2), {{RaftGroupId(256), 5}}, std::move(done));
  });
  ASSERT_TRUE(state.ok()) << state.status();
  EXPECT_EQ(state->led, whole.led);
  EXPECT_EQ(state->failed, whole.failed);
  EXPECT_EQ(state->omitted, std::set{RaftGroupId(256)});
  EXPECT_EQ(state->controller->node, NodeId(4));
  EXPECT_EQ(state->controller->host, "there");
  EXPECT_EQ(state->controller->control_port, 12);

  const auto status = Await<absl::StatusOr<FormationStatus>>(
      [&](auto done) { one.plane->FetchFormation(NodeId(2), std::move(done)); });
  ASSERT_TRUE(status.ok()) << status.status();
  EXPECT_EQ(status->self.node, NodeId(2));
  EXPECT_FALSE(status->blank);
  EXPECT_EQ(status->proposal, proposal);

  const auto offer = Await<absl::Status>(
      [&](auto done) { one.plane->OfferFormation(NodeId(2), proposal, std::move(done)); });
  EXPECT_TRUE(offer.ok()) << offer;
  EXPECT_TRUE(two.core.WaitUntil([&] { return two.core.offered == proposal; }));
}

TEST(ControlPlaneTest, AnnouncementsShareAConnectionAndReachARestartedNodeAtOnce) {
  Node one(Identity(1, 11));
  std::optional<Node> two(std::in_place, Identity(2, 22));
  const uint16_t port = two->listener.port();
  const auto announce = [&] {
    const auto call = [&](auto done) {
      one.plane->Announce("127.0.0.1", port, {}, std::move(done));
    };
    return Await<absl::StatusOr<FormationStatus>>(call).ok();
  };
  for (int i = 0; i < 10; ++i) EXPECT_TRUE(announce());
  EXPECT_LT(two->accepted, 5);  // A pause of this process can end a connection.
  two.reset();
  EXPECT_FALSE(announce());
  two.emplace(Identity(2, 23), port);
  EXPECT_TRUE(announce());
}

TEST(ControlPlaneTest, PiecesOfLogsTravelWhole) {
  Node one(Identity(1, 11));
  Node two(Identity(2, 22));
  const CopyRequest asked{RaftGroupId(5), CopyRequest::Piece{LogIndex(7), 1000, 1 << 20},
                          NodeId(1)};
  const CopyReply piece{std::string(1 << 20, 'p'), "image", /*is_urgent=*/true};
  two.core.Set([&] { two.core.copy_answer = piece; });
  one.plane->SetPeer(two.address());
  const auto reply = Await<absl::StatusOr<CopyReply>>(
      [&](auto done) { one.plane->CopyLog(NodeId(2), asked, std::move(done)); });
  ASSERT_TRUE(reply.ok()) << reply.status();
  EXPECT_EQ(reply->bytes, piece.bytes);
  EXPECT_EQ(reply->snapshot, "image");
  EXPECT_TRUE(reply->is_urgent);
  EXPECT_TRUE(
      two.core.WaitUntil([&] { return two.core.copies_asked == std::vector<CopyRequest>{asked}; }));

  two.core.Set([&] { two.core.copy_answer = MakeError(Errc::kNotLeader, "not here"); });
  const auto refused = Await<absl::StatusOr<CopyReply>>(
      [&](auto done) { one.plane->CopyLog(NodeId(2), {RaftGroupId(5), {}}, std::move(done)); });
  EXPECT_EQ(ErrcOf(refused.status()), Errc::kNotLeader);
}

TEST(ControlPlaneTest, ASurveyIsAnsweredWhole) {
  Node one(Identity(1, 11));
  Node two(Identity(2, 22));
  const MetricsRequest question{
      .report = true,
      .positions = {{RaftGroupId(5), Offset(7), true}, {RaftGroupId(6), Offset(0), false}}};
  MetricsResponse answer;
  answer.report.led.push_back(
      {RaftGroupId(5), Offset(1), Offset(9), Offset(10), 4096, 2, 3, {{NodeId(3), 12}}});
  // Names of groups may be any bytes.
  answer.report.groups.push_back(
      {"g\xff", "Stable", 2, 4, 1'700'000'000'000, {{RaftGroupId(5), Offset(7)}}, 8});
  answer.unread = {{Offset(9), 1'600'000'000'000, Offset(0)}, {}};
  answer.report.groups.emplace_back().uncommitted = {RaftGroupId(4)};
  two.core.Set([&] { two.core.metrics_response = answer; });
  one.plane->SetPeer(two.address());
  const auto reply = Await<absl::StatusOr<MetricsResponse>>(
      [&](auto done) { one.plane->RequestMetrics(NodeId(2), question, std::move(done)); });
  ASSERT_TRUE(reply.ok()) << reply.status();
  EXPECT_EQ(*reply, answer);
  EXPECT_TRUE(two.core.WaitUntil(
      [&] { return two.core.metrics_requests == std::vector<MetricsRequest>{question}; }));
}

TEST(ControlPlaneTest, ARequestForUncleanElectionsReachesThePeer) {
  Node one(Identity(1, 11));
  Node two(Identity(2, 22));
  const std::vector<RaftGroupId> groups{RaftGroupId(5), RaftGroupId(6)};
  one.plane->SetPeer(two.address());
  one.plane->RequestUncleanElections(NodeId(2), groups);
  EXPECT_TRUE(two.core.WaitUntil([&] { return two.core.unclean_elections == groups; }));
}

TEST(ControlPlaneTest, CallsForTransactionsAreAnsweredOneByOne) {
  Node one(Identity(1, 11));
  Node two(Identity(2, 22));
  const std::vector<TransactionCall> calls{
      {RaftGroupId(5), TransactionMarker{1'000'000'007, 32'000, 3, TransactionResult::kCommit}},
      {RaftGroupId(6), TransactionMarker{8, 0, 4, TransactionResult::kAbort, false, Offset(0)}},
      {RaftGroupId(7), TransactionJoin{"orders\xff", {9, 2}, {{"a", 0}, {"b", 3}}, true}}};
  const TransactionCallResults answers{
      {absl::OkStatus()},
      {MakeError(Errc::kTransactionCoordinatorFenced, "there is a newer one")},
      {absl::OkStatus(), MakeError(Errc::kTransactionAbortable, "it does not belong to it")}};
  two.core.Set([&] { two.core.transactions_answer = answers; });
  one.plane->SetPeer(two.address());
  const auto reply = Await<absl::StatusOr<TransactionCallResults>>(
      [&](auto done) { one.plane->AskTransactions(NodeId(2), calls, std::move(done)); });
  ASSERT_TRUE(reply.ok()) << reply.status();
  EXPECT_EQ(*reply, answers);
  EXPECT_TRUE(two.core.WaitUntil([&] {
    return two.core.transactions_asked == std::vector<std::vector<TransactionCall>>{calls};
  }));
}

absl::StatusOr<std::string> CallController(Node& from, NodeId to, Duration timeout) {
  return Await<absl::StatusOr<std::string>>(
      [&](auto done) { from.plane->CallController(to, "request", timeout, std::move(done)); });
}

TEST(ControlPlaneTest, AControllerCallBringsBackTheAnswerOrTheError) {
  Node one(Identity(1, 11));
  Node two(Identity(2, 22));
  two.OnControllerCall([](std::string, auto done) {
    std::move(done)(MakeError(Errc::kNoController, "ask broker 3"));
  });
  one.plane->SetPeer(two.address());
  const absl::Status moved = CallController(one, NodeId(2), Millis(5000)).status();
  EXPECT_EQ(ErrcOf(moved), Errc::kNoController);
  EXPECT_EQ(moved.message(), "ask broker 3");
  EXPECT_EQ(ErrcOf(CallController(one, NodeId(4), Millis(50)).status()),
            Errc::kBrokerIdNotRegistered);
}

TEST(ControlPlaneTest, AControllerCallBringsBackTheReply) {
  Node one(Identity(1, 11));
  Node two(Identity(2, 22));
  two.OnControllerCall([](std::string request, auto done) { std::move(done)(request + " done"); });
  one.plane->SetPeer(two.address());
  EXPECT_EQ(*CallController(one, NodeId(2), Millis(5000)), "request done");
}

TEST(ControlPlaneTest, AControllerCallThatIsKeptEndsAtItsDeadline) {
  Node one(Identity(1, 11));
  Node two(Identity(2, 22));
  one.plane->SetPeer(two.address());
  EXPECT_EQ(ErrcOf(CallController(one, NodeId(2), Millis(50)).status()), Errc::kTimedOut);
}

TEST(ControlPlaneTest, ACallToAControllerThatIsDownSaysThereIsNone) {
  SilentSocket deaf;
  Node one(Identity(1, 11));
  one.plane->SetPeer(deaf.address(2));
  EXPECT_EQ(one.Handshake(NodeId(2)).outcome, HandshakeOutcome::kRefused);
  EXPECT_EQ(ErrcOf(CallController(one, NodeId(2), Millis(5000)).status()), Errc::kNoController);
}

TEST(ControlPlaneTest, StopEndsCallsThatNobodyAnswered) {
  Node one(Identity(1, 11));
  Node two(Identity(2, 22));
  one.plane->SetPeer(two.address());
  auto answer = Ask<absl::StatusOr<std::string>>([&](auto done) {
    one.plane->CallController(NodeId(2), "request", std::chrono::hours(1), std::move(done));
  });
  ASSERT_TRUE(two.core.WaitUntil([&] { return two.core.kept_calls.size() == 1; }));
  two.plane->Stop();
  EXPECT_FALSE(answer.get().ok());
}

// At whatever moment: streams and channels that are being opened, calls on their way, calls that
// nobody answers. What is called later than it may be finds its memory gone.
TEST(ControlPlaneTest, NothingRunsOnAfterStopWhateverWasUnderWay) {
  for (int round = 0; round < 8; ++round) {
    std::atomic<int> done = 0;
    Node two(Identity(2, 22));
    SilentSocket deaf;
    {
      Node one(Identity(1, 11));
      two.plane->SetPeer(one.address());
      one.plane->SetPeer(two.address());
      one.plane->SetPeer(deaf.address(3));
      for (NodeId peer : {NodeId(2), NodeId(3)}) {
        one.plane->SendHeartbeat(peer, {});
        one.plane->Handshake(peer, std::chrono::hours(1), [&done](auto) { ++done; });
        one.plane->FetchFullState(peer, {}, [&done](auto) { ++done; });
        one.plane->CallController(peer, "request", std::chrono::hours(1),
                                  [&done](auto) { ++done; });
      }
      for (int turn = 0; turn < round; ++turn) one.loop.RunAndWait([] {});
      if (round % 2 == 0) {
        one.plane->Stop();
        one.loop.RunAndWait([] {});
        EXPECT_EQ(done, 6) << "in round " << round;
      }
    }
    EXPECT_LE(done, 6) << "a call was answered twice";
  }
}

TEST(ControlPlaneTest, AHandshakeByNameReportsTheIpAddress) {
  Node one(Identity(1, 11));
  Node two(Identity(2, 22));
  one.plane->SetPeer({NodeId(2), "localhost", two.listener.port()});
  EXPECT_EQ(one.Handshake(NodeId(2)).ip_address, "127.0.0.1");
}

// A secured peer that finishes no dial until its process ends. Used only on the node's loop.
struct OverloadedPeer final : TunnelDialer {
  void Dial(NodeId /*node*/, std::string /*host*/, uint16_t /*port*/, DoneFn done) override {
    if (has_ended) return std::move(done)(absl::UnavailableError("Connection refused"));
    pending.push_back(std::move(done));
  }
  // Returns the number of dials that were in progress.
  size_t End() {
    has_ended = true;
    for (DoneFn& done : pending) std::move(done)(absl::UnavailableError("Connection reset"));
    return std::exchange(pending, {}).size();
  }

  bool has_ended = false;
  std::vector<DoneFn> pending;
};

TEST(ControlPlaneTest, HandshakesShareASlowDialAndStillNoticeADeadProcess) {
  OverloadedPeer two;
  Node one(Identity(1, 11), 0, &two);
  one.plane->SetPeer({NodeId(2), "127.0.0.1", 1});
  const MonoTime begun = MonoTime::clock::now();
  for (int i = 0; i < 10; ++i) {
    EXPECT_EQ(one.Handshake(NodeId(2), Millis(1)).outcome, HandshakeOutcome::kTimedOut);
  }
  for (const Millis timeout : {Millis(1000), Millis(1)}) {
    EXPECT_EQ(one.Handshake(NodeId(2), timeout).outcome, HandshakeOutcome::kTimedOut);
  }
  auto waiting = Ask<HandshakeResult>(
      [&](auto done) { one.plane->Handshake(NodeId(2), kTestDeadline, std::move(done)); });
  const auto dials = Await<size_t>([&](auto done) {
    one.loop.Post([&two, done = std::move(done)]() mutable { done(two.End()); });
  });
  // One for the stream, one for the first handshake, and one more for each second.
  EXPECT_GE(dials, 3U);
  EXPECT_LE(dials, 2 + static_cast<size_t>((MonoTime::clock::now() - begun) / Millis(1000)));
  EXPECT_EQ(waiting.get().outcome, HandshakeOutcome::kRefused);
}

TEST(ControlPlaneTest, ANodeThatIsNoPeerIsAskedByItsAddress) {
  Node one(Identity(1, 11));
  Node two(Identity(2, 22));
  two.core.Set([&] { two.core.formation.self = Identity(2, 22); });
  const auto status = Await<absl::StatusOr<FormationStatus>>([&](auto done) {
    one.plane->FetchFormationAt("127.0.0.1", two.listener.port(), std::move(done));
  });
  ASSERT_TRUE(status.ok()) << status.status();
  EXPECT_EQ(status->self.node, NodeId(2));
}

}  // namespace
}  // namespace garam

// c-ares 1.18, gRPC's resolver, leaks a copy of the name in each lookup of localhost.
// NOLINTNEXTLINE(bugprone-reserved-identifier): LeakSanitizer defines the name.
extern "C" const char* __lsan_default_suppressions() { return "leak:libcares.so"; }
