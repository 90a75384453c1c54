// The check that every connection and call between two nodes must pass.
//
// Threads: any. Pure.
#pragma once

#include <cstdint>

#include "absl/status/status.h"
#include "absl/strings/str_cat.h"
#include "common/status.h"
#include "coordinator/metadata/image/formation_types.h"

namespace garam {

// Compares two values of NodeIdentity::formation_id. kInconsistentClusterId.
inline absl::Status CheckFormationIds(uint64_t own, uint64_t peer) {
  if (own == 0 || peer == 0 || own == peer) return absl::OkStatus();
  return MakeError(Errc::kInconsistentClusterId,
                   "the nodes belong to two clusters that were formed separately");
}

// A blank node agrees with every cluster. kInconsistentClusterId.
inline absl::Status CheckSameCluster(const NodeIdentity& self, const NodeIdentity& peer) {
  if (!self.cluster_id.empty() && !peer.cluster_id.empty() && self.cluster_id != peer.cluster_id) {
    return MakeError(Errc::kInconsistentClusterId,
                     absl::StrCat("broker ", peer.node.value(), " belongs to cluster ",
                                  peer.cluster_id, ", this broker to ", self.cluster_id));
  }
  return CheckFormationIds(self.formation_id, peer.formation_id);
}

}  // namespace garam
