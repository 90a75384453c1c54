#include "broker/peers/grpc/control_plane.h"

#include <fcntl.h>
#include <grpc/support/log.h>
#include <grpcpp/create_channel.h>
#include <grpcpp/security/server_credentials.h>
#include <grpcpp/server_builder.h>
#include <netinet/in.h>
#include <netinet/tcp.h>
#include <sys/socket.h>

#include <algorithm>
#include <map>
#include <mutex>
#include <system_error>
#include <utility>

#include "absl/strings/str_cat.h"
#include "broker/peers/grpc/control_convert.h"
#include "broker/peers/grpc/grpc_deadline.h"
#include "broker/peers/grpc/status_map.h"
#include "common/logging.h"
#include "common/status.h"

namespace garam {
namespace {

// A piece of a segment may wait for a slow disk; nobody waits for it.
constexpr Duration kCopyTimeout = Millis(30'000);

// A connection to an address stays open this long after a response, for the next poll.
constexpr Duration kPolledLinger = Millis(500);

constexpr int kRequestBytesMax = 64 << 20;

// gRPC's own lines, which it would print for every refused connection, are for debugging only.
void QuietGrpc() {
  gpr_set_log_function([](gpr_log_func_args* args) { LogDebug("gRPC: {}", args->message); });
}

// gRPC 1.51 ends its callback threads when the last channel and server are gone, and aborts when
// one of those very threads drops the last. So one channel that goes nowhere is never dropped; a
// call binds it to the threads.
void KeepGrpcThreads() {
  struct Keeper {
    std::shared_ptr<ControlPeer::Stub> stub;
    grpc::ClientContext context;
    control::Hello request;
    control::Welcome reply;
  };
  // Volatile: a pointer that nobody reads would be optimised away, and the keeper be a leak.
  [[maybe_unused]] static Keeper* volatile keeper = [] {
    auto* made = new Keeper();
    made->stub = control::Control::NewStub(grpc::CreateChannel("ipv4:0.0.0.0:0", nullptr));
    made->stub->async()->Handshake(&made->context, &made->request, &made->reply,
                                   [](const grpc::Status&) {});
    return made;
  }();
}

template <class Request, class Reply>
struct UnaryCall {
  grpc::ClientContext context;
  std::shared_ptr<ControlPeer::Stub> stub;
  Request request;
  Reply reply;
};

}  // namespace

// The peers by id; shared with what executor 0 has queued.
class ControlPlane::Peers {
 public:
  std::shared_ptr<ControlPeer> Find(NodeId node) const {
    std::lock_guard lock(mutex_);
    auto peer = peers_.find(node);
    return peer == peers_.end() ? nullptr : peer->second;
  }
  // Puts `peer` (or nothing) in the place of `node`; returns what was there.
  std::shared_ptr<ControlPeer> Exchange(NodeId node, std::shared_ptr<ControlPeer> peer) {
    std::lock_guard lock(mutex_);
    std::shared_ptr<ControlPeer> old = std::exchange(peers_[node], std::move(peer));
    if (peers_[node] == nullptr) peers_.erase(node);
    return old;
  }
  std::map<NodeId, std::shared_ptr<ControlPeer>> TakeAll() {
    std::lock_guard lock(mutex_);
    return std::exchange(peers_, {});
  }
  // Returns the peer of a recent call to `address` if it is still connected, or else a new one,
  // which has no backoff.
  template <class Make>
  std::shared_ptr<ControlPeer> At(const std::string& address, Make make) {
    std::lock_guard lock(polled_mutex_);
    std::erase_if(polled_, [](const auto& entry) { return entry.second.expired(); });
    std::shared_ptr<ControlPeer> peer = polled_[address].lock();
    if (peer == nullptr || !peer->channel()->connected()) polled_[address] = peer = make();
    return peer;
  }

 private:
  mutable std::mutex mutex_;
  std::map<NodeId, std::shared_ptr<ControlPeer>> peers_;
  std::mutex polled_mutex_;
  std::map<std::string, std::weak_ptr<ControlPeer>> polled_;
};

ControlPlane::ControlPlane(ControlOptions options, Executor& executor, PeerEvents& events)
    : options_(std::move(options)),
      executor_(executor),
      events_(events),
      calls_(std::make_shared<ClientCalls>()),
      peers_(std::make_shared<Peers>()) {
  QuietGrpc();
}

ControlPlane::~ControlPlane() { Stop(); }

void ControlPlane::Start() {
  KeepGrpcThreads();
  auto on_peer = [peers = peers_](const NodeIdentity& identity) {
    if (auto peer = peers->Find(identity.node)) peer->Wake(identity.start_id);
  };
  service_ = std::make_unique<ControlService>(
      std::make_shared<const ControlService::Context>(executor_, events_, options_.self,
                                                      options_.stream_port, on_peer),
      options_.on_relayed);
  grpc::ServerBuilder builder;
  acceptor_ = builder.experimental().AddExternalConnectionAcceptor(
      grpc::ServerBuilder::experimental_type::ExternalConnectionType::FROM_FD,
      grpc::InsecureServerCredentials());
  builder.AddChannelArgument(GRPC_ARG_HTTP2_BDP_PROBE, 0);
  builder.AddChannelArgument(GRPC_ARG_HTTP2_MIN_RECV_PING_INTERVAL_WITHOUT_DATA_MS, 1000);
  builder.AddChannelArgument(GRPC_ARG_HTTP2_MAX_PING_STRIKES, 0);
  builder.SetMaxReceiveMessageSize(kRequestBytesMax);
  builder.RegisterService(service_.get());
  server_ = builder.BuildAndStart();
}

void ControlPlane::Adopt(int descriptor) {
  // gRPC sets these only on the sockets that it accepts itself.
  const int on = 1;
  setsockopt(descriptor, IPPROTO_TCP, TCP_NODELAY, &on, sizeof(on));
  fcntl(descriptor, F_SETFL, fcntl(descriptor, F_GETFL) | O_NONBLOCK);
  grpc::experimental::ExternalConnectionAcceptor::NewConnectionParameters connection;
  connection.fd = descriptor;
  acceptor_->HandleNewConnection(&connection);
}

void ControlPlane::Stop() {
  if (std::exchange(stopped_, true)) return;
  for (auto& [node, peer] : peers_->TakeAll()) {
    executor_.Post([ended = std::move(peer)] { ended->Close(); });
  }
  calls_->CancelAll();
  if (server_ != nullptr) server_->Shutdown(GrpcDeadline(Duration::zero()));
}

std::shared_ptr<ControlPeer> ControlPlane::MakePeer(PeerAddress address) const {
  KeepGrpcThreads();  // Not before there is a peer: a cluster of one has no use for them.
  return std::make_shared<ControlPeer>(
      std::move(address),
      ControlPeer::Context{executor_, events_, options_.self, options_.backoff_min,
                           options_.backoff_max, calls_, options_.tunnels});
}

void ControlPlane::SetPeer(PeerAddress address) {
  std::shared_ptr<ControlPeer> old = peers_->Find(address.node);
  if (stopped_ || (old != nullptr && old->address().host == address.host &&
                   old->address().control_port == address.control_port)) {
    return;
  }
  const NodeId node = address.node;
  auto peer = MakePeer(std::move(address));
  old = peers_->Exchange(node, peer);
  executor_.Post([old = std::move(old), peer = std::move(peer)] {
    if (old != nullptr) old->CloseAsReplaced();
    peer->Open();
  });
}

void ControlPlane::RemovePeer(NodeId node) {
  auto old = peers_->Exchange(node, nullptr);
  if (old == nullptr) return;
  executor_.Post([old = std::move(old)] { old->Close(); });
}

void ControlPlane::Handshake(NodeId node, Duration timeout,
                             absl::AnyInvocable<void(HandshakeResult) &&> done) {
  executor_.Post([peer = peers_->Find(node), timeout, done = std::move(done)]() mutable {
    if (peer != nullptr) return peer->Handshake(timeout, std::move(done));
    HandshakeResult result;
    result.outcome = HandshakeOutcome::kRejected;
    result.reason = "no such peer";
    std::move(done)(std::move(result));
  });
}

std::shared_ptr<PairStream> ControlPlane::StreamTo(NodeId node) const {
  auto peer = peers_->Find(node);
  return peer == nullptr ? nullptr : peer->stream();
}

void ControlPlane::Redial(NodeId node) {
  auto peer = peers_->Find(node);
  if (peer == nullptr) return;
  executor_.Post([peer = std::move(peer)] { peer->Redial(); });
}

void ControlPlane::SendHeartbeat(NodeId node, const Heartbeat& heartbeat) {
  if (auto stream = StreamTo(node)) stream->SendHeartbeat(heartbeat);
}

void ControlPlane::SendRaft(NodeId node, std::vector<GroupMessage> messages) {
  if (auto stream = StreamTo(node)) stream->SendRaft(messages);
}

void ControlPlane::PushLeaderStates(NodeId node, std::vector<LeaderState> states) {
  if (auto stream = StreamTo(node)) stream->SendLeaderStates(states);
}

// One unary call over the pair's channel, or another of `channel_of`. `start(async, context,
// request, reply, callback)` makes it; `done(status, reply)` runs on executor 0.
template <class Request, class Reply, class Begin, class Done>
void ControlPlane::Call(const std::shared_ptr<ControlPeer>& peer, Duration timeout, Request request,
                        Begin start, Done done, ChannelOf channel_of) {
  auto call = std::make_shared<UnaryCall<Request, Reply>>();
  auto shared_done = std::make_shared<Done>(std::move(done));
  const auto finish = [&executor = executor_, call, shared_done](const absl::Status& status) {
    executor.Post([call, shared_done, status] { (*shared_done)(status, call->reply); });
  };
  if (peer == nullptr) {
    return finish(
        MakeError(Errc::kBrokerIdNotRegistered, "that broker is not a peer of this broker"));
  }
  call->request = std::move(request);
  call->context.set_deadline(GrpcDeadline(timeout));
  call->context.AddMetadata(kFormationIdKey, absl::StrCat(options_.self().formation_id));
  auto send = [calls = calls_, call, start, finish](ControlChannel::StubResult stub) {
    if (!stub.ok()) return finish(absl::UnavailableError(stub.status().message()));
    call->stub = *std::move(stub);
    if (!calls->Add(&call->context)) {
      return finish(MakeError(Errc::kShuttingDown, "the broker is stopping"));
    }
    start(call->stub->async(), &call->context, &call->request, &call->reply,
          [calls, call, finish](grpc::Status status) {
            finish(FromGrpcStatus(status));
            calls->Remove(&call->context);
          });
  };
  ((*peer).*channel_of)()->WithStub(timeout, std::move(send));
}

void ControlPlane::FetchFullState(NodeId node, RangeHashes known,
                                  absl::AnyInvocable<void(absl::StatusOr<FullState>) &&> done) {
  using Reply = control::FullStateReply;
  control::FullStateRequest request;
  for (const auto& [range, hash] : known) (*request.mutable_known())[range.value()] = hash;
  Call<control::FullStateRequest, Reply>(
      peers_->Find(node), options_.call_timeout, std::move(request),
      [](auto* async, auto... args) { async->FetchFullState(args...); },
      [done = std::move(done)](const absl::Status& status, const Reply& reply) mutable {
        if (!status.ok()) return std::move(done)(status);
        std::move(done)(FromProto(reply));
      });
}

void ControlPlane::CallController(NodeId node, std::string request, Duration timeout,
                                  absl::AnyInvocable<void(absl::StatusOr<std::string>) &&> done) {
  using Reply = control::ControllerReply;
  control::ControllerRequest message;
  message.set_request(std::move(request));
  Call<control::ControllerRequest, Reply>(
      peers_->Find(node), timeout, std::move(message),
      [](auto* async, auto... args) { async->CallController(args...); },
      [done = std::move(done)](const absl::Status& status, Reply& reply) mutable {
        if (status.ok()) return std::move(done)(std::move(*reply.mutable_reply()));
        // The controller that we knew cannot be reached: there may be another in a moment.
        const bool unreachable =
            ErrcOf(status) == Errc::kUnknown && status.code() == absl::StatusCode::kUnavailable;
        std::move(done)(unreachable ? MakeError(Errc::kNoController, std::string(status.message()))
                                    : status);
      });
}

void ControlPlane::FetchFormation(
    NodeId node, absl::AnyInvocable<void(absl::StatusOr<FormationStatus>) &&> done) {
  FetchFormation(peers_->Find(node), {}, std::move(done));
}

void ControlPlane::FetchFormationAt(
    std::string host, uint16_t port,
    absl::AnyInvocable<void(absl::StatusOr<FormationStatus>) &&> done) {
  PollAddress({kNoNode, std::move(host), port}, {}, std::move(done));
}

void ControlPlane::Announce(std::string host, uint16_t port, const Announcement& announcement,
                            absl::AnyInvocable<void(absl::StatusOr<FormationStatus>) &&> done) {
  control::FormationRequest request;
  ToProto(announcement.sender, *request.mutable_sender());
  request.set_to(announcement.to.value());
  PollAddress({kNoNode, std::move(host), port}, std::move(request), std::move(done));
}

void ControlPlane::PollAddress(const PeerAddress& address, control::FormationRequest request,
                               absl::AnyInvocable<void(absl::StatusOr<FormationStatus>) &&> done) {
  const std::shared_ptr<ControlPeer> peer = peers_->At(
      absl::StrCat(address.host, ":", address.control_port), [&] { return MakePeer(address); });
  auto keep_open = [&executor = executor_, kept = peer,
                    done = std::move(done)](absl::StatusOr<FormationStatus> status) mutable {
    if (status.ok()) executor.PostAt(MonoTime::clock::now() + kPolledLinger, [kept] {});
    kept.reset();
    std::move(done)(std::move(status));
  };
  FetchFormation(peer, std::move(request), std::move(keep_open));
}

void ControlPlane::FetchFormation(
    const std::shared_ptr<ControlPeer>& peer, control::FormationRequest request,
    absl::AnyInvocable<void(absl::StatusOr<FormationStatus>) &&> done) {
  using Reply = control::FormationReply;
  Call<control::FormationRequest, Reply>(
      peer, options_.call_timeout, std::move(request),
      [](auto* async, auto... args) { async->FetchFormation(args...); },
      [done = std::move(done)](const absl::Status& status, const Reply& reply) mutable {
        if (!status.ok()) return std::move(done)(status);
        std::move(done)(FromProto(reply));
      });
}

void ControlPlane::OfferFormation(NodeId node, FormationProposal proposal,
                                  absl::AnyInvocable<void(absl::Status) &&> done) {
  using Reply = control::FormationAccepted;
  control::FormationOffer offer;
  ToProto(proposal, *offer.mutable_proposal());
  Call<control::FormationOffer, Reply>(
      peers_->Find(node), options_.call_timeout, std::move(offer),
      [](auto* async, auto... args) { async->OfferFormation(args...); },
      [done = std::move(done)](const absl::Status& status, const Reply&) mutable {
        std::move(done)(status);
      });
}

void ControlPlane::CopyLog(NodeId node, CopyRequest request, CopyDone done) {
  using Reply = control::CopyReply;
  control::CopyRequest message;
  ToProto(request, message);
  Call<control::CopyRequest, Reply>(
      peers_->Find(node), kCopyTimeout, std::move(message),
      [](auto* async, auto... args) { async->CopyLog(args...); },
      [done = std::move(done)](const absl::Status& status, Reply& reply) mutable {
        if (!status.ok()) return std::move(done)(status);
        std::move(done)(CopyReply{std::move(*reply.mutable_bytes()),
                                  std::move(*reply.mutable_snapshot()), reply.is_urgent()});
      },
      &ControlPeer::copy_channel);
}

void ControlPlane::Relay(NodeId node, RelayedRequest request, Duration timeout, RelayDone done) {
  using Reply = control::RelayReply;
  control::RelayRequest message;
  message.set_user(std::move(request.caller.user));
  message.set_address(std::move(request.caller.address));
  message.set_security_protocol(std::string(NameOf(request.caller.protocol)));
  message.set_login_method(std::move(request.caller.login_method));
  message.set_frame(std::move(request.frame));
  Call<control::RelayRequest, Reply>(
      peers_->Find(node), timeout, std::move(message),
      [](auto* async, auto... args) { async->Relay(args...); },
      [done = std::move(done)](const absl::Status& status, Reply& reply) mutable {
        if (!status.ok()) return std::move(done)(status);
        std::move(done)(std::move(*reply.mutable_frame()));
      },
      &ControlPeer::copy_channel);
}

void ControlPlane::RequestUncleanElections(NodeId node, std::vector<RaftGroupId> groups) {
  using Reply = control::UncleanElectionReply;
  control::UncleanElectionRequest message;
  for (const RaftGroupId group : groups) message.add_groups(group.value());
  Call<control::UncleanElectionRequest, Reply>(
      peers_->Find(node), options_.call_timeout, std::move(message),
      [](auto* async, auto... args) { async->ElectUncleanly(args...); },
      [node](const absl::Status& status, const Reply&) {
        if (status.ok()) return;
        LogWarn("broker {} did not accept the request for an unclean election: {}", node.value(),
                status.ToString());
      });
}

void ControlPlane::RequestMetrics(NodeId node, MetricsRequest question, MetricsDone done) {
  using Reply = control::SurveyReply;
  control::SurveyRequest message;
  ToProto(question, message);
  Call<control::SurveyRequest, Reply>(
      peers_->Find(node), options_.call_timeout, std::move(message),
      [](auto* async, auto... args) { async->Survey(args...); },
      [done = std::move(done)](const absl::Status& status, const Reply& reply) mutable {
        if (!status.ok()) return std::move(done)(status);
        std::move(done)(FromProto(reply));
      });
}

void ControlPlane::AskTransactions(NodeId node, std::vector<TransactionCall> calls,
                                   TransactionsDone done) {
  using Reply = control::TransactionsReply;
  control::TransactionsRequest message;
  ToProto(calls, message);
  Call<control::TransactionsRequest, Reply>(
      peers_->Find(node), options_.call_timeout, std::move(message),
      [](auto* async, auto... args) { async->Transactions(args...); },
      [done = std::move(done)](const absl::Status& status, const Reply& reply) mutable {
        if (!status.ok()) return std::move(done)(status);
        std::move(done)(FromProto(reply));
      });
}

}  // namespace garam
