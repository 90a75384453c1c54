#include "broker/cluster/formation/cluster_announcer.h"

#include <utility>

#include "broker/config/config_listeners.h"
#include "coordinator/metadata/formation/formation.h"
#include "coordinator/metadata/formation/formation_conflict.h"

namespace garam {
namespace {

// If one of the named nodes is a member, the others find the cluster through it.
constexpr Duration kRelaxedAnnounceInterval = Millis(1000);

}  // namespace

ClusterAnnouncer::ClusterAnnouncer(Options options)
    : options_(std::move(options)), next_tick_(options_.executor, [this] { Tick(); }) {}

void ClusterAnnouncer::Add(NodeId node, const HostPort& address) {
  Target& target = targets_[node == kNoNode ? address.ToString() : std::to_string(node.value())];
  target.address = address;
  target.configured = target.node = node;
}

void ClusterAnnouncer::SetRunning(const std::vector<ListedNode>& nodes) {
  running_.clear();
  for (const ListedNode& listed : nodes) {
    const absl::StatusOr<HostPort> address = ParseHostPort(listed.control_address);
    if (!address.ok()) continue;
    Add(listed.node, *address);
    running_.insert(listed.node);
  }
}

void ClusterAnnouncer::Start(PeerControl& control) {
  control_ = &control;
  cluster_ = options_.status().proposal;
  next_tick_.ArmNoLaterThan(options_.clock.Mono() + Formation::kRoundInterval);
}

void ClusterAnnouncer::Stop() {
  lifetime_.End();
  next_tick_.Cancel();
}

void ClusterAnnouncer::Tick() {
  const MonoTime now = options_.clock.Mono();
  const std::set<NodeId> available = options_.available();
  bool is_urgent = true;
  bool may_become_urgent = !targets_.empty();
  for (const auto& [key, target] : targets_) {
    if (target.is_member || available.contains(target.node)) is_urgent = false;
    if (target.node == options_.self) may_become_urgent = false;
  }
  for (auto& [key, target] : targets_) {
    const bool may_form_alone = IsOnlyFounder(target) && target.node != options_.self;
    may_become_urgent |= may_form_alone;
    if (available.contains(target.node)) {
      target.is_member = target.has_cluster_id = false;
      continue;
    }
    const bool is_expected = target.node == kNoNode || MayInvite(target);
    const bool has_no_other_way = is_urgent || (may_form_alone && !target.is_member);
    const bool is_due = now >= target.sent_at + kRelaxedAnnounceInterval;
    if ((is_expected && has_no_other_way) || (is_due && (is_expected || is_urgent)))
      Contact(target);
  }
  next_tick_.ArmNoLaterThan(
      now + (may_become_urgent ? Formation::kRoundInterval : kRelaxedAnnounceInterval));
}

// The configuration of such a node may list no other node that it could ask.
bool ClusterAnnouncer::IsOnlyFounder(const Target& target) const {
  if (cluster_.voters.size() != 1) return false;
  const FormationVoter& founder = cluster_.voters.front();
  return target.node == founder.node || target.address.ToString() == founder.control_address;
}

bool ClusterAnnouncer::MayInvite(const Target& target) const {
  return target.has_cluster_id || running_.contains(target.node) ||
         options_.may_return(target.node);
}

// An unknown or unregistered node is only queried, because it may be forming an unrelated cluster.
void ClusterAnnouncer::Contact(Target& target) {
  if (std::exchange(target.in_flight, true)) return;
  target.sent_at = options_.clock.Mono();
  const NodeId invited = MayInvite(target) ? target.node : kNoNode;
  auto on_response =
      lifetime_.Guard([this, &target, invited](const absl::StatusOr<FormationStatus>& response) {
        target.in_flight = target.is_member = target.has_cluster_id = false;
        if (!response.ok()) return;
        if (target.configured != kNoNode && target.configured != response->self.node) return;
        target.node = response->self.node;
        target.is_member = IsSameCluster(cluster_, response->proposal);
        target.has_cluster_id = response->proposal.cluster_id == cluster_.cluster_id;
        options_.on_response(*response);
        if (invited == kNoNode && target.node != kNoNode && MayInvite(target)) Contact(target);
      });
  const HostPort& at = target.address;
  if (invited == kNoNode)
    return control_->FetchFormationAt(at.host, at.port, std::move(on_response));
  control_->Announce(at.host, at.port, {options_.status(), invited}, std::move(on_response));
}

}  // namespace garam
