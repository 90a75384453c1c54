#include "broker/cluster/cluster_announcer.h"

#include <utility>

#include "broker/config/config_listeners.h"
#include "coordinator/metadata/formation.h"
#include "coordinator/metadata/formation_conflict.h"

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
    if (available.contains(target.node)) {
      target.is_member = false;
    } else if (is_urgent) {
      Announce(target);
    } else if (now >= target.sent_at + kRelaxedAnnounceInterval) {
      const bool is_running = target.is_member || running_.contains(target.node);
      if (is_running || target.node == kNoNode || options_.may_return(target.node))
        Announce(target);
    }
  }
  next_tick_.ArmNoLaterThan(
      now + (may_become_urgent ? Formation::kRoundInterval : kRelaxedAnnounceInterval));
}

void ClusterAnnouncer::Announce(Target& target) {
  if (std::exchange(target.in_flight, true)) return;
  target.sent_at = options_.clock.Mono();
  const auto on_response = [this, &target](const absl::StatusOr<FormationStatus>& response) {
    target.in_flight = target.is_member = false;
    if (!response.ok()) return;
    if (target.configured != kNoNode && target.configured != response->self.node) return;
    target.node = response->self.node;
    target.is_member = IsSameCluster(options_.status().proposal, response->proposal);
    options_.on_response(*response);
  };
  control_->Announce(target.address.host, target.address.port,
                     {options_.status(), target.configured}, lifetime_.Guard(on_response));
}

}  // namespace garam
