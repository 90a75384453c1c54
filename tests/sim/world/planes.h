// The two planes between brokers that all live in the test's process, over links that the test
// provides: links that are slow and break in the simulator, and immediate ones in unit tests.
//
// Threads: the test's one. Ownership: they die with their broker; what they send refers to neither.
#pragma once

#include <cstddef>
#include <functional>
#include <map>
#include <set>
#include <string>
#include <utility>
#include <vector>

#include "broker/broker_core.h"
#include "broker/peers/peers.h"
#include "common/executor.h"

namespace garam::sim {

// Channel 0 is the control plane; 1 + s are the entries of shard s.
inline constexpr size_t kControlChannel = 0;

// Where the simulated node listens for the others.
HostPort ControlAddressOf(NodeId node);

class Links {
 public:
  // Runs a task at the caller, unless its process has ended.
  using Back = std::function<void(Task)>;

  virtual ~Links() = default;
  // Runs `deliver` at `to`, after what was sent before on this channel. False, dropping it, when
  // the connection is not open.
  virtual bool Send(NodeId from, NodeId to, size_t channel, Task deliver) = 0;
  // Runs `deliver` at `to`, outside any connection; `lost` at `from` when it cannot be, at once
  // when nobody listens there, and in any case after `timeout`. Neither after the end of its
  // process.
  virtual void Call(NodeId from, NodeId to, Duration timeout,
                    std::function<void(const Back&)> deliver,
                    std::function<void(bool refused)> lost) = 0;
  // Ends the pair's control connection for another one.
  virtual void Redial(NodeId from, NodeId to) = 0;
};

class Planes final : public PeerControl, public PeerStreams {
 public:
  struct Env {
    Links& links;
    NodeId self;
    // Of a node that runs.
    std::function<BrokerCore&(NodeId)> core;
    // Sees, and may change, what replicas here say to others before it leaves.
    std::function<void(std::vector<GroupMessage>&)> on_send;
    // Whether the entry streams to the node lose the messages of group 0. May be null.
    std::function<bool(NodeId)> withholds_metadata{};
    // Whether some calls for share groups fail, and their requests arrive later.
    bool delays_share_calls = true;
  };

  explicit Planes(Env env) : env_(std::move(env)) {}

  // Both planes
  void SetPeer(PeerAddress address) override { removed_.erase(address.node); }
  void RemovePeer(NodeId node) override { removed_.insert(node); }

  // PeerControl
  void Handshake(NodeId node, Duration timeout,
                 absl::AnyInvocable<void(HandshakeResult) &&> done) override;
  void Redial(NodeId node) override { env_.links.Redial(env_.self, node); }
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

  // PeerStreams
  bool Send(NodeId to, size_t shard, std::vector<GroupMessage> messages) override;
  bool SendShare(NodeId to, size_t shard, const ShareMessage& message) override;

 private:
  // Runs `call` with the peer's events and a function that answers; `done` runs once, with the
  // answer or with the reason why there is none.
  template <class Result, class Call>
  void Ask(NodeId node, Duration timeout, Call call, absl::AnyInvocable<void(Result) &&> done);
  // The same, but a node of another cluster refuses the call.
  template <class Result, class Call>
  void AskMember(NodeId node, Duration timeout, Call call,
                 absl::AnyInvocable<void(Result) &&> done);
  bool Tell(NodeId node, size_t channel, std::function<void(PeerEvents&)> tell);
  // Copies of earlier markers that arrive just before `calls`.
  std::vector<TransactionCall> LateMarkers(const std::vector<TransactionCall>& calls);

  const Env env_;
  std::set<NodeId> removed_;
  // The last one of each partition and producer.
  std::map<std::pair<RaftGroupId, int64_t>, TransactionCall> markers_;
  size_t markers_sent_ = 0;
  size_t share_calls_ = 0;
  // By destination: a request whose call has failed, and that arrives after a later one.
  std::map<NodeId, ShareMessage> late_share_requests_;
};

}  // namespace garam::sim
