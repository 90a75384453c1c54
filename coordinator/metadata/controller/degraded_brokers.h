// Keeps new partitions off brokers with faults (docs/design/degraded-brokers.md).
//
// Threads: any. Pure.
#pragma once

#include <cstdint>

#include "absl/functional/function_ref.h"
#include "common/ids.h"
#include "coordinator/metadata/controller/controller.h"

namespace garam {

// A new partition with one or two `replicas` needs all of them for its first election. For those,
// removes brokers from `turn.live` while enough remain: first those whose disks are full or hang,
// and then the other degraded ones. Other partitions keep their spread over racks and leaders,
// because a placement outlasts the fault.
void AvoidDegradedBrokers(int32_t replicas, absl::FunctionRef<bool(NodeId)> is_degraded,
                          ControllerTurn& turn);

}  // namespace garam
