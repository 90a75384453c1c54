// Both planes over authenticated connections, on real sockets.
#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <boost/asio/read.hpp>
#include <boost/asio/write.hpp>
#include <future>
#include <memory>
#include <string>
#include <tuple>
#include <vector>

#include "broker/asio/shared_port.h"
#include "broker/peers/auth/control_tunnels.h"
#include "broker/peers/auth/peer_authenticator.h"
#include "broker/peers/grpc/control_plane.h"
#include "broker/peers/streams/replication_plane.h"
#include "common/testing/status_matchers.h"
#include "security/tls/authority.h"
#include "tests/unit/broker/peers/fake_peer_events.h"

namespace garam {
namespace {

constexpr size_t kTestPendingMax = 16;

template <class Result, class Call>
Result ResultOf(Call call) {
  std::promise<Result> promise;
  std::future<Result> future = promise.get_future();
  call([kept = std::move(promise)](Result result) mutable { kept.set_value(std::move(result)); });
  return future.get();
}

// A node with two shards, and with a port of its own for replication.
class SecuredNode {
 public:
  SecuredNode(int id, const PeerSecuritySettings& settings, uint16_t port = 0,
              Duration timeout = kTestDeadline * 2)
      : core(NodeIdentity{NodeId(id), Incarnation(1), StartId(port + 1u), "cluster"}) {
    for (ShardLoop* loop : {&shard0_, &shard1_, &tunnel_loop_}) loop->Start();
    PeerAuthenticator::Options options;
    options.shards = {&shard0_, &shard1_};
    options.control_loop = &tunnel_loop_;
    options.timeout = timeout;
    options.pending_max = kTestPendingMax;
    options.on_accepted = [this](PeerRoute route, std::unique_ptr<ByteStream> stream) {
      if (route.plane == PeerPlane::kControl) {
        return control->Adopt(tunnels_->Open(std::move(stream)).value().descriptor);
      }
      streams->AdoptAuthenticated(route.shard, std::move(stream));
    };
    options.on_refused = [this](const std::string&, const std::string& cause) {
      core.Note<void>([&] { refusals_ += cause; });
    };
    authenticator_ =
        std::make_unique<PeerAuthenticator>(PeerCredentials::Open(settings).value(), options);
    tunnels_ = std::make_unique<ControlTunnels>(tunnel_loop_, *authenticator_);
    StartPlanes(options.shards);
    EXPECT_THAT(port_.Listen({.host = "127.0.0.1", .port = port}), IsOk());
    port_.Start();
  }
  ~SecuredNode() {
    port_.Close();
    streams->Stop();
    authenticator_->Stop();
    control->Stop();
    tunnels_->Stop();
    shard0_.RunAndWait([] {});
    for (ShardLoop* loop : {&tunnel_loop_, &shard1_, &shard0_}) loop->Stop();
  }

  PeerAddress address() const {
    return {core.self().node, "127.0.0.1", port_.port(), streams->port()};
  }
  void ConnectTo(const SecuredNode& other) {
    control->SetPeer(other.address());
    streams->SetPeer(other.address());
  }
  HandshakeResult Handshake(int node, Duration timeout = kTestDeadline) {
    return ResultOf<HandshakeResult>(
        [&](auto done) { control->Handshake(NodeId(node), timeout, std::move(done)); });
  }
  bool SendOnShardOne(int node, const GroupMessage& message) {
    bool sent = false;
    shard1_.RunAndWait([&] { sent = streams->Send(NodeId(node), 1, {message}); });
    return sent;
  }
  ::testing::AssertionResult Reaches(int node) {
    return core.WaitUntil([&] {
      return !core.control_open[NodeId(node)].empty() &&
             !core.stream_open[{NodeId(node), 0}].empty() &&
             !core.stream_open[{NodeId(node), 1}].empty();
    });
  }
  ::testing::AssertionResult Reports(const std::string& cause) {
    return core.WaitUntil([&] { return refusals_.contains(cause); });
  }
  bool HasOpenedAStream() {
    return core.Look<bool>([&] { return !core.control_open.empty() || !core.stream_open.empty(); });
  }

  FakePeerEvents core;

 private:
  void StartPlanes(const std::vector<ShardLoop*>& shards) {
    ControlOptions control_options;
    control_options.call_timeout = kTestDeadline;
    control_options.self = [this] { return core.self(); };
    control_options.stream_port = [this] { return streams->port(); };
    if (authenticator_->initiates()) control_options.tunnels = tunnels_.get();
    control = std::make_unique<ControlPlane>(control_options, shard0_, core);
    ReplicationOptions stream_options;
    stream_options.listen_host = "127.0.0.1";
    stream_options.self = control_options.self;
    stream_options.authenticator = authenticator_.get();
    streams = std::make_unique<ReplicationPlane>(stream_options, shards, core);
    EXPECT_THAT(streams->Listen(), IsOk());
    control->Start();
    streams->Start();
  }

  std::string refusals_;  // Guarded by the mutex of `core`.
  ShardLoop shard0_{"shard-0"};
  ShardLoop shard1_{"shard-1"};
  ShardLoop tunnel_loop_{"tunnels"};
  std::unique_ptr<PeerAuthenticator> authenticator_;
  std::unique_ptr<ControlTunnels> tunnels_;
  SharedPort port_{shard0_, "control", [this](std::string_view first_bytes, TcpSocket& socket) {
                     if (authenticator_->Screen(first_bytes, socket)) {
                       control->Adopt(socket.release());
                     }
                     return TcpListener::Delay{};
                   }};

 public:
  std::unique_ptr<ControlPlane> control;
  std::unique_ptr<ReplicationPlane> streams;
};

class SecuredPlanesTest : public ::testing::Test {
 protected:
  PeerSecuritySettings WithCertificate(const std::string& name, const std::string& secret = "") {
    const tls::KeyMaterial material = authority_.Issue({.common_name = name}).value();
    return {.mode = PeerSecurityMode::kRequire,
            .tls = PeerSecuritySettings::Tls{.settings = tls::InlineSettings(material)},
            .secret = secret};
  }
  // A connection that has sent a preamble, has received the offer, and then stays silent.
  TcpSocket Stall(const SecuredNode& node) {
    const PeerPolicy policy{.offered = {.secret = true}};
    const ConnectingHandshake handshake(policy, {}, "");
    TcpSocket socket(context_);
    socket.connect({boost::asio::ip::address_v4::loopback(), node.address().control_port});
    boost::asio::write(socket, boost::asio::buffer(handshake.preamble()));
    std::string offer(kPeerOfferBytes, '\0');
    boost::asio::read(socket, boost::asio::buffer(offer));
    return socket;
  }
  static bool IsClosed(TcpSocket& socket) {
    char byte = 0;
    boost::system::error_code error;
    socket.read_some(boost::asio::buffer(&byte, 1), error);
    return error.failed();
  }

  const tls::Authority authority_ = tls::Authority::Create({.common_name = "CA"}).value();
  const PeerSecuritySettings secret_{.secret = "secret"};
  boost::asio::io_context context_;
};

TEST_F(SecuredPlanesTest, LargeMessagesCrossBothPlanesWithEachProtection) {
  const std::string large(size_t{8} << 20, 'x');
  for (const PeerSecuritySettings& settings :
       {secret_, WithCertificate("broker"), WithCertificate("broker", "secret")}) {
    SecuredNode one(1, settings);
    SecuredNode two(2, settings);
    two.core.Set([&] { two.core.copy_answer = CopyReply{large, ""}; });
    one.ConnectTo(two);
    ASSERT_TRUE(one.Reaches(2));
    const auto copy = ResultOf<absl::StatusOr<CopyReply>>(
        [&](auto done) { one.control->CopyLog(NodeId(2), {}, std::move(done)); });
    ASSERT_THAT(copy.status(), IsOk());
    EXPECT_TRUE(copy->bytes == large);
    raft::Append append;
    append.entries.push_back({LogIndex(1), Term(1), EntryKind::kBatch, Bytes::Copy(large)});
    ASSERT_TRUE(one.SendOnShardOne(2, {RaftGroupId(7), append}));
    EXPECT_TRUE(two.core.WaitUntil([&] {
      const std::vector<GroupMessage>& got = two.core.stream_messages;
      return !got.empty() &&
             std::get<raft::Append>(got[0].message).entries[0].bytes.view() == large;
    }));
  }
}

TEST_F(SecuredPlanesTest, AHostNameIsResolvedAndItsAddressIsReported) {
  SecuredNode one(1, secret_);
  SecuredNode two(2, secret_);
  one.control->SetPeer({NodeId(2), "localhost", two.address().control_port});
  const HandshakeResult result = one.Handshake(2);
  EXPECT_EQ(result.outcome, HandshakeOutcome::kDone);
  EXPECT_EQ(result.ip_address, "127.0.0.1");
}

TEST_F(SecuredPlanesTest, AWrongSecretAClientsCertificateAndAnOpenNodeReachNothing) {
  const std::vector<std::tuple<PeerSecuritySettings, PeerSecuritySettings, std::string>> cases = {
      {secret_, PeerSecuritySettings{.secret = "guess"}, "different secrets"},
      {secret_, PeerSecuritySettings(), "did not authenticate as a node"},
      {WithCertificate("broker", "secret"), secret_, "requires TLS"},
      {WithCertificate("broker"),
       [&] {
         PeerSecuritySettings alice = WithCertificate("alice");
         alice.principals = {"CN=broker"};
         return alice;
       }(),
       "CN=alice does not identify a node"}};
  for (const auto& [own, other, cause] : cases) {
    SecuredNode node(1, own);
    SecuredNode stranger(2, other);
    stranger.streams->SetPeer(node.address());
    EXPECT_TRUE(node.Reports(cause)) << cause;
    stranger.control->SetPeer(node.address());
    EXPECT_EQ(stranger.Handshake(1).outcome, HandshakeOutcome::kTimedOut) << cause;
    const PeerAddress address = node.address();
    const auto formation = ResultOf<absl::StatusOr<FormationStatus>>([&](auto done) {
      stranger.control->FetchFormationAt(address.host, address.control_port, std::move(done));
    });
    EXPECT_FALSE(formation.ok()) << cause;
    EXPECT_FALSE(stranger.HasOpenedAStream()) << cause;
  }
}

TEST_F(SecuredPlanesTest, NodesOfAdjacentRoundsReachEachOther) {
  const auto round = [&](PeerSecurityMode mode) {
    PeerSecuritySettings settings = WithCertificate("broker");
    settings.mode = mode;
    return settings;
  };
  const std::vector<PeerSecuritySettings> rounds = {
      PeerSecuritySettings(), round(PeerSecurityMode::kAccept), round(PeerSecurityMode::kConnect),
      round(PeerSecurityMode::kRequire)};
  for (size_t i = 1; i < rounds.size(); ++i) {
    SecuredNode one(1, rounds[i - 1]);
    SecuredNode two(2, rounds[i]);
    one.ConnectTo(two);
    two.ConnectTo(one);
    EXPECT_TRUE(one.Reaches(2)) << i;
    EXPECT_TRUE(two.Reaches(1)) << i;
  }
}

TEST_F(SecuredPlanesTest, NodesReachEachOtherWhileTheSecretChanges) {
  SecuredNode one(1, {.secret = "old", .accepted_secret = "new"});
  SecuredNode two(2, {.secret = "new", .accepted_secret = "old"});
  one.ConnectTo(two);
  two.ConnectTo(one);
  EXPECT_TRUE(one.Reaches(2));
  EXPECT_TRUE(two.Reaches(1));
}

TEST_F(SecuredPlanesTest, ADeadNodeIsRefusedAndItsSuccessorIsReached) {
  const PeerSecuritySettings settings = WithCertificate("broker", "secret");
  SecuredNode one(1, settings);
  auto two = std::make_unique<SecuredNode>(2, settings);
  const uint16_t port = two->address().control_port;
  one.ConnectTo(*two);
  ASSERT_TRUE(one.Reaches(2));
  two.reset();
  ASSERT_TRUE(one.core.WaitUntil([&] { return !one.core.control_open[NodeId(2)].back(); }));
  EXPECT_EQ(one.Handshake(2).outcome, HandshakeOutcome::kRefused);
  two = std::make_unique<SecuredNode>(2, settings, port);
  EXPECT_TRUE(one.core.WaitUntil([&] { return bool(one.core.control_open[NodeId(2)].back()); }));
}

TEST_F(SecuredPlanesTest, StalledHandshakesAreDisplacedAndLockNobodyOut) {
  SecuredNode one(1, secret_);
  SecuredNode two(2, secret_);
  std::vector<TcpSocket> stalled;
  for (size_t i = 0; i < 3 * kTestPendingMax; ++i) stalled.push_back(Stall(two));
  EXPECT_TRUE(two.Reports("too many connections"));
  for (size_t i = 0; i < 2 * kTestPendingMax; ++i) EXPECT_TRUE(IsClosed(stalled[i]));
  one.ConnectTo(two);
  EXPECT_TRUE(one.Reaches(2));
}

TEST_F(SecuredPlanesTest, AStalledHandshakeEndsAtItsDeadline) {
  SecuredNode node(1, secret_, 0, Millis(200));
  TcpSocket stalled = Stall(node);
  EXPECT_TRUE(IsClosed(stalled));
  EXPECT_TRUE(node.Reports("in time"));
}

}  // namespace
}  // namespace garam
