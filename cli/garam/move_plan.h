// Plans replica assignments with as few moves as possible.
//
// Threads: any.
#pragma once

#include <cstdint>
#include <map>
#include <string>
#include <vector>

#include "absl/status/statusor.h"
#include "cli/garam/cluster_view.h"

namespace garam::cli {

struct Placement {
  std::string topic;
  int32_t partition = 0;
  std::vector<int32_t> replicas;  // The first is the preferred leader.
  bool may_move = true;           // If false, the partition only counts as load.

  friend bool operator==(const Placement&, const Placement&) = default;
};

struct TargetBroker {
  std::string rack{};
  bool is_up = true;  // A broker that is down keeps its replicas, but gets no new ones.
};

struct MoveGoal {
  std::map<int32_t, TargetBroker> brokers;  // The brokers that may hold replicas.
  size_t replicas = 0;                      // The replication factor; 0 leaves it unchanged.
  bool is_even = false;                     // Also balance replicas and leaders across the brokers.
};

// Returns the new placements of the partitions that change. A new replica goes to a rack that has
// none yet, and there to the least loaded broker. Fails if there are too few brokers.
absl::StatusOr<std::vector<Placement>> PlanMoves(std::vector<Placement> placements,
                                                 const MoveGoal& goal);

}  // namespace garam::cli
