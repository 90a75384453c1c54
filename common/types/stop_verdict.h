// Whether a broker can stop now, and if not, why (docs/design/safe-stops.md).
//
// Threads: plain values.
#pragma once

#include <cstddef>
#include <cstdint>
#include <string>
#include <vector>

#include "common/ids.h"

namespace garam {

// A partition that would not accept writes with acks=all after the stop.
struct StopObstacle {
  std::string topic;  // Empty for the cluster metadata.
  int32_t partition = 0;
  std::string reason;  // It names no topic.

  std::string Text() const {
    if (topic.empty()) return "cluster metadata: " + reason;
    return topic + "-" + std::to_string(partition) + ": " + reason;
  }
};

struct StopObstacles {
  static constexpr size_t kExamplesMax = 10;

  size_t count = 0;
  std::vector<StopObstacle> examples{};
};

enum class StopAnswer { kYes, kNo, kUnknown };

struct StopVerdict {
  // The partitions that will tolerate the stop once other nodes have returned or caught up.
  StopObstacles blocking{};
  // The partitions that never tolerate it, such as those with one replica.
  StopObstacles unprotected{};
  // Why these two may be incomplete. Empty if they are complete. It names no topic.
  std::string unknown{};
  // The nodes that have been told to stop, and wait until they can.
  std::vector<NodeId> waiting{};
  // Those of them that have claimed the next stop. They count as down.
  std::vector<NodeId> claiming{};

  StopAnswer Answer(bool allows_unprotected) const {
    if (blocking.count > 0 || (unprotected.count > 0 && !allows_unprotected)) {
      return StopAnswer::kNo;
    }
    return unknown.empty() ? StopAnswer::kYes : StopAnswer::kUnknown;
  }
};

}  // namespace garam
