// Plans replica assignments that copy few bytes (docs/brokers.md, "How reassign plans").
//
// Threads: any.
#pragma once

#include <cstdint>
#include <map>
#include <string>
#include <vector>

#include "absl/status/statusor.h"
#include "client/admin/cluster_view.h"

namespace garam::admin {

struct Placement {
  std::string topic;
  int32_t partition = 0;
  std::vector<int32_t> replicas;  // The first is the preferred leader.
  bool may_move = true;           // If false, the partition only counts as load.
  int64_t bytes = 0;              // The size of one replica.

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
// none yet, and there to the least loaded broker. Large partitions are balanced by bytes, and small
// ones by the brokers' replica counts. Planning again from the result changes nothing. Fails if
// there are too few brokers.
//
// If `steps` is given, it receives the number of moves that were considered.
absl::StatusOr<std::vector<Placement>> PlanMoves(std::vector<Placement> placements,
                                                 const MoveGoal& goal, int64_t* steps = nullptr);

}  // namespace garam::admin
