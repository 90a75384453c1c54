// MajorityLoss's episode for Options::empties_voters: the only voter or a majority of the voters
// return with empty disks, before or after the recovery, and before or after the other nodes.
#include <algorithm>

#include "tests/sim/faults/majority_loss.h"

namespace garam::sim {

void MajorityLoss::EmptyVoters() {
  World& world = env_.world;
  // A run has one episode, because a recovery makes other nodes the voters.
  if (!env_.nodes.front()->core().image()->fenced().empty()) return;
  waiting_ = "the emptied voters have not returned";
  const bool spares_one = env_.options.controllers == 3 && world.Chance(0.2);
  const bool others_stop = world.Chance(0.6);
  const bool voters_return_early = world.Chance(0.7);
  const Duration outage = world.Between(Millis(1), Millis(1500));
  lost_released_ = false;
  for (SimNode* node : AllNodes()) {
    if (node->id().value() <= env_.options.listed() - int{spares_one}) {
      MarkLost({node});
      node->SetHeldDown(true);
      node->LoseDisk();
      if (voters_return_early) Release(*node, outage + world.Between(Millis(0), Millis(100)));
    } else if (others_stop) {
      node->SetHeldDown(true);
      node->Kill();
      Release(*node, world.Between(Millis(1000), Millis(4000)));
    }
  }
  env_.oracle.OnLost({});
  world.After(world.Between(Millis(100), Millis(5000)), [this] { KeepRecovering(); });
  KeepResolvingConflicts();
}

// The operator follows the message of a conflict, but only if the nodes cannot resolve it.
void MajorityLoss::KeepResolvingConflicts() {
  env_.world.After(std::chrono::seconds(8), [this] {
    if (lost_.empty()) return;
    KeepResolvingConflicts();
    const auto needs_operator = [](const SimNode* node) {
      return node->running() && node->restarted_in_second_cluster() &&
             node->core().cluster_problem().contains("two clusters");
    };
    if (std::ranges::none_of(AllNodes(), needs_operator)) return;
    for (SimNode* node : AllNodes()) {
      if (node->down() || !node->in_second_cluster()) continue;
      node->LoseDisk();
      Release(*node, Millis(500) * node->id().value());
    }
  });
}

}  // namespace garam::sim
