// The deliberate bugs in the handling of degraded nodes. They continue the list in
// common/mutation.h.
#pragma once

#include "common/mutation.h"

namespace garam::raft {

constexpr Mutation DegradedMutation(int number) {
  return static_cast<Mutation>(static_cast<int>(Mutation::kCount) + number);
}

inline constexpr Mutation kDegradedLeaderStays = DegradedMutation(1);
inline constexpr Mutation kHungLeaderFollowed = DegradedMutation(2);
inline constexpr Mutation kOneWayPeerIsUp = DegradedMutation(3);
inline constexpr Mutation kDisksNotCompared = DegradedMutation(4);
inline constexpr Mutation kDegradedStaysInIsr = DegradedMutation(5);

}  // namespace garam::raft
