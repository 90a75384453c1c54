// A service where brokers that know nothing of each other register: ZooKeeper, or the simulator's
// stand-in for it.
#pragma once

#include "absl/functional/any_invocable.h"
#include "absl/status/statusor.h"
#include "coordinator/metadata/discovery.h"

namespace garam {

class MeetingPoint {
 public:
  using Done = absl::AnyInvocable<void(absl::StatusOr<Roster>) &&>;

  virtual ~MeetingPoint() = default;
  // Registers `self` permanently, marks it as running while this process does, and then reads the
  // roster. One visit at a time. `done` runs on executor 0; NotFound means an unknown host name.
  virtual void Visit(NodeIdentity self, Done done) = 0;
};

}  // namespace garam
