#include "broker/cluster/survivor_watch.h"

#include <algorithm>
#include <optional>
#include <utility>
#include <variant>

#include "absl/strings/str_cat.h"
#include "broker/replica/leaderless_report.h"
#include "common/mutation.h"
#include "coordinator/metadata/controller/recovery.h"
#include "raft/limits.h"

namespace garam {
namespace {

// An ordinary election ends before this many checks have found no controller.
constexpr int kChecksOfElection = 2;
// A node connects and reports within this many checks.
constexpr int kChecksToReport = 2;
constexpr int kChecksBetweenQueries = 3;
constexpr Duration kQuorumCallTimeout = Millis(900);

}  // namespace

SurvivorWatch::SurvivorWatch(Options options) : options_(std::move(options)) {}

void SurvivorWatch::Check(PeerControl& control) {
  const Replica* const replica = options_.metadata.replica();
  if (replica == nullptr) return;
  if (replica->core().has_live_leader()) {
    options_.leaders.leaderless().Set(replica->core().self(), kMetadataGroup, std::nullopt);
    leaderless_checks_ = quiet_checks_ = 0;
    running_.clear();
    settled_ = false;
  } else {
    CheckWithoutController(*replica);
  }
  const NodeId controller = options_.leaders.Get(kMetadataGroup).leader;
  if (!MayBeLeftOut() || controller == kNoNode) {
    was_missing_ = false;
    return;
  }
  control.CallController(
      controller, EncodeControllerRequest(DescribeQuorum()), kQuorumCallTimeout,
      lifetime_.Guard([this](const absl::StatusOr<std::string>& bytes) { OnQuorum(bytes); }));
}

void SurvivorWatch::CheckWithoutController(const Replica& replica) {
  const raft::Core& core = replica.core();
  const LogIndex applied = options_.metadata.image()->applied_index();
  LeaderlessReplica report = LeaderlessReportOf(replica);
  // After a power loss, the stored image can be ahead of the log.
  report.high_watermark = Offset(std::min(applied, core.commit_index()).value());
  options_.leaders.leaderless().Set(core.self(), kMetadataGroup, report);
  if (++leaderless_checks_ < kChecksOfElection || !IsRegistered()) return;
  // The controller of a recovery sends nothing to a node that its metadata lacks.
  if (leaderless_checks_ % kChecksBetweenQueries == 0) options_.nodes.AskAround();

  const ReplicaView view = options_.replicas();
  if (options_.nodes.AddCallers() || !std::ranges::includes(running_, view.running)) {
    quiet_checks_ = 0;
  }
  // An emptied broker responds but sends no heartbeats, so it comes and goes. It counts only once.
  for (const auto& [node, theirs] : view.reports(kMetadataGroup)) {
    if (theirs.last_index > LogIndex(0)) running_.erase(node);
  }
  running_.insert(view.running.begin(), view.running.end());
  settled_ = quiet_checks_++ >= kChecksToReport;
  const NodeId newer = NodeWithNewerMetadata(applied, view);
  if (newer == kNoNode) return;
  // Only a controller admits a node to the history of a recovery.
  if (raft::RecoveredBetween(core.last_term(), view.reports(kMetadataGroup)[newer].last_term))
    return;
  options_.metadata.CopyFrom(newer);
}

bool SurvivorWatch::IsRegistered() const {
  const std::shared_ptr<const MetadataImage> image = options_.metadata.image();
  const BrokerImage* const registered = image->FindNode(options_.nodes.self().node);
  return registered != nullptr && registered->incarnation == options_.nodes.self().incarnation;
}

bool SurvivorWatch::MayBeLeftOut() const {
  const Replica* const replica = options_.metadata.replica();
  if (replica == nullptr || Mutated(Mutation::kUnknownDiskAdmitted)) return false;
  const Term term = options_.leaders.Get(kMetadataGroup).term;
  // Only members receive entries. Just after a start, the image may still lack the registration.
  const bool was_member = replica->core().last_index() > LogIndex(0) || IsRegistered();
  return was_member && raft::RecoveredBetween(replica->core().last_term(), term);
}

void SurvivorWatch::OnQuorum(const absl::StatusOr<std::string>& bytes) {
  if (!bytes.ok() || !MayBeLeftOut()) return;  // The next check asks again.
  const absl::StatusOr<ControllerReply> reply = DecodeControllerReply(*bytes);
  const auto* const quorum = reply.ok() ? std::get_if<QuorumState>(&reply->result) : nullptr;
  if (quorum == nullptr) return;
  const NodeIdentity& self = options_.nodes.self();
  const bool is_missing = std::ranges::none_of(quorum->members, [&self](const auto& member) {
    return member.node == self.node && member.incarnation == self.incarnation;
  });
  // A new controller may still have to add a node that registered just before the loss.
  if (!std::exchange(was_missing_, is_missing) || !is_missing) return;
  options_.on_fenced(absl::StrCat(
      "the cluster was recovered without this data directory of broker ", self.node.value()));
}

}  // namespace garam
