#include "broker/peers/grpc/control_service.h"

#include <utility>
#include <vector>

#include "absl/strings/numbers.h"
#include "broker/peers/grpc/control_convert.h"
#include "broker/peers/grpc/pair_receiver.h"
#include "broker/peers/grpc/status_map.h"
#include "broker/peers/grpc/unary_answer.h"
#include "broker/peers/same_cluster.h"
#include "common/status.h"

namespace garam {
namespace {

absl::Status CheckCallersCluster(const ControlService::Context& context,
                                 const grpc::CallbackServerContext& call) {
  const auto found = call.client_metadata().find(kFormationIdKey);
  if (found == call.client_metadata().end()) return absl::OkStatus();  // An older release.
  uint64_t id = 0;
  return absl::SimpleAtoi(absl::string_view(found->second.data(), found->second.size()), &id)
             ? CheckFormationIds(context.self().formation_id, id)
             : MakeError(Errc::kInvalidRequest, "the formation id is not a number");
}

// Calls `handle(answer)` on this thread, unless the caller belongs to another cluster.
template <class Reply, class Handle>
grpc::ServerUnaryReactor* ServeMember(const ControlService::Context& context,
                                      const grpc::CallbackServerContext& call, Reply* reply,
                                      Handle handle) {
  auto [answer, reactor] = UnaryAnswer<Reply>::Make(reply);
  if (const absl::Status status = CheckCallersCluster(context, call); status.ok()) {
    handle(std::move(answer));
  } else {
    answer.Finish(status);
  }
  return reactor;
}

// Like ServeMember, but calls `handle(events, answer)` on executor 0.
template <class Reply, class Handle>
grpc::ServerUnaryReactor* ServeMemberInCore(const ControlService::Context& context,
                                            const grpc::CallbackServerContext& call, Reply* reply,
                                            Handle handle) {
  return ServeMember(context, call, reply, [&](UnaryAnswer<Reply> answer) {
    context.executor.Post([&events = context.events, run = std::move(handle),
                           kept = std::move(answer)]() mutable { run(events, std::move(kept)); });
  });
}

}  // namespace

grpc::ServerBidiReactor<control::Envelope, control::Welcome>* ControlService::Pair(
    grpc::CallbackServerContext* /*call*/) {
  return new PairReceiver(context_);  // Ends itself.
}

grpc::ServerUnaryReactor* ControlService::Handshake(grpc::CallbackServerContext* /*call*/,
                                                    const control::Hello* request,
                                                    control::Welcome* reply) {
  auto [answer, reactor] = UnaryAnswer<control::Welcome>::Make(reply);
  const NodeIdentity self = context_->self();
  const NodeIdentity peer = FromProto(request->self());
  if (absl::Status status = Meet(*request, self).status(); !status.ok()) {
    context_->refusals.Refused("the handshake", peer.node, status);
    answer.Finish(status);
    return reactor;
  }
  context_->executor.Post([context = context_, peer, kept = std::move(answer)]() mutable {
    absl::StatusOr<NodeIdentity> own = context->events.OnHandshake(peer);
    kept.Finish(own.status(), [&](control::Welcome& welcome) {
      welcome = MakeWelcome(*own, context->stream_port());
    });
    if (own.ok()) context->on_peer(peer);
  });
  return reactor;
}

grpc::ServerUnaryReactor* ControlService::FetchFullState(grpc::CallbackServerContext* call,
                                                         const control::FullStateRequest* request,
                                                         control::FullStateReply* reply) {
  RangeHashes known;
  for (const auto& range : request->known()) known[RaftGroupId(range.first)] = range.second;
  auto handle = [known = std::move(known)](PeerEvents& events, auto answer) {
    const FullState state = events.OnFullStateAsked(known);
    answer.Finish(absl::OkStatus(), [&](control::FullStateReply& to) { ToProto(state, to); });
  };
  return ServeMemberInCore(*context_, *call, reply, std::move(handle));
}

grpc::ServerUnaryReactor* ControlService::CallController(grpc::CallbackServerContext* call,
                                                         const control::ControllerRequest* request,
                                                         control::ControllerReply* reply) {
  auto handle = [bytes = request->request()](PeerEvents& events, auto answer) mutable {
    events.OnControllerCall(
        std::move(bytes), [kept = std::move(answer)](absl::StatusOr<std::string> result) mutable {
          kept.Finish(result.status(),
                      [&](control::ControllerReply& to) { to.set_reply(*std::move(result)); });
        });
  };
  return ServeMemberInCore(*context_, *call, reply, std::move(handle));
}

grpc::ServerUnaryReactor* ControlService::FetchFormation(grpc::CallbackServerContext* /*call*/,
                                                         const control::FormationRequest* request,
                                                         control::FormationReply* reply) {
  auto [answer, reactor] = UnaryAnswer<control::FormationReply>::Make(reply);
  context_->executor.Post(
      [context = context_, asked = *request, kept = std::move(answer)]() mutable {
        if (asked.has_sender()) {
          context->events.OnAnnounced({FromProto(asked.sender()), NodeId(asked.to())});
        }
        const FormationStatus status = context->events.OnFormationAsked();
        kept.Finish(absl::OkStatus(), [&](control::FormationReply& to) { ToProto(status, to); });
      });
  return reactor;
}

grpc::ServerUnaryReactor* ControlService::OfferFormation(grpc::CallbackServerContext* /*call*/,
                                                         const control::FormationOffer* request,
                                                         control::FormationAccepted* reply) {
  auto [answer, reactor] = UnaryAnswer<control::FormationAccepted>::Make(reply);
  context_->executor.Post([context = context_, proposal = FromProto(request->proposal()),
                           kept = std::move(answer)]() mutable {
    context->events.OnFormationOffered(
        std::move(proposal),
        [kept = std::move(kept)](absl::Status status) mutable { kept.Finish(status); });
  });
  return reactor;
}

grpc::ServerUnaryReactor* ControlService::CopyLog(grpc::CallbackServerContext* call,
                                                  const control::CopyRequest* request,
                                                  control::CopyReply* reply) {
  auto handle = [asked = FromProto(*request)](PeerEvents& events, auto answer) {
    events.OnCopyAsked(asked, [kept = std::move(answer)](absl::StatusOr<CopyReply> result) mutable {
      kept.Finish(result.status(), [&](control::CopyReply& to) {
        to.set_bytes(std::move(result->bytes));
        to.set_snapshot(std::move(result->snapshot));
        to.set_is_urgent(result->is_urgent);
      });
    });
  };
  return ServeMemberInCore(*context_, *call, reply, std::move(handle));
}

grpc::ServerUnaryReactor* ControlService::ElectUncleanly(
    grpc::CallbackServerContext* call, const control::UncleanElectionRequest* request,
    control::UncleanElectionReply* reply) {
  std::vector<RaftGroupId> groups(request->groups().begin(), request->groups().end());
  auto handle = [groups = std::move(groups)](PeerEvents& events, auto answer) mutable {
    events.OnUncleanElectionsRequested(std::move(groups));
    answer.Finish(absl::OkStatus());
  };
  return ServeMemberInCore(*context_, *call, reply, std::move(handle));
}

grpc::ServerUnaryReactor* ControlService::Survey(grpc::CallbackServerContext* call,
                                                 const control::SurveyRequest* request,
                                                 control::SurveyReply* reply) {
  auto handle = [question = FromProto(*request)](PeerEvents& events, auto answer) mutable {
    events.OnMetricsRequest(
        std::move(question),
        [kept = std::move(answer)](const absl::StatusOr<MetricsResponse>& result) mutable {
          kept.Finish(result.status(), [&](control::SurveyReply& to) { ToProto(*result, to); });
        });
  };
  return ServeMemberInCore(*context_, *call, reply, std::move(handle));
}

grpc::ServerUnaryReactor* ControlService::Transactions(grpc::CallbackServerContext* call,
                                                       const control::TransactionsRequest* request,
                                                       control::TransactionsReply* reply) {
  auto handle = [calls = FromProto(*request)](PeerEvents& events, auto answer) mutable {
    events.OnTransactionsAsked(
        std::move(calls),
        [kept = std::move(answer)](const absl::StatusOr<TransactionCallResults>& result) mutable {
          kept.Finish(result.status(),
                      [&](control::TransactionsReply& to) { ToProto(*result, to); });
        });
  };
  return ServeMemberInCore(*context_, *call, reply, std::move(handle));
}

grpc::ServerUnaryReactor* ControlService::Relay(grpc::CallbackServerContext* call,
                                                const control::RelayRequest* request,
                                                control::RelayReply* reply) {
  return ServeMember(*context_, *call, reply, [&](UnaryAnswer<control::RelayReply> answer) {
    const std::optional<SecurityProtocol> protocol =
        SecurityProtocolNamed(request->security_protocol());
    if (on_relayed_ == nullptr || !protocol.has_value()) {
      return answer.Finish(
          MakeError(Errc::kInvalidRequest, "this node cannot handle the relayed request"));
    }
    on_relayed_({{request->user(), request->address(), *protocol, request->login_method()},
                 request->frame()},
                [kept = std::move(answer)](absl::StatusOr<std::string> frame) mutable {
                  kept.Finish(frame.status(),
                              [&](control::RelayReply& to) { to.set_frame(*std::move(frame)); });
                });
  });
}

}  // namespace garam
