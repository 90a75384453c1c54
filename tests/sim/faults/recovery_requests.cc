#include "tests/sim/faults/recovery_requests.h"

#include <memory>
#include <set>
#include <utility>
#include <vector>

#include "absl/strings/str_cat.h"
#include "coordinator/metadata/controller/recovery.h"

namespace garam::sim {
namespace {

constexpr Duration kOperatorTimeout = std::chrono::seconds(2);

void RecoverLeaderless(World& world, SimNode& node, RecoverPartitions request) {
  const ReplicaView view = node.core().replica_view();
  node.core().image()->ForEachTopic([&](const std::shared_ptr<const TopicImage>& topic) {
    for (const PartitionImage& partition : topic->partitions) {
      if (view.leader(partition.group).first == kNoNode) request.groups.push_back(partition.group);
    }
  });
  if (request.groups.empty()) return;
  node.core().AskController(std::move(request), node.clock().Mono() + kOperatorTimeout, 0,
                            [&world](const std::vector<absl::Status>& results) {
                              for (const absl::Status& result : results) {
                                world.Trace("recover a partition: " + result.ToString());
                              }
                            });
}

void FenceAndRecover(World& world, SimNode& node, const std::set<NodeIncarnation>& lost,
                     const std::function<void()>& on_plan) {
  const std::shared_ptr<const MetadataImage> image = node.core().image();
  std::set<NodeId> named;
  for (const auto& [id, incarnation] : lost) {
    // The request would fence a broker that has joined again, if that is down at the moment.
    const BrokerImage* const registered = image->FindNode(id);
    if (registered == nullptr || registered->incarnation == incarnation) named.insert(id);
  }
  absl::StatusOr<FenceBrokers> fence = PlanFencing(*image, named, node.core().replica_view());
  world.Trace(
      absl::StrCat("node ", node.id().value(), " plans a recovery: ", fence.status().ToString()));
  if (!fence.ok()) return;
  if (fence->successor != kNoNode) on_plan();
  node.core().AskController(*std::move(fence), node.clock().Mono() + kOperatorTimeout, 0,
                            [&world, &node](const absl::Status& fenced) {
                              world.Trace("fence: " + fenced.ToString());
                              if (fenced.ok())
                                RecoverLeaderless(world, node, {.allow_empty = true});
                            });
}

}  // namespace

void RequestRecovery(World& world, SimNode& node, std::set<NodeIncarnation> lost,
                     std::function<void()> on_plan) {
  node.Deliver(0, [&world, &node, lost = std::move(lost), on_plan = std::move(on_plan)] {
    FenceAndRecover(world, node, lost, on_plan);
  });
}

void RequestUncleanLeaders(World& world, SimNode& node) {
  node.Deliver(0, [&world, &node] { RecoverLeaderless(world, node, {.ignore_down = true}); });
}

}  // namespace garam::sim
