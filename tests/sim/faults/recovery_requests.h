// An operator's requests after the loss of a majority. They replace the request handlers, which the
// simulator does not run. A request may be lost or rejected, so the caller repeats it.
//
// Threads:   the world's.
// Ownership: the world and the node must outlive the request.
#pragma once

#include <functional>
#include <set>

#include "coordinator/metadata/image/metadata_image.h"
#include "tests/sim/world/node.h"
#include "tests/sim/world/world.h"

namespace garam::sim {

// `garam cluster recover`, which allows empty partitions. `lost` has the incarnations that are to
// be fenced. The node must be running. `on_plan` runs if it makes a plan without a controller.
void RequestRecovery(World& world, SimNode& node, std::set<NodeIncarnation> lost,
                     std::function<void()> on_plan);

// An unclean election for every partition that has no leader, as far as the running node knows.
void RequestUncleanLeaders(World& world, SimNode& node);

}  // namespace garam::sim
