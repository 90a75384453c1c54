#include "broker/cluster/nodes/node_id_claims.h"

#include <fmt/format.h>

#include "common/status.h"

namespace garam {

void NodeIdClaims::OnReached(NodeId node, Incarnation incarnation, MonoTime asked_at) {
  Holder& holder = holders_[node];
  if (holder.incarnation != incarnation) {
    holder = {.incarnation = incarnation};
  } else if (asked_at > holder.rival_since) {
    // The response to an earlier handshake may be that of a process that has ended since.
    holder.is_confirmed = true;
  }
}

absl::Status NodeIdClaims::Admit(NodeId node, Incarnation incarnation, MonoTime now) {
  const auto found = holders_.find(node);
  if (found == holders_.end() || found->second.incarnation == incarnation) return absl::OkStatus();
  Holder& holder = found->second;
  if (holder.rival != incarnation) {
    holder = {.incarnation = holder.incarnation, .rival = incarnation, .rival_since = now};
  }
  if (holder.is_confirmed) {
    return MakeError(
        Errc::kInvalidRequest,
        fmt::format("another broker with node.id {} is running: give this broker a unique node.id",
                    node.value()));
  }
  return MakeError(
      Errc::kTimedOut,
      fmt::format("checking whether another broker with node.id {} is running", node.value()));
}

bool NodeIdClaims::NeedsHandshake(NodeId node) const {
  const auto found = holders_.find(node);
  return found != holders_.end() && found->second.rival != Incarnation(0) &&
         !found->second.is_confirmed;
}

Incarnation NodeIdClaims::HolderOf(NodeId node) const {
  const auto found = holders_.find(node);
  return found == holders_.end() ? Incarnation(0) : found->second.incarnation;
}

}  // namespace garam
