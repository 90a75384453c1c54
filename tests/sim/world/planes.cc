#include "tests/sim/world/planes.h"

#include <memory>
#include <utility>

#include "broker/peers/same_cluster.h"
#include "common/status.h"

namespace garam::sim {
namespace {

constexpr int kPortOfNodeZero = 19000;
constexpr Duration kCallTimeout = std::chrono::seconds(1);
// No peer answers with this one.
constexpr Errc kRefused = Errc::kNoController;
// Not every time: a copy would make up for a marker that is wrongly left out.
constexpr size_t kLateMarkerEvery = 8;
constexpr size_t kLateShareCallEvery = 61;
// At least this many calls overtake a late request.
constexpr size_t kLateShareCallDistance = 3;

HandshakeResult ResultOf(const absl::StatusOr<NodeIdentity>& peer) {
  if (peer.ok()) return {HandshakeOutcome::kDone, *peer, 1, ""};
  const Errc error = ErrcOf(peer.status());
  HandshakeOutcome outcome = HandshakeOutcome::kRejected;
  if (error == kRefused) outcome = HandshakeOutcome::kRefused;
  if (error == Errc::kTimedOut) outcome = HandshakeOutcome::kTimedOut;
  return {outcome,
          {},
          0,
          std::string(peer.status().message()),
          "",
          error == Errc::kBrokerIdNotRegistered,
          error == Errc::kInconsistentClusterId};
}

}  // namespace

HostPort ControlAddressOf(NodeId node) {
  return {"host", static_cast<uint16_t>(kPortOfNodeZero + node.value())};
}

template <class Result, class Call>
void Planes::Ask(NodeId node, Duration timeout, Call call,
                 absl::AnyInvocable<void(Result) &&> done) {
  auto waiting = std::make_shared<absl::AnyInvocable<void(Result) &&>>(std::move(done));
  auto finish = [waiting](Result result) {
    if (*waiting != nullptr) std::exchange(*waiting, nullptr)(std::move(result));
  };
  // The peer may answer after these planes are gone: what runs there and on the way back holds
  // copies.
  env_.links.Call(
      env_.self, node, timeout,
      [core = env_.core, node, call, finish](const Links::Back& back) {
        call(core(node).events(), [back, finish](Result result) {
          back([finish, result = std::move(result)]() mutable { finish(std::move(result)); });
        });
      },
      [finish](bool refused) {
        finish(MakeError(refused ? kRefused : Errc::kTimedOut, "no response"));
      });
}

template <class Result, class Call>
void Planes::AskMember(NodeId node, Duration timeout, Call call,
                       absl::AnyInvocable<void(Result) &&> done) {
  const uint64_t own = env_.core(env_.self).identity().formation_id;
  Ask(
      node, timeout,
      [core = env_.core, node, own, call = std::move(call)](PeerEvents& events, auto reply) {
        const absl::Status same = CheckFormationIds(core(node).identity().formation_id, own);
        same.ok() ? call(events, reply) : reply(same);
      },
      std::move(done));
}

bool Planes::Tell(NodeId node, size_t channel, std::function<void(PeerEvents&)> tell) {
  if (removed_.contains(node)) return false;
  return env_.links.Send(
      env_.self, node, channel,
      [core = env_.core, node, tell = std::move(tell)] { tell(core(node).events()); });
}

void Planes::Handshake(NodeId node, Duration timeout,
                       absl::AnyInvocable<void(HandshakeResult) &&> done) {
  Ask<absl::StatusOr<NodeIdentity>>(
      node, timeout,
      [own = env_.core(env_.self).identity()](PeerEvents& events, auto reply) {
        reply(events.OnHandshake(own));
      },
      [done = std::move(done)](const absl::StatusOr<NodeIdentity>& peer) mutable {
        std::move(done)(ResultOf(peer));
      });
}

void Planes::SendHeartbeat(NodeId node, const Heartbeat& heartbeat) {
  const StartId start = env_.core(env_.self).identity().start_id;
  Tell(node, kControlChannel, [from = env_.self, start, heartbeat](PeerEvents& events) {
    events.OnHeartbeat(from, start, heartbeat);
  });
}

void Planes::SendRaft(NodeId node, std::vector<GroupMessage> messages) {
  env_.on_send(messages);
  Tell(node, kControlChannel,
       [from = env_.self, messages = std::move(messages)](PeerEvents& events) {
         events.OnRaft(from, messages);
       });
}

void Planes::PushLeaderStates(NodeId node, std::vector<LeaderState> states) {
  Tell(node, kControlChannel, [from = env_.self, states = std::move(states)](PeerEvents& events) {
    events.OnLeaderStates(from, states);
  });
}

void Planes::FetchFullState(NodeId node, RangeHashes known,
                            absl::AnyInvocable<void(absl::StatusOr<FullState>) &&> done) {
  AskMember(
      node, kCallTimeout,
      [known = std::move(known)](PeerEvents& events, auto reply) {
        reply(events.OnFullStateAsked(known));
      },
      std::move(done));
}

void Planes::CallController(NodeId node, std::string request, Duration timeout,
                            absl::AnyInvocable<void(absl::StatusOr<std::string>) &&> done) {
  AskMember(
      node, timeout,
      [request](PeerEvents& events, auto reply) { events.OnControllerCall(request, reply); },
      std::move(done));
}

void Planes::FetchFormation(NodeId node,
                            absl::AnyInvocable<void(absl::StatusOr<FormationStatus>) &&> done) {
  Ask(
      node, kCallTimeout, [](PeerEvents& events, auto reply) { reply(events.OnFormationAsked()); },
      std::move(done));
}

void Planes::FetchFormationAt(std::string /*host*/, uint16_t port,
                              absl::AnyInvocable<void(absl::StatusOr<FormationStatus>) &&> done) {
  FetchFormation(NodeId(port - kPortOfNodeZero), std::move(done));
}

void Planes::Announce(std::string /*host*/, uint16_t port, const Announcement& announcement,
                      absl::AnyInvocable<void(absl::StatusOr<FormationStatus>) &&> done) {
  Ask(
      NodeId(port - kPortOfNodeZero), kCallTimeout,
      [announcement](PeerEvents& events, auto reply) {
        events.OnAnnounced(announcement);
        reply(events.OnFormationAsked());
      },
      std::move(done));
}

void Planes::OfferFormation(NodeId node, FormationProposal proposal,
                            absl::AnyInvocable<void(absl::Status) &&> done) {
  Ask(
      node, kCallTimeout,
      [proposal](PeerEvents& events, auto reply) { events.OnFormationOffered(proposal, reply); },
      std::move(done));
}

void Planes::CopyLog(NodeId node, CopyRequest request, CopyDone done) {
  AskMember(
      node, kCallTimeout,
      [request](PeerEvents& events, auto reply) { events.OnCopyAsked(request, reply); },
      std::move(done));
}

void Planes::RequestUncleanElections(NodeId node, std::vector<RaftGroupId> groups) {
  Tell(node, kControlChannel, [groups = std::move(groups)](PeerEvents& events) {
    events.OnUncleanElectionsRequested(groups);
  });
}

void Planes::RequestMetrics(NodeId node, MetricsRequest question, MetricsDone done) {
  AskMember(
      node, kCallTimeout,
      [question](PeerEvents& events, auto reply) { events.OnMetricsRequest(question, reply); },
      std::move(done));
}

// A call that was given up and repeated may still arrive. The worst time for a marker is when the
// producer's next transaction is open.
std::vector<TransactionCall> Planes::LateMarkers(const std::vector<TransactionCall>& calls) {
  std::vector<TransactionCall> late;
  for (const TransactionCall& call : calls) {
    const auto* const marker = std::get_if<TransactionMarker>(&call.body);
    if (marker == nullptr) continue;
    const auto [last, first] = markers_.try_emplace({call.destination, marker->producer_id}, call);
    if (!first && ++markers_sent_ % kLateMarkerEvery == 0) late.push_back(last->second);
    last->second = call;
  }
  return late;
}

void Planes::AskTransactions(NodeId node, std::vector<TransactionCall> calls,
                             TransactionsDone done) {
  std::vector<TransactionCall> late = LateMarkers(calls);
  AskMember(
      node, kCallTimeout,
      [late = std::move(late), calls = std::move(calls)](PeerEvents& events, auto reply) {
        if (!late.empty()) events.OnTransactionsAsked(late, [](const auto&) {});
        events.OnTransactionsAsked(calls, reply);
      },
      std::move(done));
}

// A request arrives at most once, but it may arrive after its call has failed and the caller has
// sent later ones.
bool Planes::SendShare(NodeId to, size_t shard, const ShareMessage& message) {
  const auto send = [&](const ShareMessage& sent) {
    return Tell(to, 1 + shard, [from = env_.self, shard, sent](PeerEvents& events) {
      events.OnShareMessage(from, shard, sent);
    });
  };
  if (message.is_response) return send(message);
  const size_t phase = ++share_calls_ % kLateShareCallEvery;
  if (env_.delays_share_calls && phase == 0 && late_share_requests_.emplace(to, message).second) {
    return false;
  }
  const bool is_sent = send(message);
  if (phase >= kLateShareCallDistance) {
    if (const auto late = late_share_requests_.extract(to)) send(late.mapped());
  }
  return is_sent;
}

bool Planes::Send(NodeId to, size_t shard, std::vector<GroupMessage> messages) {
  env_.on_send(messages);
  if (env_.withholds_metadata != nullptr && env_.withholds_metadata(to)) {
    std::erase_if(messages, [](const GroupMessage& one) { return one.group == kMetadataGroup; });
  }
  return Tell(to, 1 + shard,
              [from = env_.self, shard, messages = std::move(messages)](PeerEvents& events) {
                events.OnStreamMessages(from, shard, messages);
              });
}

}  // namespace garam::sim
