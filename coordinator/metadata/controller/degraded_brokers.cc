#include "coordinator/metadata/controller/degraded_brokers.h"

#include <set>
#include <utility>

namespace garam {

void AvoidDegradedBrokers(int32_t replicas, absl::FunctionRef<bool(NodeId)> is_degraded,
                          ControllerTurn& turn) {
  if (replicas != 1 && replicas != 2) return;
  std::erase_if(turn.live, [&](NodeId node) { return turn.image->FindBroker(node) == nullptr; });
  const auto avoid = [&](absl::FunctionRef<bool(NodeId)> is_unfit) {
    for (const auto& [node, broker] : turn.image->brokers()) {
      if (is_unfit(node) && std::cmp_greater(turn.live.size(), replicas)) turn.live.erase(node);
    }
  };
  avoid([&view = turn.replicas](NodeId node) {
    return view.full.contains(node) || view.hung.contains(node);
  });
  avoid(is_degraded);
}

}  // namespace garam
