#include "broker/peers/wire/peer_check.h"

#include <algorithm>

#include "absl/strings/str_cat.h"
#include "broker/peers/same_cluster.h"
#include "common/status.h"

namespace garam {

absl::Status CheckPeer(const NodeIdentity& self, const NodeIdentity& peer, ProtocolRange theirs) {
  const ProtocolRange ours;
  if (theirs.min > ours.max || theirs.max < ours.min) {
    return MakeError(
        Errc::kUnsupportedVersion,
        absl::StrCat("broker ", peer.node.value(), " supports peer protocol versions ", theirs.min,
                     " to ", theirs.max, ", this broker ", ours.min, " to ", ours.max,
                     theirs.min > ours.max ? ": upgrade this broker" : ": upgrade that broker"));
  }
  RETURN_IF_ERROR(CheckSameCluster(self, peer));
  if (self.node == peer.node && self.incarnation != peer.incarnation) {
    return MakeError(Errc::kInvalidRequest,
                     absl::StrCat("another broker also has node.id ", peer.node.value(),
                                  ": node ids must be unique"));
  }
  return absl::OkStatus();
}

uint16_t AgreedProtocol(ProtocolRange theirs) { return std::min(theirs.max, ProtocolRange().max); }

absl::Status CheckReached(NodeId meant, NodeId reached) {
  if (meant == reached) return absl::OkStatus();
  return MakeError(Errc::kInvalidRequest, absl::StrCat("the address of broker ", meant.value(),
                                                       " reaches broker ", reached.value()));
}

}  // namespace garam
