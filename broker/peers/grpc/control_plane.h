// The gRPC plane between brokers: PeerControl, and the server that peers call.
//
// Threads:   as PeerControl says; Start and Stop on the owner's thread.
// Ownership: the executor and `events` outlive the plane and what executor 0 has queued for it.
#pragma once

#include <grpcpp/server.h>
#include <grpcpp/server_builder.h>

#include <functional>
#include <memory>
#include <string>
#include <string_view>
#include <vector>

#include "absl/status/status.h"
#include "broker/peers/grpc/client_calls.h"
#include "broker/peers/grpc/control_peer.h"
#include "broker/peers/grpc/control_service.h"
#include "broker/peers/peers.h"
#include "broker/peers/relayed_request.h"
#include "broker/peers/tunnel_dialer.h"
#include "common/executor.h"

namespace garam {

struct ControlOptions {
  Duration backoff_min = Millis(50);
  Duration backoff_max = Millis(500);
  Duration call_timeout = Millis(2000);  // Of calls that name none.
  // Who we are now; the cluster id appears when a cluster forms. Any thread.
  std::function<NodeIdentity()> self;
  // Where our entry streams listen; peers learn it from the handshake. Any thread.
  std::function<uint16_t()> stream_port;
  // Makes the outgoing connections if they are secured. It outlives what executor 0 has queued.
  TunnelDialer* tunnels = nullptr;
  // Handles the Kafka requests of other brokers' consoles. Any thread.
  RelayHandler on_relayed{};
};

class ControlPlane final : public PeerControl {
 public:
  // `executor` is the cluster's, number 0.
  ControlPlane(ControlOptions options, Executor& executor, PeerEvents& events);
  ~ControlPlane() override;

  // Starts the server. It has no port of its own, because it shares one with other protocols.
  void Start();
  // Whether a connection that begins with these bytes is for this plane.
  static bool IsPreface(std::string_view bytes) { return bytes.starts_with("PRI"); }
  // Serves a connected socket, and closes it later. Any thread, between Start and Stop.
  void Adopt(int descriptor);
  // Cancels what is under way, in and out, and waits until it has ended. Executor 0 may go on and
  // be told of ends that were already queued. Idempotent.
  void Stop();

  void SetPeer(PeerAddress address) override;
  void RemovePeer(NodeId node) override;
  void Handshake(NodeId node, Duration timeout,
                 absl::AnyInvocable<void(HandshakeResult) &&> done) override;
  void Redial(NodeId node) override;
  void SendHeartbeat(NodeId node, const Heartbeat& heartbeat) override;
  void SendRaft(NodeId node, std::vector<GroupMessage> messages) override;
  void PushLeaderStates(NodeId node, std::vector<LeaderState> states) override;
  void FetchFullState(NodeId node, RangeHashes known,
                      absl::AnyInvocable<void(absl::StatusOr<FullState>) &&> done) override;
  void CallController(NodeId node, std::string request, Duration timeout,
                      absl::AnyInvocable<void(absl::StatusOr<std::string>) &&> done) override;
  void FetchFormation(NodeId node,
                      absl::AnyInvocable<void(absl::StatusOr<FormationStatus>) &&> done) override;
  void FetchFormationAt(std::string host, uint16_t port,
                        absl::AnyInvocable<void(absl::StatusOr<FormationStatus>) &&> done) override;
  void Announce(std::string host, uint16_t port, const Announcement& announcement,
                absl::AnyInvocable<void(absl::StatusOr<FormationStatus>) &&> done) override;
  void OfferFormation(NodeId node, FormationProposal proposal,
                      absl::AnyInvocable<void(absl::Status) &&> done) override;
  void CopyLog(NodeId node, CopyRequest request, CopyDone done) override;
  void RequestUncleanElections(NodeId node, std::vector<RaftGroupId> groups) override;
  void RequestMetrics(NodeId node, MetricsRequest question, MetricsDone done) override;
  void AskTransactions(NodeId node, std::vector<TransactionCall> calls,
                       TransactionsDone done) override;

  // Has the gateway of `node` handle the request. It uses the connection of CopyLog, so that
  // heartbeats and votes do not wait for records. An older release responds with an error.
  void Relay(NodeId node, RelayedRequest request, Duration timeout, RelayDone done);

 private:
  class Peers;

  std::shared_ptr<PairStream> StreamTo(NodeId node) const;
  std::shared_ptr<ControlPeer> MakePeer(PeerAddress address) const;
  void FetchFormation(const std::shared_ptr<ControlPeer>& peer, control::FormationRequest request,
                      absl::AnyInvocable<void(absl::StatusOr<FormationStatus>) &&> done);
  void PollAddress(const PeerAddress& address, control::FormationRequest request,
                   absl::AnyInvocable<void(absl::StatusOr<FormationStatus>) &&> done);
  using ChannelOf = std::shared_ptr<ControlChannel> (ControlPeer::*)() const;
  template <class Request, class Reply, class Begin, class Done>
  void Call(const std::shared_ptr<ControlPeer>& peer, Duration timeout, Request request,
            Begin start, Done done, ChannelOf channel_of = &ControlPeer::channel);

  const ControlOptions options_;
  Executor& executor_;
  PeerEvents& events_;
  const std::shared_ptr<ClientCalls> calls_;
  bool stopped_ = false;
  std::unique_ptr<ControlService> service_;
  std::unique_ptr<grpc::experimental::ExternalConnectionAcceptor> acceptor_;
  std::unique_ptr<grpc::Server> server_;
  const std::shared_ptr<Peers> peers_;
};

}  // namespace garam
