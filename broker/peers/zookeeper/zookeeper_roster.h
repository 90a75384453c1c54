// The roster of brokers, stored as znodes under the chroot:
//
//   /garam/brokers/ID               persistent; the broker's control address
//   /garam/running/ID-INCARNATION   ephemeral; its cluster id, or empty while it has none
//
// Threads: the session's. Errors: those of ZooKeeperSession.
#pragma once

#include <string>

#include "absl/status/statusor.h"
#include "broker/peers/zookeeper/zookeeper_session.h"
#include "coordinator/metadata/formation/discovery.h"

namespace garam {

// Writes only if the entries for `self` are missing or outdated, so most calls only read.
absl::StatusOr<Roster> RegisterAndRead(ZooKeeperSession& session, const std::string& chroot,
                                       const NodeIdentity& self);

}  // namespace garam
