// The roster of a meeting point, as znodes under the chroot:
//
//   /garam/brokers/ID               permanent; the broker's control address
//   /garam/running/ID-INCARNATION   ephemeral; its cluster id, or nothing while it is blank
//
// Threads: the session's. Errors: as the session's.
#pragma once

#include <string>

#include "absl/status/statusor.h"
#include "broker/peers/zookeeper/zookeeper_session.h"
#include "coordinator/metadata/discovery.h"

namespace garam {

// Writes only if the roster does not show `self` as it is, so most visits only read.
absl::StatusOr<Roster> RegisterAndRead(ZooKeeperSession& session, const std::string& chroot,
                                       const NodeIdentity& self);

}  // namespace garam
