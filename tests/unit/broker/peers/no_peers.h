// Peer transports that drop every message and never complete a call. Use them in tests that involve
// no other broker, or derive from them to override only the calls that matter.
#pragma once

#include <utility>
#include <vector>

#include "broker/peers/peers.h"

namespace garam {

class NoPeers : public PeerControl, public PeerStreams {
 public:
  void SetPeer(PeerAddress) override {}
  void RemovePeer(NodeId) override {}
  void Handshake(NodeId, Duration, absl::AnyInvocable<void(HandshakeResult) &&>) override {}
  void Redial(NodeId) override {}
  void SendHeartbeat(NodeId, const Heartbeat&) override {}
  void SendRaft(NodeId, std::vector<GroupMessage>) override {}
  void PushLeaderStates(NodeId, std::vector<LeaderState>) override {}
  void FetchFullState(NodeId, RangeHashes,
                      absl::AnyInvocable<void(absl::StatusOr<FullState>) &&>) override {}
  void CallController(NodeId, std::string, Duration,
                      absl::AnyInvocable<void(absl::StatusOr<std::string>) &&>) override {}
  void FetchFormation(NodeId,
                      absl::AnyInvocable<void(absl::StatusOr<FormationStatus>) &&>) override {}
  void FetchFormationAt(std::string, uint16_t,
                        absl::AnyInvocable<void(absl::StatusOr<FormationStatus>) &&>) override {}
  void Announce(std::string, uint16_t, const Announcement&,
                absl::AnyInvocable<void(absl::StatusOr<FormationStatus>) &&>) override {}
  void OfferFormation(NodeId, FormationProposal,
                      absl::AnyInvocable<void(absl::Status) &&>) override {}
  void CopyLog(NodeId, CopyRequest, CopyDone) override {}
  void RequestUncleanElections(NodeId, std::vector<RaftGroupId>) override {}
  void RequestMetrics(NodeId, MetricsRequest, MetricsDone) override {}
  void AskTransactions(NodeId, std::vector<TransactionCall>, TransactionsDone) override {}
  bool Send(NodeId, size_t, std::vector<GroupMessage>) override { return false; }
  bool SendShare(NodeId, size_t, const ShareMessage&) override { return false; }
};

}  // namespace garam
