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

grpc::ServerUnaryReactor* ControlService::RefuseOtherCluster(
    grpc::CallbackServerContext& call) const {
  const auto found = call.client_metadata().find(kFormationIdKey);
  if (found == call.client_metadata().end()) return nullptr;  // An older release.
  uint64_t id = 0;
  const absl::Status status =
      absl::SimpleAtoi(absl::string_view(found->second.data(), found->second.size()), &id)
          ? CheckFormationIds(context_->self().formation_id, id)
          : MakeError(Errc::kInvalidRequest, "the formation id is not a number");
  if (status.ok()) return nullptr;
  grpc::ServerUnaryReactor* const reactor = call.DefaultReactor();
  reactor->Finish(ToGrpcStatus(status));
  return reactor;
}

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
  if (auto* const refused = RefuseOtherCluster(*call)) return refused;
  auto [answer, reactor] = UnaryAnswer<control::FullStateReply>::Make(reply);
  RangeHashes known;
  for (const auto& range : request->known()) known[RaftGroupId(range.first)] = range.second;
  context_->executor.Post(
      [context = context_, known = std::move(known), kept = std::move(answer)]() mutable {
        const FullState state = context->events.OnFullStateAsked(known);
        kept.Finish(absl::OkStatus(), [&](control::FullStateReply& to) { ToProto(state, to); });
      });
  return reactor;
}

grpc::ServerUnaryReactor* ControlService::CallController(grpc::CallbackServerContext* call,
                                                         const control::ControllerRequest* request,
                                                         control::ControllerReply* reply) {
  if (auto* const refused = RefuseOtherCluster(*call)) return refused;
  auto [answer, reactor] = UnaryAnswer<control::ControllerReply>::Make(reply);
  context_->executor.Post(
      [context = context_, bytes = request->request(), kept = std::move(answer)]() mutable {
        context->events.OnControllerCall(
            std::move(bytes), [kept = std::move(kept)](absl::StatusOr<std::string> result) mutable {
              kept.Finish(result.status(),
                          [&](control::ControllerReply& to) { to.set_reply(*std::move(result)); });
            });
      });
  return reactor;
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
  if (auto* const refused = RefuseOtherCluster(*call)) return refused;
  auto [answer, reactor] = UnaryAnswer<control::CopyReply>::Make(reply);
  context_->executor.Post(
      [context = context_, asked = FromProto(*request), kept = std::move(answer)]() mutable {
        context->events.OnCopyAsked(
            asked, [kept = std::move(kept)](absl::StatusOr<CopyReply> result) mutable {
              kept.Finish(result.status(), [&](control::CopyReply& to) {
                to.set_bytes(std::move(result->bytes));
                to.set_snapshot(std::move(result->snapshot));
              });
            });
      });
  return reactor;
}

grpc::ServerUnaryReactor* ControlService::ElectUncleanly(
    grpc::CallbackServerContext* call, const control::UncleanElectionRequest* request,
    control::UncleanElectionReply* reply) {
  if (auto* const refused = RefuseOtherCluster(*call)) return refused;
  auto [answer, reactor] = UnaryAnswer<control::UncleanElectionReply>::Make(reply);
  std::vector<RaftGroupId> groups(request->groups().begin(), request->groups().end());
  context_->executor.Post(
      [context = context_, groups = std::move(groups), kept = std::move(answer)]() mutable {
        context->events.OnUncleanElectionsRequested(std::move(groups));
        kept.Finish(absl::OkStatus());
      });
  return reactor;
}

grpc::ServerUnaryReactor* ControlService::Survey(grpc::CallbackServerContext* call,
                                                 const control::SurveyRequest* request,
                                                 control::SurveyReply* reply) {
  if (auto* const refused = RefuseOtherCluster(*call)) return refused;
  auto [answer, reactor] = UnaryAnswer<control::SurveyReply>::Make(reply);
  context_->executor.Post(
      [context = context_, question = FromProto(*request), kept = std::move(answer)]() mutable {
        context->events.OnMetricsRequest(
            std::move(question),
            [kept = std::move(kept)](const absl::StatusOr<MetricsResponse>& result) mutable {
              kept.Finish(result.status(), [&](control::SurveyReply& to) { ToProto(*result, to); });
            });
      });
  return reactor;
}

grpc::ServerUnaryReactor* ControlService::Transactions(grpc::CallbackServerContext* call,
                                                       const control::TransactionsRequest* request,
                                                       control::TransactionsReply* reply) {
  if (auto* const refused = RefuseOtherCluster(*call)) return refused;
  auto [answer, reactor] = UnaryAnswer<control::TransactionsReply>::Make(reply);
  context_->executor.Post(
      [context = context_, calls = FromProto(*request), kept = std::move(answer)]() mutable {
        context->events.OnTransactionsAsked(
            std::move(calls),
            [kept = std::move(kept)](const absl::StatusOr<TransactionCallResults>& result) mutable {
              kept.Finish(result.status(),
                          [&](control::TransactionsReply& to) { ToProto(*result, to); });
            });
      });
  return reactor;
}

grpc::ServerUnaryReactor* ControlService::Relay(grpc::CallbackServerContext* call,
                                                const control::RelayRequest* request,
                                                control::RelayReply* reply) {
  if (auto* const refused = RefuseOtherCluster(*call)) return refused;
  auto [answer, reactor] = UnaryAnswer<control::RelayReply>::Make(reply);
  const std::optional<SecurityProtocol> protocol =
      SecurityProtocolNamed(request->security_protocol());
  if (on_relayed_ == nullptr || !protocol.has_value()) {
    answer.Finish(MakeError(Errc::kInvalidRequest, "this node cannot handle the relayed request"));
    return reactor;
  }
  on_relayed_(
      {{request->user(), request->address(), *protocol, request->login_method()}, request->frame()},
      [kept = std::move(answer)](absl::StatusOr<std::string> frame) mutable {
        kept.Finish(frame.status(),
                    [&](control::RelayReply& to) { to.set_frame(*std::move(frame)); });
      });
  return reactor;
}

}  // namespace garam
