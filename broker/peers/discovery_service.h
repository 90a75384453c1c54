// A service through which brokers without a list of each other's addresses find each other:
// ZooKeeper, or the simulator's fake of it.
#pragma once

#include "absl/functional/any_invocable.h"
#include "absl/status/statusor.h"
#include "coordinator/metadata/formation/discovery.h"

namespace garam {

class DiscoveryService {
 public:
  using Done = absl::AnyInvocable<void(absl::StatusOr<Roster>) &&>;

  virtual ~DiscoveryService() = default;
  // Registers `self` permanently, marks it as running for the life of this process, and then reads
  // the roster. Only one call may be in flight. `done` runs on executor 0; NotFound means an
  // unknown host name.
  virtual void Refresh(NodeIdentity self, Done done) = 0;
};

}  // namespace garam
