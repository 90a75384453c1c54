// The routes that preview and apply the reset of a group's offsets.
#pragma once

#include "console/api/route.h"

namespace garam::console {

Result PreviewGroupReset(const Call& call);
// Commits exactly the offsets in the request.
Result CommitGroupOffsets(const Call& call);

}  // namespace garam::console
